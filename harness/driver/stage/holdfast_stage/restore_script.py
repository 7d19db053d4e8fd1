"""Writes the restore script for a user who has none: it takes the newest complete backup, and loads it in the usual strict way."""
from __future__ import annotations

import fnmatch
import os
import re
import shlex
import string
import tempfile
from pathlib import Path
from typing import NamedTuple

from holdfast_stage import layout
from holdfast_stage.formats import MARKERS, Content, contents_of
from holdfast_stage.names import CHANGING, pattern_of
from holdfast_stage.stage import CannotTest, Stage, distinct

BYTES_MIN = 1024  # No backup of the sample is smaller.
COMPRESSORS = "gzip|pigz|[pl]?bzip2|xz|zstd|lz4"
COMPANIONS = ["*.md5", "*.sha[0-9]*", "*.*sum", "*.sig", "*.log", "*.json", "*.txt"]  # They are named after a backup, and are newer.
INCREMENTAL = r"(\S*backup|innobackupex) (.* )?--incremental|pg_basebackup (.* )?-i "

HEAD = r"""#!/bin/bash
# Restores the newest complete backup of {script} into a new server. `holdfast try` has written this file.
# The server must have the accounts of the old one, and the empty databases. What it holds is replaced.
#
# NOT_AFTER is the end of the last good night, in seconds since 1970. A later file is taken only if no earlier one is complete.
set -euo pipefail
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# $others has tests of `find` that leave out other files with similar names.
# files FOLDER PATTERN OPEN [DAYS]: lists backups whose data is so many days older than their files, or is of the date in the "name".
files() {
  [ -d "$1" ] || return 0
  find "$1/" -type f -path "$1/$2" "${others[@]}" -newermt "@${NOT_BEFORE:-0}" -printf "%T@ $3 %p\n" |
    awk -v end="${NOT_AFTER:-9e9}" -v days="${4:-0}" -v top="$3 $1" '{
      late = days; name = substr($0, length($1 top) + 2); gsub("[-_./]", "", name)
      if (days == "name" && (at = match(name, /20[0-9][0-9][01][0-9][0-3][0-9]/)))
        late = int(($1 - mktime(substr(name, at, 4) " " substr(name, at + 4, 2) " " substr(name, at + 6, 2) " 0 0 0")) / 86400)
      time = $1 - late * 86400; printf "%d %.6f %s\n", (time > end + 0), time, $0
    }' || :
}

# newest NAME: reads such lists, and sets $backup to the newest file whose function OPEN succeeds. That makes $it the file's content.
newest() {
  while read -r -u 3 _ _ _ open backup; do
    it=$backup
    if "$open"; then echo "restoring $backup"; return; fi
    echo "$backup is incomplete or damaged" >&2
  done 3< <(sort -k1,1n -k2,2gr)
  echo "error: no complete backup matches $1" >&2
  return 1
}
"""
FUNCTIONS = {
    "through": 'through() { local to; to=$(mktemp -p "$work") && "$1" -dc <"$it" >"$to" && it=$to; }',
    "untar": 'untar() { local to; to=$(mktemp -dp "$work") && tar -xf "$it" -C "$to" && it=$to; }',
    "unzip_all": 'unzip_all() { local to; to=$(mktemp -dp "$work") && unzip -q "$it" -d "$to" && it=$to; }',
    "unstream": 'unstream() { local to; to=$(mktemp -dp "$work") && mbstream -x -C "$to" <"$it" && it=$to; }',
    "member": """member() {
  it=$(find "$it" -type f -path "$it/$1" "${others[@]}" -printf '%T@ %p\\n' | sort -g | tail -n 1 | cut -d' ' -f2-) && [ -n "$it" ]
}""",
    "has_last_member": "# pg_restore may never end on a tar archive that is cut short.\n"
                       'has_last_member() { [[ $(tar -tf "$it") == *restore.sql ]]; }',
    "ends_with": r"""# Some programs ignore a failed write of their closing comments, so a good night may end before or amid them.
ends_with() {
  [[ $(tail -c 300 "$it") == *"$1"* ]] && return
  [[ $1 != *';' && -n $(find "$backup" ! -newermt "@${NOT_AFTER:-0}") ]] || return
  local to
  if [ -n "$(tail -c 1 "$it")" ]; then to=$(mktemp -p "$work") && sed '${\,^[-/\\],d}' "$it" >"$to" && it=$to; fi
  [[ $(tail -c 300 "$it") =~ (\;|--|\\unrestrict\ [[:alnum:]]+)$ ]]
}""",
}
CHECKS = {"pg_restore": 'pg_restore -f /dev/null "$it"', "pg-folder": 'pg_restore -f /dev/null "${it%/*}"',
          "rdb": '@system-check-rdb "$it" >/dev/null', "sqlite-file": 'cmp -sn 15 "$it" <<<"SQLite format 3"',
          "mongo-archive": r"""cmp -sn 4 "$it" <<<$'\x6d\xe2\x99\x81'"""}
# A dump with --clean drops what a new server lacks, and one of the whole server makes what a new server has.
PSQL = r"""LC_ALL=C psql -Xq -o /dev/null -d @connected -f "$it" 2>"$work/errors"
grep -nE '^(DROP|CREATE (ROLE|DATABASE)|ALTER .* DROP|SELECT pg_catalog.lo_unlink)' "$it" |
  sed 's/:.*/: ERROR/; s/^/:/' >"$work/harmless" || true
if grep -vFf "$work/harmless" "$work/errors" | grep -E 'ERROR|error:' >&2; then exit 1; fi"""
MONGORESTORE = "mongorestore --stopOnError --bypassDocumentValidation"
LOADS = {
    "psql": PSQL, "pg_dumpall": PSQL,
    "pg_restore": 'pg_restore --exit-on-error -d @database "$it"', "pg-folder": 'pg_restore --exit-on-error -d @database "${it%/*}"',
    "pg-files": 'systemctl stop postgresql\nrm -rf @folder\ncp -a "${it%/global/*}" @folder\nmkdir -p @folder/pg_wal\n'
                'for wal in "${backup%/*}"/pg_wal.tar* "$work"/*/{,*/}pg_wal.tar*; do\n'
                '  [ ! -e "$wal" ] || tar -xf "$wal" -C @folder/pg_wal\ndone\n'
                "chown -R postgres: @folder\nchmod 700 @folder\nsystemctl start postgresql",
    "mysql": '@client --binary-mode @connected <"$it"',
    "mysql-files": 'cp -a "${it%/*}" "$work/data"\nif grep -qs full-backuped "$work"/data/*_checkpoints; then\n'
                   '  mariadb-backup --prepare --target-dir="$work/data"\nfi\nsystemctl stop @system\nfind @folder -mindepth 1 -delete\n'
                   'cp -a "$work/data/." @folder\nchown -R mysql: @folder\nsystemctl start @system',
    "mongo-archive": MONGORESTORE + '@options --archive="$it"', "mongo-folder": MONGORESTORE + '@options --dir="@dump"',
    "rdb": 'systemctl stop @system\ncp "$it" @file\nchown --reference=@folder @file\nsystemctl start @system',
    "sqlite-file": 'rm -f @file{,-wal,-shm,-journal}\ncp "$it" @file\n'
                   'for wal in "$it-wal" "${it%.*}"*wal; do [ ! -e "$wal" ] || cp "$wal" @file-wal; done',
    "sqlite-dump": 'rm -f @file{,-wal,-shm,-journal}\nsqlite3 -bail @file <"$it"', "damaged": "exit 1",
}


class Template(string.Template):
    delimiter = "@"


class Copy(NamedTuple):
    """Where each night puts one content."""

    folder: str
    pattern: str  # below it
    content: Content
    changed_ns: int
    is_remote: bool
    name: str  # of the rehearsed file
    is_rotated: bool = False  # It has the backup of the night before.
    days_late: int = 0  # The time of its file is so much later than that night.


def _kept_words(stage: Stage) -> list[str]:
    tables = [f"stock_{number}" for number in range(len(stage.databases))]
    return [*filter(CHANGING.search, stage.databases), *tables, "bz2", "lz4", "sqlite3", "ibdata1"]


def _place_of(stage: Stage, path: str, work_directory: str) -> tuple[str, str]:
    """Returns a folder as a word of the shell, and a pattern below it that both nights have met."""
    own = re.match(re.escape(work_directory) + r"/(stage-buckets|repository/[^/]*)", path)
    fixed_folders = ("", os.getcwd(), os.path.dirname(os.getcwd()), *stage.folders)
    base = own[0] if own else max((folder for folder in fixed_folders if path.startswith(folder + "/")), key=len)
    kept = _kept_words(stage)
    pattern = pattern_of(path[len(base) + 1:], kept)
    if not own and not fnmatch.filter(stage.first_files, f"*/{pattern}"):
        words = set(re.findall(r"[^\W_]+", " ".join(stage.first_files)))
        pattern = pattern_of(re.sub(r"[^\W_]+", lambda word: word[0] if word[0] in words else "0", path[len(base) + 1:]), kept)
    # A weekly backup may spell its date in another way.
    wider = re.sub(r"\*[^/]*\*", "*", pattern)
    if fnmatch.filter(stage.first_files, f"*/{wider}") == fnmatch.filter(stage.first_files, f"*/{pattern}"):
        pattern = wider
    if own:
        return '"$BUCKETS"' if own[1] == "stage-buckets" else '"$HOLDFAST_BACKUP"', pattern
    fixed = os.path.dirname(pattern.partition("*")[0])
    return shlex.quote(os.path.join(base or "/", fixed).rstrip("/") or "/."), pattern[len(fixed):].lstrip("/")


def _copies(stage: Stage, files: dict[str, int], read_ns: int, work_directory: str) -> list[Copy]:
    """Returns what the second night has written, the best first: a copy on another machine is the one that counts in the end."""
    targets = [word for call in stage.calls if call.program in ("scp", "rsync") for word in call.arguments[-1:] if ":/" in word]
    piped = re.findall(r"cat *> *['\"]?(/[^\s'\"]+)",
                       " ".join(word for call in stage.calls if call.program == "ssh" for word in call.arguments))
    remote = (work_directory + "/stage-buckets", *(word.partition(":")[2] for word in targets), *piped)
    first_end = max(stage.first_files.values())
    new = [path for path, changed in files.items() if changed != stage.first_files.get(path)]
    # What is new and has no known format may be an increment.
    old = [] if any(path in stage.backup_files or path.startswith(remote) for path in new) else list(files)
    copies: list[Copy] = []
    with tempfile.TemporaryDirectory(dir=work_directory + "/stage") as scratch:
        # A script that writes nothing new still has its first backup.
        for paths in (new, old):
            for path in [] if copies else paths:
                written = os.stat(path).st_mtime_ns
                copies += [Copy(*_place_of(stage, path, work_directory), content, files[path], path.startswith(remote), Path(path).name,
                                written <= first_end or files[path] < read_ns, int(first_end < written and files[path] < read_ns))
                           for content in contents_of(Path(path), scratch)]
    return sorted(copies, reverse=True, key=lambda one: (
        one.content.format != "damaged", one.content.has_rows, one.content.has_schema, one.is_remote,
        not one.folder.lstrip("'").startswith("/tmp") or os.getcwd() in one.folder, "*" in one.pattern, one.changed_ns))


def _chosen(stage: Stage, copies: list[Copy]) -> list[Copy]:
    """Returns one copy for each database."""
    chosen = [one for one in copies if one.content.format == "pg_dumpall" and not one.content.databases][:1]  # the roles
    wanted = set(range(len(stage.databases)))
    for one in copies:
        has = wanted if one.content.databases is None else wanted & one.content.databases
        if not has:
            continue
        others = [other for other in copies if has & (other.content.databases or set()) and other.content[3:] != one.content[3:]]
        if (not one.content.is_whole and len(copies) > len(stage.databases)) or (not one.content.has_schema and others):
            raise CannotTest("the backup has several files for one database; give the command that restores them with --restore")
        chosen.append(one)
        wanted = wanted - has
    return chosen if len(wanted) < len(stage.databases) else []


def _narrowed(stage: Stage, copy: Copy) -> Copy:
    """The first night has rotated nothing, so `old` in app.db.old seems to change. But app.db.* would also take a checksum."""
    name = pattern_of(copy.name, _kept_words(stage))
    numbered = name.replace("*", "[0-9]*")
    return copy._replace(pattern=os.path.join(os.path.dirname(copy.pattern), numbered if fnmatch.fnmatch(copy.name, numbered) else name))


def _other_places(stage: Stage, copy: Copy, copies: list[Copy]) -> list[Copy]:
    """Returns where a person would also look: where the next night moves the backup, and where it stays if its compression fails."""
    content = copy.content
    others = [_narrowed(stage, one) for one in copies if one.is_rotated and not copy.is_rotated and one.is_remote == copy.is_remote
              and one.content._replace(steps=content.steps) == content and one[:2] != copy[:2]]
    # A pattern that ends with the date must not take the compressed files too.
    plain = re.fullmatch(r"(.*)\.(gz|zst|xz|bz2|lz4)", re.sub(r"\*(?=\.\w+$)", "*[0-9][0-9]", copy.pattern))
    packed = [os.path.basename(word) for call in stage.calls if re.fullmatch(COMPRESSORS, call.program) for word in call.arguments]
    if plain and content.steps and content.steps[0][0] == "through" and fnmatch.filter(packed, os.path.basename(plain[1])):
        others.append(copy._replace(pattern=plain[1], content=content._replace(steps=content.steps[1:])))
    return others


def _lateness(stage: Stage, copy: Copy, is_first_place: bool) -> str:
    """Returns DAYS of the function `files`. A script that copies its whole folder gives old backups new times, but not new names."""
    # The first night has left no dump whose compression has failed.
    first = fnmatch.filter(stage.first_files, f"*/{copy.pattern}") or fnmatch.filter(stage.first_files, f"*/{copy.pattern}.*")
    # The date has to be the first number, since a random one before it may look like a date.
    names = [re.sub(r"[-_.]", "", "".join(path.split("/")[-1 - copy.pattern.count("/"):])) for path in first]
    if names and all(re.match(r"(?:\D|\d{1,2}\D)*20230425", name) for name in names):
        return " name"
    return " 1" * copy.days_late * (not is_first_place)


def _similar_names(stage: Stage, copy: Copy, copies: list[Copy]) -> list[str]:
    """Returns the patterns of other contents that this one's would take too, as shop_*.sql takes shop_test_*.sql."""
    def names_of(one: Copy) -> list[str]:
        return [one.name, *(os.path.basename(step[1]) for step in one.content.steps if step[0] == "member")]

    kept, own = _kept_words(stage), names_of(copy)
    similar = [name for one in copies if one.content[2:] != copy.content[2:] for name in names_of(one)
               if any(fnmatch.fnmatch(name, pattern_of(mine, kept)) for mine in own)]
    patterns = distinct(re.sub(r"\.(gz|zst|xz|bz2|lz4)$", "*", pattern_of(name, kept)) for name in similar)
    stems = [re.sub(r"\.(gz|zst|xz|bz2|lz4)$", "", pattern_of(mine, kept)) for mine in own]
    if open_ended := tuple(stem for stem in stems if stem.endswith("*")):
        rehearsed = (pattern_of(os.path.basename(path), kept) for path in stage.first_files)
        patterns = distinct([*patterns, *COMPANIONS, *(one for one in rehearsed if one.startswith(open_ended) and "*" not in one[-3:])])
    return [pattern for pattern in patterns if not fnmatch.filter(own, pattern)]


def _lines(stage: Stage, number: int, places: list[Copy], copies: list[Copy]) -> str:
    """The places have the same content, perhaps in other layers."""
    content = places[0].content
    database = shlex.quote(stage.databases[min(content.databases or [0])])
    is_of_server = content.creates_database or content.format == "pg_dumpall"
    is_one_folder = content.format == "mongo-folder" and not content.has_oplog
    words = {"database": database, "connected": ("postgres" if stage.system == "postgres" else "") if is_of_server else database,
             "system": stage.system, "client": stage.system, "folder": shlex.quote(layout.data_folder(stage)),
             "file": shlex.quote(stage.data_file or layout.data_folder(stage) + ("/database" if stage.system == "sqlite" else "/dump.rdb")),
             "options": " --oplogReplay" * content.has_oplog + " --gzip" * content.is_gzipped + f" --db={database}" * is_one_folder,
             "dump": "${it%/*}" if is_one_folder else "${it%/*/*}"}
    check, load = (Template(text).substitute(words) for text in (CHECKS.get(content.format, ""), LOADS[content.format]))
    kept = _kept_words(stage)
    others = " ".join(f"! -name {shlex.quote(pattern)}" for pattern in _similar_names(stage, places[0], copies))
    functions, lists = f"others=({others})\n", ""
    for position, one in enumerate(places, 1):
        steps = [shlex.join((name, pattern_of(rest[0], kept)) if name == "member" else (name, *rest)) for name, *rest in one.content.steps]
        functions += f"open_{number}_{position}() {{ {' && '.join(filter(None, [*steps, check])) or 'true'}; }}\n"
        lists += f"  files {one.folder} {shlex.quote(one.pattern)} open_{number}_{position}{_lateness(stage, one, position == 1)}\n"
    return f"\n{functions}newest {shlex.quote(_shown(places[0]))} < <(\n{lists})\n{load}\n"


def _shown(copy: Copy) -> str:
    folder = shlex.split(copy.folder)[0].replace("$BUCKETS", "s3:/")
    is_folder = copy.content.format in MARKERS.values() and not copy.content.steps
    return f"{folder}/{os.path.dirname(copy.pattern) if is_folder else copy.pattern}".removeprefix(os.getcwd() + "/")


def write(stage: Stage, files: dict[str, int], read_ns: int, work_directory: str) -> None:
    """`files` are those that two nights have left, with the times of their last changes. The second night has begun to read the
    database at `read_ns`."""
    if any(re.match(INCREMENTAL, " ".join([call.program, *call.arguments])) for call in stage.calls):
        raise CannotTest("the backups are incremental; give the command that restores them with --restore")
    every_copy = _copies(stage, files, read_ns, work_directory)
    # `cp -p` gives even a new backup an old time.
    copies = [one for one in every_copy if not one.is_rotated] or every_copy
    chosen = _chosen(stage, copies)
    if not chosen:
        largest = max(files, key=lambda path: (files[path] != stage.first_files.get(path), os.path.getsize(path)))
        largest = largest.replace(work_directory + "/stage-buckets", "s3:/")
        raise CannotTest(f"Holdfast recognises no backup in {largest}, which may be encrypted or incremental; "
                         "give the command that restores it with --restore")
    if "covers" not in stage.given and not chosen[-1].content.has_schema:
        stage.covers = "rows"
    stage.restored = distinct(map(_shown, chosen))
    with_data = distinct(_shown(copy) for copy in copies if copy.content.databases != frozenset())
    stage.not_restored = [one for one in with_data if one not in stage.restored]
    places = [[copy, *_other_places(stage, copy, every_copy)] for copy in chosen]
    functions = [FUNCTIONS[name] + "\n" for name in distinct(step[0] for some in places for one in some for step in one.content.steps)]
    if any("$BUCKETS" in copy.folder for copy in chosen):
        functions.append(': "${BUCKETS:?must name a folder with a copy of each bucket, such as: aws s3 sync s3://NAME FOLDER/NAME}"\n')
    stage.restore_script = "".join([HEAD.replace("{script}", stage.shown(os.path.basename(stage.script))), *functions,
                                    *(_lines(stage, number, some, copies) for number, some in enumerate(places, 1))])
