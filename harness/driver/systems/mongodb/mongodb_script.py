"""The lines of shell with which the script of a finding does what this driver does.

The client of a script is pymongo, whose lines the native commands are. A script has only the settings that it is given,
and without any it makes a dump with its oplog.
"""
from __future__ import annotations

import shlex

from holdfast_sdk import Refused, require
from holdfast_sdk import messages as pb
from mongodb_commands import PRELUDE
from mongodb_set import CACHE, FIXED_PARAMETERS, NAME, OPTIONS, PARAMETERS

FUNCTIONS = r"""cat >"$dir/client.py" <<'END'
@prelude@import sys
db = MongoClient("127.0.0.1", int(sys.argv[1]), directConnection=True, w=1, datetime_conversion="DATETIME_MS").admin
END
# on PORT PYTHON: runs Python in which `db` is the database admin of that server.
on() { python3 -c "$(cat "$dir/client.py"; echo "$2")" "$1"; }
# mongo DATABASE: runs each line of its input, in which `db` is that database.
mongo() {
  on @port@ "db = db.client.$1
for line in sys.stdin:
    with contextlib.suppress(PyMongoError): exec(line)"
}"""
RESTORE = r"""# Of a replay that fails, only the server knows the reason.
restore() {
  mongorestore --drop --oplogReplay --stopOnError --bypassDocumentValidation --keepIndexVersion "$@" 2>"$dir/output" ||
    { grep -aoP -m 1 'applyOps error applying.*?"codeName":"\K.{1,150}(?=\W)' "$dir/n1.log" ||
      grep -aoP 'Failed: (restore error: )?\K.{1,150}(?=\W|$)' "$dir/output"; false; }
}"""
CONTENT = """# Prints what the server at this port holds.
content() {
  on "$1" '
for db in (db.client[name] for name in db.client.list_database_names() if name[1:].isdigit()):
    for found in db.list_collections(filter={"name": {"$not": Regex("^system.(buckets|views)")}}):
        name, collection = db.name + "." + found["name"], db[found["name"]]
        @show@' | LC_ALL=C sort
}"""
# The server takes a number for a flag of an index, and mongorestore writes it as true or false.
SHOW_INDEXES = ('for index in collection.list_indexes() if found["type"] != "view" else []:\n            print(name, '
                'ascii(sorted((k, bool(v) if k in ("sparse", "unique") else v) for k, v in index.items())))')
SHOW_OPTIONS = 'print(name, found["type"], ascii(sorted(found["options"].items())))'
SHOW_DOCUMENTS = ('for document in collection.find() if found["type"] != "view" else []:\n            print(name, '
                  'ascii(sorted(document.items()) if found["type"] == "timeseries" else document))')
SHOW = {"index": SHOW_INDEXES, "collection": SHOW_OPTIONS, "view": SHOW_OPTIONS}
HOLDS = [pb.ScriptLines.Hold("listDatabases", moment="after it has noted where its oplog begins"),
         pb.ScriptLines.Hold("count", moment="after it has read the definitions, and before it reads documents"),
         pb.ScriptLines.Hold("listIndexes", moment="after it has listed the collections"),
         pb.ScriptLines.Hold("$natural", 2, moment="after it has read all documents")]


class Script:
    """The lines for the servers that a request `node` has named."""

    def __init__(self, servers: pb.Node) -> None:
        self._tuning = dict(sorted(servers.tuning.items()))
        self._ports = {place.n: place.ports["main"] for place in servers.cluster}
        self._kind = servers.tuning.get("backup", "dump")

    def python(self, text: str, n: int = 0) -> pb.ScriptLines:
        """Returns a line that runs Python with `client`, on member `n` or on the first one."""
        client = 'client = MongoClient(*db.client.address, directConnection=True, w="majority")'
        return pb.ScriptLines([f"on {self._ports[n or 1]} " + shlex.quote(f"{client}\n{text}")], repeats=True)

    def lines(self, call: pb.Script) -> pb.ScriptLines:
        request = call.request or pb.Request()
        if request.node:
            return self._server(request.node.n)
        if request.setup:
            return self._setup()
        if request.usable and call.node:
            return pb.ScriptLines([f"(exec 3<>/dev/tcp/127.0.0.1/{self._ports[call.node]})"])
        if request.usable:
            concern = f"WriteConcern(w={len(self._ports)}, j=True)"
            write = f'db.client.other.get_collection("fence", write_concern={concern}).insert_one({{}})'
            return pb.ScriptLines([f"on {self._ports[1]} '{write}'"])
        if request.content:
            return pb.ScriptLines([f"content {self._ports[request.content.node or 1]}"],
                                  functions=CONTENT.replace("@show@", SHOW.get(call.kind, SHOW_DOCUMENTS)))
        if request.snapshot:
            return self._save(request.snapshot.path, call)
        if request.restore:
            return self._restore(request.restore)
        raise Refused("there are no lines for this request")

    def _server(self, n: int) -> pb.ScriptLines:
        parameters = {"diagnosticDataCollectionEnabled": FIXED_PARAMETERS["diagnosticDataCollectionEnabled"],
                      **{name: value for name, value in self._tuning.items() if name in PARAMETERS}}
        options = {"wiredTigerEngineConfigString": CACHE + "256MB",
                   **{name: value for name, value in self._tuning.items() if name in OPTIONS}}
        words = ["mongod", f"--replSet={NAME}", "--dbpath=.", "--bind_ip=127.0.0.1", f"--port={self._ports[n]}",
                 "--nounixsocket", "--oplogSize=990", *(f"--{name}={value}" for name, value in options.items()),
                 *(f"--setParameter={name}={value}" for name, value in parameters.items())]
        return pb.ScriptLines([f'run_in "$dir/n{n}" {shlex.join(words)}'],
                              functions=FUNCTIONS.replace("@prelude@", PRELUDE).replace("@port@", str(self._ports[1])))

    def _setup(self) -> pb.ScriptLines:
        """Only the first member can become the primary."""
        members = ", ".join(f'{{"_id": {n}, "host": "127.0.0.1:{port}", "priority": {int(n == 1)}}}'
                            for n, port in self._ports.items())
        return pb.ScriptLines([f"""on {self._ports[1]} '
if not db.client.local.system.replset.count_documents({{}}):
    db.command("replSetInitiate", {{"_id": "{NAME}", "members": [{members}]}})
while not db.command("hello")["isWritablePrimary"]: time.sleep(0.02)'"""])

    def _options(self, path: str, directory_flag: str) -> list[str]:
        parallel = self._tuning.get("numParallelCollections")
        return [f"{'--archive' if '--archive' in self._kind else directory_flag}={path}",
                *["--gzip"] * ("--gzip" in self._kind), *[f"--numParallelCollections={parallel}"] * bool(parallel)]

    def _save(self, path: str, call: pb.Script) -> pb.ScriptLines:
        port = self._ports[1]
        if self._kind.startswith("files"):
            require(self._kind == "files", "a script can't make the files forget their replica set")
            return pb.ScriptLines([f"""on {port} 'db.command("fsync", lock=True)'""", f'cp -r "$dir/n1" {path}',
                                   f"""on {port} 'db.command("fsyncUnlock")'"""])
        words = ["mongodump", "--quiet", f"--host=127.0.0.1:{call.relay_port or port}", "--oplog",
                 *self._options(path, "--out")]
        return pb.ScriptLines([shlex.join(words)], holds=HOLDS)

    def _restore(self, restore: pb.Restore) -> pb.ScriptLines:
        if self._kind == "files":
            return pb.ScriptLines([f'cp -rT {restore.path} "$dir/n1"' if restore.n == 1 else "true"])
        words = ["restore", f"--host=127.0.0.1:{self._ports[1]}", *self._options(restore.path, "--dir")]
        return pb.ScriptLines([shlex.join(words)], functions=RESTORE) if restore.online else pb.ScriptLines(["true"])
