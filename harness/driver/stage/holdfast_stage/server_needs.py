"""Learns from a trace which server a script expects: its system, its databases, its logins, and the ways that lead to it."""
from __future__ import annotations

import re

from holdfast_stage import clients, installed, layout, source
from holdfast_stage.clients import Request
from holdfast_stage.stage import OWN_DATABASES, CannotTest, Login, Stage, add, distinct
from holdfast_stage.trace import Process, Trace

# These tell the system of a script that runs none of its clients.
HINTS = {"postgres": r"postgres|pgsql|PGDATA|\bpg_", "mariadb": "mysql|maria", "mongodb": "mongo", "redis": r"redis|valkey|\.rdb\b",
         "sqlite": r"sqlite|\.db3?\b"}
ONLY_OF_MYSQL = r"--set-gtid-purged|--column-statistics|--source-data|--ssl-mode|--login-path|mysqlpump"
LISTS_DATABASES = re.compile(r"(?i)show\s+(databases|schemas)|schemata|\bdatname\b|listDatabases|psql.* (-\w*l|--list)|mysqlshow")
UNKNOWN_HOST = r"""(?:translate host name "|[Uu]nknown (?:MySQL )?server host '|dial tcp: lookup )([\w.-]+)"""
UNKNOWN_TABLE = re.compile(r"""(?:relation "(?:public\.)?|Table '[^.']*\.)(\w+)["'] does(?: not|n't) exist|no such table: (\w+)""")
UNKNOWN_COLUMN = re.compile(r"""column "(\w+)" does not exist|Unknown column '(\w+)'|no such column: (\w+)""")
TABLE_IN_DUMP = re.compile(r"(?:TABLE(?: DATA| IF NOT EXISTS)?|COPY|INSERT INTO|for table)\W+(?:public\W+)?(?!public\b)(\w*[a-z]\w*)")
CHANGED_TABLE = re.compile(r"(?m)^(?!.*grep).*\b(?:into|update|delete from|truncate(?: table)?)\W+(?:\w+\.)?(\w+)")
TABLE_IN_QUERY = re.compile(r"""(?i)\b(?:from|join) +["`]?(?!pg_|sqlite_)(\w+)\b(?![.(])""")
NOT_OF_DATABASES = (0, 22, 25, 53, 80, 443, 465, 587)


def learn_system(stage: Stage, processes: list[Process]) -> None:
    """What the script has run counts more than what it mentions."""
    if "system" in stage.given:
        return
    code = source.code_of(stage.sources)
    run = distinct(clients.family_of(process.program) for process in processes if "--version" not in process.arguments)
    if len(run) > 1:
        raise CannotTest(f"the script works with {' and '.join(run)}, and a stage has one server; try each part by itself")
    said = "\n".join([code, stage.data_file, *stage.environment.values(), *(" ".join(process.arguments) for process in processes),
                      *(path for process in processes for path in process.written if layout.DATA_FILE.search(path))])
    # A script may stop other services than the one whose files it copies.
    for text in (re.sub(r"(?m)\b(systemctl|service|docker)\b[^;&\n]* (stop|start)\b[^;&\n]*", "", said), said):
        counts = {family: len(re.findall(hint, text, re.IGNORECASE)) for family, hint in HINTS.items()}
        if any(counts.values()):
            break
    family = run[0] if run else max(counts, key=counts.__getitem__) if any(counts.values()) else ""
    if family == "mariadb":
        version = installed.output_of(installed.find("mysqld"), "--version")
        family = "mysql" if re.search(ONLY_OF_MYSQL, code) or (version and "MariaDB" not in version) else family
    if family == "redis" and ("valkey" in code or installed.output_of(installed.find("redis-server"), "--version").startswith("Valkey")):
        family = "valkey"
    stage.system = family


def learn_server(stage: Stage, trace: Trace, has_succeeded: bool) -> None:
    requests = clients.requests_of(stage.family, trace)
    if stage.next != "RESTORE" and "database" not in stage.given:
        _learn_databases(stage, requests, trace, has_succeeded)
    elif stage.databases == OWN_DATABASES and not has_succeeded:
        # Of a dump of the whole server, the restore may take only the user's database.
        known = (*OWN_DATABASES, *clients.SYSTEM_DATABASES.get(stage.family, ()))
        stage.databases = distinct(name for request in requests for name in request.databases if name not in known) or stage.databases
    asked = [*(name for request in requests for name in request.databases if stage.next != "RESTORE"),
             *re.findall(r'FATAL: +database "(.*)" does not exist', trace.errors)]
    created = _created_databases(trace) if stage.next != "RESTORE" else []
    stage.idle_databases = [name for name in distinct([*stage.idle_databases, *asked]) if clients.is_name(name) and name not in created
                            and name not in (*stage.databases, *OWN_DATABASES, *clients.SYSTEM_DATABASES.get(stage.family, ()))]
    for request in requests:
        passwords = distinct(request.passwords)
        add(stage.secrets, passwords)
        # PostgreSQL trusts everybody here.
        if clients.is_name(request.user):
            add(stage.logins, (Login(request.user, password, request.login_database)
                               for password in (passwords if passwords and stage.system != "postgres" else [""])))
        stage.replica_set = request.replica_set if clients.is_name(request.replica_set) else stage.replica_set
    add(stage.logins, map(Login, filter(clients.is_name, re.findall(r'FATAL: +role "(.*)" does not exist', trace.errors))))
    _learn_ways(stage, requests, trace)


def learn_tables(stage: Stage, trace: Trace) -> None:
    """Finds the tables of its application that the script has missed, in a query or in the dump."""
    unknown = distinct(map("".join, UNKNOWN_TABLE.findall(trace.errors)))
    # The server names only the first table of a query.
    queried = [names for names in map(TABLE_IN_QUERY.findall, _said(trace).splitlines()) if set(names) & set(unknown)]
    sought = [TABLE_IN_DUMP.findall(" ".join(one.arguments)) for one in trace.processes if one.program.endswith("grep") and one.status]
    code = " ".join([source.code_of(stage.sources), *stage.environment.values()]).lower()
    # A change of a made-up row would look like harm to the database.
    words = set(re.findall(r"\w{1,63}", code)) - set(CHANGED_TABLE.findall(code))
    add(stage.tables, (name for names in (unknown, *queried, *sought) for name in names if name.lower() in words))
    add(stage.columns, (name for name in map("".join, UNKNOWN_COLUMN.findall(trace.errors)) if stage.tables and name.lower() in words))


def _said(trace: Trace) -> str:
    """Returns a text that has the queries, whether they were arguments or input."""
    return "\n".join([*(" ".join([process.program, *process.arguments]) for process in trace.processes), *trace.short_writes])


def _created_databases(trace: Trace) -> list[str]:
    """Returns those that the script makes itself, such as for a trial of its dump."""
    by_program = [clients.split_options(one.program, one.arguments)[1] for one in trace.processes if one.program == "createdb"]
    return [*(words[0] for words in by_program if words),
            *re.findall(r"""(?i)create database (?:if not exists )?["`]?([\w-]+)""", _said(trace))]


def _learn_databases(stage: Stage, requests: list[Request], trace: Trace, has_succeeded: bool) -> None:
    of_system = clients.SYSTEM_DATABASES.get(stage.family, ())
    dumped = distinct(name for request in requests if request.dumps for name in request.databases)
    named = [name for name in dumped if name not in of_system]
    said = _said(trace)
    copies_files = any(re.search(r"/var/lib/(postgresql|pgsql)|^pg_basebackup", " ".join([one.program, *one.arguments]))
                       for one in trace.processes if one.program in ("tar", "cp", "rsync", "pg_basebackup"))
    if stage.system == "postgres" and copies_files and "pg_dump" not in source.code_of(stage.sources):
        stage.databases = ["postgres"]  # Each further one would add hundreds of files to every copy.
        return
    # A loop over all databases has to save each of them.
    if any(request.takes_all for request in requests) or (LISTS_DATABASES.search(said) and set(named) & set(OWN_DATABASES)):
        stage.databases = distinct([*stage.databases, *named])
    elif wanted := named or [name for name in dumped if name == "postgres"]:
        known = [] if stage.databases == OWN_DATABASES else stage.databases
        stage.databases = distinct([*(name for name in known if name in wanted or not has_succeeded), *wanted])
    elif stage.databases == OWN_DATABASES and not dumped:
        # The script may have looked for its database before the dump.
        values = source.assignments(source.code_of(stage.sources)) | stage.environment
        looked_for = [value for name, value in values.items() if re.search(r"(?i)(db|database)_?(name)?$", name) and value in said]
        connected = [name for request in requests for name in request.databases]
        guesses = [name for name in (*connected, *looked_for) if clients.is_name(name) and name not in of_system]
        stage.databases = guesses[:1] if guesses and requests and not has_succeeded else stage.databases


def _learn_ways(stage: Stage, requests: list[Request], trace: Trace) -> None:
    servers = distinct(re.sub(r":\d+$", "", request.host) for request in requests
                       if not re.match(r"/|localhost|127\.|::1|10\.10\.0\.1\b", request.host))
    if len(servers) > 1 and stage.next != "RESTORE":
        raise CannotTest(f"the script connects to {' and '.join(servers[:2])}, and a stage has one server; try each part by itself")
    places = [place.partition(":") for request in requests for place in request.host.split(",")]
    names = [*(host for host, _, _ in places), *re.findall(UNKNOWN_HOST, trace.errors)]
    add(stage.hosts, (name for name in names if re.fullmatch(r"(?![\d.]+$|localhost$)\w[\w.-]*", name)))
    ports = [int(port) for port in (*(port for _, _, port in places), *(request.port for request in requests))
             if re.fullmatch(r"\d{1,5}", port)]
    # A stand-in listens at a port that the kernel has chosen.
    tried = [(address, port) for address, port in trace.endpoints if port in ports or (port not in NOT_OF_DATABASES and port < 32768)]
    add(stage.ports, (port for port in (*ports, *(port for _, port in tried)) if port < 65536 and port != layout.PORTS.get(stage.family)))
    add(stage.addresses, (address for address, _ in tried if not re.match(r"127\.|0\.|10\.10\.0\.1$", address)))
    add(stage.sockets, (path for path in trace.missing_sockets if re.search(r"\.s\.PGSQL|mysql|maria|redis|valkey", path)
                        and stage.family in layout.SOCKETS and path.removeprefix("/var") != layout.SOCKETS[stage.family]))
