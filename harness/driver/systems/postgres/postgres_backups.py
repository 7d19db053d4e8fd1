"""Physical backups and their restores.

A snapshot is a base backup, the earlier ones that it builds on, and a mark in the archived log that is set after it.
Own commands go on while files are copied and stand still only at the mark, so that the content there is known. Backups
and the archive stay in the store and are used again by every restore, as an operator's would be.
"""
from __future__ import annotations

import dataclasses
import itertools
import os
import re
import shutil
import sys
import time
from pathlib import Path

from holdfast_sdk import Refused, Uncertain
from holdfast_sdk.polling import poll
from holdfast_sdk.record import notes
from holdfast_sdk.tools import ToolTimedOut
from postgres_cluster import LAG_S_MAX, WRITE_TO_LOG, Cluster, Connection, query, timeline_of, value
from postgres_content import Content
from postgres_servers import SEGMENT_BYTES, configuration, make_server_directory, run

FORMATS: dict[str, list[str]] = {
    "plain": [], "tar": ["-Ft"], "tar-gzip": ["-Ft", "--compress=client-gzip:1"],
    "server-lz4": ["--compress=server-lz4"], "server-zstd": ["--compress=server-zstd:1"]}
UNMARKED_TARGETS = ("immediate", "end")  # These restores stop where the base backup ends.
COMMANDS_BETWEEN_BACKUPS = 30  # They give the first incremental backup something to hold.
# Texts by which documented failures are recognized.
LINKED = "a server has run on hard links to this backup"
OTHER_TIMELINE = "the latest timeline has branched off before the target"


@dataclasses.dataclass
class Backup:
    """A directory with `data`, and with `tablespace` if the cluster has one."""
    path: str
    how: str
    parent: Backup | None = None
    has_log: bool = False
    was_linked: bool = False

    def chain(self) -> list[Backup]:
        return (self.parent.chain() if self.parent else []) + [self]


@dataclasses.dataclass
class Snapshot:
    backup: Backup
    archive: str
    timeline: int
    targets: dict[str, str]  # the mark, for each kind of recovery target


def _position(lsn: str) -> int:
    high, low = lsn.split("/")
    return int(high, 16) << 32 | int(low, 16)


def _history(archive: str, timeline: int) -> dict[int, int]:
    """Returns the ancestors of a timeline, oldest first, each with the position at which it was left."""
    text = Path(f"{archive}/{timeline:08X}.history").read_text(encoding="utf-8") if timeline > 1 else ""
    return {int(ancestor): _position(lsn) for ancestor, lsn in re.findall(r"^(\d+)\t(\S+)", text, re.MULTILINE)}


def check_history(cluster: Cluster, deadline: float) -> None:
    """Raises Refused if the restored server has recorded a past that it can't have had."""
    with cluster.session() as connection:
        timeline = timeline_of(connection)
    archive = cluster.servers.archive
    if not poll(lambda: timeline == 1 or os.path.exists(f"{archive}/{timeline:08X}.history"), deadline):
        raise Uncertain("the history of the new timeline is not archived")
    for (_, begin), (ancestor, end) in itertools.pairwise(_history(archive, timeline).items()):
        if end < begin:
            raise Refused(f"the restored server's history says that timeline {ancestor} ends before it begins")


def _summarizer_errors(log: bytes) -> list[str]:
    return re.findall(r"walsummarizer ERROR: +(.*)", log.decode(errors="replace"))


def check_summarizer(n: int, connection: Connection, deadline: float) -> list[str]:
    """Returns a contradiction if the WAL summarizer, which tries again every ten seconds, keeps failing in one way.

    REQUIRES: the node has all log.
    """
    def errors() -> list[str]:
        log = value(connection, "SELECT pg_read_binary_file(current_setting('data_directory') || '/../last.log') "
                                "FROM pg_stat_activity WHERE wait_event = 'WalSummarizerError'")
        return _summarizer_errors(bytes(log or b""))

    earlier = len(errors())
    while found := errors():
        if len(found) > max(earlier, 1) and found[-1] == found[-2]:
            return [f"the WAL summarizer of node {n} is stuck\n{found[-1]}"]
        if time.time() > deadline - 1:
            break
        time.sleep(0.2)
    return []


def _is_archived(snapshot: Snapshot) -> bool:
    """Returns whether the archive has every segment from the start of the backup to the end of the mark."""
    if snapshot.timeline > 1 and not os.path.exists(f"{snapshot.archive}/{snapshot.timeline:08X}.history"):
        return False
    start = Path(snapshot.backup.path, "data/backup_label").read_text(encoding="utf-8").split()[3]
    history = _history(snapshot.archive, snapshot.timeline)
    last = (_position(snapshot.targets["switch"]) - 1) // SEGMENT_BYTES
    for segment in range(_position(start) // SEGMENT_BYTES, last + 1):
        timeline = next((old for old, end in history.items() if segment < end // SEGMENT_BYTES), snapshot.timeline)
        high, low = divmod(segment, (1 << 32) // SEGMENT_BYTES)
        if not os.path.exists(f"{snapshot.archive}/{timeline:08X}{high:08X}{low:08X}"):
            return False
    return True


def copy_backup(source: str, target: str, deadline: float) -> str:
    os.makedirs(target, exist_ok=True)
    run(["cp", "-a", *(str(part) for part in Path(source).iterdir()), target], deadline)
    for link in list(Path(target, "data/pg_tblspc").iterdir()):
        link.unlink()
        link.symlink_to(target + "/tablespace")
    return target


def _unpack(path: str, deadline: float) -> None:
    """Gives a backup in tar files the layout of a plain one."""
    data = Path(path, "data")
    for file in sorted(data.glob("*.tar*"), key=lambda file: not file.name.startswith("base")):
        name = file.name.split(".")[0]
        target = {"base": data, "pg_wal": data / "pg_wal"}.get(name, Path(path, "tablespace"))
        target.mkdir(mode=0o700, exist_ok=True)
        run(["tar", "-xf", str(file), "-C", str(target)], deadline)
        file.unlink()
        if name.isdigit():
            (data / "pg_tblspc" / name).symlink_to(target)


def _verify(path: str, has_log: bool, deadline: float) -> None:
    if os.path.exists(path + "/data/backup_manifest"):
        run(["pg_verifybackup", "--quiet", *([] if has_log else ["--no-parse-wal"]), path + "/data"], deadline)


def _combine(paths: list[str], target: str, options: list[str], deadline: float) -> str:
    os.makedirs(target, exist_ok=True)
    try:
        run(["pg_combinebackup", "--no-sync", *options, f"-T{paths[-1]}/tablespace={target}/tablespace",
             "-o", target + "/data", *(path + "/data" for path in paths)], deadline)
    except Refused as error:
        if not options or "not supported on this platform" not in str(error):
            raise
        return _combine(paths, target, [], deadline)  # Some builds lack a way of copying.
    return target


class Backups:
    """All base backups of a run. REQUIRES: Cluster.operation() while one is taken."""

    def __init__(self) -> None:
        self._numbers = itertools.count(1)
        self._previous: Backup | None = None  # the last one in the past of the running cluster
        self._taken: list[Backup] = []  # in their order, also those that a restore has left behind

    # --- Taking them.

    def snapshot(self, cluster: Cluster, n: int, deadline: float) -> tuple[Snapshot, Content | None]:
        has_mark = cluster.tuning["restore_to"] not in UNMARKED_TARGETS
        if not has_mark:
            n = cluster.primary  # The backup of a standby may end before commits that were confirmed.
        if cluster.tuning["backup"] == "incremental" and self._previous is None:
            self.take(cluster, n, deadline)
            notes().procedure("backup", 1)
            cluster.gate.let_pass(COMMANDS_BETWEEN_BACKUPS)
        notes().mark("backup_begins")
        backup = self.take(cluster, n, deadline)
        with cluster.session() as connection:
            with cluster.gate.closed(deadline):
                targets = self._mark(connection, os.path.basename(backup.path))
                notes().mark("backup_ends")
                content = Content(cluster).read_node(cluster.primary, connection) if has_mark else None
            targets["switch"] = value(connection, "SELECT pg_switch_wal()")
            snapshot = Snapshot(backup, cluster.servers.archive, timeline_of(connection), targets)
        cluster.wait("the log is archived", lambda: _is_archived(snapshot), min(deadline, time.time() + 3 * LAG_S_MAX))
        return snapshot, content

    def take(self, cluster: Cluster, n: int, deadline: float) -> Backup:
        with cluster.backing_up():
            if n != cluster.primary:
                # A standby begins its backup at a checkpoint of the primary, which must be later than the last backup.
                query(cluster.open(cluster.primary), "CHECKPOINT")
                cluster.catch_up([n], time.time() + LAG_S_MAX)
            if cluster.tuning["backup"] == "files":
                return self._copy_files(cluster, deadline)
            backup = self._try_incremental(cluster, n, deadline) or self._base_backup(cluster, n, None, deadline)
        if not cluster.is_retired:
            self._taken.append(backup)
            self._previous = backup
        return backup

    def _try_incremental(self, cluster: Cluster, n: int, deadline: float) -> Backup | None:
        """Returns None if there is no earlier backup that the server accepts as a basis."""
        if cluster.tuning["backup"] != "incremental" or self._previous is None:
            return None
        since_previous = self._taken[self._taken.index(self._previous):]
        parents = {"previous": [self._previous], "full": self._previous.chain()[:1],
                   "newest": [*since_previous[:0:-1][:2], self._previous]}
        for parent in parents[cluster.tuning["incremental_on"]]:
            try:
                backup = self._base_backup(cluster, n, parent, deadline)
            except ToolTimedOut as error:
                # The server reports its progress every ten seconds for which it runs.
                reports = re.findall(r"Summarization has reached.*", error.errors)
                if len(reports) >= 4 and len(set(reports[-4:])) == 1:
                    errors = _summarizer_errors(Path(cluster.servers.places[n].dir, "last.log").read_bytes())
                    cluster.contradictions.append(
                        "\n".join([f"the WAL summarizer of node {n} is stuck", reports[-1], *errors[-1:]]))
                raise
            except Refused as error:
                if not re.search("manifest|WAL summar", str(error)):
                    raise
                print(f"node {n} refuses an incremental backup: {error}", file=sys.stderr)
                continue
            if parent not in self._previous.chain():
                backup.how += " on a basis that a restore had left behind"
            return backup
        # A standby that was copied after the earlier backup has no summaries of the time between.
        return self._try_incremental(cluster, cluster.primary, deadline) if n != cluster.primary else None

    def _new_directory(self, cluster: Cluster) -> str:
        return make_server_directory(f"{cluster.servers.store}/backup-{next(self._numbers)}")

    def _base_backup(self, cluster: Cluster, n: int, parent: Backup | None, deadline: float) -> Backup:
        path, options = self._new_directory(cluster), FORMATS[cluster.tuning["backup_format"]]
        method = cluster.tuning["wal_method"]
        # Without its log a backup needs the archive, for which an idle standby would wait without end.
        if method == "none" and (cluster.tuning["restore_to"] == "end" or n != cluster.primary):
            method = "stream"
        run(["pg_basebackup", "-d", cluster.servers.url(n), "-D", path + "/data", "--checkpoint=fast", "--no-sync",
             f"--wal-method={method}", f"--max-rate={cluster.tuning['backup_rate']}", *options,
             *cluster.servers.tablespace_options(path),
             *([f"--incremental={parent.path}/data/backup_manifest"] if parent else [])], deadline)
        if "-Ft" in options:
            _unpack(path, deadline)
        how = f"{'incremental' if parent else 'full'} {os.path.basename(path)} of node {n}"
        return Backup(path, how + ("" if n == cluster.primary else " (a standby)"), parent, has_log=method != "none")

    def _copy_files(self, cluster: Cluster, deadline: float) -> Backup:
        """Uses the low-level interface. The status 1 of tar means that files have changed meanwhile."""
        path, connection = self._new_directory(cluster), cluster.open(cluster.primary)
        parts = "data tablespace" if cluster.tuning["tablespace"] == "yes" else "data"
        query(connection, "SELECT pg_backup_start('holdfast', true)")
        query(connection, "COPY (SELECT WHERE false) TO PROGRAM %s",
              [f"tar -cf {path}.tar -C .. --exclude='pg_wal/*' --exclude='pg_replslot/*' --exclude='postmaster.*' "
               f"--exclude=backup_manifest {parts}; test $? -le 1"])
        label = value(connection, "SELECT labelfile FROM pg_backup_stop(false)")
        run(["tar", "-xf", path + ".tar", "-C", path], deadline)
        os.remove(path + ".tar")
        Path(path, "data/backup_label").write_text(label, encoding="utf-8")
        return Backup(path, f"files of node {cluster.primary}")

    @staticmethod
    def _mark(connection: Connection, name: str) -> dict[str, str]:
        """Rows are judged by the order in which clients saw them, so none of their commits is under way at the mark."""
        query(connection, "BEGIN; SET LOCAL lock_timeout = 0; LOCK kv IN SHARE MODE; " + WRITE_TO_LOG)
        found = query(connection, "SELECT clock_timestamp()::text, pg_current_xact_id()::text, "
                                  "pg_create_restore_point(%s)", [name])[0]
        query(connection, "COMMIT")
        return dict(zip(("time", "xid", "lsn"), found), name=name)

    # --- Restoring them.

    def restore(self, cluster: Cluster, snapshot: Snapshot, directory: str, deadline: float) -> bool:
        """Fills the directory of the first node. Returns whether its server will begin a new timeline."""
        chain = snapshot.backup.chain()
        for backup in chain:
            try:
                _verify(backup.path, backup.has_log, deadline)
            except Refused as error:
                raise Refused(f"{LINKED if backup.was_linked else backup.how}: {error}") from error
        if len(chain) == 1:
            copy_backup(snapshot.backup.path, directory, deadline)
        else:
            self._reconstruct(cluster, chain, directory, deadline)
        self._previous = snapshot.backup
        data = Path(directory, "data")
        data.chmod(0o700)
        for name in ("standby.signal", "tablespace_map", "backup_manifest", "postgresql.auto.conf"):
            (data / name).unlink(missing_ok=True)
        recovers = cluster.tuning["restore_to"] != "end" or not snapshot.backup.has_log
        settings = self._recovery_settings(cluster, snapshot) if recovers else ""
        (data / "postgresql.auto.conf").write_text(settings, encoding="utf-8")
        if recovers:
            (data / "recovery.signal").touch()
            for segment in data.glob("pg_wal/0*"):
                segment.unlink()  # The manual asks for this, since the archive has more of the last one.
        return recovers

    def _reconstruct(self, cluster: Cluster, chain: list[Backup], directory: str, deadline: float) -> None:
        mode, scratch = cluster.tuning["combine"], self._new_directory(cluster)
        paths = [backup.path for backup in chain]
        options = {"copy-file-range": ["--copy-file-range"], "link": ["--link"], "link-originals": ["--link"]}
        if mode == "link":
            paths = [copy_backup(path, f"{scratch}/{i}", deadline) for i, path in enumerate(paths)]
        while mode == "stepwise" and len(paths) > 2:
            paths[:2] = [_combine(paths[:2], f"{scratch}/{len(paths)}", [], deadline)]
        is_same_disk = os.stat(scratch).st_dev == os.stat(directory).st_dev
        result = _combine(paths, directory if is_same_disk else scratch + "/result", options.get(mode, []), deadline)
        _verify(result, chain[-1].has_log, deadline)
        if not is_same_disk:
            copy_backup(result, directory, deadline)
        elif mode == "link-originals":
            for backup in chain:
                backup.was_linked = True
        shutil.rmtree(scratch)

    @staticmethod
    def _recovery_settings(cluster: Cluster, snapshot: Snapshot) -> str:
        settings: dict[str, object] = {"hot_standby": "off", "recovery_target_action": "promote",
                                       "recovery_end_command": ": >postgresql.auto.conf; sync postgresql.auto.conf"}
        kind = cluster.tuning["restore_to"]
        if kind in UNMARKED_TARGETS:
            settings["recovery_target"] = "immediate"
        else:
            settings[f"recovery_target_{kind}"] = snapshot.targets[kind]
        # Only a name exists on no other timeline, so that a restore which follows the wrong one is sure to fail.
        if cluster.tuning["timeline"] == "own" or kind != "name":
            return configuration(settings | {"recovery_target_timeline": snapshot.timeline})
        latest = max((int(file.stem, 16) for file in Path(snapshot.archive).glob("*.history")), default=1)
        left_at = _history(snapshot.archive, latest).get(snapshot.timeline, 0)
        misses_target = latest != snapshot.timeline and left_at < _position(snapshot.targets["lsn"])
        return configuration(settings) + (f"# note: {OTHER_TIMELINE}\n" if misses_target else "")
