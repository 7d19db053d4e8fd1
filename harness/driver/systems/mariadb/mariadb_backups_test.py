#!/usr/bin/python3
"""The details that the driver adds to the reason of a failed restore.

The error of a replay names its statement only if the binlog has that statement as one that failed with the same error, or the
transaction before a GTID that is out of order. That of mariadb-backup speaks of an increment only if the failed step applied one.
"""
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "sdk"))
from mariadb_backups import explained  # noqa: E402
from mariadb_physical import details_of  # noqa: E402

# The output of mariadb-binlog, shortened. The statements begin in the lines 3 and 6, since a carriage return ends no line.
BINLOG = b"""\
#270104  1:00:00 server id 1  end_log_pos 512 CRC32 0x01020304 \tQuery\tthread_id=5\texec_time=0\terror_code=0\txid=9
SET TIMESTAMP=1799024400/*!*/;
CREATE OR REPLACE TABLE worked (a TEXT COMMENT '\xff\r')
/*!*/;
#270104  1:00:01 server id 1  end_log_pos 700 CRC32 0x05060708 \tQuery\tthread_id=5\texec_time=0\terror_code=1005\txid=0
CREATE OR REPLACE TABLE failed (a INT) PAGE_COMPRESSED=1
/*!*/;
#270104  1:00:02 server id 1  end_log_pos 742 CRC32 0x05060708 \tGTID 0-1-7 trans
#270104  1:00:02 server id 1  end_log_pos 800 CRC32 0x05060708 \tAnnotate_rows:
#Q> UPDATE t JOIN u SET t.a = 1
DELETE FROM t
#270104  1:00:03 server id 1  end_log_pos 900 CRC32 0x05060708 \tGTID 0-1-8 trans
/*M!100001 SET @@session.gtid_seq_no=8*//*!*/;
INSERT INTO later VALUES (1)
"""


class Explained(unittest.TestCase):
    def added_to(self, error: str) -> str:
        with tempfile.NamedTemporaryFile() as file:
            Path(file.name).write_bytes(BINLOG)
            return explained(error, file.name).removeprefix(error)

    def test_a_statement_that_was_logged_with_the_error_is_named(self) -> None:
        self.assertRegex(self.added_to("ERROR 1005 (HY000) at line 6: Can't create table"),
                         "^; detail: the statement was logged with this error: CREATE OR REPLACE TABLE failed ")

    def test_a_statement_that_has_worked_is_not_named(self) -> None:
        self.assertEqual(self.added_to("ERROR 1005 (HY000) at line 3: Can't create table"), "")

    def test_a_statement_that_was_logged_with_another_error_is_not_named(self) -> None:
        self.assertEqual(self.added_to("ERROR 1118 (42000) at line 6: Row size too large"), "")

    def test_a_gtid_out_of_order_names_only_the_transaction_before(self) -> None:
        self.assertEqual(self.added_to("ERROR 1950 (HY000) at line 13: An attempt was made to binlog GTID 0-1-8"),
                         "; detail: the transaction before it has: UPDATE t JOIN u SET t.a = 1; DELETE FROM t")

    def test_an_error_without_a_line_stays_as_it_is(self) -> None:
        self.assertEqual(self.added_to("ERROR 2002 (HY000): Can't connect to the server"), "")


class Details(unittest.TestCase):
    def test_only_the_step_of_an_increment_is_named(self) -> None:
        self.assertEqual(details_of(["--prepare", "--incremental-dir=i"], "Cannot apply log"), "; detail: while applying an increment")
        self.assertEqual(details_of(["--prepare", "--target-dir=full"], "Cannot apply log"), "")
        self.assertEqual(details_of(["--backup", "--incremental-basedir=full"], "Cannot apply log"), "")

    def test_a_log_that_ends_early_is_measured(self) -> None:
        self.assertEqual(details_of(["--prepare", "--incremental-dir=i"], "The log was only applied up to LSN 990, instead of 1006"),
                         "; detail: while applying an increment, the log lacks 16 bytes")


if __name__ == "__main__":
    unittest.main(verbosity=2)
