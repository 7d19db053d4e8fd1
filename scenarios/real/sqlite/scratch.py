"""SQLite and Litestream in the working directory, for defects.py. `cleanup` ends every process that is started here."""
from __future__ import annotations

import contextlib
import glob
import json
import os
import subprocess
import time

cleanup = contextlib.ExitStack()
PATIENCE_S = 60


class Failed(Exception):
    """A step that is no part of the defect has failed."""


def attempt(*words: str, text: str = "") -> tuple[int, str]:
    done = subprocess.run(words, input=text.encode(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=PATIENCE_S, check=False)
    return done.returncode, done.stdout.decode(errors="replace").strip()


def run(*words: str) -> str:
    status, output = attempt(*words)
    if status != 0:
        raise Failed(f"{' '.join(words)}: {output}")
    return output


def sql(*commands: str, file: str = "db") -> str:
    return run("sqlite3", "-init", "/dev/null", "-batch", "-bail", file, ".timeout 10000", *commands)


def answer(question: str, file: str = "restored") -> str:
    """An error is an answer too."""
    return attempt("sqlite3", "-init", "/dev/null", "-batch", file, question)[1]


def start(*words: str, stdin: int = subprocess.DEVNULL) -> subprocess.Popen[bytes]:
    with open("log", "ab") as log:
        process = cleanup.enter_context(subprocess.Popen(words, stdin=stdin, stdout=log, stderr=log, bufsize=0))
    cleanup.callback(process.kill)
    return process


def await_file(pattern: str) -> None:
    end = time.time() + PATIENCE_S
    while not glob.glob(pattern):
        if time.time() > end:
            raise Failed(f"there is no file {pattern}")
        time.sleep(0.01)


def keep_connection(statement: str = "SELECT 1 FROM sqlite_schema;") -> None:
    """Opens a connection that stays, as that of an application does. Without one, SQLite removes the WAL."""
    process = start("sqlite3", "db", stdin=subprocess.PIPE)
    assert process.stdin
    process.stdin.write(f".timeout 10000\n{statement}\n.once connected\nSELECT 1;\n".encode())
    await_file("connected")


class Litestream:
    """It replicates `db` to the folder `replica`. The dictionaries are further settings of the database and of the program."""

    def __init__(self, of_database: dict[str, object] | None = None, of_program: dict[str, object] | None = None,
                 syncs_at_once: bool = False) -> None:
        database: dict[str, object] = {"path": os.path.abspath("db"), "replica": {"path": os.path.abspath("replica")}}
        program: dict[str, object] = {"socket": {"enabled": True, "path": os.path.abspath("socket")}}
        with open("litestream.yml", "w") as file:
            json.dump({**program, **(of_program or {}), "dbs": [database | (of_database or {})]}, file)
        self.start() if syncs_at_once else self._launch()
        await_file("replica/ltx/9/*.ltx")  # A first snapshot that came later would repair the replica.

    def start(self) -> None:
        self._launch()
        self.sync()

    def _launch(self) -> None:
        self.process = start("litestream", "replicate", "-config", "litestream.yml")

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(PATIENCE_S)

    def control(self, *words: str) -> str:
        return run("litestream", *words, "-socket", "socket", os.path.abspath("db"))

    def sync(self) -> int:
        """Returns the id of the replica's last transaction, once Litestream has confirmed that it has all commits."""
        end = time.time() + PATIENCE_S
        while True:
            try:
                return int(json.loads(self.control("sync", "-wait"))["txid"])
            except Failed:
                if time.time() > end:
                    raise
            time.sleep(0.05)


def from_replica(question: str, *options: str) -> str:
    with contextlib.suppress(FileNotFoundError):
        os.remove("restored")
    status, output = attempt("litestream", "restore", *options, "-o", "restored", "file://" + os.path.abspath("replica"))
    return output if status != 0 else answer(question)


def from_dump(question: str, dump: str = ".dump") -> str:
    sql(".once dump.sql", dump)
    status, output = attempt("sqlite3", "-init", "/dev/null", "-batch", "-bail", "restored", ".read dump.sql")
    return output if status != 0 else answer(question)
