# A claim that has waited for a row takes the next one, and reports only what it has changed.

sql a
CREATE TABLE job (id INT PRIMARY KEY, taken INT);
INSERT INTO job VALUES (1, 0), (2, 0), (3, 0);
BEGIN;
UPDATE job SET taken = 1 WHERE taken = 0 AND LAST_INSERT_ID(id) ORDER BY id LIMIT 1;
SELECT LAST_INSERT_ID();
----
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 1 rows affected
1

sql b
BEGIN;
----
OK, 0 rows affected

start b
UPDATE job SET taken = 2 WHERE taken = 0 AND LAST_INSERT_ID(id) ORDER BY id LIMIT 1
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 1 rows affected

sql b
SELECT LAST_INSERT_ID();
----
2

# The same in autocommit mode.
start a
UPDATE job SET taken = 1 WHERE taken = 0 AND (@id := id) ORDER BY id LIMIT 1
----
waits

sql b
COMMIT;
----
OK, 0 rows affected

join a
----
OK, 1 rows affected

sql a
SELECT @id;
UPDATE job SET taken = 0 WHERE id = 3;
BEGIN;
DELETE FROM job WHERE id = 3;
----
3
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected

# No row is left: the attempt that has met the conflict leaves no trace.
start b
UPDATE job SET taken = 2 WHERE taken = 0 AND LAST_INSERT_ID(id) ORDER BY id LIMIT 1
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 0 rows affected

sql b
SELECT LAST_INSERT_ID();
----
2

# A row that is skipped has no side effects.
sql a
BEGIN;
SELECT id FROM job WHERE id = 1 FOR UPDATE
----
OK, 0 rows affected
1

sql b
BEGIN;
SET @seen = '';
SELECT id FROM job WHERE LENGTH(@seen := CONCAT(@seen, id)) ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED;
SELECT @seen
----
OK, 0 rows affected
OK, 0 rows affected
2
2

sql a
SELECT id FROM job WHERE id = 2 AND LAST_INSERT_ID(id + 7) LIMIT 1 FOR UPDATE SKIP LOCKED;
SELECT LAST_INSERT_ID();
COMMIT
----
no rows
1
OK, 0 rows affected

sql b
COMMIT
----
OK, 0 rows affected
