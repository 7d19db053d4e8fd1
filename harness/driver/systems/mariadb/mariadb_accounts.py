"""Reads users and roles with all their attributes, and copies them to a new server.

The tables of the database `mysql` say what holds after the next start, and SHOW GRANTS says what is in effect. Both are compared.
The accounts that every new server has are left out, since Holdfast logs in with them.
"""
from __future__ import annotations

import collections
import json
import re
from hashlib import sha256

from holdfast_sdk.messages import Objects
from mariadb_catalogues import OF_ACCOUNTS, Record, compared, records
from mariadb_cluster import Connection, Rejected, named_query, query
from mariadb_survey import quoted

Object = Objects.Object
Account = tuple[str, str]  # user and host
OF_NEW_SERVER = {*(("root", host) for host in ("localhost", "127.0.0.1", "::1", "%")),
                 *((user, "localhost") for user in ("mariadb.sys", "mysql.sys", "mysql.session", "mysql.infoschema"))}
# These attributes may hold hashes of passwords, which no report shows.
SECRETS = ("authentication_string", "auth_or", "additional_password", "multi_factor_authentication")
CREDENTIALS = r" IDENTIFIED (BY PASSWORD|VIA) .*?(?= REQUIRE | WITH |$)"


def read(connection: Connection) -> list[Object]:
    listing, *others = tables(connection)
    grants: dict[Account, list[str]] = collections.defaultdict(list)
    for table in others:
        for record in records(connection, f"SELECT * FROM mysql.{table}"):
            user, host = OF_ACCOUNTS[table]
            fields = [f"{name}={text}" for name, text in compared(f"mysql.{table}", record, user, host).items() if text not in ("", "N")]
            grants[record[user], record[host]].append(f"mysql.{table}: {' '.join(fields)}")
    objects = []
    for record in records(connection, f"SELECT * FROM mysql.{listing}"):
        account = record["user"], record["host"]
        if account not in OF_NEW_SERVER:
            objects += _account(connection, account, _attributes(listing, record), sorted(grants[account]))
    return objects


def copy(connection: Connection) -> list[str]:
    """Returns statements that give a new server the same accounts. Unlike GRANT, they need none of the tables that they name."""
    statements = ["SET @mode = @@sql_mode, sql_mode = ''"]
    for table in tables(connection):
        for row in named_query(connection, f"SELECT * FROM mysql.{table}")[1]:
            fields = ", ".join("NULL" if field is None else f"_utf8mb4 x'{field.hex()}'" for field in row)
            statements.append(f"REPLACE INTO mysql.{table} VALUES ({fields})")
    return [*statements, "FLUSH PRIVILEGES", "SET sql_mode = @mode"]


def tables(connection: Connection) -> list[str]:
    """Returns the tables of accounts that this server has, first the one that lists them. MariaDB's `user` is a view of that."""
    present = {name for name, kind in query(connection, "SHOW FULL TABLES IN mysql") if kind != "VIEW"}
    return [table for table in OF_ACCOUNTS if table in present]


def _attributes(listing: str, record: Record) -> Record:
    """Returns those that differ from their defaults, since MariaDB stores a default only if a statement has named it."""
    stored = json.loads(record.pop("priv", "") or record.pop("user_attributes", "") or "{}")
    record |= {name: one if isinstance(one, str) else json.dumps(one, sort_keys=True) for name, one in stored.items()}
    if record.get("password_last_changed") == "0":
        record["password_expired"] = "Y"
    record["password_lifetime"] = {"0": "never", "-1": ""}.get(lifetime := record.get("password_lifetime", ""), lifetime)
    defaults = ("", "N", "false", "0", "0.0", "[{}]") if listing == "global_priv" else ("", "N")
    return {name: text for name, text in sorted(compared(f"mysql.{listing}", record, "user", "host").items()) if text not in defaults}


def _account(connection: Connection, account: Account, attributes: Record, stored_grants: list[str]) -> list[Object]:
    user, host = account
    name = quoted(user) if "is_role" in attributes else f"{quoted(user)}@{quoted(host)}"
    try:
        shown = named_query(connection, f"SHOW GRANTS FOR {'PUBLIC' if name == '`PUBLIC`' else name}")[1]
    except Rejected:
        return [Object("account", name, "", "unknown to the server until FLUSH PRIVILEGES")]
    grants = sorted(re.sub(CREDENTIALS, "", grant.decode(errors="backslashreplace")) for (grant,) in shown)
    # The server lists the columns of a grant in any order, and the stored rows say which privilege each of them has.
    canonical = sorted(sorted(re.findall(r"\w+|\S", grant)) for grant in grants), stored_grants
    secrets = [attributes.pop(secret) for secret in SECRETS if secret in attributes]
    if name == "`PUBLIC`" and not grants:
        return []  # Its row stays when its last privilege is revoked.
    objects = [Object("account", name, "", "\n".join(f"{attribute}={text}" for attribute, text in attributes.items())),
               Object("grants", "", f"account {name}", "\n".join(grants + stored_grants), fingerprint=_digest(canonical))]
    if secrets:
        objects.append(Object("password", "", f"account {name}", f"that with the fingerprint {_digest(secrets)[:12]}"))
    return objects


def _digest(anything: object) -> str:
    return sha256(ascii(anything).encode()).hexdigest()
