# A locking read returns the rows of the plain query.

sql
CREATE TABLE ledger (account INT, amount INT, KEY by_account (account));
CREATE TABLE author (id INT PRIMARY KEY, name VARCHAR(20), size ENUM('small', 'large'));
CREATE TABLE book (id INT PRIMARY KEY, pending INT, pages INT, author INT);
INSERT INTO ledger VALUES (7, 1000000), (7, 1000000), (8, 5), (7, 1000000);
INSERT INTO author VALUES (1, 'Ann', 'small'), (2, 'Bob', 'large');
INSERT INTO book VALUES (1, 1, 50, 1), (2, 1, 60, 1), (3, 0, 70, 2);
CREATE VIEW pending AS SELECT id, pending FROM book WHERE pending = 1;
BEGIN;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 4 rows affected
OK, 2 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 0 rows affected

# The plan below the lock returns fewer columns than its tables have.

sql
SELECT SUM(amount) FROM ledger FORCE INDEX (by_account) WHERE account = 7 FOR UPDATE;
SELECT DISTINCT amount FROM ledger FORCE INDEX (by_account) WHERE account = 7 FOR SHARE;
SELECT SUM(pages) FROM book JOIN author ON author = author.id WHERE pending = 1 FOR UPDATE;
SELECT SUM(pages) FROM book WHERE pending = 1 AND author IN (SELECT id FROM author) FOR SHARE;
(SELECT pages FROM book WHERE pending = 1 FOR UPDATE) UNION ALL (SELECT amount FROM ledger WHERE account = 8 FOR UPDATE) ORDER BY 1;
----
3000000
1000000
110
110
5
50
60

# Functional dependencies, and the order of MIN and MAX.

sql
SELECT author.id, name, COUNT(*) FROM author JOIN book ON author = author.id GROUP BY author.id ORDER BY 1 FOR UPDATE;
SELECT id, name FROM (SELECT id, name FROM author FOR UPDATE) d GROUP BY id ORDER BY id;
SELECT MIN(size) FROM author FOR UPDATE;
SELECT MAX(pages) FROM book FOR UPDATE SKIP LOCKED;
----
1	Ann	2
2	Bob	1
1	Ann
2	Bob
large
70

# There is no table to lock.

sql
SELECT * FROM (SELECT id FROM author) d ORDER BY id FOR UPDATE SKIP LOCKED;
WITH c AS (SELECT id FROM author) SELECT COUNT(*) FROM c FOR SHARE SKIP LOCKED;
SELECT 1 FOR UPDATE SKIP LOCKED;
----
1
2
2
1

sql
SELECT SQL_CALC_FOUND_ROWS id FROM book ORDER BY id LIMIT 1, 1 FOR UPDATE SKIP LOCKED;
(SELECT FOUND_ROWS());
COMMIT;
----
2
3
OK, 0 rows affected

# Under SERIALIZABLE every block locks, also that of a view.

sql
SET SESSION TRANSACTION ISOLATION LEVEL SERIALIZABLE;
BEGIN;
SELECT SUM(amount) FROM ledger FORCE INDEX (by_account) WHERE account = 7;
UPDATE pending SET pending = 0 WHERE id = 1;
DELETE FROM pending WHERE id = 2;
COMMIT;
SELECT id, pending FROM book ORDER BY id;
SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ;
----
OK, 0 rows affected
OK, 0 rows affected
3000000
OK, 1 rows affected
OK, 1 rows affected
OK, 0 rows affected
1	0
3	0
OK, 0 rows affected

# A view keeps a locking clause that follows the ORDER BY and LIMIT of a set operation.
sql
CREATE TABLE operand (id INT PRIMARY KEY);
INSERT INTO operand VALUES (1), (2);
CREATE VIEW last_two AS SELECT id FROM operand UNION SELECT id + 2 FROM operand ORDER BY 1 DESC LIMIT 2 FOR UPDATE;
CREATE VIEW nested_last AS (SELECT id FROM operand UNION SELECT id + 2 FROM operand ORDER BY 1 DESC LIMIT 1 FOR SHARE) UNION SELECT 0;
SELECT id FROM last_two ORDER BY id;
SELECT id FROM nested_last ORDER BY id;
----
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
3
4
0
4

# A locking clause may follow parentheses, and LOCK TABLES may give aliases.
sql
CREATE TABLE held (id INT PRIMARY KEY);
INSERT INTO held VALUES (1), (2);
(SELECT id FROM held WHERE id = 1) FOR UPDATE;
(SELECT id FROM held) ORDER BY id DESC LIMIT 1 FOR SHARE NOWAIT;
SELECT 0 UNION (SELECT id FROM held WHERE id = 2) LOCK IN SHARE MODE;
LOCK TABLES held AS x READ, held y WRITE;
UPDATE held AS y SET id = 3 WHERE id = 2;
SELECT MAX(id) FROM held AS x;
UNLOCK TABLES;
----
OK, 0 rows affected
OK, 2 rows affected
1
2
0
2
OK, 0 rows affected
OK, 1 rows affected
3
OK, 0 rows affected

# A locking read of an outer join that becomes an anti join locks no row of the missing side, also below an expression that may fail.
sql
CREATE TABLE wanted (id BIGINT PRIMARY KEY, part INT);
CREATE TABLE stocked (part INT NOT NULL);
INSERT INTO wanted VALUES (1, 1), (2, 2);
INSERT INTO stocked VALUES (1);
BEGIN;
SELECT w.id + 1, s.part FROM wanted w LEFT JOIN stocked s ON s.part = w.part WHERE s.part IS NULL FOR UPDATE;
COMMIT;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 1 rows affected
OK, 0 rows affected
3	\N
OK, 0 rows affected
