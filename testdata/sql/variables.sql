# User variables that a statement assigns and reads as it goes: ranks and running totals as old reports compute them.

sql
CREATE TABLE t (a INT PRIMARY KEY, b INT, c VARCHAR(20), d DECIMAL(10,2));
INSERT INTO t VALUES (1, 3, 'x', 1.5), (2, 2, 'y', 2.25), (3, 1, 'z', 3), (4, 1, NULL, NULL);
SELECT a, @n := @n + 1 AS r FROM t, (SELECT @n := 0) i ORDER BY b, a;
SELECT a, @n := @n + 1 AS r FROM t, (SELECT @n := 4) i ORDER BY b DESC, a LIMIT 2;
SELECT @n;
----
OK, 0 rows affected
OK, 4 rows affected
3	1
4	2
2	3
1	4
1	5
2	6
6

# Ranks within groups, filtered from outside: the condition must not be evaluated first.
sql
SELECT a, b, rn FROM (SELECT a, b, @r := IF(@p = b, @r + 1, 1) AS rn, @p := b FROM (SELECT * FROM t ORDER BY b, a) q, (SELECT @r := 0, @p := NULL) i) x ORDER BY b, a;
SELECT a, b FROM (SELECT a, b, @r := IF(@p = b, @r + 1, 1) AS rn, @p := b FROM (SELECT * FROM t ORDER BY b, a) q, (SELECT @r := 0, @p := NULL) i) x WHERE rn = 1 ORDER BY a;
SELECT a, b, CASE WHEN @q = b THEN @s := @s + 1 WHEN @q := b THEN @s := 1 END AS rn FROM t, (SELECT @s := 0, @q := '') i ORDER BY b, a;
----
3	1	1
4	1	2
2	2	1
1	3	1
1	3
2	2
3	1
3	1	1
4	1	2
2	2	1
1	3	1

# In changes.
sql
SET @u = 0;
UPDATE t SET b = (@u := @u + 10) ORDER BY a DESC;
SELECT a, b FROM t ORDER BY a;
INSERT INTO t (a, b) VALUES (@i := 10, @i + 1), (@i := @i + 1, @i);
SELECT a, b FROM t WHERE a >= 10 ORDER BY a;
SET @y = (@z := 3) + 1;
SELECT @y, @z;
----
OK, 0 rows affected
OK, 4 rows affected
1	40
2	30
3	20
4	10
OK, 2 rows affected
10	11
11	11
OK, 0 rows affected
4	3

# A variable has one type in a statement, the one that holds all its values; MariaDB's depends on the statements before.
ours
SELECT a, @t := @t + d AS total FROM t, (SELECT @t := 0) i WHERE a < 4 ORDER BY a;
SELECT a FROM t, (SELECT @m := 0) i WHERE a < 5 AND (@m := @m + 1) <= 2 ORDER BY a;
SELECT @m, @x := 'text', @x;
SELECT @l := CONCAT(@l, c) AS list FROM t, (SELECT @l := '') i WHERE a < 4 ORDER BY a;
----
1	1.50
2	3.75
3	6.75
1
2
4	text	text
x
xy
xyz

# Functions with effects run for each row.
sql
SELECT SLEEP(0), GET_LOCK('variables.sql', 0), IS_FREE_LOCK('variables.sql'), RELEASE_LOCK('variables.sql'), IS_FREE_LOCK('variables.sql');
SELECT a, GET_LOCK(CONCAT('variables.sql ', a), 0) FROM t WHERE a < 3 ORDER BY a;
DO RELEASE_ALL_LOCKS();
SELECT IS_FREE_LOCK('variables.sql 1');
----
0	1	0	1	1
1	1
2	1
OK, 0 rows affected
1

# An assignment above an index look-up whose filter has a column of its own.
sql
CREATE TABLE priced (id INT PRIMARY KEY, n INT, price INT, KEY (n));
INSERT INTO priced VALUES (1, 2, 3), (2, 5, 0);
SELECT @last := n FROM priced FORCE INDEX (n) WHERE price > 1;
SELECT @last := n FROM priced FORCE INDEX (n) WHERE price > 1 AND RAND() < 2;
SELECT j.a FROM priced FORCE INDEX (n), JSON_TABLE(JSON_ARRAY(n), '$[*]' COLUMNS (a INT PATH '$')) j WHERE price > 1;
----
OK, 0 rows affected
OK, 2 rows affected
2
2
2

# A variable holds the plain number of a BIT, YEAR or ZEROFILL value.
sql
CREATE TABLE shown (b BIT(8), z INT(5) ZEROFILL, d DECIMAL(6,2) ZEROFILL, y YEAR, t TEXT);
INSERT INTO shown VALUES (49, 42, 1.5, 0, 'text');
SELECT b, z, d, y INTO @b, @z, @d, @y FROM shown;
SELECT MAX(b) INTO @most FROM shown;
SET @sub = (SELECT b FROM shown);
SELECT CONCAT_WS(' ', @b, @z, @d, @y, @most, @sub);
SELECT CONCAT(@b := b), CONCAT(@z := z) FROM shown;
----
OK, 0 rows affected
OK, 1 rows affected
no rows
no rows
OK, 0 rows affected
49 42 1.50 0 49 49
49	42

# A UNION keeps the zeros of ZEROFILL only beside TEXT.
sql
SELECT z, d FROM shown UNION ALL SELECT 'sum', 'sum' ORDER BY 1;
SELECT z, d FROM shown UNION ALL SELECT t, t FROM shown ORDER BY 1;
----
42	1.50
sum	sum
00042	0001.50
text	text

# MySQL runs an assignment in a join condition for each pair of rows that its own join order forms.
ours
SELECT COUNT(*) FROM shown a JOIN shown b ON a.z = b.z AND (@n := @n + 1) <= 1;
----
ERROR 1235
