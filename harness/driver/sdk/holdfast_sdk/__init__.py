"""What drivers for Holdfast share. docs/drivers says how to write one, and driver.proto explains every message.

    driver     the class that a driver extends; it reads the requests and writes the answers
    messages   a class for each message of the protocol
    outcomes   Refused and Uncertain, with which a method says that its outcome is not ok
    polling    waiting for something until a deadline
    tools      running the programs of a database
    embedded   starting processes on a node that has no server
    settings   the flags that plans choose at random
    grammar    random native commands from templates
    content    rows, and contents that can be compared
    record     notes of what was really done, for the scripts of findings
    sample     the sample database for tests of users' backups
"""
from holdfast_sdk.driver import Driver
from holdfast_sdk.outcomes import Refused, Uncertain, require

__all__ = ["Driver", "Refused", "Uncertain", "require"]
