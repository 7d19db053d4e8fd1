"""A connection to the server of rocksdb_server.cc, and the words of its commands."""
from __future__ import annotations

import socket
import urllib.parse

from holdfast_sdk import Refused, Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.polling import time_left

Content = dict[str, str]


class ErrorReply(Refused):
    """The server has refused the command. It does not reply after an error that leaves the outcome open."""


class Ended(Uncertain):
    """The server has ended. The command is over, whatever it did."""


def word(text: str) -> str:
    return urllib.parse.quote(text, safe="/") or "%"


def text_of(escaped: str) -> str:
    return "" if escaped == "%" else urllib.parse.unquote(escaped)


class Connection:
    def __init__(self, place: pb.Place, deadline: float) -> None:
        self._deadline = deadline
        try:
            self._socket = socket.create_connection((place.host, place.ports["client"]), time_left(deadline))
        except OSError as error:
            raise Refused(f"no connection: {error}") from error
        self._replies = self._socket.makefile("r", encoding="latin-1", newline="\n")

    def __enter__(self) -> Connection:
        return self

    def __exit__(self, *_: object) -> None:
        self._replies.close()
        self._socket.close()

    def ask(self, command: str) -> list[str]:
        lines: list[str] = []
        try:
            self._socket.settimeout(time_left(self._deadline))
            self._socket.sendall(command.encode() + b"\n")
            for line in self._replies:
                if line == "ok\n":
                    return lines
                if line.startswith("error "):
                    raise ErrorReply(line[len("error "):].strip())
                lines.append(line[:-1])
        except ConnectionError:
            pass
        except OSError as error:
            raise Uncertain(f"no reply: {error}") from error
        raise Ended("the server has closed the connection")

    def pairs(self, command: str) -> Content:
        return {key: value for key, _, value in (line.partition(" = ") for line in self.ask(command))}
