# Each item of SET sees what the items before it assign, also in subqueries.

sql
CREATE TABLE a (id INT PRIMARY KEY, k INT, v INT, s VARCHAR(5) COLLATE utf8mb4_general_ci, e ENUM('x', 'y'));
CREATE TABLE b (k INT, v INT, s VARCHAR(5) COLLATE utf8mb4_general_ci);
INSERT INTO a VALUES (1, 1, 0, 'p', 'x'), (2, 2, 0, 'q', 'x');
INSERT INTO b VALUES (1, 10, 'p'), (2, 30, 'q'), (3, 50, 'r');
UPDATE a SET k = k + 1, v = (SELECT MAX(v) FROM b WHERE b.k = a.k);
SELECT k, v FROM a ORDER BY id;
UPDATE a SET k = k + 1, k = k - 2.4, v = (SELECT k) + k WHERE id = 2;
SELECT k, v FROM a ORDER BY id;
UPDATE a SET k = id * 3, v = k IN (SELECT k FROM b) ORDER BY k DESC, id LIMIT 2;
SELECT k, v FROM a ORDER BY id;
UPDATE a SET s = 'R', k = (SELECT k FROM b WHERE b.s = a.s), v = (SELECT v FROM b WHERE b.k = a.k) + (SELECT MIN(v) FROM b);
SELECT k, v, s FROM a ORDER BY id;
UPDATE a SET e = 'y', k = DEFAULT, v = (SELECT v FROM b WHERE b.k = a.id);
SELECT k, v, e FROM a ORDER BY id;
UPDATE a SET k = 1 + FLOOR(RAND() * 3), v = (SELECT b.k FROM b WHERE b.k = a.k);
SELECT SUM(k = v) FROM a;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 3 rows affected
OK, 2 rows affected
2	30
3	50
OK, 1 rows affected
2	30
2	4
OK, 2 rows affected
3	1
6	0
OK, 2 rows affected
3	60	R
3	60	R
OK, 2 rows affected
\N	10	y
\N	30	y
OK, 2 rows affected
2

ours
UPDATE a SET k = DEFAULT, v = (SELECT v FROM b WHERE b.k = a.k);
----
ERROR 1235

# Assigning a TIMESTAMP to itself keeps its moment in the repeated hour.
sql
SET time_zone = '+00:00';
CREATE TABLE e (id INT PRIMARY KEY, ts TIMESTAMP DEFAULT CURRENT_TIMESTAMP ON UPDATE CURRENT_TIMESTAMP, n INT);
INSERT INTO e VALUES (1, '2024-10-27 01:30:00', 0), (2, '2024-10-27 01:30:00', 0);
SET time_zone = 'Europe/Berlin';
UPDATE e SET n = 1, ts = ts WHERE id = 1;
INSERT INTO e (id) VALUES (2) ON DUPLICATE KEY UPDATE n = 1, ts = ts;
SET time_zone = '+00:00';
SELECT * FROM e ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 2 rows affected
OK, 0 rows affected
1	2024-10-27 01:30:00	1
2	2024-10-27 01:30:00	1

# A stored function sees the rows that the statement has written so far.
sql
CREATE TABLE t (id INT PRIMARY KEY, v INT);
CREATE FUNCTION next_id() RETURNS INT READS SQL DATA RETURN (SELECT COALESCE(MAX(id), 0) + 1 FROM t);
CREATE FUNCTION total() RETURNS INT READS SQL DATA RETURN (SELECT SUM(v) FROM t);
REPLACE INTO t VALUES (next_id(), 0), (next_id(), 0);
INSERT INTO t VALUES (next_id(), 0), (next_id(), 0);
UPDATE t SET v = total() + 1;
SELECT * FROM t ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 4 rows affected
1	1
2	2
3	4
4	8
