"""The clients of S3 that are written in Python read this first. They live for one call, and would collect garbage for a third of it."""
import atexit
import gc

gc.disable()
atexit.register(gc.freeze)
