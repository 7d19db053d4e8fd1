#!/usr/bin/env python3
"""Shows a defect of Valkey or Redis without Holdfast. docs/defects/valkey.md describes each of them.

The server is redis-server from PATH. The exit status is 1 if the defect shows, 0 if it does not, and 2 if the steps
could not be carried out. Each function returns what should have come out and what did. With `control` it leaves out
the one thing that the defect needs.
"""
from __future__ import annotations

import argparse
import contextlib
import os
import random
import resource
import signal
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from servers import CLEANUP, ErrorReply, Server, ServerOnExt4, begin_move, cluster, cluster_replica, move, owns, until

Outcome = tuple[object, object]


def across_restart(server: Server, read: str) -> Outcome:
    before = server(read)
    server.restart()
    return before, server(read)


def count_during_move(source: Server, target: Server) -> Outcome:
    confirmed = source("CONFIG SET rdb-key-save-delay 700000", "INCR {t}counter")
    begin_move(source, target)
    deadline = time.time() + 30
    while owns(source) and time.time() < deadline:
        confirmed += sum(isinstance(reply, int) for reply in source.pipeline(*["INCR {t}counter"] * 2000))
    until(lambda: owns(target))
    return confirmed, int(target("GET {t}counter"))


def lose_power_during(server: ServerOnExt4, *requests: str) -> None:
    """The requests are sent in turn until the power goes. Each may have several commands, one in a line."""
    def work() -> None:
        with contextlib.suppress(OSError):
            while True:
                for request in requests:
                    server.pipeline(*request.splitlines())

    client = threading.Thread(target=work, daemon=True)
    client.start()
    time.sleep(random.uniform(0.05, 0.2))
    server.lose_power()
    client.join()


def half_multi(control: bool) -> Outcome:
    server = Server()
    write = f"SET b {'x' * 5000}"
    server(*([write] if control else ["MULTI", "SET a 1", write, "EXEC"]))
    server.kill()
    log = next(server.directory.glob("appendonlydir/*.incr.aof"))
    os.truncate(log, 4096)  # A loss of power before the last reply can leave this on ext4: the first block of the file.
    server.start()
    server(*["INCR counter"] * 100)
    return across_restart(server, "GET counter")


def large_write() -> str:
    return f"*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$100000000\r\n{'x' * 100_000_000}\r\n"


def flush_beginning(log: Path) -> None:
    """Flushes the log amid a large write. This stands in for the kernel's own writeback."""
    until(lambda: log.stat().st_size > 1000)
    with log.open("rb") as file:
        os.fsync(file)


def half_multi_ext4(control: bool) -> Outcome:
    """The log is flushed amid one large write, and the power goes. It tries up to ten times."""
    for _ in range(10):
        server = ServerOnExt4("auto-aof-rewrite-percentage 0")
        log = next(server.directory.glob("appendonlydir/*.incr.aof"))
        write = large_write()
        server.socket.sendall((write if control else f"MULTI\r\nSET a 1\r\n{write}EXEC\r\n").encode())
        flush_beginning(log)
        server.lose_power()
        server.start()
        if "Truncating the AOF" in server.log():
            server(*["INCR counter"] * 100)
            return across_restart(server, "GET counter")
        CLEANUP.close()
    raise OSError("no loss of power has torn the log")


def torn_older_log(control: bool) -> Outcome:
    """The power goes as soon as a rewrite has listed its new file. It is a race, so it tries up to ten times."""
    for _ in range(10):
        server = ServerOnExt4(f"appendfsync {'always' if control else 'everysec'}", "auto-aof-rewrite-percentage 0")
        log = next(server.directory.glob("appendonlydir/*.incr.aof"))
        with socket.create_connection(("127.0.0.1", server.port), 60) as writer:
            writer.sendall(large_write().removesuffix("\r\n").encode())
            time.sleep(1)
            server("INCR counter")  # The server syncs this write, and then nothing for a second.
            writer.sendall(b"\r\nBGREWRITEAOF\r\n")
            flush_beginning(log)
            until(lambda: "rewriting started" in server.log())
            server.lose_power()
        try:
            server.start()
        except ConnectionError:
            if "the truncated file is not the last file" not in server.log():
                raise
            return "a start", "a torn file that is not the last one"
        CLEANUP.close()
    return "a start", "a start"


def torn_cluster_file(control: bool) -> Outcome:
    """It is a race, so the power goes up to 40 times."""
    server = ServerOnExt4("cluster-enabled yes")
    # Seven slots add so many bytes that the file, at its old size, ends in the first word of its last line.
    groups = [" ".join(map(str, range(first, first + 14, 2))) for first in range(1000, 9000, 14)]
    changes = [f"CLUSTER ADDSLOTS {slots}\nCLUSTER SAVECONFIG" for slots in groups]
    for _ in range(40):
        lose_power_during(server, *(["CLUSTER SAVECONFIG"] if control else changes))
        try:
            server.start()
        except ConnectionError:
            if "corrupted cluster config file" not in server.log():
                raise
            return "a start", "a corrupted nodes.conf"
        server.kill()
        (server.directory / "nodes.conf").unlink()  # The file never shrinks, and the next attempt needs it to grow.
        server.start()
    return "a start", "a start"


def refused_psync(control: bool) -> Outcome:
    """Like a replica, a client reads each reply before it sends PSYNC. It is a race, so it tries 3,000 times."""
    primary = Server(f"io-threads {1 if control else 3}", "io-threads-always-active yes")
    replica = Server(f"replicaof 127.0.0.1 {primary.port}")
    until(lambda: "master_link_status:up" in replica("INFO"))
    history = primary("INFO").partition("master_replid:")[2][:40]

    def handshake(_: int) -> str:
        with socket.create_connection(("127.0.0.1", primary.port), 60) as link, link.makefile() as replies:
            for command in ("PING", "REPLCONF capa eof", f"PSYNC {history} 1"):
                link.sendall(f"{command}\r\n".encode())
                reply = replies.readline().strip()
        return reply

    with ThreadPoolExecutor(8) as pool:
        return {"+CONTINUE"}, set(pool.map(handshake, range(3000)))


def dual_channel_log(control: bool) -> Outcome:
    channels = f"dual-channel-replication-enabled {'no' if control else 'yes'}"
    primary, replica = Server(channels, "rdb-key-save-delay 500000"), Server(channels)
    primary("INCR counter")
    replica(f"REPLICAOF 127.0.0.1 {primary.port}")
    until(lambda: primary("INCR counter") and "master_link_status:up" in replica("INFO"))
    until(lambda: primary("INCR counter", "WAITAOF 1 1 5000") == [1, 1])
    replica("REPLICAOF NO ONE")
    return across_restart(replica, "GET counter")


def migration_database(control: bool) -> Outcome:
    source, target = cluster("cluster-databases 2")
    source(f"SELECT {0 if control else 1}", "SET {t}other 1", "SELECT 0")
    return count_during_move(source, target)


def migration_threads(control: bool) -> Outcome:
    """It is a race, so the slot moves up to ten times."""
    source, target = cluster(f"io-threads {1 if control else 2}", "io-threads-always-active yes")
    for _ in range(10):
        confirmed, found = count_during_move(source, target)
        if found != confirmed:
            break
        source, target = target, source
    return confirmed, found


def migration_rewrite(control: bool) -> Outcome:
    source, target = cluster(f"aof-use-rdb-preamble {'yes' if control else 'no'}")
    source(*(f"SETRANGE {{t}}{i} 20000 x" for i in range(20)), "CONFIG SET rdb-key-save-delay 150000")
    begin_move(source, target)
    log = next(target.directory.glob("appendonlydir/*.incr.aof"))
    until(lambda: log.stat().st_size > 100_000 or owns(target))
    target.rewrite()
    until(lambda: owns(target))
    return across_restart(target, "DBSIZE")


def migration_swapdb(control: bool) -> Outcome:
    source, target = cluster()
    replica = cluster_replica(target, f"repl-diskless-load {'disabled' if control else 'swapdb'}")
    source(*(f"SETRANGE {{t}}{i} 20000 x" for i in range(20)), "CONFIG SET rdb-key-save-delay 250000")
    begin_move(source, target)
    until(lambda: replica(f"CLUSTER COUNTKEYSINSLOT {source('CLUSTER KEYSLOT t')}"))
    target("DEBUG CHANGE-REPL-ID", "CLIENT KILL TYPE replica")  # The replica needs a full copy.
    until(lambda: "ASSERTION FAILED" in replica.log() or replica.log().count("Finished with success") > 1)
    return "a full copy", "a failed assertion" if "ASSERTION FAILED" in replica.log() else "a full copy"


def migration_msetex(control: bool) -> Outcome:
    source, target = cluster()
    source("SET {t}key old", *(f"SETRANGE {{t}}{i} 20000 x" for i in range(20)), "CONFIG SET rdb-key-save-delay 150000")
    begin_move(source, target)
    log = next(target.directory.glob("appendonlydir/*.incr.aof"))
    until(lambda: log.stat().st_size > 20_000)
    source("MSET {t}key new" if control else "MSETEX 1 {t}key new")
    until(lambda: owns(target))
    return "new", target("GET {t}key")


def import_with_replica(database: int) -> tuple[Server, Server, Server]:
    """Moves a slot that has a key in database 0 and one in the given database."""
    source, target = cluster("cluster-databases 2")
    replica = cluster_replica(target, "cluster-databases 2")
    source(f"SELECT {database}", "SET {t}other 1", "SELECT 0", "SET {t}key old")
    target('SET "" 1')  # The empty name belongs to slot 0. The target has now selected database 0 for its replica.
    move(source, target)
    return source, target, replica


def migration_replica(control: bool) -> Outcome:
    _, target, replica = import_with_replica(0 if control else 1)
    target("SET {t}key new", "WAIT 1 0")
    replica("CLUSTER FAILOVER")
    until(lambda: owns(replica))
    return "new", replica("GET {t}key")


def migration_replica_crash(control: bool) -> Outcome:
    source, target, replica = import_with_replica(0 if control else 1)
    move(target, source)
    move(source, target)
    until(lambda: "ASSERTION FAILED" in replica.log() or target("SET {t}key new", "WAIT 1 1000"))
    return "a copy", "a failed assertion" if "hashtableSize(ht) == 0" in replica.log() else "a copy"


def rewrite_after_failed_write(control: bool) -> Outcome:
    server = Server("appendfsync everysec")
    server(*["INCR counter"] * 1000)
    size = next(server.directory.glob("appendonlydir/*.incr.aof")).stat().st_size
    if not control:  # The next write to this file is cut short, as on a full disk.
        resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (size + 1, size + 1))
    server(*["INCR counter"] * 100)
    server.rewrite()
    until(lambda: "aof_last_write_status:ok" in server("INFO"))
    return across_restart(server, "GET counter")


def hole_after_short_write(control: bool) -> Outcome:
    server = Server("appendfsync everysec")
    server.rewrite()
    if control:  # A start opens the same file anew.
        server.restart()
    server(*["INCR counter"] * 1000)
    log = max(server.directory.glob("appendonlydir/*.incr.aof"))
    until(lambda: log.read_bytes().count(b"INCR") == 1000)
    limits = resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE)
    resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (log.stat().st_size + 10, limits[1]))
    server("INCR counter")
    until(lambda: "aof_last_write_status:err" in server("INFO"))
    resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, limits)
    until(lambda: "aof_last_write_status:ok" in server("INFO"))
    server("CONFIG SET appendfsync always", *["INCR counter"] * 100)
    try:
        return across_restart(server, "GET counter")
    except ConnectionError:
        if "Bad file format" not in server.log():
            raise
        return "a start", f"a damaged log with {log.read_bytes().count(0)} zero bytes"


def early_waitaof(control: bool) -> Outcome:
    """Each round needs a sync of its own, since its write follows the confirmation of the round before."""
    server = Server(f"appendfsync {'always' if control else 'everysec'}")
    trace = server.directory / "trace"
    words = ["strace", "-f", "-e", "trace=fsync,fdatasync", "-o", str(trace), "-p", str(server.process.pid)]
    with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as tracer:
        try:
            if tracer.stderr is None or "attached" not in tracer.stderr.readline():
                raise OSError("strace can't watch the server")
            confirmed = sum(server("INCR counter", "WAITAOF 1 0 0")[0] for _ in range(10))
        finally:
            server.kill()
            tracer.communicate()
    return f"{confirmed} syncs", f"{min(confirmed, trace.read_text().count('sync('))} syncs"


def early_waitaof_ext4(control: bool) -> Outcome:
    server = ServerOnExt4(f"appendfsync {'always' if control else 'everysec'}")
    confirmed = sum(server("INCR counter", "WAITAOF 1 0 0")[0] for _ in range(10))
    server.lose_power()
    server.start()
    return confirmed, int(server("GET counter") or 0)


def shutdown_after_timeout(control: bool) -> Outcome:
    primary = Server("shutdown-timeout 1", "crash-memcheck-enabled no")
    replica = Server(f"replicaof 127.0.0.1 {primary.port}")
    until(lambda: primary("INCR counter", "WAIT 1 0") == 1)
    replica.process.send_signal(signal.SIGSTOP)  # The shutdown has to wait for a replica that lags.
    primary("INCR counter", "LPOP list" if control else "BLPOP list 0.01")
    with contextlib.suppress(ConnectionError):
        primary("SHUTDOWN")
    primary.process.wait(60)
    return "an orderly end", "a crash" if "Unknown btype" in primary.log() else "an orderly end"


def default_user_off(control: bool) -> Outcome:
    server = Server(*([] if control else ["user default off"]))
    server("MULTI", "INCR counter", "INCR counter", "EXEC")
    return across_restart(server, "GET counter")


def expired_field_returns(control: bool) -> Outcome:
    server = Server()
    server("DEBUG SET-ACTIVE-EXPIRE 0")  # The server has not yet reclaimed the field when it is restarted.
    server("HSET h dead 1 alive 1", "HEXPIRE h 1000 FIELDS 1 alive", "HPEXPIRE h 50 FIELDS 1 dead", "DEBUG SLEEP 0.1",
           "HPERSIST h FIELDS " + ("1 alive" if control else "2 dead alive"))
    return across_restart(server, "HGET h dead")


def persisted_field_lost(control: bool) -> Outcome:
    server = Server()
    server("HSET h field 1", f"HEXPIRE h {1000 if control else 1} FIELDS 1 field", "HPERSIST h FIELDS 1 field")
    time.sleep(1.1)
    return across_restart(server, "HGET h field")


def dual_channel_fields(control: bool) -> Outcome:
    channels = f"dual-channel-replication-enabled {'no' if control else 'yes'}"
    primary, replica = Server(channels), Server(channels)
    primary("HSETEX h EX 1000 FIELDS 1 field 1")
    replica(f"REPLICAOF 127.0.0.1 {primary.port}")
    until(lambda: "master_link_status:up" in replica("INFO") or primary.log().count("Can't store key") >= 3)
    return primary("HGET h field"), replica("HGET h field")


def bitfield_overflow(control: bool) -> Outcome:
    server = Server()
    server("SET s text", f"BITFIELD s OVERFLOW {'SAT' if control else 'FAIL'} SET u2 700 4")
    return across_restart(server, "STRLEN s")


def idle_consumer(control: bool) -> Outcome:
    server = Server()
    server("XGROUP CREATE s g 0 MKSTREAM", "XGROUP CREATECONSUMER s g c" if control else "XAUTOCLAIM s g c 0 0")
    return across_restart(server, "XINFO GROUPS s")


def pending_deleted_entry(control: bool) -> Outcome:
    server = Server(f"aof-use-rdb-preamble {'yes' if control else 'no'}")
    server("XADD s 1-1 f v", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >", "XDEL s 1-1")
    server.rewrite()
    return across_restart(server, "XPENDING s g")


def delivery_count(control: bool) -> Outcome:
    server = Server()
    server("XADD s 1-1 f v", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >",
           "XCLAIM s g c 0 1-1" if control else "XREADGROUP GROUP g c STREAMS s 0")
    before = server("XPENDING s g - + 1")[0][3]
    server.restart()
    return before, server("XPENDING s g - + 1")[0][3]


def cli_marker_stays(control: bool) -> Outcome:
    """strace makes ftruncate fail. In the control it only watches."""
    server = Server()
    server("SET key value")
    fetched = server.directory / "fetched"
    fault = [] if control else ["--inject=ftruncate:error=EIO"]
    done = subprocess.run(["strace", "--trace=ftruncate", *fault, "redis-cli", "-p", str(server.port), "--rdb", fetched],
                          capture_output=True, check=False)
    if b"ftruncate(" not in done.stderr:
        raise ConnectionError(done.stderr.decode(errors="replace"))
    if done.returncode != 0:
        return "redis-cli fails", "redis-cli fails"
    server.kill()
    fetched.replace(server.directory / "appendonlydir/appendonly.aof.1.base.rdb")
    try:
        server.start()
    except ConnectionError:
        return "value", "no start: " + server.log().splitlines()[-1]
    return "value", server("GET key")


DEFECTS = {show.__name__.replace("_", "-"): show for show in (
    half_multi, dual_channel_log, migration_database, migration_threads, migration_rewrite, early_waitaof,
    default_user_off, expired_field_returns, persisted_field_lost, dual_channel_fields, bitfield_overflow,
    idle_consumer, pending_deleted_entry, rewrite_after_failed_write, delivery_count, migration_swapdb, refused_psync,
    torn_cluster_file, half_multi_ext4, early_waitaof_ext4, hole_after_short_write, shutdown_after_timeout,
    migration_msetex, migration_replica, migration_replica_crash, torn_older_log, cli_marker_stays)}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("defect", choices=DEFECTS)
    parser.add_argument("--control", action="store_true", help="leave out what the defect needs")
    arguments = parser.parse_args()
    try:
        with CLEANUP:
            expected, found = DEFECTS[arguments.defect](arguments.control)
    except (OSError, ErrorReply, subprocess.SubprocessError) as error:
        print("The steps could not be carried out:", " ".join(str(error).split()), file=sys.stderr)
        return 2
    print(f"{'right' if found == expected else 'WRONG'}: expected {expected}, found {found}")
    if found != expected:
        print("DEFECT:", arguments.defect)
    return int(found != expected)


if __name__ == "__main__":
    sys.exit(main())
