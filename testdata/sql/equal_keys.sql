# Values that compare as equal are one key, and values that print alike are not.

sql
CREATE TABLE j (id INT PRIMARY KEY, v JSON);
INSERT INTO j VALUES (1, '1'), (2, '1.0'), (3, CAST(1.00 AS JSON)), (4, '[1]'), (5, '[1.0]'), (6, CAST(CAST(1 AS UNSIGNED) AS JSON)), (7, '0'), (8, '-0.0'), (9, '{"a": 1}'), (10, '{"a": 1e0}'), (11, '1.5'), (12, CAST(1.50 AS JSON)), (13, '"2020-01-01"'), (14, CAST(DATE'2020-01-01' AS JSON));
CREATE TABLE i (id INT PRIMARY KEY, v INT, n INT);
INSERT INTO i VALUES (1, 1, 0), (2, 0, 0), (3, 7, 0);
----
OK, 0 rows affected
OK, 14 rows affected
OK, 0 rows affected
OK, 3 rows affected

sql
SELECT MIN(id), COUNT(*) FROM j GROUP BY v ORDER BY 1;
SELECT COUNT(DISTINCT v), COUNT(DISTINCT v, id > 100) FROM j;
SELECT COUNT(*) FROM (SELECT v FROM j UNION SELECT v FROM j) u;
SELECT COUNT(*) FROM (SELECT v FROM j EXCEPT SELECT CAST('1.0' AS JSON)) u;
----
1	4
4	2
7	2
9	2
11	2
13	1
14	1
7	7
7
6

sql
SELECT id, (SELECT COUNT(*) FROM j WHERE j.v = i.v) FROM i ORDER BY id;
SELECT id FROM i WHERE v IN (SELECT DISTINCT v FROM j) ORDER BY id;
UPDATE i SET n = (SELECT COUNT(*) FROM j WHERE j.v = i.v);
DELETE FROM i WHERE (SELECT COUNT(*) FROM j WHERE j.v = i.v) < 2;
SELECT * FROM i ORDER BY id;
----
1	4
2	2
3	0
1
2
OK, 2 rows affected
OK, 1 rows affected
1	1	4
2	0	2

# The cache of a correlated subquery distinguishes outer values with the same text.
sql
CREATE TABLE f (id INT PRIMARY KEY, v FLOAT);
INSERT INTO f VALUES (1, 0), (2, 1), (3, 1.0000001), (4, 1.0000002);
SELECT id, (SELECT /*+ NO_DECORRELATE() */ MAX(g.id) FROM f g WHERE g.v <= f.v) FROM f ORDER BY id;
SELECT id, (SELECT JSON_TYPE(j.v) FROM f ORDER BY f.id LIMIT 1) FROM j WHERE id > 12 ORDER BY id;
----
OK, 0 rows affected
OK, 4 rows affected
1	1
2	2
3	3
4	4
13	STRING
14	DATE

# The error value of an ENUM and the member '' are two groups, but compare as equal.
sql
CREATE TABLE e (id INT PRIMARY KEY, v ENUM('', 'a'), s SET('', 'a'));
INSERT IGNORE INTO e VALUES (1, 'x', 0), (2, '', 1), (3, 'a', 2);
SELECT a.id, b.id FROM e a JOIN e b ON a.v = b.v ORDER BY 1, 2;
SELECT id FROM e WHERE v IN (SELECT DISTINCT v FROM e) ORDER BY id;
SELECT id, (SELECT COUNT(*) FROM e b WHERE b.v = e.v) FROM e ORDER BY id;
SELECT id, (SELECT id FROM f WHERE f.v = e.v ORDER BY id DESC LIMIT 1) FROM e ORDER BY id;
SELECT COUNT(*) FROM e a JOIN e b ON a.s = b.s;
----
OK, 0 rows affected
OK, 3 rows affected
1	1
1	2
2	1
2	2
3	3
1
2
3
1	2
2	2
3	1
1	1
2	2
3	\N
5
