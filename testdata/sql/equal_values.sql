# Equal is not identical: rewrites keep the collation, scale and type of each comparison and column.

sql
CREATE TABLE pay (id INT PRIMARY KEY, who VARCHAR(10) COLLATE utf8mb4_general_ci, tag VARCHAR(10) COLLATE utf8mb4_bin, amount INT);
INSERT INTO pay VALUES (1, 'Bo', 'Bo', 10), (2, 'bo', 'bo', 20), (3, 'BO', 'bo ', 30), (4, 'Al', 'al', 1), (5, 'Al ', 'AL', 2);
----
OK, 0 rows affected
OK, 5 rows affected

# Predicates that distinguish equal strings stay above windows and groupings. MySQL pushes them below windows.
ours
SELECT id, nth, total FROM (SELECT id, who, ROW_NUMBER() OVER (PARTITION BY who ORDER BY id) nth, SUM(amount) OVER (PARTITION BY who) total FROM pay) x WHERE who = BINARY 'bo';
SELECT id, nth FROM (SELECT id, tag, ROW_NUMBER() OVER (PARTITION BY tag ORDER BY id) nth FROM pay) x WHERE tag LIKE '% ';
----
2	2	60
3	2

sql
SELECT COUNT(*) FROM (SELECT who, SUM(amount) total FROM pay GROUP BY who HAVING ASCII(who) = 66) x WHERE total <> 60;
SELECT amount > 5, COUNT(DISTINCT HEX(who)) FROM (SELECT DISTINCT amount > 5 amount, who FROM pay) d GROUP BY 1;
----
0
0	2

# The columns of a set operation have its collation and type, whichever operand a row comes from.
sql
SELECT COUNT(*) FROM (SELECT who FROM pay INTERSECT SELECT tag FROM pay) x;
SELECT COUNT(*) FROM (SELECT who FROM pay EXCEPT SELECT tag FROM pay WHERE id = 1) x;
SELECT COUNT(*) FROM (SELECT who FROM pay UNION ALL SELECT tag FROM pay) u WHERE who = 'bo';
SELECT COUNT(*) FROM (SELECT who FROM pay UNION ALL SELECT tag FROM pay) u WHERE GREATEST(who, 'a') = 'a';
CREATE TABLE days (d DATE, t DATETIME);
INSERT INTO days VALUES ('2024-01-01', '2024-01-02 00:00:00');
SELECT * FROM (SELECT d FROM days UNION ALL SELECT t FROM days LIMIT 9) u WHERE d LIKE '%00:00' ORDER BY d;
----
2
3
3
6
OK, 0 rows affected
OK, 1 rows affected
2024-01-01 00:00:00
2024-01-02 00:00:00

ours
SELECT * FROM (SELECT d FROM days UNION ALL SELECT t FROM days) u WHERE CHAR_LENGTH(d) = 19 ORDER BY d;
----
2024-01-01 00:00:00
2024-01-02 00:00:00

# Keys that determine each other are not all redundant.
sql
CREATE TABLE emp (id INT PRIMARY KEY, dept INT);
CREATE TABLE dept (id INT PRIMARY KEY, head INT);
INSERT INTO emp VALUES (1, 10), (2, 20), (3, 10), (4, 30);
INSERT INTO dept VALUES (10, 1), (20, 2), (30, 4);
SELECT COUNT(*) FROM (SELECT DISTINCT e.dept, d.head FROM emp e JOIN dept d ON e.dept = d.id AND d.head = e.id) x;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 4 rows affected
OK, 3 rows affected
3

# An expression that would fail is not evaluated for the rows that its guard excludes.
sql
CREATE TABLE move (id INT PRIMARY KEY, dept INT, stock INT UNSIGNED, taken INT UNSIGNED);
INSERT INTO move VALUES (1, 10, 5, 2), (2, 20, 5, 9), (3, 10, 4, 4);
SELECT id, (SELECT SUM(stock - taken) FROM move WHERE move.dept = d.id) FROM dept d WHERE head <> 2 ORDER BY id;
SELECT id FROM move WHERE stock >= taken AND stock - taken > 1 AND id = 1 OR id = 3 AND stock - taken > 1;
----
OK, 0 rows affected
OK, 3 rows affected
10	3
30	\N
1

ours
SELECT id FROM (SELECT id, stock - taken rest FROM move WHERE stock >= taken) m WHERE rest > 0;
----
1

# An update from 0 to -0 is a change.
sql
CREATE TABLE signed_zero (id INT PRIMARY KEY, x DOUBLE, KEY (x));
INSERT INTO signed_zero VALUES (1, 0), (2, -0e0);
UPDATE signed_zero SET x = -0e0;
SELECT x FROM signed_zero IGNORE INDEX (x) ORDER BY id;
SELECT COUNT(*) FROM signed_zero FORCE INDEX (x) WHERE x = 0;
----
OK, 0 rows affected
OK, 2 rows affected
OK, 1 rows affected
-0
-0
2

# -0 equals 0, also in keys.
sql
CREATE TABLE z (id INT PRIMARY KEY, x DOUBLE, y INT, KEY (x, y));
INSERT INTO z VALUES (1, ROUND(-0.2e0), 1), (2, -1 * 0e0, 2), (3, 0, 1), (4, -1, 1), (5, 1, 1);
SELECT id FROM z FORCE INDEX (x) WHERE x = 0 ORDER BY id;
SELECT id FROM z FORCE INDEX (x) WHERE x IN (-0e0, 1) AND y = 1 ORDER BY id;
SELECT id FROM z FORCE INDEX (x) WHERE x >= 0 ORDER BY id;
SELECT id FROM z FORCE INDEX (x) WHERE x > -0e0 ORDER BY id;
DELETE FROM z WHERE x < 0;
CREATE TABLE zu (x DOUBLE PRIMARY KEY);
INSERT INTO zu VALUES (-1 * 0e0);
INSERT INTO zu VALUES (0);
SELECT COUNT(*) FROM zu WHERE x = 0;
----
OK, 0 rows affected
OK, 5 rows affected
1
2
3
1
3
5
1
2
3
5
5
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected
ERROR 1062
1
