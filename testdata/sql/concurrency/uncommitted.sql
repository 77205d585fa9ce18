# Under READ COMMITTED, a statement that shares its sources waits for the uncommitted rows in them, but keeps no gaps.

sql a
CREATE TABLE t (id INT PRIMARY KEY, k INT, KEY (k));
CREATE TABLE o (v INT);
INSERT INTO o VALUES (15);
SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected

sql b
SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED;
----
OK, 0 rows affected

sql a
BEGIN;
INSERT INTO t VALUES (1, 15);
----
OK, 0 rows affected
OK, 1 rows affected

sql b
BEGIN;
----
OK, 0 rows affected

start b
DELETE FROM o WHERE NOT EXISTS (SELECT * FROM t WHERE k = o.v)
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 0 rows affected

sql a
INSERT INTO t VALUES (2, 15);
----
OK, 1 rows affected

sql b
ROLLBACK;
DELETE FROM t;
----
OK, 0 rows affected
OK, 2 rows affected

sql a
BEGIN;
INSERT INTO t VALUES (1, 15);
----
OK, 0 rows affected
OK, 1 rows affected

sql b
BEGIN;
----
OK, 0 rows affected

start b
DELETE o FROM o LEFT JOIN t ON t.k = o.v WHERE t.id IS NULL
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 0 rows affected

sql a
INSERT INTO t VALUES (2, 15);
----
OK, 1 rows affected

sql b
ROLLBACK;
DELETE FROM t;
----
OK, 0 rows affected
OK, 2 rows affected

sql a
BEGIN;
INSERT INTO t VALUES (1, 15);
----
OK, 0 rows affected
OK, 1 rows affected

sql b
BEGIN;
----
OK, 0 rows affected

start b
UPDATE o JOIN t ON t.k = o.v SET o.v = 0
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 1 rows affected

sql a
INSERT INTO t VALUES (2, 15);
----
OK, 1 rows affected

sql b
ROLLBACK;
DELETE FROM t;
----
OK, 0 rows affected
OK, 2 rows affected

sql a
BEGIN;
INSERT INTO t VALUES (1, 15);
----
OK, 0 rows affected
OK, 1 rows affected

sql b
BEGIN;
----
OK, 0 rows affected

start b
SET @n = (SELECT COUNT(*) FROM t WHERE k = 15)
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 0 rows affected

sql a
INSERT INTO t VALUES (2, 15);
----
OK, 1 rows affected

sql b
ROLLBACK;
DELETE FROM t;
----
OK, 0 rows affected
OK, 2 rows affected

# The row of a statement is locked before its trigger searches. The trigger waits for session c.
sql c
CREATE TRIGGER audit AFTER INSERT ON t FOR EACH ROW SET @n = (SELECT COUNT(*) FROM o);
BEGIN;
UPDATE o SET v = 16;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected

sql a
BEGIN;
----
OK, 0 rows affected

start a
INSERT INTO t VALUES (3, 3)
----
waits

sql b
SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id > 0 FOR SHARE NOWAIT;
----
ERROR 3572

sql c
COMMIT;
----
OK, 0 rows affected

join a
----
OK, 1 rows affected

sql a
COMMIT;
----
OK, 0 rows affected

# An autocommit change by primary key waits once for the range of its index entry.
sql c
BEGIN;
SELECT id FROM t FORCE INDEX (k) WHERE k = 15 FOR UPDATE;
----
OK, 0 rows affected
no rows

sql b
SET innodb_lock_wait_timeout = 1;
UPDATE t SET k = 15 WHERE id = 3;
----
OK, 0 rows affected
ERROR 1205

sql c
COMMIT;
----
OK, 0 rows affected
