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

start b with-range-locks
INSERT INTO t SELECT MAX(id) + 10, 1, 1 FROM t WHERE id < 20
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b with-range-locks
----
OK, 1 rows affected

# A COMMIT that times out has rolled back, which error 1205 would not say.
sql a ours with-range-locks
BEGIN;
SELECT id FROM t FORCE INDEX (k) WHERE k = 16 FOR UPDATE;
----
OK, 0 rows affected
no rows

sql b ours with-range-locks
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
