# The error of a subquery counts only where its branch is taken. The answers are MySQL 9.7's.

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

# Correlated subqueries with several rows.
sql
SELECT id, IF(id = 1, 0, (SELECT w FROM u WHERE u.t = t.id)) FROM t ORDER BY id;
SELECT id, IF(id = 2, 0, (SELECT w FROM u WHERE u.t = t.id)) FROM t ORDER BY id;
SELECT id, CASE id WHEN 1 THEN -1 WHEN (SELECT w - 7 FROM u WHERE u.t = t.id) THEN 2 END FROM t ORDER BY id;
SELECT id, IFNULL(NULLIF(v, 20), (SELECT w FROM u WHERE u.t = t.id)) FROM t ORDER BY id;
SELECT id, NULLIF(NULLIF(id, 1), (SELECT w FROM u WHERE u.t = t.id)) FROM t ORDER BY id;
SELECT id, id = 1 OR (SELECT w FROM u WHERE u.t = t.id) > 8, id > 1 AND (SELECT w FROM u WHERE u.t = t.id) > 8 FROM t ORDER BY
  id;
SELECT id FROM t WHERE id = 1 OR (SELECT w FROM u WHERE u.t = t.id) = 9 ORDER BY id;
SELECT id FROM t WHERE id > 1 AND (SELECT w FROM u WHERE u.t = t.id) = 9 ORDER BY id;
SELECT id FROM t WHERE (SELECT COUNT(*) FROM u WHERE u.t = t.id) = 1 AND (SELECT w FROM u WHERE u.t = t.id) = 9;
SELECT id FROM t WHERE id = 2 OR (SELECT w FROM u WHERE u.t = t.id) = 9;
SELECT id FROM t ORDER BY IF(id = 1, 100, (SELECT w FROM u WHERE u.t = t.id)), id;
SELECT SUM(IF(id = 1, 100, (SELECT w FROM u WHERE u.t = t.id))) FROM t;
----
1	0
2	9
3	\N
4	\N
ERROR 1242
1	-1
2	2
3	\N
4	\N
1	10
2	9
3	\N
4	5
1	\N
2	2
3	3
4	4
1	1	0
2	1	1
3	\N	\N
4	\N	\N
1
2
2
2
ERROR 1242
3
4
2
1
109

sql
SELECT g, IF(COUNT(*) > 1, 0, (SELECT w FROM u WHERE u.t = t.g)) FROM t GROUP BY g ORDER BY g;
SELECT IF(id = 1, 0, (SELECT w FROM u WHERE u.t = t.id)) AS k, COUNT(*) FROM t GROUP BY k ORDER BY k;
SELECT id, SUM(IF(id = 1, 1, (SELECT w FROM u WHERE u.t = t.id))) OVER (ORDER BY id) FROM t ORDER BY id;
SELECT id, IF(RAND() < 2, 0, (SELECT w FROM u WHERE u.t = t.id)) FROM t ORDER BY id;
SELECT t.id, o.id FROM t JOIN t o ON o.id = IF(t.id = 1, 1, (SELECT w - 6 FROM u WHERE u.t = t.id)) ORDER BY 1;
SELECT t.id, o.id FROM t LEFT JOIN t o ON o.id = IF(t.id = 1, 1, (SELECT w - 6 FROM u WHERE u.t = t.id)) ORDER BY 1;
SELECT id, IF(id = 1, 0, (id, 9) = (SELECT t, w FROM u WHERE u.t = t.id)) FROM t ORDER BY id;
SELECT id, COALESCE(s, (SELECT s FROM t o WHERE o.id = t.id - 1), (SELECT s FROM t o WHERE o.id <> t.id)) FROM t ORDER BY id;
SELECT id, (SELECT IF(t.id = 1, 0, (SELECT w FROM u WHERE u.t = t.id)) FROM u o WHERE o.id = 11) FROM t ORDER BY id;
SELECT id, IF(id = 1, 0, (SELECT (SELECT w FROM u WHERE u.t = o.id) FROM t o WHERE o.id = t.id)) FROM t ORDER BY id;
SELECT id, IF(id = 1, 0, EXISTS (SELECT 1 FROM t o WHERE o.id = t.id AND (SELECT w FROM u WHERE u.t = o.id) > 0)) FROM t ORDER
  BY id;
SELECT id, IF(id = 1, 0, 9 IN (SELECT (SELECT w FROM u WHERE u.t = o.id) FROM t o WHERE o.id = t.id)) FROM t ORDER BY id;
----
\N	\N
1	0
2	9
\N	2
0	1
9	1
1	1
2	10
3	10
4	10
1	0
2	0
3	0
4	0
1	1
2	3
1	1
2	3
3	\N
4	\N
1	0
2	1
3	\N
4	\N
1	a
2	b
3	b
4	b
1	0
2	9
3	\N
4	\N
1	0
2	9
3	\N
4	\N
1	0
2	1
3	0
4	0
1	0
2	1
3	\N
4	\N

sql
SELECT id, (SELECT w FROM u WHERE u.t = t.id) FROM t WHERE id > 1 ORDER BY id;
SELECT id, IF(id = 1, 0, k) FROM (SELECT id, (SELECT w FROM u WHERE u.t = t.id) AS k FROM t) x ORDER BY id;
SELECT id FROM (SELECT id, IF(id > 0, (SELECT w FROM u WHERE u.t = t.id), 0) AS k FROM t) x WHERE id > 1 AND k = 9;
----
2	9
3	\N
4	\N
ERROR 1242
2

# MySQL evaluates these subqueries early, and fails with 1242.
ours
SELECT g FROM t GROUP BY g HAVING COUNT(*) > 1 OR (SELECT w FROM u WHERE u.t = t.g) = 9 ORDER BY g;
SELECT g FROM t GROUP BY g HAVING COUNT(*) = 1 AND (SELECT w FROM u WHERE u.t = t.g) = 9 ORDER BY g;
SELECT id, IF(ROW_NUMBER() OVER (ORDER BY id) = 1, 0, (SELECT w FROM u WHERE u.t = t.id)) FROM t ORDER BY id;
----
1
2
2
1	0
2	9
3	\N
4	\N

# Other errors of correlated subqueries.
sql
SELECT id, IF(id = 1, 0, (SELECT MAX(big + 1) FROM u WHERE u.t = t.id)) FROM t ORDER BY id;
SELECT id, IF(id = 1, 0, (SELECT MAX(big) + 1 FROM u WHERE u.t = t.id)) FROM t ORDER BY id;
SELECT id, IF(id = 2, 0, (SELECT MAX(big + 1) FROM u WHERE u.t = t.id)) FROM t ORDER BY id;
SELECT id, IF(id = 1, 0, (SELECT big * 2 FROM u WHERE u.id = t.id * 10 + 1)) FROM t ORDER BY id;
SELECT id, IF(s IS NOT NULL, 'text', (SELECT JSON_EXTRACT(o.s, '$') FROM t o WHERE o.id = t.id)) FROM t ORDER BY id;
SELECT id, IF(id = 1, 0, 3 < ALL (SELECT big + 1 FROM u WHERE u.t = t.id)) FROM t ORDER BY id;
----
1	0
2	3
3	\N
4	4
1	0
2	3
3	\N
4	4
ERROR 1690
1	0
2	4
3	\N
4	6
1	text
2	text
3	text
4	\N
1	0
2	0
3	1
4	1

# Independent subqueries.
sql
SELECT IF(1, 0, (SELECT w FROM u)), COALESCE(1, (SELECT w FROM u)), 1 OR (SELECT w FROM u), 0 AND (SELECT w FROM u);
SELECT IF(0, 0, (SELECT w FROM u));
SELECT (SELECT w FROM u);
SELECT (SELECT w FROM u) FROM e;
SELECT id, IF(id > 0, id, (SELECT w FROM u)), IFNULL(id, (SELECT s FROM t)) FROM t ORDER BY id;
SELECT id, IF(id > 1, id, (SELECT w FROM u)) FROM t ORDER BY id;
SELECT id FROM t WHERE id > 0 OR v = (SELECT w FROM u) ORDER BY id;
SELECT id FROM t WHERE id > 1 OR v = (SELECT w FROM u) ORDER BY id;
SELECT id FROM t WHERE g > 0 AND id = (SELECT w FROM u);
SELECT id FROM t WHERE g > 0 AND id > (SELECT w FROM u);
SELECT id FROM t WHERE id = (SELECT w FROM u);
SELECT id FROM t WHERE id = IF((SELECT COUNT(*) FROM u) = 1, (SELECT t FROM u), 2);
----
0	1	1	0
ERROR 1242
ERROR 1242
no rows
1	1	1
2	2	2
3	3	3
4	4	4
ERROR 1242
1
2
3
4
ERROR 1242
ERROR 1242
ERROR 1242
ERROR 1242
2

sql
SELECT SUM(CASE WHEN id > 9 THEN (SELECT w FROM u) ELSE id END) FROM t;
SELECT SUM(CASE WHEN id > 3 THEN (SELECT w FROM u) ELSE id END) FROM t;
SELECT IF(COUNT(*) > 0, 1, (SELECT MAX(big + 1) FROM u)) FROM t;
SELECT IF(COUNT(*) > 9, 1, (SELECT MAX(big + 1) FROM u)) FROM t;
SELECT IF(id > 0, 1, (SELECT (SELECT MAX(big + 1) FROM u) FROM t WHERE id = 1)) FROM t WHERE id = 1;
SELECT IF(id > 1, 1, (SELECT (SELECT MAX(big + 1) FROM u) FROM t WHERE id = 1)) FROM t WHERE id = 1;
SELECT IF(id > 0, 1, EXISTS (SELECT 1 FROM u WHERE big + 1 < 0)) FROM t WHERE id = 1;
SELECT IF(id > 0, 1, (WITH RECURSIVE r(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r) SELECT MAX(n) FROM r)) FROM t WHERE id =
  1;
CREATE TABLE kinds (e ENUM('a','b'), z SET('a','b'), b BIT(4), j JSON, d DATE, m TIME, f DOUBLE, y YEAR);
INSERT INTO kinds VALUES ('a', 'a', 1, '1', '2020-01-01', '1:00', 1, 2020), ('b', 'a,b', 2, '[2]', '2020-01-02', '2:00', 2,
  2021);
SELECT IFNULL(e, (SELECT e FROM kinds)), IFNULL(z, (SELECT z FROM kinds)), IFNULL(b, (SELECT b FROM kinds)) + 0, IFNULL(j,
  (SELECT j FROM kinds)) FROM kinds ORDER BY f;
SELECT IFNULL(d, (SELECT d FROM kinds)), IFNULL(m, (SELECT m FROM kinds)), IFNULL(f, (SELECT f FROM kinds)), IFNULL(y, (SELECT y
  FROM kinds)) FROM kinds ORDER BY f;
----
10
ERROR 1242
1
ERROR 1690
1
ERROR 1690
1
1
OK, 0 rows affected
OK, 2 rows affected
a	a	1	1
b	a,b	2	[2]
2020-01-01	01:00:00	1	2020
2020-01-02	02:00:00	2	2021

sql
SELECT (SELECT e FROM kinds);
SELECT (SELECT z FROM kinds) FROM t;
SELECT (SELECT j FROM kinds) FROM t;
SELECT IF(f = 1, NULL, (SELECT e FROM kinds o WHERE o.f >= k.f)), f = 1 OR (SELECT e FROM kinds o WHERE o.f >= k.f) = e, IF(f =
  1, NULL, (SELECT j FROM kinds o WHERE o.f >= k.f)) FROM kinds k ORDER BY f;
CREATE FUNCTION checked(x INT) RETURNS INT DETERMINISTIC BEGIN IF x = 1 THEN SIGNAL SQLSTATE '45000'; END IF; RETURN x; END;
SELECT id, IF(id = 1, 0, (SELECT checked(o.id) FROM t o WHERE o.id = t.id)) FROM t ORDER BY id;
SELECT id, IF(id = 2, 0, (SELECT checked(o.id) FROM t o WHERE o.id = t.id)) FROM t ORDER BY id;
SELECT IF(checked(2) = 2, 0, (SELECT checked(id) FROM t WHERE id = 1));
----
ERROR 1242
ERROR 1242
ERROR 1242
\N	1	\N
b	1	[2]
OK, 0 rows affected
1	0
2	2
3	3
4	4
ERROR 1644
0

# MySQL evaluates these subqueries early, and fails with 1242.
ours
SELECT id FROM t WHERE g > 5 AND v = (SELECT w FROM u);
----
no rows

# Prepared statements, views and changes.
sql
PREPARE p FROM 'SELECT SUM(IF(id = ?, 0, (SELECT w FROM u WHERE u.t = t.id))), SUM(IF(id > ?, 1, (SELECT w FROM u))) FROM t';
SET @a = 1, @b = 0, @c = 2;
EXECUTE p USING @a, @b;
EXECUTE p USING @c, @b;
EXECUTE p USING @a, @c;
EXECUTE p USING @a, @b;
CREATE VIEW guarded AS SELECT id, IF(id = 1, 0, (SELECT w FROM u WHERE u.t = t.id)) AS k FROM t;
SELECT * FROM guarded WHERE k >= 0 ORDER BY id;
SET @a = IF(1, 5, (SELECT w FROM u));
SET @a = IF(0, 5, (SELECT w FROM u));
INSERT INTO e VALUES (1, IF(1, 5, (SELECT w FROM u)));
INSERT INTO e VALUES (2, IF(0, 5, (SELECT w FROM u)));
----
OK, 0 rows affected
OK, 0 rows affected
9	4
ERROR 1242
ERROR 1242
9	4
OK, 0 rows affected
1	0
2	9
OK, 0 rows affected
ERROR 1242
OK, 1 rows affected
ERROR 1242

sql
INSERT INTO e VALUES (1, 0) ON DUPLICATE KEY UPDATE x = IF(x = 5, 6, (SELECT w FROM u WHERE u.t = e.id));
INSERT INTO e VALUES (1, 0) ON DUPLICATE KEY UPDATE x = IF(x = 5, 6, (SELECT w FROM u WHERE u.t = e.id));
INSERT INTO e SELECT id + 1, IF(id = 1, 0, (SELECT w FROM u WHERE u.t = t.id)) FROM t;
UPDATE t SET v = IF(id = 1, 0, (SELECT w FROM u WHERE u.t = t.id));
UPDATE t SET v = IF(id = 2, 0, (SELECT w FROM u WHERE u.t = t.id));
UPDATE t SET v = COALESCE(id, (SELECT w FROM u));
UPDATE t SET g = id + 6, v = IF(g = 6, g, (SELECT w FROM u WHERE u.t = t.id));
UPDATE t SET g = id + 7, v = g + (SELECT MAX(w) FROM u);
UPDATE t SET v = (SELECT w FROM u) WHERE id = 9;
UPDATE t SET v = (SELECT w FROM u) WHERE id = 1;
UPDATE e SET x = IF(id = 2, 0, (SELECT SUM(1 / (w - 9)) FROM u WHERE u.t = e.id));
DELETE FROM t WHERE id = 1 OR (SELECT w FROM u WHERE u.t = t.id) = 9;
----
OK, 2 rows affected
ERROR 1242
OK, 4 rows affected
OK, 3 rows affected
ERROR 1242
OK, 4 rows affected
ERROR 1242
OK, 4 rows affected
OK, 0 rows affected
ERROR 1242
OK, 2 rows affected
OK, 2 rows affected

sql
SELECT * FROM t ORDER BY id;
SELECT * FROM e ORDER BY id;
----
3	10	19	b
4	11	20	\N
1	-2
2	0
3	\N
4	\N
5	\N

# Enough rows for the subqueries to become joins.
sql
CREATE TABLE n (id INT PRIMARY KEY, k INT, big BIGINT);
INSERT INTO n WITH RECURSIVE s(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM s WHERE i < 400) SELECT i, GREATEST(i, 2), IF(i = 7,
  9223372036854775807, i) FROM s;
SELECT SUM(CASE WHEN (SELECT COUNT(*) FROM n o WHERE o.k = n.id) = 1 THEN (SELECT o.id FROM n o WHERE o.k = n.id) END) FROM n;
SELECT SUM(IF(id = 3, 0, (SELECT o.id FROM n o WHERE o.k = n.id))) FROM n;
SELECT COUNT(*) FROM n WHERE id = 2 OR (SELECT o.id FROM n o WHERE o.k = n.id) > 100;
SELECT SUM(IF(id = 7, 0, (SELECT MAX(big + 1) FROM n o WHERE o.k = n.id))) FROM n;
SELECT SUM(IF(id = 8, 0, (SELECT MAX(big + 1) FROM n o WHERE o.k = n.id))) FROM n;
SELECT SUM(IF(id = 7, 0, (SELECT MAX(big) + 1 FROM n o WHERE o.k = n.id))) FROM n;
SELECT SUM(IF(id IN (2, 7), 0, (SELECT big + 1 FROM n o WHERE o.k = n.id))) FROM n;
SELECT SUM(id = 7 OR EXISTS (SELECT 1 FROM n o WHERE o.id = n.id AND o.big + 1 > 9)) FROM n;
PREPARE q FROM 'SELECT SUM(IF(id = ?, 0, (SELECT MAX(big + 1) FROM n o WHERE o.id = n.id))) FROM n';
SET @a = 7, @b = 8;
----
OK, 0 rows affected
OK, 400 rows affected
80197
ERROR 1242
301
80590
ERROR 1690
80590
80587
393
OK, 0 rows affected
OK, 0 rows affected

sql
EXECUTE q USING @a;
EXECUTE q USING @b;
EXECUTE q USING @a;
UPDATE n SET k = IF(id = 7, 0, (SELECT MAX(big + 1) FROM (SELECT * FROM n LIMIT 999) o WHERE o.id = n.id));
SELECT SUM(k) FROM n;
----
80592
ERROR 1690
80592
OK, 399 rows affected
80592
