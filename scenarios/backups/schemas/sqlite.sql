-- The features of the CREATE and ALTER pages of SQLite's manual, for omissions.py. ANALYZE is left out, as its tables are not compared.

-- Topic: tables
CREATE TABLE p (id INTEGER PRIMARY KEY ON CONFLICT REPLACE AUTOINCREMENT, a TEXT NOT NULL ON CONFLICT FAIL COLLATE NOCASE UNIQUE,
  b DECIMAL(8, 2) CONSTRAINT positive CHECK ((b + 1) * 2 > 0) DEFAULT (1 + 2), c GENERATED ALWAYS AS (b * 2) STORED, d AS (a || ' ') VIRTUAL);
CREATE TABLE "a child" (x INT REFERENCES p (id) ON DELETE SET NULL ON UPDATE CASCADE MATCH FULL DEFERRABLE INITIALLY DEFERRED, y ANY, z TEXT,
  CONSTRAINT k PRIMARY KEY (y DESC, z COLLATE RTRIM), UNIQUE (x, z) ON CONFLICT IGNORE, FOREIGN KEY (z) REFERENCES p (a) NOT DEFERRABLE)
  STRICT, WITHOUT ROWID;
CREATE TABLE old AS SELECT 1 AS a, 2 AS b; ALTER TABLE old RENAME TO new; ALTER TABLE new ADD c DEFAULT 'two  blanks';
ALTER TABLE new RENAME a TO first; ALTER TABLE new DROP b;
INSERT INTO p (a, b) VALUES ('x', 1.5), ('gone', 2); DELETE FROM p WHERE a = 'gone'; INSERT INTO "a child" VALUES (1, x'00', 'x');
INSERT INTO new VALUES (1, 'twice'), (1, 'twice'), (NULL, 1e300);

-- Topic: indexes, views and triggers
CREATE TABLE t (a, b); CREATE TABLE log (a);
CREATE UNIQUE INDEX i ON t (a COLLATE NOCASE DESC, (a + b) * 2 ASC) WHERE b IS NOT NULL;
CREATE VIEW v (x, y) AS SELECT DISTINCT a, b FROM t WHERE a > 0 ORDER BY a LIMIT 3;
CREATE TRIGGER g AFTER UPDATE OF a, b ON t FOR EACH ROW WHEN NEW.a > 0 BEGIN INSERT OR IGNORE INTO log VALUES (OLD.a); DELETE FROM log; END;
CREATE TRIGGER h INSTEAD OF INSERT ON v BEGIN SELECT RAISE(ABORT, 'no'); END; CREATE TRIGGER j BEFORE DELETE ON t BEGIN SELECT 1; END;

-- Topic: virtual tables
CREATE VIRTUAL TABLE five USING fts5(a, b UNINDEXED, prefix = 2, tokenize = porter); INSERT INTO five (rowid, a, b) VALUES (7, 'some words', 'x');
INSERT INTO five (five, rank) VALUES ('rank', 'bm25(2.0)');
CREATE VIRTUAL TABLE bare USING fts5(a, content = ''); INSERT INTO bare (rowid, a) VALUES (3, 'only in the index');
CREATE VIRTUAL TABLE four USING fts4(a); INSERT INTO four VALUES ('more words');
CREATE VIRTUAL TABLE boxes USING rtree(id, x0, x1, +label); INSERT INTO boxes VALUES (1, 0.5, 2, 'a box');
