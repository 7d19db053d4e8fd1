"""All that is known of a script and of the machine that it expects. stage.proto explains the fields that Holdfast itself reads."""
from __future__ import annotations

import dataclasses
import json
import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple, TypeVar

Thing = TypeVar("Thing")

PROGRAMS = "/run/holdfast"  # in the sandbox
# A script that names no database finds these two.
OWN_DATABASES = ["app", "webshop"]
# A container's variables and the files with passwords that Holdfast makes up have this one.
OWN_PASSWORD = "stage-password-1"


class CannotTest(Exception):
    """The script can't be tested. The message says why, and what would help."""


class Login(NamedTuple):
    user: str
    password: str = ""
    database: str = ""  # in which MongoDB keeps the user


class Call(NamedTuple):
    """A program that a script has started in its rehearsal."""

    program: str
    arguments: list[str]
    file: str
    line: int  # 0: it is not known
    subshells: int = 0  # It has run within so many.
    restores: bool = False  # It is of the restore command.
    written: Sequence[str] = ()  # some of the files that it has written

    @property
    def place(self) -> tuple[str, int]:
        return self.file, self.line


@dataclass
class Stage:
    format_version: int = 1
    next: str = "START_OVER"
    rounds: int = 0

    # What the user has said.
    script: str = ""  # "--save": that command starts no script
    save: str = ""
    restore: str = ""
    environment: dict[str, str] = field(default_factory=dict)
    given: list[str] = field(default_factory=list)  # the fields that flags have set
    knows_holdfast: bool = False
    uses_plain_machine: bool = False

    # The server.
    system: str = ""
    covers: str = "database"
    databases: list[str] = field(default_factory=OWN_DATABASES.copy)  # All are compared. The first one has the sample.
    idle_databases: list[str] = field(default_factory=list)  # The script only connects to these.
    tables: list[str] = field(default_factory=list)  # of its application, with which it checks the database or the dump
    columns: list[str] = field(default_factory=list)  # Each of those tables has them all.
    logins: list[Login] = field(default_factory=list)
    replica_set: str = ""
    data_file: str = ""  # of SQLite or Redis
    data_folders: list[str] = field(default_factory=list)  # besides that of the distribution
    why_no_crash: str = ""

    # The machine.
    hosts: list[str] = field(default_factory=list)
    addresses: list[str] = field(default_factory=list)
    ports: list[int] = field(default_factory=list)
    sockets: list[str] = field(default_factory=list)
    folders: list[str] = field(default_factory=list)
    files: dict[str, str] = field(default_factory=dict)  # with their content
    links: dict[str, str] = field(default_factory=dict)  # from where the script's own files are installed to where they lie here
    hidden: list[str] = field(default_factory=list)  # patterns of the user's real backups
    program_paths: list[str] = field(default_factory=list)  # The script looks for programs there that lie elsewhere here.
    sh_is_bash: bool = False
    accounts: list[str] = field(default_factory=list)
    account: str = ""  # The script insists on running under this name.
    names: list[str] = field(default_factory=list)  # of containers, pods and remotes
    database_containers: list[str] = field(default_factory=list)
    ends_at_sleep: int = 0  # Not 0: the script loops for ever, and a night ends at this of its long sleeps.
    opened: list[str] = field(default_factory=list)
    mounts: list[dict[str, object]] = field(default_factory=list)
    s3_clients: list[str] = field(default_factory=list)
    secrets: list[str] = field(default_factory=list)

    # What the rehearsal has seen.
    sources: list[str] = field(default_factory=list)  # the backup script, and the scripts that it reads or runs
    calls: list[Call] = field(default_factory=list)
    stops_server: bool = False
    good_messages: list[str] = field(default_factory=list)
    first_files: dict[str, int] = field(default_factory=dict)  # of the first night, with the times of their last changes
    restore_script: str = ""
    restored: list[str] = field(default_factory=list)  # patterns of the files that it takes
    not_restored: list[str] = field(default_factory=list)  # and of further copies
    failed_nights: int = 0
    new_year_night: int = 0
    backup_files: list[str] = field(default_factory=list)
    moves: list[dict[str, str]] = field(default_factory=list)
    may_need_plain_folders: bool = False
    needs_stage: bool = False

    @classmethod
    def from_json(cls, fields: dict[str, Any]) -> Stage:
        if fields.get("format_version") != cls.format_version or not fields.keys() <= vars(cls()).keys():
            raise CannotTest("the stage is that of another version of Holdfast; run `holdfast try` again")
        stage = cls(**fields)
        stage.logins = [Login(*login) for login in stage.logins]
        stage.calls = [Call(*call) for call in stage.calls]
        return stage

    def to_json(self) -> str:
        return json.dumps(dataclasses.asdict(self))

    @property
    def family(self) -> str:
        """Systems of one family have the same tools."""
        return {"mysql": "mariadb", "valkey": "redis"}.get(self.system, self.system)

    def shown(self, text: str) -> str:
        """Returns the text as one line, without control characters, and without the secrets that are more than plain words."""
        for secret in sorted(self.secrets, key=len, reverse=True):
            if len(secret) >= 4 and not re.fullmatch(r"[a-z]{,11}", secret):
                text = text.replace(secret, "***")
        return re.sub(r"\x1b\[[\d;]*m|[\x00-\x1f\x7f-\x9f\ud800-\udfff]+", lambda found: "" if found[0].endswith("m") else " ", text)


def distinct(things: Iterable[Thing]) -> list[Thing]:
    """Returns the things in their order, each once, and without empty ones."""
    return list(dict.fromkeys(filter(None, things)))


def add(known: list[Thing], things: Iterable[Thing]) -> None:
    known[:] = distinct([*known, *things])
