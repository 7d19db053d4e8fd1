"""Servers of MariaDB for the scripts of defects.py. They live in the working directory, and listen on a socket there.

Only the source of a replica listens on loopback too.
"""
from __future__ import annotations

import contextlib
import fcntl
import os
import select
import socket
import struct
import subprocess
import threading
import time
from collections.abc import Callable, Iterator, Sequence

cleanup = contextlib.ExitStack()  # It ends the servers.
OPTIONS = ["--innodb-log-file-size=16M", "--innodb-buffer-pool-size=32M", "--character-set-server=utf8mb4"]
START_S_MAX = 120
EXT4_IOC_SHUTDOWN, NO_LOG_FLUSH = 0x8004587D, 2


class Failed(Exception):
    """A program has ended with another status than 0."""


def run(*words: str, text: str = "") -> str:
    done = subprocess.run(words, input=text, capture_output=True, text=True, errors="replace", check=False)
    if done.returncode != 0:
        lines = done.stderr.splitlines() or [f"{words[0]} has ended with status {done.returncode}"]
        raise Failed(next((line for line in lines if "ERROR" in line or "error:" in line), lines[-1]))
    return done.stdout.strip()


@contextlib.contextmanager
def as_root() -> Iterator[None]:
    """A script that began as root has kept the right to return."""
    ids = os.getresuid()
    os.setresuid(0, 0, 0)
    try:
        yield
    finally:
        os.setresuid(*ids)


class Disk:
    """A real ext4 with default options, in a file, at the folder `disk`."""

    def __init__(self) -> None:
        os.mkdir("disk")
        run("mkfs.ext4", "-q", "-E", f"root_owner={os.getuid()}:{os.getgid()}", "disk.image", "400M")
        self._as_root("mount", "-o", "loop", "disk.image", "disk")
        cleanup.callback(self._as_root, "umount", "--lazy", "disk")

    def lose_power(self) -> None:
        """The file system ends at once, and writes neither data nor its journal. REQUIRES: no process uses it."""
        with as_root():
            descriptor = os.open("disk", os.O_RDONLY)
            fcntl.ioctl(descriptor, EXT4_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))
            os.close(descriptor)
        self._as_root("umount", "disk")
        # A mount namespace that another program has made meanwhile keeps the ended file system, and the same image would get it again.
        run("cp", "--sparse=always", "disk.image", "after.image")
        self._as_root("mount", "-o", "loop", "after.image", "disk")

    @staticmethod
    def _as_root(*words: str) -> None:
        with as_root():
            run(*words)


class Server:
    """A running server. If its directory does not exist, it is a new one with the empty database `d`."""

    def __init__(self, name: str, *options: str) -> None:
        self.data = os.path.abspath(name)
        self.login = ["--no-defaults", "--user=root", f"--socket={self.data}.sock"]
        self._options = ["--no-defaults", f"--datadir={self.data}", f"--tmpdir={os.getcwd()}", "--skip-networking", *OPTIONS, *options]
        self._own_options = options
        is_new = not os.path.exists(name)
        if is_new:
            run("mariadb-install-db", *self._options, "--auth-root-authentication-method=normal", "--skip-test-db", "--skip-log-bin")
        self.start()
        if is_new:
            run("mariadb", *self.login, text="CREATE DATABASE d")

    def start(self) -> None:
        self._process = subprocess.Popen(["mariadbd", *self._options, f"--socket={self.data}.sock",
                                          f"--log-error={self.data}.log", "--skip-stack-trace"], stderr=subprocess.DEVNULL)
        cleanup.callback(self.kill)
        deadline = time.monotonic() + START_S_MAX
        while self._process.poll() is None and time.monotonic() < deadline:
            with contextlib.suppress(Failed):
                run("mariadb", *self.login, text="DO 0")
                return
            time.sleep(0.05)
        raise Failed("the server does not start")

    def kill(self) -> None:
        self._process.kill()
        self._process.wait()

    def die_at_write(self, file: str, statement: str) -> None:
        """Sends the statement, and lets strace kill the server just before it writes to that file of its directory."""
        with as_root():
            tracer = subprocess.Popen(["strace", "-f", "-o", os.devnull, f"-p{self._process.pid}", f"-P{self.data}/{file}",
                                       "--inject=write,pwrite64:error=EIO:signal=KILL"], stderr=subprocess.PIPE, text=True)
        if not tracer.stderr or "attached" not in tracer.stderr.readline() or "ERROR 2013" not in self.answer(statement):
            raise Failed("strace has not killed the server")
        tracer.communicate()
        self.kill()

    def sql(self, *statements: str) -> str:
        """Sends the statements in one session, and returns their results on one line."""
        options = ["--skip-column-names", "--abort-source-on-error", "--default-character-set=utf8mb4"]
        return " ".join(run("mariadb", *self.login, *options, "d", text=";\n".join(statements)).split())

    def answer(self, *statements: str) -> str:
        """Returns the results or the error."""
        try:
            return self.sql(*statements)
        except Failed as error:
            return str(error)

    def checkpoint(self) -> None:
        self.sql("SET GLOBAL innodb_log_checkpoint_now = ON")

    def back_up(self, name: str, basis: str = "", during: Sequence[str] = (), stage: str = "BLOCK_DDL") -> None:
        """The statements of `during` are sent after the backup has copied InnoDB's files, and before it enters that stage."""
        self.checkpoint()
        with self.relay(name, f"BACKUP STAGE {stage}", lambda: during and self.sql(*during)) as login:
            run("mariadb-backup", *login, "--backup", f"--target-dir={name}", *[f"--incremental-basedir={basis}"] * bool(basis))

    @contextlib.contextmanager
    def relay(self, name: str, statement: str, action: Callable[[], object]) -> Iterator[list[str]]:
        """Yields options for logging in. A backup that uses them waits for the action each time before it sends the statement."""
        with socket.socket(socket.AF_UNIX) as listener:
            listener.bind(f"{name}.sock")
            listener.listen()
            threading.Thread(target=self._relay, args=(listener, action, statement), daemon=True).start()
            yield [*self.login, f"--socket={os.path.abspath(name)}.sock"]

    def dump(self) -> Server:
        """Returns a new server that has loaded a dump of this one."""
        run("mariadb-dump", *self.login, "--routines", "--events", "--hex-blob", "--dump-history", "--result-file=dump.sql", "d")
        new = Server("restored", *self._own_options)
        new.sql("source dump.sql")
        return new

    def replay(self, backup: str) -> Server:
        """Returns a new server that has the backup and then the rest of the binlog."""
        with open(f"{backup}/xtrabackup_binlog_info", encoding="utf-8") as file:
            name, offset, *_ = file.read().split()
        run("mariadb-binlog", "--no-defaults", f"--start-position={offset}", "--result-file=binlog.sql", f"{self.data}/{name}")
        new = restore(backup, options=self._own_options)
        new.sql("source binlog.sql")
        return new

    def _relay(self, listener: socket.socket, action: Callable[[], object], statement: str) -> None:
        with contextlib.suppress(OSError), listener.accept()[0] as tool, socket.socket(socket.AF_UNIX) as server:
            threading.Thread(target=self._relay, args=(listener, action, statement), daemon=True).start()  # for the tool's next connection
            server.connect(f"{self.data}.sock")
            while data := (source := select.select([tool, server], [], [])[0][0]).recv(1 << 16):
                if statement.encode() in data:
                    action()
                (server if source is tool else tool).sendall(data)


def restore(full: str, *increments: str, options: Sequence[str] = ()) -> Server:
    """Prepares the backups, and starts a server on the result."""
    words = ["mariadb-backup", f"--defaults-file={full}/backup-my.cnf", f"--target-dir={full}"]
    run(*words, "--prepare")
    for increment in increments:
        run(*words, "--prepare", f"--incremental-dir={increment}")
    run("mariadb-backup", "--no-defaults", "--copy-back", f"--target-dir={full}", f"--datadir={os.path.abspath('restored')}")
    return Server("restored", *options)
