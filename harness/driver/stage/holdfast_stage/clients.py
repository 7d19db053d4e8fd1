"""Tells from the arguments, the environment and the files of a database's client what it has asked of the server."""
from __future__ import annotations

import re
import urllib.parse
from dataclasses import dataclass, field

from holdfast_stage import source
from holdfast_stage.trace import Process, Trace

PROGRAMS = {
    "postgres": r"pg_(?:dump(?:all)?|basebackup|restore|isready)|psql|(?:vacuum|create|drop|reindex)db",
    "mariadb": r"(?:mysql|mariadb)(?:-?(?:dump|admin|check|show|pump|backup))?|(?:maria|xtra)backup|mydumper",
    "mongodb": r"mongo(?:dump|restore|export|sh)?", "redis": r"(?:redis|valkey)-cli", "sqlite": "sqlite3"}
DUMPS = re.compile(r"pg_dump|(mysql|mariadb-)[dp]ump|mongo(dump|export)")
SYSTEM_DATABASES = {"postgres": ("postgres", "template0", "template1"), "mongodb": ("admin", "config", "local"),
                    "mariadb": ("mysql", "sys", "information_schema", "performance_schema")}
REDIS_PASSWORDS = ("REDISCLI_AUTH", "VALKEYCLI_AUTH")
# The short options that take a value, by program or by family. MySQL's -p takes one only if nothing stands between.
SHORT_WITH_VALUE = {"psql": "cdfvLoFPRThpU", "pg_dump": "fFjZeEnNStTdhpU", "pg_dumpall": "fESdhlpU", "pg_restore": "dfFIjLnNPStThpU",
                    "pg_basebackup": "DFirtTXZclSdhpsU", "postgres": "dhpUtjDElOT", "mysql": "DehPSu", "mariadb": "DehPSu",
                    "dump of mariadb": "hPSurTw", "mongodb": "hupdcqoj", "redis": "hpsaurind"}
LONG_WITH_VALUE = re.compile(
    r"host|port|user(name)?|pass|socket|db(name)?|database|uri|authentication\w+|file|format|jobs|command|execute|role|out|rdb|"
    r"(exclude-|ignore-)?(schema|table|database)(-data)?|encoding|result-file|protocol|default-character-set|max.allowed.packet|where|"
    r"section|lock-wait-timeout|set|variable|owner|template|pgdata|checkpoint|wal-method|label|target-dir|collection|eval|cluster")


@dataclass
class Request:
    """One run of a client. Texts are empty where it has left a choice to its defaults."""

    host: str = ""
    port: str = ""
    user: str = ""
    passwords: list[str] = field(default_factory=list)
    databases: list[str] = field(default_factory=list)
    login_database: str = ""
    replica_set: str = ""
    dumps: bool = False
    takes_all: bool = False


def family_of(program: str) -> str:
    return next((family for family, pattern in PROGRAMS.items() if re.fullmatch(pattern, program)), "")


def is_name(text: str) -> bool:
    """Returns whether a database or a user can have this name on a stage. Others are mostly options that an empty variable has moved."""
    return re.fullmatch(r"\w[\w .@/-]*(?<! )", text) is not None and len(text.encode()) < 64


def split_options(program: str, arguments: list[str]) -> tuple[dict[str, str], list[str]]:
    """Returns the options without their dashes, and the other words."""
    family = family_of(program)
    is_mysql = family == "mariadb"
    valued = SHORT_WITH_VALUE.get(program if program in SHORT_WITH_VALUE else "dump of mariadb" if is_mysql else family, "")
    options, others, words = {}, [], iter(arguments)
    for word in words:
        if word.startswith("--"):
            name, sign, value = word[2:].partition("=")
            takes_next = {"password": family == "mongodb", "compress": not is_mysql}.get(name, bool(LONG_WITH_VALUE.fullmatch(name)))
            options[name] = next(words, "") if takes_next and not sign else value
        elif word.startswith("-"):
            for end, letter in enumerate(word[1:], 2):
                options[letter] = ""
                if letter in valued or (is_mysql and letter == "p"):
                    attached = word[end:].removeprefix("=" if family == "mongodb" else "")
                    options[letter] = attached or (next(words, "") if letter in valued else "")
                    break
        else:
            others.append(word)
    return options, others


def _first(values: dict[str, str], *names: str) -> str:
    return next((values[name] for name in names if values.get(name)), "")


def _take_url(request: Request, url: str) -> None:
    found = re.match(r"[\w+]+://(?:([^:/]*)(?::(.*))?@)?([^/?]*)/?([^?]*)\??(.*)", url)
    if not found:
        return
    user, password, hosts, path = map(urllib.parse.unquote, found.groups("")[:4])
    query = dict(urllib.parse.parse_qsl(found[5]))
    request.host, request.user = hosts or query.get("host", request.host), user or query.get("user", request.user)
    request.passwords += [password]
    request.databases = [path] if path and request.databases in ([], [""], [url]) else [name for name in request.databases if name != url]
    request.login_database = request.login_database or query.get("authSource", path or "admin")
    request.replica_set = query.get("replicaSet", "")


def _of_postgres(process: Process, options: dict[str, str], words: list[str]) -> Request:
    takes_all = process.program in ("pg_dumpall", "pg_basebackup")
    named = _first(options, "d", "dbname", "database") or "".join(words[:process.program in ("pg_dump", "psql", "vacuumdb")])
    values = process.environment | options | {name: value.strip("'") for name, value in re.findall(r"(\w+)=('[^']*'|\S*)", named)}
    user = _first(values, "user", "U", "username", "PGUSER")
    database = (values.get("dbname") if "=" in named and "://" not in named else named) or values.get("PGDATABASE")
    request = Request(_first(values, "host", "h", "PGHOST"), _first(values, "port", "p", "PGPORT"), user, [values.get("PGPASSWORD", "")],
                      [database or (user if process.program in ("pg_dump", "psql") and not {"l", "list"} & set(options) else "")],
                      takes_all=takes_all and not {"g", "r", "globals-only", "roles-only"} & set(options))
    _take_url(request, named)
    request.login_database = ""
    return request


def _of_mariadb(process: Process, options: dict[str, str], words: list[str], trace: Trace) -> Request:
    # A file of options may be a pipe, or gone by now. What the script has written stands in for it.
    named = _first(options, "defaults-file", "defaults-extra-file")
    read = [one.path for one in trace.accesses if one.process is process and not one.error and one.call == "openat"
            and one.path.endswith((".cnf", named.lstrip(".") or ".cnf")) and not one.path.startswith(("/dev/", "/proc/"))]
    texts = [re.sub(r"(?ms)^\[(mysqld|server|mariadbd?)(_safe)?\].*?(?=^\[|\Z)", "", source.text_of(path)) for path in read]
    if named or not all(map(source.text_of, read)):
        texts += trace.short_writes
    in_files = re.findall(r"""(?m)^[ \t]*(user|password|host)[ \t]*=[ \t]*(["']?)(.*?)\2[ \t]*$""", "\n".join(texts))
    values = process.environment | {name: value for name, _, value in in_files} | options
    if DUMPS.fullmatch(process.program):
        databases = words if {"B", "databases", "database"} & set(options) else words[:1]
        takes_all = "A" in options or "all-databases" in options
    elif "backup" in process.program and "databases" in options:
        databases, takes_all = [name.partition(".")[0] for name in (options["databases"] or " ".join(words)).split()], False
    else:
        databases = [_first(options, "D"), *words[:process.program in ("mysql", "mariadb", "mysqlcheck")]]
        takes_all = "backup" in process.program
    return Request(_first(values, "h", "host", "MYSQL_HOST"), _first(values, "P", "port"), _first(values, "u", "user") or "root",
                   [_first(values, "p", "password", "MYSQL_PWD")], [options.get("database", ""), *databases],
                   takes_all=takes_all)


def _of_mongodb(process: Process, options: dict[str, str], words: list[str]) -> Request:
    replica_set, _, host = _first(options, "h", "host").rpartition("/")
    request = Request(host, _first(options, "port"), _first(options, "u", "username"), [_first(options, "p", "password")],
                      [_first(options, "d", "db")], _first(options, "authenticationDatabase"), replica_set)
    _take_url(request, _first(options, "uri") or "".join(words[:1]))
    request.login_database = request.login_database or "".join(request.databases) or "admin"
    request.takes_all = process.program == "mongodump" and not any(request.databases)
    return request


def _of_redis(process: Process, options: dict[str, str], trace: Trace) -> Request:
    typed = re.findall(r"(?im)^auth (\S+)$", "\n".join(trace.short_writes))
    request = Request(_first(options, "h"), _first(options, "p"), _first(options, "user") or "default",
                      [_first(options, "a", "pass"), *typed, *(process.environment.get(name, "") for name in REDIS_PASSWORDS)])
    _take_url(request, _first(options, "u"))
    request.databases, request.login_database = [], ""
    return request


def requests_of(family: str, trace: Trace) -> list[Request]:
    requests = []
    for process in trace.processes:
        if family_of(process.program) != family or family == "sqlite":
            continue
        options, words = split_options(process.program, process.arguments)
        is_offline = process.program == "pg_restore" and not _first(options, "d", "dbname")
        if is_offline or {"version", "V", "help", "prepare"} & set(options):
            continue
        request = (_of_postgres(process, options, words) if family == "postgres" else
                   _of_mariadb(process, options, words, trace) if family == "mariadb" else
                   _of_mongodb(process, options, words) if family == "mongodb" else _of_redis(process, options, trace))
        request.dumps = DUMPS.fullmatch(process.program) is not None or {"backup", "databases"} <= set(options)
        request.databases = list(filter(is_name, request.databases))
        requests.append(request)
    return requests
