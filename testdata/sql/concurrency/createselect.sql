# CREATE TABLE ... SELECT waits for the uncommitted rows of its source.

sql a
CREATE TABLE t (id INT PRIMARY KEY, v INT);
INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 110) SELECT i, 0 FROM n;
----
OK, 0 rows affected
OK, 110 rows affected

sql a
BEGIN;
UPDATE t SET id = id + 200, v = 1 ORDER BY id LIMIT 1;
----
OK, 0 rows affected
OK, 1 rows affected

start b
CREATE TABLE small SELECT * FROM t
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 110 rows affected

sql b
SELECT COUNT(*), SUM(v) FROM small;
----
110	1

sql a
BEGIN;
UPDATE t SET id = id + 200, v = 1 ORDER BY id LIMIT 1;
----
OK, 0 rows affected
OK, 1 rows affected

start b
CREATE TEMPORARY TABLE own SELECT * FROM t
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 110 rows affected

sql b
SELECT COUNT(*), SUM(v) FROM own;
----
110	2

# So many rows are ingested. None remains of the attempt that has met the conflict.
sql a
BEGIN;
UPDATE t SET id = id + 200, v = 1 ORDER BY id LIMIT 1;
----
OK, 0 rows affected
OK, 1 rows affected

start b
CREATE TABLE ingested (PRIMARY KEY (id)) SELECT x.id * 1000 + y.id AS id, x.v FROM t x, t y
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 12100 rows affected

sql b
SELECT COUNT(*), SUM(v) FROM ingested;
----
12100	330

sql b
SET autocommit = 0;
----
OK, 0 rows affected

sql a
BEGIN;
UPDATE t SET id = id + 200, v = 1 ORDER BY id LIMIT 1;
----
OK, 0 rows affected
OK, 1 rows affected

start b
CREATE TABLE pessimistic (PRIMARY KEY (id)) SELECT x.id * 1000 + y.id AS id, x.v FROM t x, t y
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 12100 rows affected

sql b
SELECT COUNT(*), SUM(v) FROM pessimistic;
----
12100	440

# Under READ COMMITTED it reads a snapshot.
sql a
BEGIN;
DELETE FROM t;
----
OK, 0 rows affected
OK, 110 rows affected

sql b
SET autocommit = 1;
SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED;
CREATE TABLE unlocked SELECT * FROM t;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 110 rows affected
