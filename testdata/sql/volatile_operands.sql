# Volatile expressions are evaluated as often as the statement says. The counts hold for any random values.

sql
CREATE TABLE t (id INT PRIMARY KEY, g INT);
INSERT INTO t WITH RECURSIVE s(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s WHERE n < 499) SELECT n, n % 10 FROM s;
CREATE TABLE u (id INT PRIMARY KEY, v VARCHAR(9));
----
OK, 0 rows affected
OK, 500 rows affected
OK, 0 rows affected

# The operand of CASE, BETWEEN and IN is evaluated once.
sql
SELECT COUNT(CASE FLOOR(RAND() * 3) WHEN 0 THEN 'a' WHEN 1 THEN 'b' WHEN 2 THEN 'c' END) FROM t;
SELECT COUNT(*) FROM t WHERE CASE FLOOR(RAND() * 2) WHEN 0 THEN 1 WHEN 1 THEN CASE FLOOR(RAND() * 2) WHEN 0 THEN 1 WHEN 1 THEN 1 END END;
SELECT COUNT(CASE CASE FLOOR(RAND() * 2) WHEN 0 THEN 'a' WHEN 1 THEN 'b' END WHEN 'a' THEN 1 WHEN 'b' THEN 2 END) FROM t;
SELECT SUM(IF(g < 5, CASE FLOOR(RAND() * 2) + g WHEN g THEN 1 WHEN g + 1 THEN 1 END, 0)) FROM t;
SELECT COUNT(*) FROM t WHERE FLOOR(RAND() * 2) * 10 BETWEEN 3 AND 7;
SELECT COUNT(*) FROM t WHERE FLOOR(RAND() * 2) * 10 NOT BETWEEN 3 AND 7;
SELECT COUNT(*) FROM t WHERE (FLOOR(RAND() * 2), FLOOR(RAND() * 2)) IN ((0, 0), (0, 1), (1, 0), (1, 1));
SET @n = 0;
SELECT CASE @n := @n % 3 + 1 WHEN 3 THEN 'c' WHEN 2 THEN 'b' WHEN 1 THEN 'a' END FROM t WHERE id < 3;
INSERT INTO u SELECT id, CASE FLOOR(RAND() * 2) WHEN 0 THEN 'a' WHEN 1 THEN 'b' END FROM t;
SELECT COUNT(v) FROM u;
UPDATE u SET v = CASE FLOOR(RAND() * 2) WHEN 0 THEN 'c' WHEN 1 THEN 'd' END;
SELECT COUNT(v) FROM u;
----
500
500
500
250
0
500
500
OK, 0 rows affected
a
b
c
OK, 500 rows affected
500
OK, 500 rows affected
500

# Two calls are two values.
sql
SELECT COUNT(*) BETWEEN 50 AND 200 FROM t WHERE RAND() < 0.5 AND RAND() < 0.5;
SELECT COUNT(*) BETWEEN 300 AND 450 FROM t WHERE RAND() < 0.5 OR RAND() < 0.5;
SELECT SUM(RAND()) = SUM(RAND()) FROM t;
----
1
1
0

# HAVING is evaluated once for each group, and sees the key of the group.
sql
SELECT MIN(c), MAX(c) FROM (SELECT g, COUNT(*) c FROM t GROUP BY g HAVING RAND() < 0.95 + g / 1000) x;
----
50	50

ours
SELECT MIN(bucket), MAX(bucket) FROM (SELECT FLOOR(RAND() * 5) bucket, COUNT(*) FROM t GROUP BY bucket HAVING bucket = 3) x;
----
3	3

# Each row gets its own value from a random subquery.
sql
UPDATE u SET v = (SELECT g FROM t ORDER BY RAND() LIMIT 1);
SELECT COUNT(DISTINCT v) > 1 FROM u;
SELECT COUNT(DISTINCT x) FROM (SELECT (SELECT UUID() FROM t i WHERE i.id = o.g) x FROM t o LIMIT 100) d;
SELECT COUNT(DISTINCT x) FROM (SELECT (SELECT UUID() FROM t LIMIT 1) x FROM t LIMIT 100) d;
----
OK, 500 rows affected
1
100
100

# The left operand of a comparison with a subquery is evaluated once for each row.
ours
SELECT SUM(FLOOR(RAND() * 2) IN (SELECT id FROM t WHERE id < 2)) FROM t;
SELECT COUNT(*) FROM t WHERE FLOOR(RAND() * 2) IN (SELECT id FROM t WHERE id < 2);
SELECT COUNT(*) FROM t o WHERE FLOOR(RAND() * 2) NOT IN (SELECT id FROM t WHERE id < 2 AND id <= o.id + 1);
SELECT SUM(IF(RAND() < 0.5, 0, 2) <> ANY (SELECT id FROM t WHERE id IN (0, 2))) FROM t;
SELECT g FROM t GROUP BY g HAVING FLOOR(RAND() * 2) + COUNT(*) NOT IN (SELECT id FROM t WHERE id IN (50, 51));
----
500
500
0
500
no rows
