"""A replica set as the driver sees it: how its members start, connections to them, its clock, and its procedures.

Every write waits for a majority. Every read is a snapshot read of a state that is no older than anything that was
reported to a client before, which MongoDB promises to sessions that pass cluster times on. A revision is a cluster
time. All methods may be called from several threads.
"""
from __future__ import annotations

import random
import sys
import threading
import time
from typing import Any

import mongodb_resync
import pymongo
from bson import CodecOptions, ObjectId, Timestamp
from bson.raw_bson import RawBSONDocument
from holdfast_sdk import Refused
from holdfast_sdk import messages as pb
from holdfast_sdk.polling import time_left
from holdfast_sdk.stage import STAGE
from pymongo.errors import OperationFailure, PyMongoError
from pymongo.read_preferences import Nearest, Primary

Document = dict[str, Any]

NAME = STAGE.database_or("holdfast")  # of the database of rows and lists
SET_NAME = STAGE.replica_set or "holdfast"
RAW = CodecOptions(document_class=RawBSONDocument)
ALL = 1 << 30  # as the size of a batch
ALREADY_INITIALIZED = 23

CACHE = "log=(file_max=4MB,prealloc=false),cache_size="  # By default, each new member writes 300 MB of empty logs.
OPTIONS = {
    "syncdelay": ["60", "1"],
    "journalCommitInterval": ["100", "1", "500"],
    "wiredTigerCollectionBlockCompressor": ["snappy", "none", "zstd"],
    "wiredTigerEngineConfigString": [CACHE + "256MB", CACHE + "64MB"],
}
PARAMETERS = {
    "replBatchLimitOperations": ["5000", "3"],
    # With a low limit, small transactions span several entries of the log, as those of more than 16 MB always do.
    "maxNumberOfTransactionOperationsInSingleOplogEntry": ["2147483647", "2"],
}
FIXED_PARAMETERS = {
    "diagnosticDataCollectionEnabled": "false",
    "shutdownTimeoutMillisForSignaledShutdown": "100",  # By default, a primary takes over 30 s to end.
    "numInitialSyncAttempts": "1000",  # A member ends when it has used them up, for example in a partition.
    "transactionLifetimeLimitSeconds": "10",  # A transaction whose client has given up keeps its locks for so long.
}
# Plans do not have this setting. The conformance test of the suite raises it, since it expects no election.
ELECTION_TIMEOUT = "electionTimeoutMillis"


def reason(error: PyMongoError) -> str:
    return str(error).partition(", full error")[0]


def _close(client: Any) -> None:
    """A client says goodbye to its servers. If they are gone, it looks for them for half a second, whatever its time limit."""
    with pymongo.timeout(0.05):
        client.close()


class ReplicaSet:
    def __init__(self) -> None:
        self.places: dict[int, pb.Place] = {}
        self.seen: Timestamp | None = None  # the latest cluster time that was reported to a client
        self.is_for_user = False  # A user's restore must find no document of the driver on its new server.
        self._begin = int(time.time()) - 60  # Cluster times are counted from here on, so that revisions are small.
        self._clients: dict[bool, Any] = {}  # of the whole set, by whether their writes are retryable
        self._members: dict[int, Any] = {}
        self._may_resync = False
        self._election_ms = 2000
        self._lock = threading.Lock()

    # --- Servers and connections.
    def move_to(self, places: list[pb.Place]) -> None:
        """Forgets the servers that have run so far."""
        for client in [*self._members.values(), *self._clients.values()]:
            threading.Thread(target=_close, args=(client,), daemon=True).start()
        self.places = {place.n: place for place in places}
        self._clients, self._members, self.seen = {}, {}, None

    def server_words(self, n: int, settings: dict[str, str]) -> list[str]:
        place = self.places[n]
        self._may_resync = settings["resync"] == "on" and len(self.places) > 1
        self._election_ms = int(settings.get(ELECTION_TIMEOUT, self._election_ms))
        parameters = {**FIXED_PARAMETERS, **{name: settings[name] for name in PARAMETERS}}
        supervisor = [sys.executable, mongodb_resync.__file__] if self._may_resync else []
        return [*supervisor, "mongod", f"--replSet={SET_NAME}", "--dbpath=data", f"--bind_ip={place.host}",
                f"--port={place.ports['main']}", "--nounixsocket", "--oplogSize=990", "--quiet", "--slowms=5000",
                *(f"--{name}={settings[name]}" for name in OPTIONS),
                *(f"--setParameter={name}={value}" for name, value in parameters.items())]

    def address(self, n: int) -> str:
        return f"{self.places[n].host}:{self.places[n].ports['main']}"

    def url(self) -> str:
        return f"mongodb://{','.join(self.address(n) for n in self.places)}/?replicaSet={SET_NAME}"

    def client(self, retryable: bool = False) -> Any:
        if not self._clients:
            raise Refused("the replica set is not set up")
        return self._clients[retryable]

    def member(self, n: int) -> Any:
        """Returns a client of one member, which need not be in service. It may be unable to use sessions."""
        with self._lock:
            if n not in self._members:
                self._members[n] = pymongo.MongoClient(
                    self.address(n), directConnection=True, serverSelectionTimeoutMS=2000, connectTimeoutMS=2000,
                    socketTimeoutMS=30000, retryReads=False)
            return self._members[n]

    def admin(self, n: int, command: Document) -> Document:
        return self.member(n).admin.command(command)

    def primary(self) -> int:
        """Returns the member that clients take for the primary, or 0."""
        host, port = self.client().primary or ("", 0)
        return next((n for n in self.places if self.address(n) == f"{host}:{port}"), 0)

    def initiation(self) -> Document:
        members = [{"_id": n, "host": self.address(n), "tags": {"n": str(n)}} for n in self.places]
        settings = {ELECTION_TIMEOUT: self._election_ms, "heartbeatIntervalMillis": 500}
        return {"replSetInitiate": {"_id": SET_NAME, "members": members, "settings": settings}}

    def initiate(self) -> None:
        try:
            self.admin(1, self.initiation())
        except OperationFailure as error:
            if error.code != ALREADY_INITIALIZED:
                raise

    def check_service(self, deadline: float) -> None:
        """Raises unless the set takes a write, and every member shows it."""
        for n in self.places:
            states = [member["stateStr"] for member in self.admin(n, {"replSetGetStatus": 1})["members"]]
            if "PRIMARY" not in states or not set(states) <= {"PRIMARY", "SECONDARY"}:
                raise Refused(f"the members are {', '.join(states)}")
        # A client that has met the set before it was initiated refuses sessions for good.
        self._clients = self._clients or {
            retryable: pymongo.MongoClient(self.url(), w="majority", retryWrites=retryable, retryReads=False,
                                           heartbeatFrequencyMS=1000, serverSelectionTimeoutMS=5000)
            for retryable in (False, True)}
        now = self.now(deadline)
        for n in self.places:
            self.wait_for(n, now, deadline)

    # --- Time.
    def revision(self, moment: Timestamp) -> int:
        """Notes that a client learns of this cluster time, so that nobody reads an older state from now on."""
        with self._lock:
            self.seen = max(self.seen or moment, moment)
        return ((moment.time - self._begin) << 24) + moment.inc

    def moment(self, revision: int) -> Timestamp:
        return Timestamp(self._begin + (revision >> 24), revision & 0xFFFFFF)

    def now(self, deadline: float) -> Timestamp:
        """Returns the time of a new write. It follows all confirmed ones, and nothing before it can be lost."""
        with self.client().start_session(causal_consistency=False) as session, pymongo.timeout(time_left(deadline)):
            if self.is_for_user:
                self.client().admin.command({"appendOplogNote": 1, "data": {"w": 1}, "writeConcern": {"w": "majority"}}, session=session)
            else:
                self.client()[NAME].kv.replace_one({"_id": 0}, {"w": ObjectId()}, upsert=True, session=session)
            return session.operation_time

    def wait_for(self, n: int, moment: Timestamp, deadline: float) -> None:
        """Returns when member `n` has applied the log up to that time, and knows that a majority has it."""
        self.read(n, NAME, {"find": "kv", "filter": {"_id": 0}}, deadline, moment)

    def read(self, n: int, database: str, query: Document, deadline: float,
             at: Timestamp | None = None) -> tuple[list[Any], int]:
        """Returns the raw documents of a `find` or `aggregate` on member `n` (0: the primary), and their revision."""
        concern: Document = {"level": "snapshot"}
        if at or self.seen:
            concern["atClusterTime" if at else "afterClusterTime"] = at or self.seen
        batch: Document = {"batchSize": ALL} if "find" in query else {"cursor": {"batchSize": ALL}}
        send = self.client()[database].command
        with self.client().start_session(causal_consistency=False) as session:
            options = {"session": session, "read_preference": only(n), "codec_options": RAW}
            with pymongo.timeout(time_left(deadline)):
                cursor = send({**query, **batch, "readConcern": concern}, **options)["cursor"]
            found, moment = list(cursor["firstBatch"]), at or cursor["atClusterTime"]
            while cursor["id"]:
                more = {"getMore": cursor["id"], "collection": cursor["ns"].partition(".")[2]}
                cursor = send(more, **options)["cursor"]
                found += cursor["nextBatch"]
        return found, self.revision(moment)

    # --- Procedures. A fault that interrupts one leaves nothing to undo.
    def resync(self, n: int, draw: random.Random) -> None:
        if not self._may_resync:
            raise Refused("this needs several members and the setting resync=on")
        self.check_service(time.time() + 5)
        mongodb_resync.resync(self.places[n].dir, self.now)

    def step_down(self, n: int, draw: random.Random) -> None:
        """With `force`, the primary does not wait for a successor, and may have to roll writes back."""
        force = draw.random() < 0.5
        command = {"replSetStepDown": 2, "secondaryCatchUpPeriodSecs": 0 if force else 1, "force": force}
        self.admin(self.primary() or n, command)

    def step_up(self, n: int, draw: random.Random) -> None:
        self.admin(n, {"replSetStepUp": 1})

    def sync_from(self, n: int, draw: random.Random) -> None:
        self.admin(n, {"replSetSyncFrom": self.address(draw.choice(list(self.places)))})

    def reconfigure(self, n: int, draw: random.Random) -> None:
        """A new primary that does not catch up makes the other members roll back what it lacks."""
        primary = self.primary() or n
        config = self.admin(primary, {"replSetGetConfig": 1})["config"]
        config["version"] += 1
        config["settings"].update(chainingAllowed=draw.random() < 0.5, catchUpTimeoutMillis=draw.choice([0, -1]))
        self.admin(primary, {"replSetReconfig": config, "maxTimeMS": 10000})

    def flush(self, n: int, draw: random.Random) -> None:
        self.admin(n, {"fsync": 1})

    def compact(self, n: int, draw: random.Random) -> None:
        self.member(n)[NAME].command({"compact": "kv", "force": True})


def only(n: int) -> Any:
    """Returns the read preference for member `n`, or for the primary if it is 0."""
    return Nearest(tag_sets=[{"n": str(n)}]) if n else Primary()


MAINTENANCE = {"flush": ReplicaSet.flush, "compact": ReplicaSet.compact}
PROCEDURES = {"step-down": ReplicaSet.step_down, "step-up": ReplicaSet.step_up, "sync-from": ReplicaSet.sync_from,
              "reconfigure": ReplicaSet.reconfigure, "resync": ReplicaSet.resync}
