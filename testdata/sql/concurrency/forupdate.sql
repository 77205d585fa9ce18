# SELECT ... FOR UPDATE reads the newest rows, and keeps them.

sql a
CREATE TABLE t (id INT PRIMARY KEY, g INT, n INT, KEY (g));
CREATE TABLE s (name VARCHAR(10) PRIMARY KEY, t INT);
CREATE TABLE h (x INT, y INT);
INSERT INTO t VALUES (1, 1, 10), (2, 1, 20), (3, 2, 30);
INSERT INTO s VALUES ('one', 1), ('none', 9);
INSERT INTO h VALUES (1, 1), (2, 2);
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 2 rows affected
OK, 2 rows affected

sql b
BEGIN;
SELECT n FROM t WHERE id = 1;
----
OK, 0 rows affected
10

sql a
UPDATE t SET n = 11 WHERE id = 1;
BEGIN;
SELECT n, id + 1, 'x' FROM t WHERE id = 2 FOR UPDATE;
----
OK, 1 rows affected
OK, 0 rows affected
20	3	x

sql b
SELECT n FROM t WHERE id = 1;
SELECT n FROM t WHERE id = 1 FOR UPDATE;
SELECT n FROM t WHERE id = 1;
----
10
11
10

start b
SELECT id, n FROM t WHERE id <= 2 ORDER BY n DESC FOR UPDATE
----
waits

sql a
UPDATE t SET n = 5 WHERE id = 2;
COMMIT;
----
OK, 1 rows affected
OK, 0 rows affected

join b
----
1	11
2	5

sql b
SELECT id, n FROM t ORDER BY id;
UPDATE t SET n = n + 1 WHERE id = 2;
COMMIT;
SELECT id, n FROM t ORDER BY id;
----
1	10
2	20
3	30
OK, 1 rows affected
OK, 0 rows affected
1	11
2	6
3	30

# Joins lock the rows of all tables that they found.
sql a
BEGIN;
SELECT name, n FROM s LEFT JOIN t ON t.id = s.t ORDER BY name FOR UPDATE;
----
OK, 0 rows affected
none	\N
one	11

start b
UPDATE s SET t = 2 WHERE name = 'none'
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 1 rows affected

# Only the named table's, with OF.
sql a ours
BEGIN;
SELECT name, n FROM s JOIN t ON t.id = s.t ORDER BY name FOR UPDATE OF t;
----
OK, 0 rows affected
none	6
one	11

sql b ours
UPDATE s SET t = 1 WHERE name = 'none';
BEGIN;
SELECT id FROM t WHERE id = 1 FOR UPDATE NOWAIT;
SELECT id FROM t WHERE id = 3 FOR UPDATE NOWAIT;
SELECT id FROM t WHERE id = 3 FOR UPDATE SKIP LOCKED;
SELECT id FROM t FOR UPDATE OF nowhere;
ROLLBACK;
----
OK, 1 rows affected
OK, 0 rows affected
ERROR 3572
3
3
ERROR 3568
OK, 0 rows affected

# Outside a transaction, a locking read waits, as in MySQL.
start b ours
SELECT id FROM t WHERE id = 1 FOR UPDATE
----
waits

sql a ours
COMMIT;
----
OK, 0 rows affected

join b ours
----
1

# Groups lock the rows that they are made of.
sql a
BEGIN;
SELECT g, SUM(n) FROM t WHERE g = 1 GROUP BY g FOR UPDATE;
SELECT DISTINCT g FROM t WHERE g = 1 FOR UPDATE;
----
OK, 0 rows affected
1	17
1

start b
UPDATE t SET n = n + 1 WHERE id = 2
----
waits

sql a
ROLLBACK;
----
OK, 0 rows affected

join b
----
OK, 1 rows affected

# Tables without a key.
sql a
BEGIN;
SELECT * FROM h ORDER BY x LIMIT 1 FOR UPDATE;
----
OK, 0 rows affected
1	1

start b
UPDATE h SET y = 9 WHERE x = 1
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 1 rows affected

# FOR SHARE takes locks that others can share, or those of FOR UPDATE if it is told to.
sql a ours
BEGIN;
SELECT n FROM t WHERE id = 1 LOCK IN SHARE MODE;
----
OK, 0 rows affected
11

sql b ours
SELECT n FROM t WHERE id = 1 FOR SHARE;
BEGIN;
SELECT n FROM t WHERE id = 1 FOR SHARE NOWAIT;
SELECT n FROM t WHERE id = 1 FOR UPDATE NOWAIT;
SET tidb_enable_shared_lock_promotion = ON;
SELECT n FROM t WHERE id = 1 FOR SHARE NOWAIT;
SET tidb_enable_shared_lock_promotion = OFF;
ROLLBACK;
----
11
OK, 0 rows affected
11
ERROR 3572
OK, 0 rows affected
ERROR 3572
OK, 0 rows affected
OK, 0 rows affected

sql a ours
COMMIT;
----
OK, 0 rows affected

# Locks where they cannot be had are refused.
sql a ours
BEGIN;
SELECT * FROM (SELECT id FROM t FOR UPDATE) x ORDER BY id;
INSERT INTO h SELECT id, id FROM t FOR UPDATE;
COMMIT;
SELECT * FROM (SELECT id FROM t FOR UPDATE) x ORDER BY id;
----
OK, 0 rows affected
1
2
3
OK, 3 rows affected
OK, 0 rows affected
1
2
3

# A query with a window locks its rows, too.
sql a ours
BEGIN;
SELECT id, SUM(n) OVER (ORDER BY id) FROM t WHERE id = 3 FOR UPDATE;
----
OK, 0 rows affected
3	30

sql b ours
BEGIN;
SELECT id FROM t WHERE id = 3 FOR UPDATE NOWAIT;
ROLLBACK;
----
OK, 0 rows affected
ERROR 3572
OK, 0 rows affected

sql a ours
COMMIT;
----
OK, 0 rows affected

# A transaction that has waited for the lock of a parent can add a child.
sql a
CREATE TABLE parent (id INT PRIMARY KEY, n INT);
CREATE TABLE child (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES parent (id));
INSERT INTO parent VALUES (1, 0), (2, 0);
BEGIN;
UPDATE parent SET n = 1
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 2 rows affected

sql b
BEGIN
----
OK, 0 rows affected

start b
SELECT n FROM parent WHERE id = 1 FOR UPDATE
----
waits

sql a
COMMIT
----
OK, 0 rows affected

join b
----
1

sql b
UPDATE parent SET n = 2 WHERE id = 2;
INSERT INTO child VALUES (1, 1);
COMMIT;
SELECT * FROM child
----
OK, 1 rows affected
OK, 1 rows affected
OK, 0 rows affected
1	1

# A point read whose plan was cached outside a transaction locks its row inside one.

sql a
CREATE TABLE purse (id INT PRIMARY KEY, n INT);
INSERT INTO purse VALUES (1, 10), (2, 20);
PREPARE locking FROM 'SELECT n FROM purse WHERE id = ? FOR UPDATE';
PREPARE plain FROM 'SELECT n FROM purse WHERE id = ?';
SET @one = 1, @two = 2;
EXECUTE locking USING @one;
EXECUTE locking USING @one;
EXECUTE plain USING @two;
EXECUTE plain USING @two;
BEGIN;
SELECT COUNT(*) FROM purse;
----
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
10
10
20
20
OK, 0 rows affected
2

sql b
UPDATE purse SET n = 11 WHERE id = 1;
----
OK, 1 rows affected

sql a
EXECUTE locking USING @one;
----
11

sql b
SELECT n FROM purse WHERE id = 1 FOR UPDATE NOWAIT;
----
ERROR 3572

sql a
COMMIT;
SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;
BEGIN;
EXECUTE plain USING @two;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
20

sql b
SELECT n FROM purse WHERE id = 2 FOR UPDATE NOWAIT;
----
ERROR 3572

sql a
COMMIT;
SET sql_select_limit = 0;
EXECUTE plain USING @two;
SET sql_select_limit = DEFAULT;
----
OK, 0 rows affected
OK, 0 rows affected
no rows
OK, 0 rows affected
