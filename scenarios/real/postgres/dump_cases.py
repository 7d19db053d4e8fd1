"""Definitions that PostgreSQL accepts, and that pg_dump does not bring back. defects.py runs them."""
from typing import NamedTuple


class DumpCase(NamedTuple):
    steps: str
    trigger: str  # the last step
    control: str  # a similar last step, after which the dump is right
    question: str = "SELECT count(*) || ' rows' FROM child"  # asked of the original and of the restored database
    is_parallel: bool = False  # pg_restore loads the dump with two jobs


FAMILY = "CREATE TABLE parent (a int, b text); CREATE TABLE child () INHERITS (parent); INSERT INTO child VALUES (1)"
DUMP_CASES = {
    "dump-generated-child": DumpCase(
        steps=f"{FAMILY}; ALTER TABLE child ADD c int GENERATED ALWAYS AS (a * 2) STORED",
        trigger="ALTER TABLE parent ADD c int",
        control="ALTER TABLE parent ADD d int"),
    "dump-generated-parent": DumpCase(
        steps=f"{FAMILY}; ALTER TABLE child ADD c int; UPDATE child SET c = 7",
        trigger="ALTER TABLE parent ADD c int GENERATED ALWAYS AS (a * 2) STORED",
        control="ALTER TABLE parent ADD c int",
        question="SELECT c FROM child"),
    "dump-storage-conflict": DumpCase(
        steps=f"{FAMILY}; CREATE TABLE second (b text); ALTER TABLE child INHERIT second",
        trigger="ALTER TABLE parent ALTER b SET STORAGE MAIN",
        control="ALTER TABLE child ALTER b SET STORAGE MAIN"),
    "dump-partition-not-null": DumpCase(
        steps="CREATE TABLE parent (a int) PARTITION BY LIST (a); CREATE TABLE child PARTITION OF parent DEFAULT",
        trigger="ALTER TABLE child ADD CONSTRAINT k NOT NULL a NOT VALID; ALTER TABLE parent ALTER a SET NOT NULL",
        control="ALTER TABLE child ADD CONSTRAINT k NOT NULL a; ALTER TABLE parent ALTER a SET NOT NULL"),
    "dump-child-compression": DumpCase(
        steps=FAMILY,
        trigger="ALTER TABLE ONLY parent ALTER b SET COMPRESSION pglz, ALTER b SET STORAGE MAIN",
        control="ALTER TABLE ONLY child ALTER b SET COMPRESSION pglz, ALTER b SET STORAGE MAIN",
        question="SELECT attstorage, attcompression FROM pg_attribute "
                 "WHERE attrelid = 'child'::regclass AND attnum = 2"),
    "dump-grandchild-default": DumpCase(
        steps=f"{FAMILY}; CREATE TABLE grandchild () INHERITS (child)",
        trigger="ALTER TABLE ONLY parent ALTER a SET DEFAULT 4",
        control="ALTER TABLE parent ALTER a SET DEFAULT 4",
        question="INSERT INTO grandchild DEFAULT VALUES RETURNING coalesce(a::text, 'null')"),
    "dump-check-not-valid": DumpCase(
        steps=f"{FAMILY}; ALTER TABLE parent ADD CONSTRAINT k CHECK (a > 0) NOT VALID",
        trigger="ALTER TABLE child VALIDATE CONSTRAINT k",
        control="ALTER TABLE parent VALIDATE CONSTRAINT k",
        question="SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'child'::regclass"),
    "dump-inherited-comment": DumpCase(
        steps="CREATE TABLE parent (a int) PARTITION BY LIST (a); CREATE TABLE child PARTITION OF parent DEFAULT; "
              "CREATE TRIGGER k BEFORE UPDATE ON parent FOR EACH ROW "
              "EXECUTE FUNCTION suppress_redundant_updates_trigger()",
        trigger="COMMENT ON TRIGGER k ON child IS 'kept'",
        control="COMMENT ON TRIGGER k ON parent IS 'kept'",
        question="SELECT count(obj_description(oid, 'pg_trigger')) || ' comments' FROM pg_trigger"),
    "dump-child-expression": DumpCase(
        steps=f"{FAMILY}; ALTER TABLE parent ADD c int GENERATED ALWAYS AS (a + 1) VIRTUAL",
        trigger="ALTER TABLE child ALTER c SET EXPRESSION AS (a + 8)",
        control="ALTER TABLE parent ALTER c SET EXPRESSION AS (a + 8)",
        question="SELECT c FROM child"),
    "dump-default-conflict": DumpCase(
        steps=f"{FAMILY}; CREATE TABLE second (a int DEFAULT 1); ALTER TABLE child INHERIT second",
        trigger="ALTER TABLE parent ALTER a SET DEFAULT 3",
        control="ALTER TABLE parent ALTER a SET DEFAULT 1"),
    # pg_restore begins with the largest tables. One job is busy with `large`, while the other comes to the key before the small child.
    "dump-key-before-rows": DumpCase(
        steps="CREATE TABLE large AS SELECT generate_series(1, 2000000); "
              "CREATE TABLE target (a int PRIMARY KEY); INSERT INTO target SELECT generate_series(1, 1000); "
              "CREATE TABLE parent (a int) PARTITION BY LIST (a); CREATE TABLE child PARTITION OF parent DEFAULT; "
              "INSERT INTO child VALUES (0)",
        trigger="ALTER TABLE parent ADD FOREIGN KEY (a) REFERENCES target NOT VALID",
        control="ALTER TABLE child ADD FOREIGN KEY (a) REFERENCES target NOT VALID",
        is_parallel=True),
}
