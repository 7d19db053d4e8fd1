"""The messages and calls of driver.proto, which explains them. write_messages.py generates this file.

A field that a request leaves out has its default. A field whose name is a keyword of Python ends in an underscore.
"""
from __future__ import annotations

from dataclasses import dataclass, field
from typing import Literal

from holdfast_sdk.outcomes import UnknownCall


@dataclass
class Act:
    @dataclass
    class Typed:
        client: str = ""
        text: str = ""
        name: str = ""
        refused: bool = False

    at_us: int = 0
    command: Act.Typed | None = None
    maintain: Maintain | None = None
    mark: Literal["mark_missing", "backup_begins", "backup_ends"] = "mark_missing"
    crash: int = 0
    restore: int = 0
    space: int = 0
    snapshot: int = 0


@dataclass
class Agreed:
    on: str = ""


@dataclass
class Agreement:
    pass


@dataclass
class Archive:
    finish_segment: bool = False


@dataclass
class Bye:
    pass


@dataclass
class Cancel:
    id: int = 0


@dataclass
class Command:
    words: list[str] = field(default_factory=list)


@dataclass
class Commit:
    number: int = 0


@dataclass
class Condition:
    object: int = 0
    key: str = ""
    absent: bool = False
    value: str = ""


@dataclass
class Connect:
    session: int = 0
    node: int = 0


@dataclass
class Consumer:
    name: str = ""
    object: int = 0
    replicas: int = 0


@dataclass
class Content:
    node: int = 0
    space: int = 0


@dataclass
class Contrast:
    expected: str = ""
    seen: str = ""


@dataclass
class Contrasted:
    @dataclass
    class Member:
        expected: Objects.Object | None = None
        seen: Objects.Object | None = None
        defect: str = ""
        more: int = 0

    members: list[Contrasted.Member] = field(default_factory=list)
    expected: int = 0


@dataclass
class Count:
    session: int = 0
    key: str = ""
    times: int = 0


@dataclass
class Counted:
    value: int = 0
    refused: int = 0


@dataclass
class Counters:
    pass


@dataclass
class DeleteSnapshot:
    path: str = ""


@dataclass
class Describe:
    pass


@dataclass
class Description:
    @dataclass
    class Tuning:
        flag: str = ""
        values: list[str] = field(default_factory=list)

    @dataclass
    class Snapshots:
        of: Literal["none", "node", "cluster"] = "none"
        may_lag: bool = False
        contains: list[str] = field(default_factory=list)
        refuses_truncated: bool = False

    @dataclass
    class Exception:
        code: str = ""
        judge: str = ""
        reason: str = ""
        link: str = ""
        text: str = ""

    @dataclass
    class PowerLoss:
        harmless: Literal["never", "minority", "always"] = "never"
        tuning: dict[str, str] = field(default_factory=dict)
        link: str = ""

    @dataclass
    class Files:
        kind: str = ""
        pattern: str = ""

    @dataclass
    class Source:
        place: str = ""
        conda_packages: list[str] = field(default_factory=list)

    @dataclass
    class Isolation:
        tuning: dict[str, str] = field(default_factory=dict)
        levels: list[str] = field(default_factory=list)
        snapshots_in_log_order: str = ""

    @dataclass
    class ObjectKind:
        name: str = ""
        plural: str = ""
        covers: Literal["covers_missing", "rows", "database", "server"] = "covers_missing"
        why_not: str = ""

    @dataclass
    class Hazard:
        name: str = ""
        complaint: str = ""
        warning: str = ""

    @dataclass
    class Tool:
        name: str = ""
        version: str = ""

    @dataclass
    class Variant:
        tuning: dict[str, str] = field(default_factory=dict)
        nodes: int = 0
        procedures: list[str] = field(default_factory=list)

    @dataclass
    class Needs:
        nodes: int = 0
        tuning: dict[str, str] = field(default_factory=dict)

    @dataclass
    class Family:
        name: str = ""
        commands: list[str] = field(default_factory=list)
        needs: list[Description.Needs] = field(default_factory=list)

    @dataclass
    class Limit:
        procedure: str = ""
        needs: list[Description.Needs] = field(default_factory=list)
        only_in_written_plans: bool = False

    name: str = ""
    version: str = ""
    missing_packages: list[str] = field(default_factory=list)
    ports: list[str] = field(default_factory=list)
    cluster_sizes: list[int] = field(default_factory=list)
    operations: list[Literal["kind_missing", "get", "put", "delete", "increment", "range", "delete_range",
                             "grant_lease", "renew_lease", "revoke_lease"]] = field(default_factory=list)
    transactions: bool = False
    conditions: bool = False
    old_revisions: bool = False
    objects_max: int = 0
    value_bytes_max: int = 0
    stale_reads: bool = False
    tuning: list[Description.Tuning] = field(default_factory=list)
    log_kept: int = 0
    maintenance: list[str] = field(default_factory=list)
    watch: bool = False
    consumers: bool = False
    moves_leader: bool = False
    snapshot: Description.Snapshots | None = None
    restore_offline: bool = False
    restore_online: bool = False
    replica: Literal["none", "rows", "digest"] = "none"
    exceptions: list[Description.Exception] = field(default_factory=list)
    power_loss: list[Description.PowerLoss] = field(default_factory=list)
    files: list[Description.Files] = field(default_factory=list)
    conditions_on_own_row: bool = False
    revisions: bool = False
    restore_ends_online: bool = False
    missing_from_debian: Description.Source | None = None
    native: bool = False
    content: bool = False
    isolation: list[Description.Isolation] = field(default_factory=list)
    counters: bool = False
    procedures: list[str] = field(default_factory=list)
    sample: list[Description.ObjectKind] = field(default_factory=list)
    usual_ports: dict[str, int] = field(default_factory=dict)
    timelines: bool = False
    hazards: list[Description.Hazard] = field(default_factory=list)
    movable_files: bool = False
    tools: list[Description.Tool] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    variants: list[Description.Variant] = field(default_factory=list)
    families: list[Description.Family] = field(default_factory=list)
    limits: list[Description.Limit] = field(default_factory=list)
    records: bool = False
    embedded: bool = False


@dataclass
class Inventory:
    pass


@dataclass
class Invoke:
    session: int = 0
    conditions: list[Condition] = field(default_factory=list)
    ops: list[Op] = field(default_factory=list)
    at_revision: int = 0


@dataclass
class Invoked:
    @dataclass
    class Result:
        rows: list[Row] = field(default_factory=list)
        count: int = 0

    results: list[Invoked.Result] = field(default_factory=list)
    revision: int = 0
    refused: bool = False
    unchanged: bool = False


@dataclass
class Keep:
    @dataclass
    class Difference:
        key: str = ""
        expected: str = ""
        seen: str = ""

    to: str = ""
    path: str = ""
    differences: list[Keep.Difference] = field(default_factory=list)


@dataclass
class Leader:
    object: int = 0


@dataclass
class LeaderNode:
    node: int = 0


@dataclass
class Lists:
    pass


@dataclass
class Maintain:
    node: int = 0
    kind: str = ""
    seed: int = 0


@dataclass
class Move:
    object: int = 0
    from_: int = 0
    to: int = 0


@dataclass
class Native:
    seed: int = 0
    space: int = 0
    commands: list[str] = field(default_factory=list)
    objects: int = 0


@dataclass
class NativeDone:
    command: str = ""


@dataclass
class Node:
    @dataclass
    class UserBackup:
        sandboxed: bool = False
        covers: Literal["covers_missing", "rows", "database", "server"] = "covers_missing"
        goes_on: bool = False

    n: int = 0
    cluster: list[Place] = field(default_factory=list)
    tuning: dict[str, str] = field(default_factory=dict)
    restored: bool = False
    user_backup: Node.UserBackup | None = None
    cache: str = ""


@dataclass
class NodeCommand:
    @dataclass
    class Ready:
        kind: Literal["started", "tcp", "http", "log"] = "started"
        port: str = ""
        path: str = ""
        text: str = ""

    user: str = ""
    prepare: list[Command] = field(default_factory=list)
    command: Command | None = None
    env: dict[str, str] = field(default_factory=dict)
    files: dict[str, str] = field(default_factory=dict)
    ready: NodeCommand.Ready | None = None
    client_env: dict[str, str] = field(default_factory=dict)
    close: list[Command] = field(default_factory=list)


@dataclass
class Objects:
    @dataclass
    class Object:
        kind: str = ""
        name: str = ""
        parent: str = ""
        value: str = ""
        is_position: bool = False
        is_gone: bool = False
        fingerprint: str = ""
        descends: bool = False
        is_group: bool = False

    objects: list[Objects.Object] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)


@dataclass
class Op:
    op: Literal["kind_missing", "get", "put", "delete", "increment", "range", "delete_range", "grant_lease",
                "renew_lease", "revoke_lease"] = "kind_missing"
    object: int = 0
    key: str = ""
    to_key: str = ""
    value: str = ""
    delta: int = 0
    lease: int = 0
    ttl_s: int = 0


@dataclass
class Place:
    n: int = 0
    host: str = ""
    ports: dict[str, int] = field(default_factory=dict)
    dir: str = ""


@dataclass
class Populate:
    without: list[str] = field(default_factory=list)


@dataclass
class Promote:
    pass


@dataclass
class Provide:
    nothing: bool = False


@dataclass
class Record:
    acts: list[Act] = field(default_factory=list)
    versions: str = ""
    snapshot: int = 0
    space: int = 0


@dataclass
class Replica:
    n: int = 0
    object: int = 0


@dataclass
class Request:
    id: int = 0
    epoch: int = 0
    deadline_ms: int = 0
    describe: Describe | None = None
    node: Node | None = None
    setup: Setup | None = None
    usable: Usable | None = None
    connect: Connect | None = None
    invoke: Invoke | None = None
    scan: Scan | None = None
    bye: Bye | None = None
    snapshot: Snapshot | None = None
    delete_snapshot: DeleteSnapshot | None = None
    restore: Restore | None = None
    inventory: Inventory | None = None
    watch: Watch | None = None
    cancel: Cancel | None = None
    consumer: Consumer | None = None
    take: Take | None = None
    replica: Replica | None = None
    move: Move | None = None
    maintain: Maintain | None = None
    native: Native | None = None
    content: Content | None = None
    transact: Transact | None = None
    lists: Lists | None = None
    count: Count | None = None
    counters: Counters | None = None
    populate: Populate | None = None
    commit: Commit | None = None
    survey: Survey | None = None
    provide: Provide | None = None
    contrast: Contrast | None = None
    archive: Archive | None = None
    promote: Promote | None = None
    leader: Leader | None = None
    agreement: Agreement | None = None
    shown: Shown | None = None
    script: Script | None = None
    keep: Keep | None = None


@dataclass
class Restore:
    path: str = ""
    n: int = 0
    cluster: list[Place] = field(default_factory=list)
    online: bool = False


@dataclass
class Row:
    key: str = ""
    value: str = ""
    revision: int = 0
    lease: int = 0


@dataclass
class Rows:
    rows: list[Row] = field(default_factory=list)
    digest: str = ""
    revision: int = 0
    contradictions: list[str] = field(default_factory=list)
    shard: str = ""


@dataclass
class Scan:
    object: int = 0
    node: int = 0


@dataclass
class Script:
    request: Request | None = None
    node: int = 0
    times: int = 0
    keys: int = 0
    value_bytes: int = 0
    kind: str = ""
    hold: int = 0
    relay_port: int = 0


@dataclass
class ScriptLines:
    @dataclass
    class Hold:
        text: str = ""
        nth: int = 0
        moment: str = ""

    lines: list[str] = field(default_factory=list)
    repeats: bool = False
    functions: str = ""
    user: str = ""
    holds: list[ScriptLines.Hold] = field(default_factory=list)
    saves_beginning: bool = False


@dataclass
class Setup:
    objects: int = 0
    replicas: int = 0


@dataclass
class Shown:
    pass


@dataclass
class ShownTexts:
    @dataclass
    class Text:
        text: str = ""
        what: str = ""

    texts: list[ShownTexts.Text] = field(default_factory=list)


@dataclass
class Snapshot:
    node: int = 0
    path: str = ""


@dataclass
class SnapshotTaken:
    revision: int = 0
    bytes: int = 0
    content: Rows | None = None
    how: str = ""


@dataclass
class Survey:
    pass


@dataclass
class Take:
    name: str = ""
    object: int = 0
    count: int = 0


@dataclass
class Taken:
    revisions: list[int] = field(default_factory=list)
    in_doubt: list[int] = field(default_factory=list)
    names_doubt: bool = False


@dataclass
class Things:
    @dataclass
    class Thing:
        kind: str = ""
        name: str = ""
        position: int = 0

    things: list[Things.Thing] = field(default_factory=list)


@dataclass
class Transact:
    @dataclass
    class Step:
        key: str = ""
        append: int = 0

    session: int = 0
    steps: list[Transact.Step] = field(default_factory=list)
    pause_ms: int = 0
    padding_bytes: int = 0


@dataclass
class Transacted:
    lists: list[str] = field(default_factory=list)


@dataclass
class Usable:
    pass


@dataclass
class Watch:
    node: int = 0
    object: int = 0
    key: str = ""
    to_key: str = ""
    from_revision: int = 0


@dataclass
class WatchNews:
    @dataclass
    class Event:
        deleted: bool = False
        row: Row | None = None

    events: list[WatchNews.Event] = field(default_factory=list)
    revision: int = 0
    resumed: bool = False
    ended: str = ""


class Calls:
    """A method for each call. A driver overrides those that it supports."""

    def describe(self, call: Describe, deadline: float) -> Description:
        raise UnknownCall

    def node(self, call: Node, deadline: float) -> NodeCommand:
        raise UnknownCall

    def setup(self, call: Setup, deadline: float) -> None:
        raise UnknownCall

    def usable(self, call: Usable, deadline: float) -> None:
        raise UnknownCall

    def connect(self, call: Connect, deadline: float) -> None:
        raise UnknownCall

    def invoke(self, call: Invoke, deadline: float) -> Invoked:
        raise UnknownCall

    def scan(self, call: Scan, deadline: float) -> Rows:
        raise UnknownCall

    def snapshot(self, call: Snapshot, deadline: float) -> SnapshotTaken:
        raise UnknownCall

    def delete_snapshot(self, call: DeleteSnapshot, deadline: float) -> None:
        raise UnknownCall

    def restore(self, call: Restore, deadline: float) -> None:
        raise UnknownCall

    def inventory(self, call: Inventory, deadline: float) -> Things:
        raise UnknownCall

    def watch(self, call: Watch, deadline: float) -> WatchNews:
        raise UnknownCall

    def consumer(self, call: Consumer, deadline: float) -> None:
        raise UnknownCall

    def take(self, call: Take, deadline: float) -> Taken:
        raise UnknownCall

    def replica(self, call: Replica, deadline: float) -> Rows:
        raise UnknownCall

    def move(self, call: Move, deadline: float) -> None:
        raise UnknownCall

    def maintain(self, call: Maintain, deadline: float) -> None:
        raise UnknownCall

    def native(self, call: Native, deadline: float) -> NativeDone:
        raise UnknownCall

    def content(self, call: Content, deadline: float) -> Rows:
        raise UnknownCall

    def transact(self, call: Transact, deadline: float) -> Transacted:
        raise UnknownCall

    def lists(self, call: Lists, deadline: float) -> Rows:
        raise UnknownCall

    def count(self, call: Count, deadline: float) -> Counted:
        raise UnknownCall

    def counters(self, call: Counters, deadline: float) -> Rows:
        raise UnknownCall

    def populate(self, call: Populate, deadline: float) -> None:
        raise UnknownCall

    def commit(self, call: Commit, deadline: float) -> Objects:
        raise UnknownCall

    def survey(self, call: Survey, deadline: float) -> Objects:
        raise UnknownCall

    def provide(self, call: Provide, deadline: float) -> None:
        raise UnknownCall

    def contrast(self, call: Contrast, deadline: float) -> Contrasted:
        raise UnknownCall

    def archive(self, call: Archive, deadline: float) -> None:
        raise UnknownCall

    def promote(self, call: Promote, deadline: float) -> None:
        raise UnknownCall

    def leader(self, call: Leader, deadline: float) -> LeaderNode:
        raise UnknownCall

    def agreement(self, call: Agreement, deadline: float) -> Agreed:
        raise UnknownCall

    def shown(self, call: Shown, deadline: float) -> ShownTexts:
        raise UnknownCall

    def script(self, call: Script, deadline: float) -> ScriptLines:
        raise UnknownCall

    def keep(self, call: Keep, deadline: float) -> None:
        raise UnknownCall
