"""What the script under `holdfast try` expects of its server. The variable HOLDFAST_STAGE names the file that says so."""
from __future__ import annotations

import json
import os
from dataclasses import dataclass, field
from pathlib import Path


@dataclass(frozen=True)
class Login:
    user: str
    password: str
    database: str  # in which the user is kept, if the system has that notion


@dataclass(frozen=True)
class Stage:
    """It is false if there is no such script. Names have only letters, digits, blanks and any of _-.@/"""

    databases: list[str] = field(default_factory=list)  # All are compared. The first one has the sample.
    idle_databases: list[str] = field(default_factory=list)  # They exist, and are not compared.
    logins: list[Login] = field(default_factory=list)  # Each may do everything. A user can have several.
    replica_set: str = ""
    data_file: str = ""
    tables: list[str] = field(default_factory=list)  # The script looks for them beside the sample.
    columns: list[str] = field(default_factory=list)  # of each of them

    def __bool__(self) -> bool:
        return bool(self.databases)

    def database_or(self, usual: str) -> str:
        return self.databases[0] if self else usual

    def other_tables(self) -> dict[str, str]:
        """Returns the one table of each further database. Its name tells which database a file of the backup holds."""
        return {database: f"stock_{number}" for number, database in enumerate(self.databases) if number > 0}

    def table_statements(self, quote: str = '"') -> list[str]:
        """Returns the SQL that makes `tables`, each with one row."""
        row = ", ".join(f"1 AS {quote}{name}{quote}" for name in dict.fromkeys(["id", *self.columns]))
        return [f"CREATE TABLE IF NOT EXISTS {quote}{name}{quote} AS SELECT {row}" for name in self.tables]

    def passwords(self) -> dict[str, list[str]]:
        return {login.user: [one.password for one in self.logins if one.user == login.user] for login in self.logins}


def _read(path: str) -> Stage:
    fields = json.loads(Path(path).read_bytes())
    return Stage(fields["databases"], fields["idle_databases"], [Login(*login) for login in fields["logins"]], fields["replica_set"],
                 fields["data_file"], fields.get("tables", []), fields.get("columns", []))


STAGE = _read(os.environ["HOLDFAST_STAGE"]) if "HOLDFAST_STAGE" in os.environ else Stage()
# The large value of a sample repeats a text of 28 bytes so often. Scripts compress it, for which bzip2 needs a second a megabyte.
LARGE_VALUE_REPEATS = 10_000 if STAGE else 110_000
