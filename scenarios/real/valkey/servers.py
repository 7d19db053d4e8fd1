"""Servers on the loopback address for defects.py, and a client for them that needs only the standard library.

The program is redis-server from PATH; an installation of Valkey has its server under that name too. All servers and
their files are gone when CLEANUP is closed.
"""
from __future__ import annotations

import contextlib
import fcntl
import os
import socket
import struct
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Any, Callable

CLEANUP = contextlib.ExitStack()
EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2


class ErrorReply(Exception):
    """An error that the server has sent."""


def until(condition: Callable[[], object]) -> None:
    deadline = time.time() + 60
    while not condition():
        if time.time() > deadline:
            raise TimeoutError("the servers did not reach the expected state within a minute")
        time.sleep(0.01)


def free_port() -> int:
    """The port stays bound, so that nobody else gets it. The server can share it."""
    holder = CLEANUP.enter_context(socket.socket())
    holder.bind(("127.0.0.1", 0))
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    return holder.getsockname()[1]


class Server:
    """Has `appendonly yes`, `appendfsync always`, and the given lines of configuration."""

    def __init__(self, *config: str) -> None:
        self.directory = self.new_directory()
        self.port, self.bus_port = free_port(), free_port()
        (self.directory / "conf").write_text("\n".join([
            "bind 127.0.0.1", f"port {self.port}", f"cluster-port {self.bus_port}", "logfile log", 'save ""',
            "appendonly yes", "appendfsync always", "repl-diskless-sync-delay 0", "enable-debug-command yes",
            "user tester on nopass ~* &* +@all", *config]))
        self.start()

    def new_directory(self) -> Path:
        return Path(CLEANUP.enter_context(tempfile.TemporaryDirectory()))

    def start(self) -> None:
        # SIGXFSZ stays ignored, as Python has it, so that a write beyond a limit fails and does not end the server.
        self.process = subprocess.Popen(["redis-server", "./conf"], cwd=self.directory, restore_signals=False)
        CLEANUP.enter_context(self.process)
        CLEANUP.callback(self.process.kill)
        until(self.connect)
        self("AUTH tester any")
        until(lambda: "\nloading:0" in self("INFO"))

    def connect(self) -> bool:
        if self.process.poll() is not None:
            raise ConnectionError("the server has ended: " + self.log()[-500:])
        try:
            self.socket = socket.create_connection(("127.0.0.1", self.port), 60)
        except ConnectionRefusedError:
            return False
        self.replies = self.socket.makefile("rb")
        return True

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def restart(self) -> None:
        """An orderly restart."""
        self.process.terminate()
        self.process.wait()
        self.start()

    def log(self) -> str:
        return (self.directory / "log").read_text(errors="replace")

    def __call__(self, *commands: str) -> Any:
        """Sends commands as a person types them, and returns the last reply."""
        replies = self.pipeline(*commands)
        for reply in replies:
            if isinstance(reply, ErrorReply):
                raise reply
        return replies[-1]

    def pipeline(self, *commands: str) -> list[Any]:
        self.socket.sendall("".join(command + "\r\n" for command in commands).encode())
        return [self.read() for _ in commands]

    def read(self) -> Any:
        line = self.replies.readline().decode().rstrip()
        if not line:
            raise ConnectionError("the server has closed the connection")
        kind, rest = line[0], line[1:]
        if kind in "$*" and rest == "-1":
            return None
        if kind == "$":
            return self.replies.read(int(rest) + 2)[:-2].decode("latin-1")
        if kind == "*":
            return [self.read() for _ in range(int(rest))]
        return {":": int, "-": ErrorReply, "+": str}[kind](rest)

    def rewrite(self) -> None:
        self("BGREWRITEAOF")
        until(lambda: "aof_rewrite_in_progress:0\r\naof_rewrite_scheduled:0" in self("INFO"))

    def serves(self) -> bool:
        return "cluster_state:ok" in self("CLUSTER INFO")


class ServerOnExt4(Server):
    """Has a real ext4 with default options, in a file. Only root can mount that."""

    def __init__(self, *config: str) -> None:
        super().__init__(*config)
        subprocess.run(["sync", "-f", self.directory], check=True)

    def new_directory(self) -> Path:
        self.image, directory = super().new_directory() / "image", super().new_directory()
        subprocess.run(["mkfs.ext4", "-q", self.image, "1G"], stdout=subprocess.DEVNULL, check=True)
        subprocess.run(["mount", "-o", "loop", self.image, directory], check=True)
        CLEANUP.callback(subprocess.call, ["umount", directory])
        return directory

    def lose_power(self) -> None:
        """The file system ends at once, and writes neither data nor its journal."""
        if not self.directory.is_mount():
            raise OSError("the server's own file system is not mounted")
        descriptor = os.open(self.directory, os.O_RDONLY)
        fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
        os.close(descriptor)
        self.kill()
        # A child that rewrites the log holds the file system until it has met the error.
        until(lambda: subprocess.call(["umount", self.directory], stderr=subprocess.DEVNULL) == 0)
        subprocess.run(["mount", "-o", "loop", self.image, self.directory], check=True)


def cluster(*config: str) -> tuple[Server, Server]:
    """Two primaries. The first one has all slots but one."""
    first, second = (Server("cluster-enabled yes", *config) for _ in range(2))
    first("CLUSTER SET-CONFIG-EPOCH 1", "CLUSTER ADDSLOTSRANGE 1 16383")
    second("CLUSTER SET-CONFIG-EPOCH 2", "CLUSTER ADDSLOTS 0", f"CLUSTER MEET 127.0.0.1 {first.port} {first.bus_port}")
    until(lambda: first.serves() and second.serves())
    return first, second


def cluster_replica(primary: Server, *config: str) -> Server:
    replica = Server("cluster-enabled yes", *config)
    replica(f"CLUSTER MEET 127.0.0.1 {primary.port} {primary.bus_port}")
    until(replica.serves)
    replica(f"CLUSTER REPLICATE {primary('CLUSTER MYID')}")
    until(lambda: "master_link_status:up" in replica("INFO"))
    return replica


def begin_move(source: Server, target: Server) -> None:
    """Begins an atomic migration of the slot of the tag {t}."""
    slot = source("CLUSTER KEYSLOT t")
    if "valkey_version" in source("INFO"):
        source(f"CLUSTER MIGRATESLOTS SLOTSRANGE {slot} {slot} NODE {target('CLUSTER MYID')}")
    else:
        target(f"CLUSTER MIGRATION IMPORT {slot} {slot}")


def move(source: Server, target: Server) -> None:
    begin_move(source, target)
    until(lambda: owns(target) and not owns(source))


def owns(server: Server) -> bool:
    return not isinstance(server.pipeline("EXISTS {t}")[0], ErrorReply)
