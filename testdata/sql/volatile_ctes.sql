# Common table expressions with volatile functions are evaluated once. The answers are MySQL 9.7's.

sql
CREATE TABLE t (id INT PRIMARY KEY, g INT, v INT, s VARCHAR(20));
CREATE TABLE u (id INT PRIMARY KEY, t INT, w INT, big BIGINT);
CREATE TABLE e (id INT PRIMARY KEY, x INT);
INSERT INTO t VALUES (1,1,10,'a'),(2,1,20,'b'),(3,2,NULL,'b'),(4,NULL,5,NULL);
INSERT INTO u VALUES (11,1,7,9223372036854775807),(12,1,8,1),(21,2,9,2),(41,4,NULL,3);
CREATE TABLE n (id INT PRIMARY KEY);
INSERT INTO n WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 200) SELECT i FROM s;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 4 rows affected
OK, 4 rows affected
OK, 0 rows affected
OK, 200 rows affected

# All references to a CTE see the same rows.
sql
WITH c AS (SELECT id, UUID() AS k FROM n) SELECT COUNT(*) FROM c a JOIN c b USING (k);
WITH c AS (SELECT id, RAND() AS r FROM n) SELECT COUNT(*) FROM c a JOIN c b ON a.id = b.id AND a.r = b.r;
WITH c AS (SELECT id FROM n WHERE RAND() < 0.5) SELECT COUNT(*) FROM (SELECT id FROM c EXCEPT SELECT id FROM c) x;
WITH c AS (SELECT id FROM n WHERE RAND() < 0.5) SELECT (SELECT SUM(id) FROM c) = (SELECT SUM(id) FROM c);
WITH c AS (SELECT UUID() AS k) SELECT COUNT(DISTINCT k) FROM (SELECT k FROM c UNION ALL SELECT k FROM c) x;
WITH c AS (SELECT (SELECT UUID()) AS k) SELECT a.k = b.k FROM c a, c b;
WITH c AS (SELECT id FROM n WHERE id IN (SELECT id FROM (SELECT id FROM n ORDER BY RAND() LIMIT 20) x)) SELECT COUNT(*) FROM c a
  JOIN c b USING (id);
WITH c AS (SELECT id FROM n ORDER BY RAND() LIMIT 20), d AS (SELECT id FROM c) SELECT COUNT(*) FROM c JOIN d USING (id) JOIN d f
  USING (id);
WITH c AS (SELECT id, RANDOM_BYTES(8) AS k FROM n) SELECT COUNT(*) FROM c a JOIN c b USING (k);
WITH c AS (SELECT g, MAX(UUID()) AS k FROM t WHERE id > (SELECT MIN(id) FROM t) GROUP BY g) SELECT COUNT(*) FROM c a JOIN c b
  USING (k);
WITH RECURSIVE c AS (SELECT 1 AS i, RAND() AS r UNION ALL SELECT i + 1, RAND() FROM c WHERE i < 9) SELECT COUNT(*) FROM c a JOIN
  c b USING (r);
WITH c AS (SELECT id, UUID() AS k FROM n) SELECT /*+ MERGE(a, b) */ COUNT(*) FROM c a JOIN c b USING (k);
----
200
200
0
1
1
1
20
20
200
3
9
200

sql
WITH c AS (SELECT id, RAND() AS k FROM n) SELECT /*+ MERGE(a, b) */ COUNT(*) FROM c a JOIN c b USING (k);
WITH c AS (SELECT /*+ MERGE() */ id, RAND() AS k FROM n) SELECT COUNT(*) FROM c a JOIN c b USING (k);
----
200
200

# MySQL merges these CTEs into the query, and calls the function once for each reference.
ours
WITH c AS (SELECT id, UUID_SHORT() AS k FROM n) SELECT COUNT(*) FROM c a JOIN c b USING (k);
----
200

# References that run many times.
sql
WITH c AS (SELECT id FROM n ORDER BY RAND() LIMIT 20) SELECT SUM((SELECT COUNT(*) FROM c WHERE c.id + 0 BETWEEN n.id AND n.id
  LIMIT 1)) FROM n;
WITH c AS (SELECT UUID() AS k) SELECT COUNT(DISTINCT (SELECT k FROM c WHERE t.id > 0)) FROM t;
WITH c AS (SELECT UUID() AS k) SELECT COUNT(DISTINCT x.k) FROM t, LATERAL (SELECT k, t.id FROM c LIMIT 1) x;
WITH RECURSIVE c AS (SELECT RAND() AS k), r AS (SELECT 1 AS i, k FROM c UNION ALL SELECT i + 1, c.k FROM r, c WHERE i < 9)
  SELECT COUNT(DISTINCT k) FROM r;
SELECT id, (WITH c AS (SELECT UUID() AS k FROM u WHERE u.t = t.id) SELECT COUNT(*) FROM c a JOIN c b USING (k)) FROM t ORDER BY
  id;
----
20
1
1
1
1	2
2	1
3	0
4	1

# Stored functions and user variables.
sql
CREATE FUNCTION fresh() RETURNS CHAR(36) NO SQL RETURN UUID();
WITH c AS (SELECT id, fresh() AS k FROM t LIMIT 9) SELECT COUNT(*) FROM c a JOIN c b USING (k);
SET @i = 0;
WITH c AS (SELECT @i := @i + 1 AS k FROM t) SELECT COUNT(*), MAX(b.k) FROM c a JOIN c b USING (k);
----
OK, 0 rows affected
4
OK, 0 rows affected
4	4

# MySQL merges these CTEs into the query, and calls the function once for each reference.
ours
WITH c AS (SELECT id, fresh() AS k FROM t) SELECT COUNT(*) FROM c a JOIN c b USING (k);
----
4

# Each reference to a view is evaluated separately.
sql
CREATE VIEW plain AS SELECT id, UUID() AS k FROM t;
CREATE VIEW grouped AS SELECT g, MAX(RAND()) AS k FROM t GROUP BY g;
CREATE VIEW inside AS WITH c AS (SELECT UUID() AS k FROM t) SELECT a.k FROM c a JOIN c b USING (k);
SELECT COUNT(*) FROM plain a JOIN plain b USING (k);
SELECT COUNT(*) FROM grouped a JOIN grouped b USING (k);
SELECT COUNT(*) FROM inside;
SELECT COUNT(*) FROM inside a JOIN inside b USING (k);
SELECT COUNT(DISTINCT (SELECT k FROM (SELECT UUID() AS k) x WHERE t.id > 0)) FROM t;
SELECT COUNT(DISTINCT (SELECT CONCAT(UUID(), t.g))) FROM t;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
0
0
4
0
1
3

# MySQL merges these CTEs into the query, and calls the function once for each reference.
ours
WITH c AS (SELECT * FROM plain) SELECT COUNT(*) FROM c a JOIN c b USING (k);
----
4

# Changes.
sql
INSERT INTO e WITH c AS (SELECT id FROM n ORDER BY RAND() LIMIT 20) SELECT a.id, 0 FROM c a JOIN c b USING (id);
WITH c AS (SELECT id FROM e ORDER BY RAND() LIMIT 5) UPDATE e JOIN c a USING (id) JOIN c b USING (id) SET x = 1;
WITH c AS (SELECT id FROM n ORDER BY RAND() LIMIT 7) DELETE FROM n WHERE id IN (SELECT id FROM c) AND id + 0 IN (SELECT id FROM
  c);
SELECT (SELECT SUM(x) FROM e), (SELECT COUNT(*) FROM n);
----
OK, 20 rows affected
no rows
no rows
5	193

# A derived table in a subquery is evaluated once, too.
sql
SELECT COUNT(*) FROM n WHERE EXISTS (SELECT 1 FROM (SELECT id FROM n ORDER BY RAND() LIMIT 20) x WHERE x.id = n.id LIMIT 1, 1)
  OR EXISTS (SELECT 1 FROM (SELECT id FROM n ORDER BY RAND() LIMIT 20) x WHERE x.id = n.id);
SELECT SUM((SELECT x.id FROM (SELECT id FROM n ORDER BY RAND() LIMIT 20) x WHERE x.id = n.id) > 0) FROM n;
WITH RECURSIVE r(i, k) AS (SELECT 0, 0e0 UNION ALL SELECT i + 1, x.k FROM r, (SELECT RAND() AS k) x WHERE i < 9) SELECT
  COUNT(DISTINCT k) FROM r WHERE i > 0;
----
20
20
1
