# A column that a query lists twice is two columns for everything above it. The answers are MySQL 9.7's.

sql
CREATE TABLE t (id INT PRIMARY KEY, g INT, v INT, s VARCHAR(20));
CREATE TABLE u (id INT PRIMARY KEY, t INT, w INT, big BIGINT);
CREATE TABLE e (id INT PRIMARY KEY, x INT);
INSERT INTO t VALUES (1,1,10,'a'),(2,1,20,'b'),(3,2,NULL,'b'),(4,NULL,5,NULL);
INSERT INTO u VALUES (11,1,7,9223372036854775807),(12,1,8,1),(21,2,9,2),(41,4,NULL,3);
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 4 rows affected
OK, 4 rows affected

# Derived tables, grouping and windows.
sql
SELECT id, id, id AS k FROM t WHERE id = 2;
SELECT a, b, SUM(v) FROM (SELECT g AS a, g AS b, v FROM t) x GROUP BY a, b WITH ROLLUP ORDER BY 1, 2, 3;
SELECT a, b, GROUPING(a), GROUPING(b), GROUPING(a, b), COUNT(*) FROM (SELECT s AS a, s AS b FROM t) x GROUP BY b, a WITH ROLLUP
  ORDER BY 1, 2, 3, 4;
SELECT a, b, COUNT(*) FROM (SELECT g AS a, g AS b FROM t) x GROUP BY a, b WITH ROLLUP HAVING b IS NULL AND a = 1;
SELECT a, COUNT(b), SUM(b) FROM (SELECT g AS a, g AS b FROM t) x GROUP BY a WITH ROLLUP ORDER BY 1, 2;
SELECT g AS a, g AS b, COUNT(*) FROM t GROUP BY a, b WITH ROLLUP ORDER BY 1, 2, 3;
SELECT g AS a, g AS b, COUNT(*) FROM t GROUP BY a WITH ROLLUP ORDER BY 1, 2, 3;
SELECT a, b, COUNT(*) FROM (SELECT g + 1 AS a, g + 1 AS b FROM t) x GROUP BY a, b WITH ROLLUP ORDER BY 1, 2, 3;
SELECT a, b, COUNT(*) FROM (SELECT SUM(v) AS a, SUM(v) AS b FROM t GROUP BY g) x GROUP BY a, b WITH ROLLUP ORDER BY 1, 2, 3;
SELECT a, b, COUNT(*) FROM (SELECT DISTINCT g AS a, g AS b FROM t) x GROUP BY a, b WITH ROLLUP ORDER BY 1, 2, 3;
SELECT a, b FROM (SELECT g AS a, g AS b FROM t) x GROUP BY a ORDER BY 1;
SELECT a, b, ROW_NUMBER() OVER (PARTITION BY a ORDER BY b, id) FROM (SELECT id, g AS a, g AS b FROM t) x ORDER BY id;
----
2	2	2
\N	\N	5
\N	\N	5
\N	\N	35
1	\N	30
1	1	30
2	\N	\N
2	2	\N
\N	\N	0	0	0	1
\N	\N	1	0	2	1
\N	\N	1	1	3	4
\N	a	1	0	2	1
\N	b	1	0	2	2
a	a	0	0	0	1
b	b	0	0	0	2
1	\N	2
\N	0	\N
\N	3	4
1	2	2
2	1	2
\N	\N	1
\N	\N	1
\N	\N	4
1	\N	2
1	1	2
2	\N	1
2	2	1
\N	\N	1
\N	\N	4
1	1	2
2	2	1
\N	\N	1
\N	\N	1
\N	\N	4
2	\N	2
2	2	2
3	\N	1
3	3	1
\N	\N	1
\N	\N	1
\N	\N	3
5	\N	1
5	5	1
30	\N	1
30	30	1
\N	\N	1
\N	\N	1
\N	\N	3
1	\N	1
1	1	1
2	\N	1
2	2	1
\N	\N
1	1
2	2
1	1	1
1	1	2
2	2	1
\N	\N	1

sql
SELECT DISTINCT g, g FROM t ORDER BY g;
SELECT g, g FROM t ORDER BY g LIMIT 2;
SELECT DISTINCT b FROM (SELECT g AS a, g AS b FROM t) x ORDER BY b;
----
\N	\N
1	1
2	2
\N	\N
1	1
\N
1
2

# Set operations.
sql
SELECT id, id FROM t UNION ALL SELECT t, w FROM u ORDER BY 1, 2;
SELECT t, w FROM u UNION SELECT id, id FROM t ORDER BY 1, 2;
SELECT b FROM (SELECT id AS a, id AS b, g AS c FROM t UNION ALL SELECT t, w, w FROM u) x WHERE a < 3 ORDER BY 1;
SELECT id, id FROM t INTERSECT SELECT id, g FROM t;
SELECT id, g FROM t EXCEPT ALL SELECT g, g FROM t ORDER BY 1;
SELECT id FROM t WHERE (id, g) IN (SELECT t, t FROM u) ORDER BY 1;
SELECT id, (id, g) = (SELECT t, t FROM u WHERE u.id = t.id * 10 + 1) FROM t ORDER BY 1;
(SELECT g, g FROM t ORDER BY id LIMIT 3) ORDER BY 2 DESC;
----
1	1
1	7
1	8
2	2
2	9
3	3
4	\N
4	4
1	1
1	7
1	8
2	2
2	9
3	3
4	\N
4	4
1
2
7
8
9
1	1
2	1
3	2
4	\N
1
1	1
2	0
3	\N
4	\N
2	2
1	1
1	1

# Common table expressions.
sql
WITH RECURSIVE r AS (SELECT id, id AS root FROM t WHERE id = 1 UNION ALL SELECT id + 1, root FROM r WHERE id < 3) SELECT * FROM
  r ORDER BY 1;
WITH RECURSIVE r(a, b, n) AS (SELECT 1, 2, 0 UNION ALL SELECT b, b, n + 1 FROM r WHERE n < 2) SELECT * FROM r ORDER BY n;
WITH RECURSIVE r(a, b, c) AS (SELECT id, id, id FROM t WHERE id < 3 UNION SELECT b + 1, a, a FROM r WHERE a < 3 UNION SELECT c,
  c, c FROM r) SELECT * FROM r ORDER BY 1, 2, 3;
WITH RECURSIVE r(a, b) AS (SELECT MAX(id), MAX(id) FROM t UNION ALL SELECT u.t, u.t FROM r JOIN u ON u.t = r.a - 2) SELECT b
  FROM r ORDER BY 1;
WITH c AS (SELECT g AS a, g AS b, COUNT(*) AS n FROM t GROUP BY g) SELECT x.a, y.b, y.n FROM c x JOIN c y ON x.b = y.a + 1;
WITH c AS (SELECT g AS a, g AS b FROM t GROUP BY g) SELECT x.b, y.a FROM c x, c y WHERE x.a = 1 AND y.b = 2;
WITH c(a, b) AS (SELECT g, g FROM t) SELECT a, b, COUNT(*) FROM c GROUP BY a, b WITH ROLLUP ORDER BY 1, 2, 3;
----
1	1
2	1
3	1
1	2	0
2	2	1
2	2	2
1	1	1
2	1	1
2	2	2
3	2	2
2
4
2	1	2
1	2
\N	\N	1
\N	\N	1
\N	\N	4
1	\N	2
1	1	2
2	\N	1
2	2	1

# Joins.
sql
SELECT t.id, a, b FROM t LEFT JOIN (SELECT t AS a, t AS b FROM u) x ON a = t.id AND b = t.g ORDER BY 1;
SELECT * FROM (SELECT id AS a, id AS b FROM t) x NATURAL JOIN (SELECT id AS a, g AS b FROM t) y;
SELECT t.id, a, b, COUNT(*) FROM t, LATERAL (SELECT t.id AS a, t.id AS b) x WHERE t.id < 3 GROUP BY t.id, a, b WITH ROLLUP ORDER
  BY 1, 2, 3;
SELECT t.id, a, b FROM t LEFT JOIN LATERAL (SELECT w AS a, w AS b FROM u WHERE u.t = t.id) x ON b > 7 ORDER BY 1;
----
1	1	1
1	1	1
2	\N	\N
3	\N	\N
4	\N	\N
1	1
\N	\N	\N	2
1	\N	\N	1
1	1	\N	1
1	1	1	1
2	\N	\N	1
2	2	\N	1
2	2	2	1
1	8	8
2	9	9
3	\N	\N
4	\N	\N

# Views and changes.
sql
CREATE VIEW twice AS SELECT id, v AS a, v AS b FROM t;
CREATE VIEW again AS SELECT id, b AS c, b AS d FROM twice;
SELECT a, b, COUNT(*) FROM twice WHERE id < 3 GROUP BY a, b WITH ROLLUP ORDER BY 1, 2;
UPDATE twice SET b = b + 1 WHERE a = 10;
UPDATE again SET d = c + 1 WHERE d = 20;
UPDATE twice SET a = 1, b = b + 1 WHERE id = 4;
SELECT * FROM again ORDER BY id;
DELETE FROM twice WHERE b = 2;
INSERT INTO e SELECT id, id FROM t;
INSERT INTO e SELECT id, id FROM t ON DUPLICATE KEY UPDATE x = t.id + t.g;
UPDATE e JOIN (SELECT id AS a, id AS b FROM t) y ON e.id = y.a SET x = x + y.b;
SELECT * FROM e ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
\N	\N	2
10	\N	1
10	10	1
20	\N	1
20	20	1
OK, 1 rows affected
OK, 1 rows affected
OK, 1 rows affected
1	11	11
2	21	21
3	\N	\N
4	2	2
OK, 1 rows affected
OK, 3 rows affected
OK, 6 rows affected
OK, 3 rows affected
1	3
2	5
3	8

sql
CREATE TABLE copied AS SELECT id, id AS k, s, s AS z FROM t;
SELECT * FROM copied ORDER BY id;
----
OK, 3 rows affected
1	1	a	a
2	2	b	b
3	3	b	b
