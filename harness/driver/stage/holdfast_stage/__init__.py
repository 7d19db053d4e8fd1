"""Finds and builds the machine that a backup script expects, writes a restore script for it, and names its mistakes."""
