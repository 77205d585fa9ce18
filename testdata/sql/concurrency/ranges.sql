# Errors and waits of statements that search ranges.

sql a
CREATE TABLE t (id INT PRIMARY KEY, k INT, v INT, KEY (k));
CREATE TABLE l (x INT);
CREATE TABLE m (x INT);
INSERT INTO t VALUES (10, 10, 0), (20, 20, 0), (30, 30, 0);
CREATE TRIGGER g AFTER INSERT ON l FOR EACH ROW UPDATE t SET v = v + 1 WHERE id = NEW.x;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected

# A deadlock in a trigger rolls the transaction back with error 1213.
sql a ours
BEGIN;
UPDATE t SET v = 1 WHERE id = 10;
----
OK, 0 rows affected
OK, 1 rows affected

sql b ours
BEGIN;
UPDATE t SET v = 2 WHERE id = 20;
----
OK, 0 rows affected
OK, 1 rows affected

start a ours
UPDATE t SET v = 1 WHERE id = 20
----
waits

sql b ours
INSERT INTO l VALUES (10);
----
ERROR 1213

join a ours
----
OK, 1 rows affected

sql a ours
ROLLBACK;
----
OK, 0 rows affected

# Under READ COMMITTED, an autocommit statement passes a locked row that does not match, and does not lock its source.
sql a
BEGIN;
UPDATE t SET v = 1 WHERE id = 10;
----
OK, 0 rows affected
OK, 1 rows affected

sql b
SET SESSION transaction_isolation = 'READ-COMMITTED';
UPDATE t SET v = 5 WHERE v = 1;
INSERT INTO m SELECT v FROM t;
SET SESSION transaction_isolation = 'REPEATABLE-READ';
----
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected

# An autocommit statement does not report a duplicate that follows from an outdated source.
sql a
INSERT INTO t VALUES (15, 15, 0);
----
OK, 1 rows affected

start b
INSERT INTO t SELECT MAX(id) + 10, 1, 1 FROM t WHERE id < 20
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 1 rows affected

# A COMMIT that times out has rolled back, which error 1205 would not say.
sql a ours
BEGIN;
SELECT id FROM t FORCE INDEX (k) WHERE k = 16 FOR UPDATE;
----
OK, 0 rows affected
no rows

sql b ours
SET innodb_lock_wait_timeout = 1;
BEGIN;
UPDATE t SET k = 16 WHERE id = 30;
COMMIT;
SELECT k FROM t WHERE id = 30;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
ERROR 1213
30

sql a
ROLLBACK;
----
OK, 0 rows affected

# An autocommit upsert waits for a row that it would leave unchanged, and for one whose committed value would make it fail.
sql a
CREATE TABLE counters (id INT PRIMARY KEY, name CHAR(1) UNIQUE, n TINYINT);
INSERT INTO counters VALUES (1, 'a', 127);
BEGIN;
UPDATE counters SET n = 5 WHERE id = 1;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected

start b
INSERT INTO counters VALUES (2, 'a', 127) ON DUPLICATE KEY UPDATE n = VALUES(n)
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 2 rows affected

sql a
BEGIN;
UPDATE counters SET n = 5 WHERE id = 1;
----
OK, 0 rows affected
OK, 1 rows affected

start b
INSERT INTO counters VALUES (2, 'a', 0) ON DUPLICATE KEY UPDATE n = n + 1
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 2 rows affected

# An upsert that finds its row by a unique key keeps others from inserting its primary key.
sql a
BEGIN;
INSERT INTO counters VALUES (2, 'a', 0) ON DUPLICATE KEY UPDATE n = n + 1;
----
OK, 0 rows affected
OK, 2 rows affected

start b
INSERT INTO counters VALUES (2, 'b', 0)
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 1 rows affected

# The smaller transaction is the victim of a deadlock, although the larger one closes the cycle.
sql a
BEGIN;
INSERT INTO m WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 100) SELECT i FROM n;
UPDATE counters SET n = 1 WHERE id = 1;
----
OK, 0 rows affected
OK, 100 rows affected
OK, 1 rows affected

sql b
BEGIN;
UPDATE counters SET n = 2 WHERE id = 2;
----
OK, 0 rows affected
OK, 1 rows affected

start b
UPDATE counters SET n = 2 WHERE id = 1
----
waits

sql a
UPDATE counters SET n = 1 WHERE id = 2;
COMMIT;
----
OK, 1 rows affected
OK, 0 rows affected

join b
----
ERROR 1213
