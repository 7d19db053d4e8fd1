-- The features of the pages on CREATE, ALTER and GRANT in the manual of MariaDB 10.11, for mariadb_omissions_test.py.
-- Each topic begins on a new server that has the empty database d. A statement ends with a semicolon at the end of a line.
-- Left out are what needs a plugin, a key or a file: encryption, DATA DIRECTORY, loadable functions and other engines.

-- Topic: types and values
CREATE TABLE numbers (a tinyint unsigned, b smallint(3) zerofill, c mediumint, d bigint, e decimal(30, 10), f float(7, 2), g double,
  h bit(9), i bool, j year);
INSERT INTO numbers VALUES (255, 7, -1, -9223372036854775808, 1.5, 1.25, 0.1e0 + 0.2e0, 257, TRUE, 2155);
CREATE TABLE texts (a char(3), b varchar(9) CHARACTER SET utf16, c tinytext COLLATE latin1_german2_ci, d binary(2), e varbinary(9),
  f longblob, g enum('', 'x'), h set('p', 'q'), i json, j nchar(2));
INSERT INTO texts VALUES ('a', 'ü🐬', 'é', x'00ff', x'5c0a', REPEAT('b', 100), '', 'p,q', '{"a": 1.10}', 'n');
INSERT INTO texts (a, b) VALUES (NULL, 'NULL');
CREATE TABLE others (a date, b time(3), c datetime(6), d timestamp(2) NULL, e inet4, f inet6, g uuid, h point REF_SYSTEM_ID = 4326,
  i geometry);
INSERT INTO others VALUES ('0000-00-00', '-838:59:59.5', '9999-12-31', '2021-10-31 01:30', '192.0.2.1', '::1',
  '123e4567-e89b-12d3-a456-426655440000', POINT(1, 2), ST_GeomFromText('LINESTRING(0 0, 1 1)', 3857));

-- Topic: columns
CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, a int NOT NULL DEFAULT 3 COMMENT 'it''s (a)', b int DEFAULT ((a + 1) * 2),
  c timestamp DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP, d int INVISIBLE DEFAULT 1, e text COMPRESSED,
  f int AS ((a + b) * 2) VIRTUAL, g varchar(30) AS (CONCAT(a, 'é')) PERSISTENT, h int CHECK (h > 0),
  `odd ``name` varchar(5) DEFAULT ' x ') AUTO_INCREMENT = 50;
INSERT INTO t (a, c, d, e) VALUES (1, '2020-01-01', 5, 'e');
ALTER TABLE t ADD first_one int FIRST, RENAME COLUMN h TO renamed, ALTER a SET DEFAULT 4;

-- Topic: indexes and constraints
CREATE TABLE p (a int, b int, c varchar(50), d text, g point NOT NULL, PRIMARY KEY (a, b DESC) COMMENT 'key',
  KEY prefix (c(5)) USING BTREE COMMENT 'short', FULLTEXT KEY words (d), SPATIAL KEY place (g), KEY unused (b) IGNORED);
CREATE UNIQUE INDEX later ON p (c);
CREATE TABLE long_key (d text, e int, UNIQUE KEY hashed (d), KEY blocks (e) KEY_BLOCK_SIZE = 2048) ENGINE = MyISAM;
CREATE TABLE c (a int, b int, x varchar(50), y text, CONSTRAINT both_columns CHECK ((a + b) * 2 > 0), CHECK (y <> 'é'),
  FOREIGN KEY (x) REFERENCES p (c) ON DELETE SET NULL ON UPDATE CASCADE);
ALTER TABLE c ADD CONSTRAINT to_parent FOREIGN KEY (a) REFERENCES p (a) ON DELETE CASCADE ON UPDATE NO ACTION;

-- Topic: options of tables and databases
ALTER DATABASE d CHARACTER SET latin1 COLLATE latin1_bin COMMENT 'the database';
CREATE TABLE i (a int) ROW_FORMAT = COMPRESSED KEY_BLOCK_SIZE = 4 STATS_PERSISTENT = 1 STATS_AUTO_RECALC = 0 STATS_SAMPLE_PAGES = 9
  COMMENT 'table' CHARACTER SET utf8mb4 COLLATE utf8mb4_bin;
CREATE TABLE z (a int) PAGE_COMPRESSED = 1 PAGE_COMPRESSION_LEVEL = 3;
CREATE TABLE m (a int) ENGINE = MyISAM MIN_ROWS = 2 MAX_ROWS = 999 AVG_ROW_LENGTH = 9 PACK_KEYS = 1 CHECKSUM = 1 DELAY_KEY_WRITE = 1;
CREATE TABLE u (a int) ENGINE = MERGE UNION = (m) INSERT_METHOD = LAST;
CREATE TABLE r (a int) ENGINE = Aria TRANSACTIONAL = 1 PAGE_CHECKSUM = 0 CONNECTION = 'nowhere';
CREATE TABLE s (a int NOT NULL) ENGINE = CSV IETF_QUOTES = YES;
CREATE TABLE h (a int, KEY (a) USING BTREE) ENGINE = MEMORY;
CREATE TABLE converted (a int) ENGINE = Aria PAGE_CHECKSUM = 1;
ALTER TABLE converted ENGINE = InnoDB, CONVERT TO CHARACTER SET ascii;

-- Topic: partitions
CREATE TABLE r (a int, b date) PARTITION BY RANGE (a) SUBPARTITION BY HASH (YEAR(b))
  (PARTITION low VALUES LESS THAN (10) (SUBPARTITION s1 COMMENT 'one', SUBPARTITION s2));
ALTER TABLE r ADD PARTITION (PARTITION high VALUES LESS THAN MAXVALUE (SUBPARTITION s3, SUBPARTITION s4));
CREATE TABLE l (a varchar(5)) PARTITION BY LIST COLUMNS (a) (PARTITION x VALUES IN ('a', 'é') MAX_ROWS = 9, PARTITION y DEFAULT);
CREATE TABLE k (a int) PARTITION BY LINEAR KEY ALGORITHM = 1 (a) PARTITIONS 3;

-- Topic: periods and history
SET timestamp = 1600000000;
CREATE TABLE v (id int PRIMARY KEY, a int, b int WITHOUT SYSTEM VERSIONING) WITH SYSTEM VERSIONING;
CREATE TABLE e (a int, s timestamp(6) AS ROW START, e timestamp(6) AS ROW END, PERIOD FOR SYSTEM_TIME (s, e)) WITH SYSTEM VERSIONING;
CREATE TABLE h (a int) WITH SYSTEM VERSIONING PARTITION BY SYSTEM_TIME INTERVAL 1 YEAR STARTS '2020-01-01' PARTITIONS 3;
INSERT INTO v VALUES (1, 1, 1);
INSERT INTO e (a) VALUES (1);
SET timestamp = 1600000100;
UPDATE v SET a = 2;
DELETE FROM e;
CREATE TABLE p (id int, s date, e date, PERIOD FOR valid (s, e), UNIQUE (id, valid WITHOUT OVERLAPS));

-- Topic: sequences
CREATE SEQUENCE up START WITH 5 INCREMENT BY 3 MINVALUE 2 MAXVALUE 9000 CACHE 7 COMMENT 'up';
CREATE SEQUENCE down INCREMENT BY -1 NOCACHE ENGINE = Aria;
CREATE SEQUENCE around MAXVALUE 3 CACHE 2 CYCLE;
CREATE SEQUENCE spent MAXVALUE 2;
ALTER SEQUENCE up RESTART 50;
DO NEXTVAL(up), NEXTVAL(down), NEXTVAL(down), NEXTVAL(around), NEXTVAL(around), NEXTVAL(around), NEXTVAL(around), NEXTVAL(spent);
CREATE TABLE t (a int DEFAULT NEXTVAL(up));

-- Topic: views
CREATE TABLE t (a int, b varchar(9));
CREATE ALGORITHM = MERGE DEFINER = somebody@localhost SQL SECURITY INVOKER VIEW checked (x, y) AS
  SELECT a, (a + 1) * 2 FROM t WHERE b = 'é' AND (a > 1 OR a < 0) WITH LOCAL CHECK OPTION;
SET NAMES latin1;
CREATE VIEW above AS SELECT x, 'text' FROM checked;
ALTER ALGORITHM = TEMPTABLE VIEW above AS SELECT DISTINCT x, 'text' FROM checked ORDER BY x DESC LIMIT 3;

-- Topic: stored programs
CREATE TABLE t (a int);
CREATE DEFINER = somebody@localhost FUNCTION f(a int unsigned, b varchar(5) CHARACTER SET latin1) RETURNS decimal(5, 2)
  DETERMINISTIC READS SQL DATA SQL SECURITY INVOKER COMMENT 'function' RETURN (a + 1) * 2;
CREATE AGGREGATE FUNCTION total(x int) RETURNS int BEGIN DECLARE s int DEFAULT 0; DECLARE CONTINUE HANDLER
  FOR NOT FOUND RETURN s; LOOP FETCH GROUP NEXT ROW; SET s = s + x; END LOOP; END;
CREATE PROCEDURE f(IN a int, OUT b text, INOUT c int) MODIFIES SQL DATA SET b = 'it''s  two';
ALTER PROCEDURE f COMMENT 'procedure';
CREATE TRIGGER second BEFORE INSERT ON t FOR EACH ROW SET NEW.a = NEW.a * 2;
CREATE DEFINER = somebody@localhost TRIGGER earlier BEFORE INSERT ON t FOR EACH ROW PRECEDES second SET NEW.a = NEW.a + 1;
SET sql_mode = ORACLE;
CREATE PACKAGE pack COMMENT 'package' SQL SECURITY INVOKER AS FUNCTION one RETURN int; END;
CREATE PACKAGE BODY pack AS FUNCTION one RETURN int AS BEGIN RETURN 1; END; END;

-- Topic: events
SET time_zone = '+02:00';
CREATE DEFINER = somebody@localhost EVENT often ON SCHEDULE EVERY '1:30' HOUR_MINUTE STARTS '2036-01-01' ENDS '2037-01-01'
  ON COMPLETION PRESERVE DISABLE COMMENT 'event' DO SET @a = 1;
CREATE EVENT once ON SCHEDULE AT '2037-01-01' DO SET @a = 'é';
ALTER EVENT once DISABLE ON SLAVE;

-- Topic: accounts
CREATE TABLE t (a int, b int, c int);
CREATE PROCEDURE p() SET @a = 1;
CREATE USER limited@'192.0.2.%' IDENTIFIED BY 'sample' REQUIRE SUBJECT '/CN=a' AND ISSUER '/CN=b' AND CIPHER 'c'
  WITH MAX_QUERIES_PER_HOUR 1 MAX_UPDATES_PER_HOUR 2 MAX_CONNECTIONS_PER_HOUR 3 MAX_USER_CONNECTIONS 4 MAX_STATEMENT_TIME 5.5
  PASSWORD EXPIRE INTERVAL 9 DAY ACCOUNT LOCK;
CREATE USER either@localhost IDENTIFIED VIA unix_socket OR mysql_native_password USING PASSWORD('sample') REQUIRE SSL;
-- With --system=users, mariadb-dump restores the expiry only of an account that has no password.
CREATE USER expired PASSWORD EXPIRE;
CREATE USER plain REQUIRE X509 PASSWORD EXPIRE NEVER;
ALTER USER plain ACCOUNT UNLOCK;
CREATE ROLE readers;
CREATE ROLE writers WITH ADMIN plain;
GRANT readers TO writers;
GRANT readers TO either@localhost;
SET DEFAULT ROLE readers FOR either@localhost;
GRANT RELOAD, BINLOG MONITOR ON *.* TO plain WITH GRANT OPTION;
GRANT SELECT, DELETE HISTORY ON d.* TO writers;
GRANT SELECT (c, a, b), UPDATE (b), INSERT ON t TO readers;
GRANT EXECUTE ON PROCEDURE p TO plain WITH GRANT OPTION;
GRANT PROXY ON plain TO either@localhost WITH GRANT OPTION;
GRANT SHOW VIEW ON d.* TO PUBLIC;
CREATE SERVER remote FOREIGN DATA WRAPPER mysql OPTIONS (HOST 'example.invalid', DATABASE 'd', USER 'u', PORT 3307, OWNER 'o');
