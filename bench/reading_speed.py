#!/usr/bin/python3
"""reading_speed.py HOLDFAST SYSTEM ROWS [FLAG...]: compares one reading of a database by Holdfast with the system's own dump.

It runs a plan whose --load adds the rows and then times the dump. This program stands between Holdfast and the driver, where it
times each `survey` and notes the most memory that the driver has used. The longest reading counts.
FLAGs are for `holdfast run`.
"""
from __future__ import annotations

import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path
from typing import IO

PLAN = """format_version: 1 seed: 1 clients: 1 shape { nodes: 1 replication_factor: 1 tables: 1 tablets_per_table: 1 }
steps { salt: 1 drill { pace: 1000000 } }
"""
# Python that has the number of rows in `rows`, and a function that yields them in batches.
BATCHES = """import hashlib, os
def batches(size):
    for begin in range(0, rows, size):
        yield [(f'user:{i}', hashlib.sha256(b'%d' % i).hexdigest()) for i in range(begin, min(begin + size, rows))]
address = os.environ['HOLDFAST_HOST'], int(os.environ['HOLDFAST_PORT'])
"""
FILL_MONGODB = """import pymongo
big = pymongo.MongoClient(*address, directConnection=True).holdfast.big
for batch in batches(10000):
    big.insert_many({'_id': key, 'value': value} for key, value in batch)"""
FILL_ROCKSDB = """import socket
server = socket.create_connection(address).makefile('rw')
for batch in batches(10000):
    print('write', *(f'put default {key} {value}' for key, value in batch), file=server, flush=True)
    assert server.readline() == 'ok\\n'
print('flush-all', file=server, flush=True)
server.readline()"""
FILL_ETCD = """import base64, http.client, json
server, text = http.client.HTTPConnection(*address), lambda word: base64.b64encode(word.encode()).decode()
for batch in batches(128):
    puts = [{'requestPut': {'key': text(key), 'value': text(value)}} for key, value in batch]
    server.request('POST', '/v3/kv/txn', json.dumps({'success': puts}))
    assert b'succeeded' in server.getresponse().read()"""
FILL_SQL = ("CREATE TABLE big (id INT PRIMARY KEY, a INT, r DOUBLE, s VARCHAR(64)); CREATE TABLE d (i INT); "
            "INSERT INTO d VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)")
FILL_KEYS = "for i = ARGV[1], ARGV[1] + 99999 do redis.call('SET', 'user:' .. i, redis.sha1hex(i) .. redis.sha1hex(-i):sub(17)) end"
ADDRESS = '"$HOLDFAST_HOST:$HOLDFAST_PORT"'


def commands(system: str, rows: int) -> tuple[str, str]:
    """Returns the commands that add the rows, and that dump them into the file $dump."""
    def python(text: str) -> str:
        return shlex.join(["python3", "-c", f"rows = {rows}\n{BATCHES}{text}"])

    if system in ("mariadb", "mysql"):
        part = ("INSERT INTO big SELECT n, n % 97, n / 7e0, SHA2(n, 256) FROM (SELECT & + a.i + 10 * b.i + 100 * c.i + 1000 * e.i "
                "+ 10000 * f.i AS n FROM d a, d b, d c, d e, d f ORDER BY 1) numbers;")
        return (f"{{ echo '{FILL_SQL};'; seq 0 100000 {rows - 1} | sed 's|.*|{part}|'; }} | {system} holdfast",
                f"{'mariadb-dump' if system == 'mariadb' else 'mysqldump'} --single-transaction holdfast >$dump")
    if system in ("redis", "valkey"):
        cli = f'{system}-cli -e -h "$HOLDFAST_HOST" -p "$HOLDFAST_PORT"'
        return f'for first in $(seq 0 100000 {rows - 1}); do {cli} EVAL "{FILL_KEYS}" 0 $first; done', f"{cli} SAVE"
    return {
        "postgres": (f"pgbench -i -s {rows // 100_000} postgres", "pg_dump postgres >$dump"),
        "sqlite": ('sqlite3 "$SQLITE_DATABASE" "CREATE TABLE big (id INTEGER PRIMARY KEY, a, r, s); INSERT INTO big '
                   f'SELECT value, value % 97, value / 7.0, hex(sha3(value)) FROM generate_series(1, {rows})"',
                   'sqlite3 "$SQLITE_DATABASE" .dump >$dump'),
        "mongodb": (python(FILL_MONGODB), f"mongodump --host={ADDRESS} --archive=$dump"),
        "rocksdb": (python(FILL_ROCKSDB), 'ldb --db="$HOLDFAST_DIR/db" dump >$dump'),
        "etcd": (python(FILL_ETCD), f"etcdctl --endpoints={ADDRESS} --command-timeout=10m snapshot save $dump"),
    }[system]


def relay(driver: str, folder: Path) -> int:
    """Passes the lines of the protocol on, and writes the figures of each survey to a file."""
    process = subprocess.Popen([driver], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    assert process.stdin and process.stdout
    began: dict[str, float] = {}

    def pass_requests(requests: IO[bytes]) -> None:
        with requests:
            for line in sys.stdin.buffer:
                if "survey" in (request := json.loads(line)):
                    began[str(request["id"])] = time.monotonic()
                requests.write(line)
                requests.flush()

    threading.Thread(target=pass_requests, args=[process.stdin], daemon=True).start()
    for line in process.stdout:
        answer = json.loads(line)
        if str(answer["id"]) in began and answer["outcome"] == "ok":
            kilobytes = re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{process.pid}/status").read_text("ascii"))[0]
            with (folder / "readings").open("a", encoding="ascii") as file:
                print(time.monotonic() - began[str(answer["id"])], kilobytes, file=file)
        sys.stdout.buffer.write(line)
        sys.stdout.buffer.flush()
    os._exit(process.wait())


def main(holdfast: str, system: str, rows: str, *flags: str) -> int:
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        folder.chmod(0o777)
        driver = Path(holdfast).resolve().with_name(f"holdfast-driver-{system}")
        words = [sys.executable, os.path.abspath(__file__), "--relay", str(driver), name]
        (folder / "driver").write_text(f"#!/bin/sh\nexec {shlex.join(words)}", "utf-8")
        (folder / "driver").chmod(0o755)
        (folder / "plan").write_text(PLAN + 'settings { name: "topology" value: "replicas" }' * (system in ("redis", "valkey")))
        fill, dump = commands(system, int(rows))
        # Holdfast tries the load once before the plan. A file in the sandbox makes it load again, so that first time is skipped.
        skip = f"touch /var/log/loaded; [ -e {name}/tried ] || {{ touch {name}/tried; exit; }}"
        load = f"set -e; {skip}; dump={name}/dump; {fill}; date +%s.%N >{name}/times; {dump}; date +%s.%N >>{name}/times"
        # The backup fails, which ends the plan without a restore.
        done = subprocess.run([os.path.abspath(holdfast), "run", f"--system={name}/driver", "--plan=plan", f"--load={load}", "--save=false",
                               "--restore=false", f"--writable={name}", "--faults=none", "--no-minimize", "--repeat=0",
                               "--plan-timeout=3600", *flags], cwd=name, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              check=False)
        if not (folder / "readings").exists() or not (folder / "times").exists():
            print(done.stdout)
            return 2
        begin, end = map(float, (folder / "times").read_text("ascii").split())
        figures = list(map(float, (folder / "readings").read_text("ascii").split()))
        reading, kilobytes = max(figures[::2]), max(figures[1::2])
    print(f"{system}, {int(rows):,} rows: the dump takes {end - begin:.2f} s, and a reading {reading:.2f} s, "
          f"which is {reading / (end - begin):.2f} times as long; the driver uses {kilobytes / 1024:.0f} MiB")
    return 0


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    sys.exit(relay(sys.argv[2], Path(sys.argv[3])) if sys.argv[1] == "--relay" else main(*sys.argv[1:]))
