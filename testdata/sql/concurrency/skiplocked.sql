# Which rows a locking read over several tables, windows or a view holds.

sql a
CREATE TABLE queue (id INT PRIMARY KEY);
CREATE TABLE job (id INT PRIMARY KEY, queue INT);
INSERT INTO queue VALUES (1), (2);
INSERT INTO job VALUES (1, 1), (2, 1), (3, 2), (4, 2);
CREATE VIEW due AS SELECT id, queue FROM job;
BEGIN;
SELECT * FROM queue WHERE id = 1 FOR UPDATE;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 4 rows affected
OK, 0 rows affected
OK, 0 rows affected
1

sql b
BEGIN;
SELECT job.id FROM job STRAIGHT_JOIN queue ON queue = queue.id ORDER BY job.id LIMIT 1 FOR UPDATE SKIP LOCKED;
----
OK, 0 rows affected
3

# A joined row that is skipped leaves no locks. MySQL keeps those of the first table.

sql c ours
SELECT id FROM job ORDER BY id FOR UPDATE SKIP LOCKED;
----
1
2
4

sql b
ROLLBACK;
----
OK, 0 rows affected

sql a
ROLLBACK;
BEGIN;
SELECT id FROM job WHERE id = 1 FOR UPDATE;
----
OK, 0 rows affected
OK, 0 rows affected
1

sql b
BEGIN;
SELECT job.id FROM job STRAIGHT_JOIN queue ON queue = queue.id WHERE job.id = 1 FOR UPDATE SKIP LOCKED;
----
OK, 0 rows affected
no rows

sql c
SELECT id FROM queue ORDER BY id FOR UPDATE SKIP LOCKED;
----
1
2

# Windows see only the rows that are not skipped.

sql b
SELECT id, COUNT(*) OVER () FROM job ORDER BY id FOR UPDATE SKIP LOCKED;
ROLLBACK;
----
2	3
3	3
4	3
OK, 0 rows affected

# Under SERIALIZABLE, a view or derived table is locked only where the outer query reads it.

sql b
SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE;
----
OK, 0 rows affected

sql b
BEGIN;
SELECT * FROM due WHERE id = 2;
SELECT * FROM (SELECT id FROM job) d WHERE id = 3;
UPDATE due SET queue = 1 WHERE id = 2;
----
OK, 0 rows affected
2	1
3
OK, 0 rows affected

sql c
SELECT id FROM job ORDER BY id FOR UPDATE SKIP LOCKED;
----
4

sql b
ROLLBACK;
----
OK, 0 rows affected

sql a
ROLLBACK;
----
OK, 0 rows affected

# MAX of a column without an index, and SQL_CALC_FOUND_ROWS, depend on all rows.

sql a
BEGIN;
SELECT MAX(queue) FROM job FOR UPDATE;
----
OK, 0 rows affected
2

sql c
SELECT id FROM job FOR UPDATE SKIP LOCKED;
----
no rows

sql a
ROLLBACK;
BEGIN;
SELECT SQL_CALC_FOUND_ROWS id FROM job ORDER BY id LIMIT 1 FOR UPDATE;
----
OK, 0 rows affected
OK, 0 rows affected
1

sql c
SELECT id FROM job FOR UPDATE SKIP LOCKED;
----
no rows

sql a
ROLLBACK;
----
OK, 0 rows affected

# A row that has changed since the transaction's first read is not locked, and so is not skipped.

sql a
CREATE TABLE setting (id INT PRIMARY KEY);
CREATE TABLE task (id INT PRIMARY KEY, n INT);
INSERT INTO task VALUES (1, 0), (2, 0);
SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE;
BEGIN;
SELECT * FROM setting;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
no rows

sql c
UPDATE task SET n = 1 WHERE id = 1;
----
OK, 1 rows affected

sql a
SELECT * FROM task ORDER BY id FOR UPDATE SKIP LOCKED;
COMMIT;
----
1	1
2	0
OK, 0 rows affected
