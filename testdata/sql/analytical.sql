# Analytical SQL, which MySQL lacks. testdata/analytical compares the results with those of DuckDB.

ours
CREATE TABLE t (id INT PRIMARY KEY, g INT, v INT, d DECIMAL(5,2), e ENUM('z','a','m'), j JSON, day DATE, qualify INT, filter INT);
INSERT INTO t VALUES (1, 1, 10, 1.10, 'z', '{"a": 1}', '2024-01-01', 1, 1), (2, 1, NULL, 1.25, 'a', '[2]', '2024-01-02', 2, 2),
  (3, 2, 30, NULL, 'm', NULL, NULL, 3, 3), (4, 2, 45, 4, 'a', '4', NULL, 4, 4);
----
OK, 0 rows affected
OK, 4 rows affected

# The condition of QUALIFY may use the window functions that the parser lacks.
ours
SELECT id FROM t QUALIFY v > MEDIAN(v) OVER (PARTITION BY g);
SELECT id FROM t QUALIFY COUNT(DISTINCT g) OVER () = id AND SUM(v) FILTER (WHERE id > 1) OVER () = 75;
SELECT id FROM t QUALIFY LEAD(v IGNORE NULLS) OVER (ORDER BY id) = 30 ORDER BY id;
----
4
2
1
2

# The new words are still names.
ours
SELECT id filter, v qualify FROM t qualify WHERE qualify.id = 1;
SELECT SUM(v) filter, MAX(v) within FROM t qualify;
SELECT qualify.id FROM t qualify FULL OUTER JOIN (SELECT 9 n) u ON n = qualify - 1 ORDER BY 1;
SELECT * FROM (SELECT 7) qualify (a);
SELECT id FROM t qualify WHERE qualify - 1 > 0 QUALIFY ROW_NUMBER() OVER (ORDER BY qualify) = filter - 1 ORDER BY id;
SELECT id FROM t qualify QUALIFY ROW_NUMBER() OVER (ORDER BY id) = 1;
SELECT id FROM t QUALIFY qualify = ROW_NUMBER() OVER w + 1 WINDOW w AS (ORDER BY id DESC);
----
1	10
85	45
\N
1
2
3
4
7
2
3
4
1
3

# Types that DuckDB lacks or treats differently.
ours
SELECT MEDIAN(e), MEDIAN(d), MEDIAN(day), MEDIAN(NULL), MAX_BY(j, -id), MAX_BY(id, e), QUANTILE_CONT(d, 0.25) FROM t;
SELECT SUM(e) FILTER (WHERE id < 3), MIN(e) FILTER (WHERE id < 3), SUM(d / 3) FILTER (WHERE id < 3),
  GROUP_CONCAT(id ORDER BY 1 DESC) FILTER (WHERE g = 2), COUNT(DISTINCT g, v) FILTER (WHERE id > 1) FROM t;
SELECT JSON_ARRAYAGG(v) FILTER (WHERE g = 1), JSON_OBJECTAGG(id, v) FILTER (WHERE g = 1), JSON_ARRAYAGG(v) FILTER (WHERE 0) FROM t;
SELECT g, COUNT(*), MEDIAN(id), GROUPING(g) FROM t GROUP BY ALL WITH ROLLUP;
SELECT (SELECT MEDIAN(t.v)), (SELECT COUNT(*) FILTER (WHERE t.v > 10)) FROM t;
SELECT DATE_TRUNC('Months', '2024-02-10 10:00:00'), DATE_TRUNC('hour', DATE '2024-02-10'), DATE_TRUNC('day', NULL);
SET @calls = 0;
SET @start = (SELECT DATE_TRUNC('quarter', day + INTERVAL 100 * (@calls := @calls + 1) DAY) FROM t WHERE id = 1);
SELECT @start, @calls;
SELECT n, generate_series FROM generate_series('2024-01-01', '2024-01-02', INTERVAL 1 DAY) n;
SELECT * FROM generate_series(1, 1e18) LIMIT 2;
----
a	1.250000	2024-01-01 12:00:00	\N	{"a": 1}	1	1.175000
3	a	0.783333	4,3	2
[10, null]	{"1": 10, "2": null}	\N
1	2	1.5	0
2	2	3.5	0
\N	4	2.5	1
30	2
2024-02-01 00:00:00	2024-02-10	\N
OK, 0 rows affected
OK, 0 rows affected
2024-04-01	1
2024-01-01	2024-01-01
2024-01-02	2024-01-02
1
2

# Errors.
ours
SELECT MEDIAN() FROM t;
SELECT CORR(v) FROM t;
SELECT PERCENTILE_CONT(v) WITHIN GROUP (ORDER BY v) FROM t;
SELECT PERCENTILE_DISC(1.5) WITHIN GROUP (ORDER BY v) FROM t;
SELECT APPROX_PERCENTILE(v, 101) FROM t;
SELECT DATE_TRUNC('eon', day) FROM t;
SELECT * FROM generate_series(1, 2, 0);
SELECT id FROM t WHERE MEDIAN(v) > 1;
SELECT SUM(v) FILTER (WHERE SUM(v) > 1) FROM t;
SELECT g + SUM(v) FROM t GROUP BY ALL;
SELECT MEDIAN(j) FROM t;
SELECT SUM(v) WITHIN GROUP (ORDER BY v) FROM t;
SELECT ABS(v) FILTER (WHERE g = 1) FROM t;
SELECT ABS(v) OVER () FROM t;
SELECT MEDIAN(DISTINCT v) OVER () FROM t;
SELECT DATE_TRUNC(e, day) FROM t;
SELECT * FROM generate_series(1, 2, 0.5);
CREATE TABLE bad (a DATE, b DATE AS (DATE_TRUNC('month', a)));
----
ERROR 1582
ERROR 1582
ERROR 1210
ERROR 1210
ERROR 1210
ERROR 1210
ERROR 1210
ERROR 1111
ERROR 1111
ERROR 1140
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235

# Views, and the names of result columns.
ours
CREATE VIEW v AS SELECT g, median(v), sum(v)  filter (where id > 1), SUM(v) FILTER (WHERE id > 1) + 1,
  percentile_disc(0.5) within group (order by v desc), count(distinct g) over (), lag(g ignore nulls) over (order by g),
  MAX(DATE_TRUNC('month', day)) AS m
  FROM t, generate_series(DATE '2024-01-01', DATE '2024-01-02', INTERVAL 1 DAY) s (n) GROUP BY ALL QUALIFY RANK() OVER (ORDER BY g) < 3;
SELECT * FROM v ORDER BY g;
SELECT column_name FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name = 'v' ORDER BY ordinal_position;
SELECT view_definition FROM information_schema.views WHERE table_schema = DATABASE();
CREATE VIEW m AS SELECT MEDIAN(v) AS m FROM t;
DELETE FROM m;
----
OK, 0 rows affected
1	10	\N	\N	10	2	\N	2024-01-01
2	37.5	150	151	45	2	1	\N
g
median(v)
sum(v)  filter (where id > 1)
SUM(v) FILTER (WHERE id > 1) + 1
percentile_disc(0.5) within group (order by v desc)
count(distinct g) over ()
lag(g ignore nulls) over (order by g)
m
SELECT `t`.`g`,MEDIAN(`t`.`v`) AS `median(v)`,SUM(`t`.`v`) FILTER (WHERE `t`.`id`>1) AS `sum(v)  filter (where id > 1)`,SUM(`t`.`v`) FILTER (WHERE `t`.`id`>1)+1 AS `SUM(v) FILTER (WHERE id > 1) + 1`,PERCENTILE_DISC(0.5) WITHIN GROUP (ORDER BY `t`.`v` DESC) AS `percentile_disc(0.5) within group (order by v desc)`,COUNT(DISTINCT `t`.`g`) OVER () AS `count(distinct g) over ()`,LAG(`t`.`g`) IGNORE NULLS OVER (ORDER BY `t`.`g`) AS `lag(g ignore nulls) over (order by g)`,MAX(DATE_TRUNC('month', `t`.`day`)) AS `m` FROM (`script`.`t`) JOIN GENERATE_SERIES(DATE '2024-01-01', DATE '2024-01-02', INTERVAL 1 DAY) AS `s`(`n`) GROUP BY ALL QUALIFY RANK() OVER (ORDER BY `t`.`g`)<3
OK, 0 rows affected
ERROR 1288

# Prepared statements and stored programs.
ours
PREPARE p FROM 'SELECT PERCENTILE_CONT(?) WITHIN GROUP (ORDER BY v + ?) FILTER (WHERE id > ?) OVER () FROM t QUALIFY id = ?';
SET @half = 0.5, @quarter = 0.25, @hundred = 100, @one = 1;
EXECUTE p USING @half, @hundred, @one, @one;
EXECUTE p USING @quarter, @hundred, @one, @one;
CREATE FUNCTION tail(p DOUBLE, low INT) RETURNS DOUBLE READS SQL DATA
  RETURN (SELECT QUANTILE_CONT(n, p) FILTER (WHERE n > low) FROM generate_series(1, low + 5) s (n));
SELECT tail(0.5, 2), tail(1, 0);
----
OK, 0 rows affected
OK, 0 rows affected
137.5
133.75
OK, 0 rows affected
5	5

# A stored function hides a built-in one, also in a cached plan, but not in an existing view.
ours
PREPARE q FROM 'SELECT MEDIAN(v) FROM t WHERE id > 2';
EXECUTE q;
EXECUTE q;
SET @cached = @@last_plan_from_cache;
SELECT @cached;
CREATE FUNCTION median(a INT) RETURNS INT DETERMINISTIC RETURN a + 1;
CREATE FUNCTION date_trunc(a INT) RETURNS INT DETERMINISTIC RETURN a + 2;
CREATE FUNCTION generate_series(a INT, b INT) RETURNS DATE DETERMINISTIC RETURN '2020-01-01';
EXECUTE q;
SELECT median(v), date_trunc(1), EXTRACT(YEAR FROM generate_series(1, 2)) FROM t QUALIFY ROW_NUMBER() OVER (ORDER BY id) = 1;
SELECT median(v) FILTER (WHERE g = 1) FROM t;
SELECT m.m, v.m FROM m, v WHERE g = 1;
CREATE TABLE generate_series (a INT);
INSERT INTO generate_series (a) SELECT * FROM generate_series(1, 2);
UPDATE generate_series g, generate_series(2, 2) s SET a = 20 WHERE a = s;
SELECT * FROM generate_series ORDER BY a;
----
OK, 0 rows affected
37.5
37.5
OK, 0 rows affected
1
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
31
46
11	3	2020
ERROR 1235
30	2024-01-01
OK, 0 rows affected
OK, 2 rows affected
OK, 1 rows affected
1
20

# NULLS LAST applies to a position in every ORDER BY, and its key has each parameter once.
ours
SELECT v FROM t WHERE id < 3 UNION SELECT 20 ORDER BY 1 NULLS LAST;
SELECT GROUP_CONCAT(id ORDER BY v NULLS LAST), GROUP_CONCAT(id ORDER BY v DESC NULLS FIRST) FROM t;
PREPARE ordered FROM 'SELECT id FROM t ORDER BY v + ? NULLS LAST LIMIT 1';
SET @one = 1;
EXECUTE ordered USING @one;
----
10
20
\N
1,3,4,2	2,4,3,1
OK, 0 rows affected
OK, 0 rows affected
1

# A view shows the syntax that it was defined with.
ours
CREATE VIEW shown AS SELECT g, COUNT(*) n FROM t WHERE e LIKE 'a' ESCAPE LOWER('X') OR e = _gbk'z' OR day + INTERVAL (1) DAY IS NULL
  GROUP BY GROUPING SETS ((g), ()) ORDER BY g NULLS LAST;
SELECT * FROM shown;
SELECT view_definition LIKE '%scree%' FROM information_schema.views WHERE table_schema = DATABASE() AND table_name = 'shown';
----
OK, 0 rows affected
1	2
2	2
\N	4
0
