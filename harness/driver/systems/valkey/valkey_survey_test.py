"""Tests that the reader of Redis and Valkey sees all the state of a key, and that it allows for the clock."""
from __future__ import annotations

import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[4]
sys.path += [str(ROOT / "scenarios/backups"), str(ROOT / "harness/driver/sdk")]
from holdfast_sdk.groups import Groups  # noqa: E402
from holdfast_sdk.messages import Contrast  # noqa: E402
from holdfast_sdk.polling import eventually  # noqa: E402
from valkey_keys import KEYS_PER_PAGE  # noqa: E402
from valkey_nodes import Connection  # noqa: E402
from valkey_settings import PASSWORD, USER  # noqa: E402
from valkey_survey import EXCLUDED_NAMES, KINDS, Survey  # noqa: E402
from verdicts import status_of  # noqa: E402

HANG_S = 300
STREAM = "XADD s 1-1 a b; XADD s 2-1 a c; XGROUP CREATE s g 0; XREADGROUP GROUP g worker STREAMS s >"


class SurveyTest(unittest.TestCase):
    program = "redis-server"

    def setUp(self) -> None:
        if not shutil.which(self.program):
            self.skipTest(f"{self.program} is not installed")
        folder = self.enterContext(tempfile.TemporaryDirectory())
        with socket.create_server(("127.0.0.1", 0)) as free:
            address = free.getsockname()
        server = self.enterContext(subprocess.Popen(
            [self.program, "--bind", address[0], "--port", str(address[1]), "--user", USER, "on", f">{PASSWORD}", "~*", "+@all"],
            cwd=folder, stdout=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        deadline = time.time() + HANG_S
        self.connection = eventually(lambda: Connection(1, address, deadline), deadline)
        self.addCleanup(self.connection.socket.close)
        self.groups = Groups(folder)
        self.survey = Survey(self.groups, re.compile(b"own"), {kind.name for kind in KINDS})

    def fingerprints(self, commands: str) -> dict[str, str]:
        self.connection.pipeline(("FLUSHALL",), *map(str.split, commands.split("; ")))
        return {one.kind: one.fingerprint for one in self.survey.read_keys(iter([(self.connection, 0)]))}

    def differing(self, original: str, restored: str) -> list[str]:
        """Returns the kinds of the objects that differ."""
        old, new = self.fingerprints(original), self.fingerprints(restored)
        members = [one for kind in {*old, *new} for one in self.groups.contrast(Contrast(old.get(kind, ""), new.get(kind, ""))).members]
        return sorted({side.kind for one in members for side in (one.expected, one.seen) if side})

    def test_all_state_of_a_stream_counts(self) -> None:
        self.assertEqual(self.differing(STREAM, STREAM), [])
        for change, kind in (("XACK s g 1-1", "consumer group"), ("XCLAIM s g other 0 1-1", "consumer group"), ("XSETID s 9-9", "state"),
                             ("XGROUP CREATECONSUMER s g idle", "consumer group"), ("XDEL s 1-1", "stream")):
            with self.subTest(change):
                self.assertEqual(self.differing(f"{STREAM}; {change}", STREAM), [kind])

    def test_each_exclusion_names_a_field(self) -> None:
        self.fingerprints(STREAM)
        fields = set(re.findall(r"[\w-]+", str(self.connection.call("XINFO", "STREAM", "s", "FULL"))))
        self.assertLessEqual(EXCLUDED_NAMES - fields, {"active-time"})  # It came with Redis 7.2.

    def test_a_time_to_live_is_kept_or_counted_anew(self) -> None:
        end = int(time.time()) + 86_400
        self.assertEqual(self.differing(f"SET k v EXAT {end}", f"SET k v EXAT {end + 1}"), [])
        for other in (f"SET k v EXAT {end - 60}", f"SET k v EXAT {end + 3600}", "SET k v"):
            self.assertEqual(self.differing(f"SET k v EXAT {end}", other), ["time to live"])

    def test_only_what_has_expired_may_be_missing(self) -> None:
        self.assertEqual(self.differing("SET k v EX 1", "PING"), [])
        self.assertEqual(self.differing("SET k v EX 3600", "PING"), ["string", "time to live"])

    def test_only_a_hyperloglog_has_a_cached_count(self) -> None:
        self.assertEqual(self.differing("PFADD k a; PFCOUNT k", "PFADD k a"), [])
        self.assertEqual(self.differing("SET k HYLLAND-12345678", "SET k HYLLAND-99999999"), ["string"])

    def test_one_of_many_keys_of_mixed_types_is_found(self) -> None:
        makes = ["SET k{} v", "HSET k{} a 1 b 2", "RPUSH k{} a b", "SADD k{} a b", "ZADD k{} inf a 1 b"]
        for usual, change, kind in ((0, "APPEND k0 w", "string"), (1, "HSET k1 b 3", "hash"), (1, "LSET k2 1 c", "list"),
                                    (3, "ZADD k4 2 b", "zset"), (4, "SREM k3 a", "set")):
            commands = [makes[i % 5 if i < 50 else usual].format(i) for i in range(3 * KEYS_PER_PAGE)]
            self.assertEqual(self.differing("; ".join(commands), "; ".join([*reversed(commands), change])), [kind])


class ValkeyTest(SurveyTest):
    program = str(ROOT / "build/systems/valkey/bin/valkey-server")

    def test_fields_have_their_own_times_to_live(self) -> None:
        fields = "HSET h a 1 b 2; HEXPIRE h {} FIELDS 1 a"
        self.assertEqual(self.differing(fields.format(1), "HSET h b 2"), [])
        self.assertEqual(self.differing(fields.format(3600), "HSET h b 2"), ["hash", "time to live"])
        self.assertEqual(self.differing(fields.format(3600), "HSET h a 1 b 2"), ["time to live"])
        self.assertEqual(self.differing(fields.format(3600), fields.format(60)), ["time to live"])


class Redis8Test(ValkeyTest):
    program = str(ROOT / "build/systems/redis-8/bin/redis-server")

    def test_all_state_of_an_array_counts(self) -> None:
        array = "ARINSERT a x; ARSET a 5000000000 y"
        self.assertEqual(self.differing(array, array), [])
        for other in ("ARINSERT a x; ARSET a 5000000000 z", "ARSET a 0 x; ARSET a 5000000000 y"):
            self.assertEqual(self.differing(array, other), ["array"])


if __name__ == "__main__":
    sys.exit(status_of(unittest.main(verbosity=2, exit=False).result))
