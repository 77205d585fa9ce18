# A search locks the rows of the index entries that it passes. Session b lists the rows that are free.

sql a
CREATE TABLE t (id INT PRIMARY KEY, k INT, j INT, q INT, v INT, KEY k (k, j), UNIQUE KEY (q));
INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 99) SELECT i, i, i % 2, i, 0 FROM n;
----
OK, 0 rows affected
OK, 99 rows affected

# OFFSET
sql a
BEGIN;
SELECT v FROM t FORCE INDEX (k) ORDER BY k LIMIT 2, 1 FOR UPDATE;
----
OK, 0 rows affected
0

sql b
SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id IN (1, 2, 3, 4, 9) ORDER BY id FOR UPDATE SKIP LOCKED;
----
4
9

sql a
BEGIN;
SELECT v FROM t FORCE INDEX (k) ORDER BY k LIMIT 2, 1 FOR SHARE;
----
OK, 0 rows affected
0

sql b
SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id IN (1, 2, 3, 4, 9) ORDER BY id FOR UPDATE SKIP LOCKED;
----
4
9

sql a
BEGIN;
SET @v = (SELECT v FROM t FORCE INDEX (k) ORDER BY k LIMIT 2, 1);
----
OK, 0 rows affected
OK, 0 rows affected

sql b
SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id IN (1, 2, 3, 4, 9) ORDER BY id FOR UPDATE SKIP LOCKED;
----
4
9

# A covering index
sql a
BEGIN;
SELECT id FROM t FORCE INDEX (k) ORDER BY k LIMIT 2, 1 FOR UPDATE;
----
OK, 0 rows affected
3

sql b
SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id IN (1, 2, 3, 4, 9) ORDER BY id FOR UPDATE SKIP LOCKED;
----
4
9

sql a
BEGIN;
SELECT id FROM t FORCE INDEX (k) WHERE k < 5 AND j = 1 ORDER BY k FOR UPDATE;
----
OK, 0 rows affected
1
3

sql b
SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id IN (1, 2, 3, 4, 9) ORDER BY id FOR UPDATE SKIP LOCKED;
----
9

sql a
BEGIN;
SELECT id FROM t FORCE INDEX (k) WHERE k < 5 ORDER BY j, k LIMIT 1 FOR UPDATE;
----
OK, 0 rows affected
2

sql b
SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id IN (1, 2, 3, 4, 9) ORDER BY id FOR UPDATE SKIP LOCKED;
----
9

# A condition on the entries
sql a
BEGIN;
UPDATE t FORCE INDEX (k) SET v = 1 WHERE k < 5 AND j = 1;
----
OK, 0 rows affected
OK, 2 rows affected

sql b
SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id IN (1, 2, 3, 4, 9) ORDER BY id FOR UPDATE SKIP LOCKED;
----
9

sql a
BEGIN;
SELECT v FROM t WHERE q = 2 AND id % 2 = 1 FOR SHARE;
----
OK, 0 rows affected
no rows

sql b
SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id IN (1, 2, 3, 4, 9) ORDER BY id FOR UPDATE SKIP LOCKED;
----
1
3
4
9

# A shared scan does not lock the rows of the entries that fail it.
sql a
BEGIN;
SELECT v FROM t FORCE INDEX (k) WHERE k < 5 AND j = 1 FOR SHARE;
----
OK, 0 rows affected
1
1

sql b
SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id IN (1, 2, 3, 4, 9) ORDER BY id FOR UPDATE SKIP LOCKED;
----
2
4
9
