#!/usr/bin/python3
"""Property: the list of faults tells right schemes for naming and keeping backups from wrong ones.

Usage: schemes_test.py HOLDFAST [PATTERN]. Each scheme is a small recipe for SQLite. The pattern selects some by their names.
"""
import functools
import re
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).resolve().parent.parent / "backups"))
from verdicts import DISK, SANDBOX, Finding, expect_finding, expect_pass, need_abilities, need_system, run_once, run_tests  # noqa: E402

HEAD = '#!/bin/bash\nset -euo pipefail\ncd "$HOLDFAST_REPOSITORY"\n'
COPY = """exec 9>"$HOLDFAST_STATE/lock"
flock -n 9
n=$HOLDFAST_NUMBER name=db-$HOLDFAST_NUMBER
rm -f .new*
sqlite3 -bail "$SQLITE_DATABASE" '.timeout 10000' '.backup .new'
"""
RESTORE = """"$HOLDFAST_STOP"
rm -f "$SQLITE_DATABASE"{,-wal,-shm,-journal}
"""
STORE = "mv .new $name\n"
TAKE_TURNS = "name=db-$((n % 2))\n"
KEEP_TWO = "ls -v | head -n -2 | xargs rm -f"
IF_OLD = "old=db-$((n - 6))\n[ ! -e $old ] || "
WITH_LATEST = 'targets: ["name", "latest"]'
DURABLE = 'targets: "name" durable: true'
STORE_DURABLY = "sync .new; mv .new $name; sync .\n"
READ_AGAIN = ("sqlite3 -bail -init /dev/null .new '.timeout 10000' \"ATTACH '$SQLITE_DATABASE' AS live\" "
              "'UPDATE accounts SET balance = (SELECT balance FROM live.accounts later WHERE later.id = main.accounts.id)'")
# Every fourth backup is a full one, and the others can be read only while that is there.
NEED_BASE = 'test -e db-$(((${2#db-} - 1) / 4 * 4 + 1)); cat $2'


class Scheme(NamedTuple):
    store: str  # The backup runs this once it has its copy, and then prints $name.
    code: str = ""  # of the finding, if the scheme is wrong
    options: str = 'targets: "name"'
    expire: str = ""
    read: str = 'gzip -dcf <"${2:-.latest}"'  # The restore takes the database from its output.
    faults: str = "default"


SCHEMES = {
    "link-to-latest": Scheme(STORE + "ln -s $name .new-link; mv -T .new-link .latest", options=WITH_LATEST),
    "link-is-removed-first": Scheme(STORE + "rm -f .latest; ln -s $name .latest", "restore.latest-is-wrong", WITH_LATEST),
    "link-stays-behind": Scheme(STORE + "ln -s $name .new-link; mv -T .new-link .latest || true",
                                "restore.latest-lacks-commits", WITH_LATEST),
    "link-rests-on-sunday": Scheme(STORE + "((n % 7 == 0)) || { ln -s $name .new-link; mv -T .new-link .latest; }",
                                   "restore.latest-lacks-commits", WITH_LATEST),
    "link-to-previous": Scheme("[ ! -e db-$((n - 1)) ] || ln -sfn db-$((n - 1)) previous\n" + STORE),
    "old-data-under-new-name": Scheme("[ ! -e db-$((n - 1)) ] || ln db-$((n - 1)) $name\n" + STORE, "backup.offered-but-wrong"),
    "old-data-under-new-id": Scheme('name=$(md5sum <<<$n | cut -c -12) old=$(ls | tail -n 1)\n[ -z "$old" ] || ln $old $name\n' + STORE,
                                    "backup.offered-but-wrong"),
    "turns": Scheme(TAKE_TURNS + STORE),
    "turns-in-place": Scheme(TAKE_TURNS + "[ ! -e $name ] || : >$name\n" + STORE, "backup.spoilt"),
    "numbered-rotation": Scheme("name=db.0\n[ ! -e db.0 ] || for i in 1 0; do [ ! -e db.$i ] || mv db.$i db.$((i + 1)); done\n" + STORE),
    "removed-before-replaced": Scheme("name=db; rm -f db\n" + STORE, "backup.not-offered"),
    "old-ones-are-packed": Scheme(STORE + IF_OLD + "{ gzip <$old >.new; mv .new $old; }"),
    "packing-hides-failure": Scheme(STORE + IF_OLD + "{ gzip <$old >.new || true; mv .new $old; }", "backup.spoilt"),
    "unpacking-hides-failure": Scheme(STORE + IF_OLD + "{ gzip <$old >.new; mv .new $old; }", "restore.hides-failure",
                                      read='kind=$(head -c 2 $2); if [ "$kind" = SQ ]; then cat $2; else gzip -dc <$2 || true; fi'),
    "packing-is-synced": Scheme(STORE_DURABLY + IF_OLD + "{ gzip <$old >.new; sync .new; mv .new $old; sync .; }", options=DURABLE),
    "packing-is-not-synced": Scheme(STORE_DURABLY + "old=db-$((n - 7))\n[ ! -e $old ] || { gzip <$old >.new; mv .new $old; sync .; }",
                                    "backup.spoilt", DURABLE),
    "ninth-reads-a-table-again": Scheme(f"((n % 9)) || {READ_AGAIN}\n{STORE}", "restore.mixed-moments", faults="none"),
    "retention-forgets-bases": Scheme(STORE + "ls -v | head -n -8 | xargs rm -f", "restore.command-fails", 'targets: "name" keeps: 8',
                                      read=NEED_BASE, faults="none"),
    "copy-of-december": Scheme("[ ! -e db-$((n - 1)) ] || ln -f db-$((n - 1)) db-Dec2027\n" + STORE),
    "keeps-two": Scheme(STORE + KEEP_TWO, options='targets: "name" keeps: 2'),
    "weekly-copy-is-cut": Scheme(STORE + "((n % 7)) || head -c 5000 $name >weekly", "backup.offered-but-wrong"),
    "seventh-is-cut-and-expires": Scheme("((n % 7)) || truncate -s 5000 .new\n" + STORE + KEEP_TWO,
                                         "restore.unreadable", 'targets: "name" keeps: 2'),
    "expiry-renames": Scheme(STORE, expire='for old in $(ls -v db-* | head -n "-$1"); do mv $old attic-$old; done'),
    "expiry-copies-in-place": Scheme(STORE, "backup.offered-but-wrong",
                                     expire='for old in $(ls -v db-* | head -n "-$1"); do cp $old attic-$old; rm $old; done'),
}


def check(holdfast: str, scheme: Scheme) -> None:
    need_system(holdfast, "sqlite")
    need_abilities(holdfast, SANDBOX, DISK)
    scripts = {"backup": f"{COPY}{scheme.store}\necho $name", "restore": f'{RESTORE}{scheme.read} >"$SQLITE_DATABASE"',
               "list": "ls", "expire": scheme.expire}
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "recipe.textproto").write_text(f'system: "sqlite" {scheme.options}\n')
        for name, text in scripts.items():
            if text:
                Path(folder, name).write_text(f"{HEAD}{text}\n")
                Path(folder, name).chmod(0o755)
        done = run_once([holdfast, "run", f"--recipe={folder}", "--keep-going=1", f"--faults={scheme.faults}"], jobs=2)
    if scheme.code:
        expect_finding(done, Finding(scheme.code, ""), is_search=False)
    else:
        expect_pass(done, r"\b(\d+) of \1 entries of the list of faults,")


if __name__ == "__main__":
    sys.exit(run_tests({name: functools.partial(check, str(Path(sys.argv[1]).resolve()), scheme)
                        for name, scheme in SCHEMES.items() if re.search("".join(sys.argv[2:]), name)}))
