#!/usr/bin/env python3
"""The driver for MongoDB: replica sets, whose members all begin alike.

Rows are documents {_id: key, v: value, w: a new id for each write} of the collection holdfast.kv, and are read on the
member that their client is connected to. Lists are arrays in two collections, so that transactions span both. The
modules beside this one know the replica set, backups, own commands, and the content that those leave.
"""
from __future__ import annotations

import dataclasses
import os
import random
import shlex
import shutil
import threading
import time
from collections.abc import Iterable
from typing import Any

import mongodb_versions
from holdfast_sdk import Driver, Refused, Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.content import holds
from holdfast_sdk.polling import time_left
from holdfast_sdk.record import notes
from holdfast_sdk.sample import required
from holdfast_sdk.settings import chosen, offered

try:
    import pymongo
except ImportError:
    HAS_CLIENT = False
else:
    HAS_CLIENT = True
    from bson import ObjectId
    from mongodb_backups import SETTINGS, Backups
    from mongodb_commands import CHANGING, Commands, NamedCommands, carry_out, families
    from mongodb_content import Content, database_of
    from mongodb_sample import KINDS, Sample
    from mongodb_script import Script
    from mongodb_set import ELECTION_TIMEOUT, MAINTENANCE, NAME, OPTIONS, PARAMETERS, PROCEDURES, ReplicaSet, only, reason
    from pymongo.errors import OperationFailure, PyMongoError, ServerSelectionTimeoutError, WriteConcernError
    from pymongo.read_concern import ReadConcern

Document = dict[str, Any]

# The server has refused the write as a whole: a conflict, not the primary any more, a key that is there already.
REFUSALS = (112, 10107, 11000, 13435)
LISTS = ("lists0", "lists1")
PADDING_DOCUMENTS = 16
BURST_S = 2
BASICS = pb.Description(name="mongodb", ports=["main"], cluster_sizes=[1, 1, 3],
                        operations=["get", "put", "delete", "range"])


class MissingMongo(Driver):
    def describe(self, call: pb.Describe, deadline: float) -> pb.Description:
        source = pb.Description.Source("https://www.mongodb.com/try/download", ["mongodb", "mongo-tools", "pymongo"])
        return dataclasses.replace(BASICS, missing_from_debian=source)


class MongoDriver(Driver):
    def __init__(self) -> None:
        super().__init__()
        self.tuning = {**SETTINGS, "focus": ["changing", *CHANGING], "power": ["steady", "may-fail"],
                       "resync": ["off", "on"], **OPTIONS, **PARAMETERS}
        self.settings = chosen(self.tuning, {})
        self.members = ReplicaSet()
        self.backups, self.commands = Backups(self.members, self.settings), Commands(self.settings["focus"])
        self.catching_up = threading.Lock()  # It is held while `usable` waits for the members.
        self.homes: dict[int, int] = {}  # session -> the member that it is connected to
        self.sample: Sample | None = None
        self.named: dict[int, NamedCommands] = {}  # by space
        self._script: Script | None = None

    # --- Servers.
    def describe(self, call: pb.Describe, deadline: float) -> pb.Description:
        version, tools = mongodb_versions.server_version(), mongodb_versions.installed_tools()
        _, *other_backups = dict.fromkeys(SETTINGS["backup"])
        return dataclasses.replace(
            BASICS, version=version, tools=tools, warnings=mongodb_versions.warnings(version, tools),
            transactions=True, conditions=True, conditions_on_own_row=True, old_revisions=True, revisions=True,
            watch=True, moves_leader=True, replica="rows", maintenance=list(MAINTENANCE), procedures=list(PROCEDURES),
            snapshot=pb.Description.Snapshots(of="node"), restore_offline=True, restore_ends_online=True,
            native=True, content=True, isolation=[pb.Description.Isolation(levels=["strong-snapshot-isolation"])],
            tuning=offered(self.tuning), sample=KINDS, usual_ports={"main": 27017}, families=families(), records=True,
            movable_files=True,
            limits=[pb.Description.Limit(name, [pb.Description.Needs(3, {"resync": "on"} if name == "resync" else {})])
                    for name in ("step-down", "step-up", "sync-from", "resync")],
            variants=[*(pb.Description.Variant({"backup": kind}) for kind in other_backups),
                      pb.Description.Variant({"resync": "on"}, 3, ["resync"])],
            power_loss=[pb.Description.PowerLoss("always", {"power": "may-fail"},
                                                 "https://www.mongodb.com/docs/manual/reference/write-concern/")])

    def node(self, call: pb.Node, deadline: float) -> pb.NodeCommand:
        self.settings = chosen(self.tuning, call.tuning)
        self.members.move_to(call.cluster)
        self.backups, self.commands = Backups(self.members, self.settings), Commands(self.settings["focus"])
        words = self.members.server_words(call.n, self.settings)
        if call.user_backup and call.user_backup.sandboxed and call.cluster[0].host != "127.0.0.1":
            words = [word + ",127.0.0.1" if word.startswith("--bind_ip=") else word for word in words]
        if self.sample is None and call.user_backup and call.user_backup.covers != "covers_missing":
            self.sample = Sample(call.user_backup.covers, os.path.dirname(call.cluster[0].dir))
            self.members.is_for_user = True
        if self.sample:  # A document that expires during a plan would be taken for one that a command has lost.
            words.append("--setParameter=ttlMonitorEnabled=false")
        words += [f"--{flag}={value}" for flag, value in self.settings.items() if flag not in (*self.tuning, ELECTION_TIMEOUT)]
        return pb.NodeCommand(prepare=[pb.Command(["mkdir", "-p", "data"])], command=pb.Command(words),
                              ready=pb.NodeCommand.Ready("tcp", "main"),
                              env={"PYTHONPATH": os.environ.get("PYTHONPATH", "")})  # for mongodb_resync.py

    def setup(self, call: pb.Setup, deadline: float) -> None:
        self.members.initiate()
        self.usable(pb.Usable(), deadline)

    def usable(self, call: pb.Usable, deadline: float) -> None:
        """Own commands pause meanwhile: a secondary creates collections one by one, and might never catch up."""
        self.backups.unlock()
        with self.catching_up:
            self.members.check_service(deadline)

    # --- Rows.
    def kv(self, **options: Any) -> Any:
        return self.members.client()[NAME].get_collection("kv", **options)

    def connect(self, call: pb.Connect, deadline: float) -> None:
        self.homes[call.session] = call.node

    def invoke(self, call: pb.Invoke, deadline: float) -> pb.Invoked:
        home, ops, conditions = self.homes[call.session], call.ops, call.conditions
        if ops[0].op in ("get", "range"):
            at = self.members.moment(call.at_revision) if call.at_revision else None
            found, revision = self.read_rows(home, key_filter(ops[0]), deadline, at)
            return pb.Invoked([pb.Invoked.Result(found)], revision)
        for condition in conditions:
            found, revision = self.read_rows(home, {"_id": condition.key}, deadline)
            if not holds(condition, found):
                return pb.Invoked([pb.Invoked.Result(found)], revision, refused=True)
        client = self.members.client()
        with client.start_session(causal_consistency=False) as session, pymongo.timeout(time_left(deadline)):
            counts = self.write_rows(session, ops, conditions)
            revision = self.members.revision(session.operation_time)
            if session._transaction.attempt > 1:
                revision = 0  # A commit that had to be sent again is answered with the time of some later write.
        if counts == [0]:
            # Nothing was written, so the time is not that of a write. If there is no row now, a read gives a time.
            found, revision = self.read_rows(home, key_filter(ops[0]), deadline)
            return pb.Invoked([pb.Invoked.Result()], 0 if found else revision, unchanged=True)
        return pb.Invoked([pb.Invoked.Result(count=count) for count in counts], revision)

    def read_rows(self, n: int, wanted: Document, deadline: float, at: Any = None) -> tuple[list[pb.Row], int]:
        query = {"find": "kv", "filter": wanted, "sort": {"_id": 1}}
        try:
            found, revision = self.members.read(n, NAME, query, deadline, at)
            return rows_of(found), revision
        except PyMongoError as error:
            raise Refused(reason(error)) from error  # Nothing was written.

    def write_rows(self, session: Any, ops: list[pb.Op], conditions: list[pb.Condition]) -> list[int]:
        """Returns how many rows each operation has changed."""
        is_single = len(ops) == 1 and not conditions
        is_final = is_single  # What is sent now may take effect.
        try:
            if is_single:
                return [self.write_row(session, ops[0])]
            with session.start_transaction(ReadConcern("snapshot")):
                for condition in conditions:
                    if not holds(condition, rows_of(self.kv().find({"_id": condition.key}, session=session))):
                        raise Refused("the row was changed meanwhile")
                # A change stream would report the earlier writes of the same row, too, and all at one revision.
                last = {op.key: op for op in ops}
                counts = [self.write_row(session, op) if last[op.key] is op else 1 for op in ops]
                is_final = True
            return counts
        except PyMongoError as error:
            is_refused = isinstance(error, ServerSelectionTimeoutError) or (
                getattr(error, "code", 0) in REFUSALS and not isinstance(error, WriteConcernError))
            # A commit is sent twice if it has no answer, and the second answer says nothing of the first.
            raise (Refused if not is_final or (is_single and is_refused) else Uncertain)(reason(error)) from error

    def write_row(self, session: Any, op: pb.Op) -> int:
        wanted = key_filter(op)
        if op.op == "put":
            self.kv().replace_one(wanted, {"v": op.value, "w": ObjectId()}, upsert=True, session=session)
            return 1
        deleted = self.kv().delete_one(wanted, session=session).deleted_count
        if not deleted and session.in_transaction:
            # A transaction has no conflict with others about a row that it did not find, unless it touches it.
            self.kv().insert_one({**wanted, "touched": True}, session=session)
            self.kv().delete_one(wanted, session=session)
        return deleted

    def scan(self, call: pb.Scan, deadline: float) -> pb.Rows:
        found, revision = self.read_rows(call.node or 1, {"_id": {"$gte": ""}}, deadline)
        return pb.Rows(found, revision=revision)

    def replica(self, call: pb.Replica, deadline: float) -> pb.Rows:
        return self.scan(pb.Scan(node=call.n), deadline)

    # --- Change streams.
    def watch(self, call: pb.Watch, deadline: float) -> pb.WatchNews:
        if call.from_revision:
            return pb.WatchNews(revision=call.from_revision - 1)
        return pb.WatchNews(revision=self.read_rows(call.node, {"_id": ""}, deadline)[1])

    def follow(self, watch: int, call: pb.Watch, revision: int) -> None:
        position: Document = {"start_at_operation_time": self.members.moment(revision + 1)}
        kv = self.kv(read_preference=only(call.node))
        keys = [{"$match": {"documentKey._id": key_filter(pb.Op("range", key=call.key, to_key=call.to_key))["_id"]}}]
        touched = None  # the key that write_row() has just inserted in order to delete it
        while self.is_watched(watch):
            try:
                with kv.watch(keys, max_await_time_ms=500, **position) as stream:
                    while self.is_watched(watch):
                        change = stream.try_next()
                        position = {"resume_after": stream.resume_token} if stream.resume_token else position
                        if change is None:
                            continue
                        key, document = change["documentKey"]["_id"], change.get("fullDocument", {})
                        was_touched, touched = touched, key if "touched" in document else None
                        if touched is None and was_touched != key:
                            revision = self.members.revision(change["clusterTime"])
                            row = pb.Row(key, document.get("v", ""), revision)
                            self.send_news(watch, pb.WatchNews([pb.WatchNews.Event("v" not in document, row)]))
            except PyMongoError as error:
                if not self.is_watched(watch):
                    return
                if isinstance(error, OperationFailure) and not error.has_error_label("ResumableChangeStreamError"):
                    self.send_news(watch, pb.WatchNews(ended=reason(error)))
                    return
                time.sleep(0.1)
                self.send_news(watch, pb.WatchNews(resumed=True))

    # --- Lists.
    def transact(self, call: pb.Transact, deadline: float) -> pb.Transacted:
        """A lone append is sent as a retryable write, which must take effect only once if the library repeats it."""
        first, *others = call.steps
        is_final = not others and first.append > 0  # What is sent now may take effect.
        try:
            with self.members.client(retryable=True).start_session() as session, pymongo.timeout(time_left(deadline)):
                if is_final:
                    lists = take_step(session, first)
                else:
                    session.advance_operation_time(self.members.seen)
                    with session.start_transaction(ReadConcern("snapshot")):
                        lists = take_step(session, first)
                        self.linger(session, call)
                        lists += [found for step in others for found in take_step(session, step)]
                        is_final = True
                self.members.revision(session.operation_time)
        except PyMongoError as error:
            raise (Uncertain if is_final else Refused)(reason(error)) from error
        return pb.Transacted(lists)

    def linger(self, session: Any, call: pb.Transact) -> None:
        """Makes a transaction large and slow."""
        if size := call.padding_bytes // PADDING_DOCUMENTS:
            writes = [pymongo.ReplaceOne({"_id": f"{call.session}.{n}"}, {"p": os.urandom(size)}, upsert=True)
                      for n in range(PADDING_DOCUMENTS)]
            session.client[NAME].padding.bulk_write(writes, session=session)
        time.sleep(call.pause_ms / 1000)

    def lists(self, call: pb.Lists, deadline: float) -> pb.Rows:
        now = self.members.now(deadline)
        found = [row for name in LISTS for row in self.members.read(0, NAME, {"find": name}, deadline, now)[0]]
        return pb.Rows([pb.Row(document["_id"], list_text(document)) for document in found])

    # --- Own commands.
    def native(self, call: pb.Native, deadline: float) -> pb.NativeDone:
        """While a backup is made, further commands follow without a rest, since it is over in a moment."""
        if self.sample:
            return pb.NativeDone(self.sample.change(self.members.client(), call.seed))
        if not self.catching_up.acquire(timeout=1):
            raise Refused("no command was sent, since the members are catching up")
        self.catching_up.release()
        draw, end = random.Random(call.seed), time.time() + BURST_S
        database = self.members.client(retryable=draw.random() < 0.8)[database_of(call.space)]
        named = self.named.setdefault(call.space, NamedCommands())
        if call.commands:
            lanes = named.lanes(call, draw, self.backups.is_busy())
        else:
            lanes = self.commands.burst(draw) if self.backups.is_busy() else [[self.commands.draw(draw)]]
        sent = carry_out(lanes, database, deadline, lambda: self.backups.is_busy() and time.time() < end)
        named.learn(notes().acts)
        return pb.NativeDone(sent)

    def content(self, call: pb.Content, deadline: float) -> pb.Rows:
        n, now = call.node, self.members.now(deadline)
        content = Content(self.members, n=n, space=call.space, at=now, deadline=deadline)
        if content.is_building_index():
            raise Refused("an index is still being built")
        return pb.Rows(content.rows(), contradictions=content.contradictions() if n else [])

    # --- Snapshots.
    def snapshot(self, call: pb.Snapshot, deadline: float) -> pb.SnapshotTaken:
        try:
            return self.backups.take(call.node, call.path, deadline)
        finally:
            self.commands.change_focus()

    def restore(self, call: pb.Restore, deadline: float) -> None:
        if call.online:
            self.backups.restore_dump(call.path, deadline)
        else:
            self.backups.restore_files(call.path, call.cluster[call.n - 1])

    def keep(self, call: pb.Keep, deadline: float) -> None:
        self.copy_snapshot(call)

    # --- The sample database.
    def populate(self, call: pb.Populate, deadline: float) -> None:
        required(self.sample).populate(self.members.client())

    def commit(self, call: pb.Commit, deadline: float) -> pb.Objects:
        return required(self.sample).commit(self.members.client(), call.number)

    def survey(self, call: pb.Survey, deadline: float) -> pb.Objects:
        return required(self.sample).survey(self.members.client())

    def contrast(self, call: pb.Contrast, deadline: float) -> pb.Contrasted:
        return required(self.sample).groups.contrast(call)

    def provide(self, call: pb.Provide, deadline: float) -> None:
        if not call.nothing:
            required(self.sample).provide(self.members.client())

    # --- Operating the cluster.
    def leader(self, call: pb.Leader, deadline: float) -> pb.LeaderNode:
        return pb.LeaderNode(self.members.primary())

    def move(self, call: pb.Move, deadline: float) -> None:
        for n in self.members.places:
            if n not in (call.from_, call.to):
                self.members.admin(n, {"replSetFreeze": 5})
        self.members.admin(call.from_, {"replSetStepDown": 5, "secondaryCatchUpPeriodSecs": 3})

    def maintain(self, call: pb.Maintain, deadline: float) -> None:
        try:
            {**MAINTENANCE, **PROCEDURES}[call.kind](self.members, call.node, random.Random(call.seed))
        except OperationFailure as error:
            raise Refused(reason(error)) from error

    # --- Help for plans and reports.
    def shown(self, call: pb.Shown, deadline: float) -> pb.ShownTexts:
        settings = self.members.admin(1, {"replSetGetConfig": 1})["config"]["settings"]
        texts = {"replica set id": str(settings["replicaSetId"]), "database": NAME, "member": self.members.address(1),
                 "namespace": NAME + ".kv"}
        return pb.ShownTexts([pb.ShownTexts.Text(text, what) for what, text in texts.items()])

    def script(self, call: pb.Script, deadline: float) -> pb.ScriptLines:
        request = call.request or pb.Request()
        if request.node:
            self._script = Script(request.node)
        if self._script and not (request.native or request.scan or request.replica or request.invoke):
            return self._script.lines(call)
        text = self.python_for(request, call)
        if self._script:
            return self._script.python(text, request.replica.n if request.replica else 0)
        # The conformance test sends these lines to its own servers, without the functions of a script.
        program = f"import pymongo\nclient = pymongo.MongoClient({self.members.url()!r})\n{text}"
        return pb.ScriptLines([shlex.join(["python3", "-c", program])])

    def python_for(self, request: pb.Request, call: pb.Script) -> str:
        times, kv = call.times or 1, f"client.{NAME}.kv"
        if native := request.native:
            draw = random.Random(native.seed)
            lines = [self.commands.draw(draw).text for _ in range(times)]
            return (f"db = client.{database_of(native.space)}\nfor line in itertools.cycle({lines}):\n"
                    "  with contextlib.suppress(PyMongoError): exec(line)")
        if request.scan or request.replica:
            return f"for row in {kv}.find({{'_id': {{'$gte': ''}}}}).sort('_id'): print(row['_id'], row['v'])"
        if not request.invoke:
            raise Refused("there are no lines for this request")
        ops = request.invoke.ops
        if times > 1:
            return (f"for n in range({times}): {kv}.replace_one({{'_id': {ops[0].key!r} + "
                    f"str(n % {call.keys or 1})}}, {{'v': 'x' * {call.value_bytes or 1} + str(n)}}, True)")
        return "\n".join(f"{kv}.replace_one({key_filter(op)}, {{'v': {op.value!r}}}, True)"
                         if op.op == "put" else f"{kv}.delete_one({key_filter(op)})" for op in ops)


def key_filter(op: pb.Op) -> Document:
    if op.op != "range":
        return {"_id": op.key}
    return {"_id": {"$gte": op.key, **({"$lt": op.to_key} if op.to_key else {})}}


def rows_of(documents: Iterable[Document]) -> list[pb.Row]:
    return [pb.Row(document["_id"], document["v"]) for document in documents]


def take_step(session: Any, step: pb.Transact.Step) -> list[str]:
    """Returns the list that the step has read, if any."""
    collection, wanted = session.client[NAME][LISTS[ord(step.key[-1]) % len(LISTS)]], {"_id": step.key}
    if not step.append:
        return [list_text(collection.find_one(wanted, session=session) or {})]
    collection.update_one(wanted, {"$push": {"v": step.append}}, upsert=True, session=session)
    return []


def list_text(document: Document) -> str:
    """A replay that lacks an append fills its place with null, which is left out here."""
    return " ".join(str(number) for number in document.get("v", []) if number is not None)


if __name__ == "__main__":
    if HAS_CLIENT and all(shutil.which(program) for program in ("mongod", *mongodb_versions.TOOLS)):
        MongoDriver().main()
    else:
        MissingMongo().main()
