#!/usr/bin/python3
"""The checks of rocksdb_spaces.py reject what they should, and a backup really stands still at its points."""
from __future__ import annotations

import socket
import subprocess
import tempfile
import time
import unittest
from unittest import mock

from holdfast_sdk import Refused, Uncertain
from holdfast_sdk import messages as pb
from holdfast_sdk.groups import Groups
from holdfast_sdk.polling import eventually
from rocksdb_client import Connection, Content, Ended
from rocksdb_sample import survey
from rocksdb_settings import SERVER
from rocksdb_spaces import Moments, Spaces

NOTHING: Content = {}
FAMILY = {"family: s1.f": "exists"}
HALF = {"row: default:s1.k": "1"}
WHOLE = {**FAMILY, **HALF, "row: s1.f:s1.k": "1"}


class Scripted(Connection):
    """A server that holds whatever the test says."""

    def __init__(self) -> None:
        self.life = "first"
        self.content: Content = {}
        self.after_command: Content | None = None  # None: the command gets no reply.
        self.reply: list[str] = []
        self.silence: Uncertain = Ended("it has ended")

    def ask(self, command: str) -> list[str]:
        if command in ("life", "persist"):
            return [self.life]
        if command.startswith("dump"):
            return [f"{key} = {value}" for key, value in self.content.items()]
        if self.after_command is None:
            raise self.silence
        self.content = self.after_command
        return self.reply


class Checks(unittest.TestCase):
    def begin(self, syncs: bool = True, saves_wal: bool = True) -> None:
        self.server, self.spaces = Scripted(), Spaces(syncs, saves_wal)

    def send(self, text: str, after: Content | None) -> None:
        self.server.after_command = after
        self.spaces.run(self.server, "s1.", "", text)

    def send_during_a_snapshot_at_zero(self, text: str, after: Content | None) -> None:
        other = Scripted()
        other.after_command, other.reply = NOTHING, ["0"]
        ask = self.server.ask

        def ask_after_the_snapshot(command: str) -> list[str]:
            if command == text:
                self.spaces.run(other, "s2.", "", "snapshot s2.0")
            return ask(command)

        with mock.patch.object(self.server, "ask", ask_after_the_snapshot):
            self.send(text, after)

    def complaint(self) -> str:
        return "".join(self.spaces.contradictions[:1])

    def restore(self, moments: dict[str, Moments], content: Content) -> str:
        self.begin()
        self.server.content = content
        self.spaces.check_restore(self.server, moments)
        return self.complaint()

    def back_up_a_new_family(self) -> dict[str, Moments]:
        with self.spaces.saving("first") as moments:
            self.send("create s1.f", FAMILY)
            self.send("write", WHOLE)
        self.send("write", FAMILY | HALF)
        return moments

    def test_a_restore_has_a_state_of_its_backup(self) -> None:
        self.begin()
        moments = self.back_up_a_new_family()
        for content in (NOTHING, FAMILY, WHOLE):
            self.assertEqual(self.restore(moments, content), "")
        self.assertIn("is restored without a command create", self.restore(moments, HALF))
        self.assertIn("is restored", self.restore(moments, FAMILY | HALF))

    def test_a_lost_drop_is_named_however_many_rows_return_with_it(self) -> None:
        self.begin()
        full = FAMILY | {f"row: s1.f:s1.k{i}": "v" for i in range(5)}
        prepared = {"prepared: s1.t": "exists"}
        later = {"row: default:s1.a": "v", "row: default:s1.b": "v"}
        moments: Moments = [("", full), ("prepare", full | prepared), ("drop s1.f", prepared), ("rollback", {}), ("write", later)]
        self.assertIn("is restored without a command drop", self.restore({"s1.": moments}, full | later))

    def test_a_lost_ingestion_is_named_although_an_older_state_is_nearer(self) -> None:
        self.begin()
        merged, later = "row: default:s1.a", {"row: default:s1.b": "v"}
        full = {f"row: default:s1.k{i}": "v" for i in range(5)}
        moments: Moments = [("", full), ("write", full | {merged: "v"}), ("ingest", {}), ("write", later | {merged: "m"})]
        self.assertIn("is restored without a command ingest", self.restore({"s1.": moments}, full | later | {merged: "v,m"}))

    def test_a_merge_is_not_blamed_for_the_value_that_a_lost_command_has_left_under_it(self) -> None:
        merged, later = "row: default:s1.a", {"row: default:s1.b": "v"}
        for lost in ("ingest", "write"):
            self.begin()
            moments: Moments = [("", {merged: "v,m1"}), (lost, {}), ("write merge", later | {merged: "m2"})]
            self.assertIn(f"came during the backup: {lost}\n", self.restore({"s1.": moments}, later | {merged: "v,m1,m2"}))

    def test_a_lost_command_is_named_although_only_a_deletion_follows_it(self) -> None:
        self.begin()
        full = {f"row: s1.f:s1.k{i}": "v" for i in range(5)}
        moments: Moments = [("", full | HALF), ("write", full | HALF | FAMILY), ("write", full | HALF),
                            ("delete-files", HALF), ("write", {})]
        self.assertIn("is restored without a command delete-files", self.restore({"s1.": moments}, full))

    def test_a_backup_without_a_wal_owes_no_order(self) -> None:
        self.begin(saves_wal=False)
        self.assertEqual(self.restore(self.back_up_a_new_family(), HALF), "")

    def test_a_compaction_changes_nothing(self) -> None:
        self.begin()
        self.send("write", WHOLE)
        self.send("compact", WHOLE)
        self.assertEqual(self.complaint(), "")
        self.send("compact", FAMILY)
        self.assertIn("was changed by compact", self.complaint())

    def test_a_loss_says_whether_its_row_met_a_snapshot_at_the_sequence_number_zero(self) -> None:
        for number, left, says in (("0", NOTHING, True), ("10", NOTHING, False), ("0", FAMILY | HALF, False)):
            self.begin()
            self.send("ingest", HALF)
            self.server.reply = [number]
            self.send("snapshot s1.0", HALF)
            self.send("write", WHOLE)
            self.send("compact", left)
            self.assertIn("was changed by compact", self.complaint())
            self.assertEqual("at the sequence number 0" in self.complaint(), says)

    def test_so_does_a_row_that_was_being_ingested_at_that_snapshot(self) -> None:
        for verb, says in (("ingest", True), ("write", False)):
            self.begin()
            self.send_during_a_snapshot_at_zero(verb, HALF)
            self.send("compact", NOTHING)
            self.assertIn("was changed by compact", self.complaint())
            self.assertEqual("at the sequence number 0" in self.complaint(), says)

    def test_so_does_a_row_that_was_being_compacted_at_that_snapshot(self) -> None:
        self.begin()
        self.send("ingest", HALF)
        self.send_during_a_snapshot_at_zero("compact", NOTHING)
        self.assertIn("at the sequence number 0", self.complaint())

    def test_a_row_that_follows_a_failed_ingestion_did_not_meet_that_snapshot(self) -> None:
        self.begin()
        with self.assertRaises(Refused):
            self.send_during_a_snapshot_at_zero("ingest", None)
        self.send("write", HALF)
        self.send("compact", NOTHING)
        self.assertIn("was changed by compact", self.complaint())
        self.assertNotIn("at the sequence number 0", self.complaint())

    def test_an_import_has_all_rows(self) -> None:
        for rows, is_right in (({"row: s1.g:s1.k": "1"}, True), (NOTHING, False)):
            self.begin()
            self.send("write", WHOLE)
            self.send("copy s1.f s1.g", WHOLE | rows)
            self.assertEqual("imported family that differs" not in self.complaint(), is_right)

    def test_a_crash_takes_only_what_was_not_synced(self) -> None:
        for syncs, persists, life, may_be_lost in ((True, False, "second", False), (False, True, "second", False),
                                                   (False, False, "first", False), (False, False, "second", True)):
            self.begin(syncs)
            self.send("write", WHOLE)
            self.spaces.read(self.server, "s1.", persists)
            self.server.life, self.server.content = life, {}
            self.spaces.read(self.server, "s1.")
            self.assertEqual("has changed without a command" not in self.complaint(), may_be_lost)

    def test_a_command_without_a_reply_may_have_taken_effect(self) -> None:
        self.begin()
        self.assertRaises(Refused, self.send, "write", None)
        self.server.content = WHOLE
        self.spaces.read(self.server, "s1.")
        self.assertEqual(self.complaint(), "")

    def test_a_command_that_has_timed_out_may_take_effect_later(self) -> None:
        self.begin()
        self.server.silence = Uncertain("no reply")
        self.assertRaises(Uncertain, self.send, "write", None)
        for self.server.content in (NOTHING, WHOLE):
            self.spaces.read(self.server, "s1.")
        self.assertEqual(self.complaint(), "")


class Points(unittest.TestCase):
    def serve(self, directory: str) -> Connection:
        reserved = self.enterContext(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        place = pb.Place(host="127.0.0.1", ports={"client": reserved.getsockname()[1]})
        server = self.enterContext(subprocess.Popen(
            [SERVER, f"--dir={directory}", "--host=127.0.0.1", f"--port={place.ports['client']}", "--backup=checkpoint"]))
        self.addCleanup(server.kill)
        deadline = time.time() + 600
        return self.enterContext(eventually(lambda: Connection(place, deadline), deadline))

    def test_a_checkpoint_has_the_writes_of_early_points_only(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        ask = self.serve(folder).ask
        ask("write put default s.first 1")
        for point, key in (("DisableFileDeletions#1", "s.early"), ("EnableFileDeletions#1", "s.late")):
            self.assertEqual(ask(f"backup {folder}/copy {point}"), [point])
            ask(f"write put default {key} 1")
        self.assertEqual(ask(f"backup {folder}/copy end"), ["end"])
        self.assertEqual(self.serve(folder + "/copy").ask("dump s."), ["row: default:s.early = 1", "row: default:s.first = 1"])

    def test_the_digest_of_a_long_value_ends_with_its_last_merge(self) -> None:
        ask = self.serve(self.enterContext(tempfile.TemporaryDirectory())).ask
        ask("write put default s.a v*1000 merge default s.a m1 merge default s.a m2")
        self.assertRegex(ask("dump s.")[0], r" = v{40}\.\.\.1006/\d+,m2$")

    def test_a_survey_finds_one_changed_byte_among_several_pages(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory())
        server, groups, fingerprints = self.serve(folder + "/db"), Groups(folder), []
        for write in ("put default % v*2000000 " + " ".join(f"put default k{i} v*1000" for i in range(3000)),
                      f"put default k2999 {'v' * 999}w"):
            server.ask("write " + write)
            fingerprints += [one.fingerprint for one in survey(server, groups).objects if one.is_group]
        answer = groups.contrast(pb.Contrast(*fingerprints))
        self.assertEqual((answer.expected, [one.seen and one.seen.name for one in answer.members]), (3001, ["default:k2999"]))


if __name__ == "__main__":
    unittest.main()
