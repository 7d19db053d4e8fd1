#!/usr/bin/env python3
"""Shows a defect of MySQL without Holdfast: defects.py DEFECT [--control].

The programs are those in PATH; a fault needs strace. Servers live in a temporary directory, and listen only on a socket there. With
--control, the one step that matters is left out or changed. The exit status is 1 if the defect shows, 0 if it does not, and 2 if the
steps could not be carried out.
"""
from __future__ import annotations

import argparse
import concurrent.futures
import contextlib
import getpass
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence
from pathlib import Path

Outcome = tuple[str, str]  # what was expected, and what came out
cleanup = contextlib.ExitStack()  # It ends the servers.
WAIT_S_MAX = 120


class Failed(Exception):
    """A program has ended with another status than 0, or something has not happened in time."""


def run(*words: str, text: str = "") -> str:
    done = subprocess.run(words, input=text, capture_output=True, text=True, errors="replace", check=False)
    if done.returncode != 0:
        raise Failed(done.stderr.strip().rpartition("\n")[2] or f"{words[0]} has ended with status {done.returncode}")
    return done.stdout.strip()


class Server:
    """A running server. If its directory does not exist, it is a new one with the empty database `d`."""

    def __init__(self, name: str, under: Sequence[str] = ()) -> None:
        data, is_new = os.path.abspath(name), not os.path.exists(name)
        self.login = ["--no-defaults", "--user=root", f"--socket={data}.sock"]
        words = ["mysqld", "--no-defaults", f"--user={getpass.getuser()}", f"--datadir={data}", "--innodb-redo-log-capacity=32M"]
        if is_new:
            run(*words, "--initialize-insecure")
        self._process = subprocess.Popen([*under, *words, "--skip-networking", "--mysqlx=OFF", f"--socket={data}.sock",
                                          f"--log-error={data}.log", "--plugin-load-add=mysql_clone.so"], stderr=subprocess.DEVNULL)
        cleanup.callback(self._process.wait)
        cleanup.callback(self._process.kill)
        self.wait_for("SELECT 1")
        if is_new:
            self.sql("CREATE DATABASE d")

    def sql(self, *statements: str) -> str:
        """Sends the statements in one session, and returns their results on one line."""
        return " ".join(run("mysql", *self.login, "--skip-column-names", text=";\n".join(statements)).split())

    def answer(self, *statements: str) -> str:
        """Returns the results or the error."""
        try:
            return self.sql(*statements) or "ok"
        except Failed as error:
            return str(error)

    def wait_for(self, condition: str) -> None:
        deadline = time.monotonic() + WAIT_S_MAX
        while self.answer(condition) != "1":
            if time.monotonic() > deadline or self._process.poll() is not None:
                raise Failed(f"this does not come true: {condition}")
            time.sleep(0.02)

    def clone(self, *during: str) -> Server:
        """Returns a server on a clone of this one. The statements are sent while the clone copies files."""
        if during:
            # The limit first acts after a tenth of a second, in which a quick machine copies all files of a new server.
            self.sql("CREATE TABLESPACE ballast AUTOEXTEND_SIZE = 512M", "SET GLOBAL clone_max_data_bandwidth = 4")
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            cloning = pool.submit(self.sql, f"CLONE LOCAL DATA DIRECTORY = '{os.path.abspath('clone')}'")
            if during:
                self.wait_for("SELECT data > 0 FROM performance_schema.clone_progress WHERE stage = 'FILE COPY'")
                state = self.sql(*during, "SELECT state FROM performance_schema.clone_progress WHERE stage = 'FILE COPY'",
                                 "SET GLOBAL clone_max_data_bandwidth = 0")
                if state != "In Progress":
                    raise Failed("the clone was quicker than the statements")
            cloning.result()
        return Server("clone")

    def dump(self) -> Server:
        """Returns a new server that has loaded a dump of this one."""
        new = Server("restored")
        new.sql("USE d", run("mysqldump", *self.login, "--hex-blob", "d"))
        return new


def clone_keeps_directory(control: bool) -> Outcome:
    """A database is dropped during a clone, and made again afterwards. The control drops it before."""
    server = Server("data")
    server.sql("CREATE TABLE d.t (id int PRIMARY KEY)", *["DROP DATABASE d"] * control)
    clone = server.clone("DO 0" if control else "DROP DATABASE d")
    return server.answer("CREATE DATABASE d"), clone.answer("CREATE DATABASE d")


def clone_keeps_marker(control: bool) -> Outcome:
    """The removal of the file that marks a clone as unfinished fails. In the control it succeeds."""
    strace = ["strace", "--daemonize", "--follow-forks", "--quiet=all", "--output=calls", "--trace=/^unlink",
              f"--trace-path={os.path.abspath('clone/#clone/#status_in_progress')}", *["--inject=/^unlink:error=EIO"] * (not control)]
    server = Server("data", under=strace)
    expected = "the clone fails, or a server starts on it"
    try:
        server.sql(f"CLONE LOCAL DATA DIRECTORY = '{os.path.abspath('clone')}'")
    except Failed:
        if "INJECTED" not in Path("calls").read_text():
            raise
        return expected, expected
    try:
        Server("clone")
    except Failed:
        if "Incomplete cloned data directory" not in Path("clone.log").read_text():
            raise
        return expected, "the clone succeeds, and a server refuses it: Incomplete cloned data directory"
    return expected, expected


def dump_adds_default(control: bool) -> Outcome:
    """A column that may be NULL loses its default before a dump. In the control it keeps it."""
    server = Server("data")
    server.sql("CREATE TABLE d.t (id int, n int)", *["ALTER TABLE d.t ALTER n DROP DEFAULT"] * (not control))
    restored = server.dump()
    return server.answer("INSERT INTO d.t (id) VALUES (1)"), restored.answer("INSERT INTO d.t (id) VALUES (1)")


def dump_rounds_float(control: bool) -> Outcome:
    """A FLOAT with eight digits is dumped. In the control it is a DOUBLE."""
    server = Server("data")
    server.sql(f"CREATE TABLE d.t (n {'double' if control else 'float'})", "INSERT INTO d.t VALUES (16777215)")
    return server.sql("SELECT n + 0e0 FROM d.t"), server.dump().answer("SELECT n + 0e0 FROM d.t")


DEFECTS: dict[str, Callable[[bool], Outcome]] = {
    "clone-keeps-directory": clone_keeps_directory,
    "clone-keeps-marker": clone_keeps_marker,
    "dump-adds-default": dump_adds_default,
    "dump-rounds-float": dump_rounds_float,
}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("defect", choices=DEFECTS)
    parser.add_argument("--control", action="store_true")
    arguments = parser.parse_args()
    try:
        with cleanup:
            os.chdir(cleanup.enter_context(tempfile.TemporaryDirectory()))
            print(run("mysqld", "--version"))
            expected, found = DEFECTS[arguments.defect](arguments.control)
    except (Failed, OSError) as error:
        print(f"the steps could not be carried out: {error}", file=sys.stderr)
        return 2
    print(f"expected: {expected}\nfound:    {found}")
    if found != expected:
        print("DEFECT:", arguments.defect)
    return int(found != expected)


if __name__ == "__main__":
    sys.exit(main())
