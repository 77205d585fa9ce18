# An explicit COLLATE keeps its precedence through subqueries, derived tables, unions, aggregates, windows and views.
sql
SET NAMES utf8mb4 COLLATE utf8mb4_0900_ai_ci;
CREATE TABLE one(i INT);
INSERT INTO one VALUES (1);
CREATE TABLE f1(id INT PRIMARY KEY, s VARCHAR(9) COLLATE utf8mb4_bin);
INSERT INTO f1 VALUES (1,'a'),(2,'A');
DELETE FROM f1 WHERE s NOT IN (SELECT 'a' COLLATE utf8mb4_0900_ai_ci FROM one);
SELECT id FROM f1 WHERE s = (SELECT 'a' COLLATE utf8mb4_0900_ai_ci FROM one) ORDER BY id;
SELECT id FROM f1 WHERE s = (SELECT 'a' COLLATE utf8mb4_0900_ai_ci FROM one WHERE i <= id) ORDER BY id;
SELECT id FROM f1 WHERE s <> ALL (SELECT 'a' COLLATE utf8mb4_0900_ai_ci FROM one) ORDER BY id;
SELECT id FROM f1 WHERE s >= ANY (SELECT 'a' COLLATE utf8mb4_0900_ai_ci FROM one) ORDER BY id;
SELECT id FROM f1 WHERE s IN (SELECT s COLLATE utf8mb4_0900_ai_ci FROM f1 WHERE id = 1) ORDER BY id;
SELECT id FROM f1, (SELECT 'a' COLLATE utf8mb4_0900_ai_ci x FROM one) q WHERE s = x ORDER BY id;
SELECT id FROM f1, (SELECT s COLLATE utf8mb4_0900_ai_ci x FROM f1 WHERE id = 1) q WHERE s = x ORDER BY id;
SELECT COUNT(*) FROM (SELECT 'a' COLLATE utf8mb4_general_ci FROM one UNION SELECT s FROM f1) q;
SELECT MAX('a' COLLATE utf8mb4_general_ci) = MIN(s) FROM f1;
SELECT id, FIRST_VALUE(s COLLATE utf8mb4_general_ci) OVER (ORDER BY id) = s FROM f1 ORDER BY id;
CREATE VIEW vc AS SELECT s COLLATE utf8mb4_general_ci x FROM f1 WHERE id = 1;
SELECT id FROM f1 JOIN vc ON s = x ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
1
2
1
2
no rows
1
2
1
2
1
2
1
2
1
1
1	1
2	1
OK, 0 rows affected
1
2

# Changes through views: later items see computed columns change, and a prepared statement is renamed once.
sql
CREATE TABLE f3(a INT, b INT);
INSERT INTO f3 VALUES (1,0);
CREATE VIEW v3 AS SELECT a x, a y, a+1 z, b FROM f3;
UPDATE v3 SET x = 7, b = z;
SELECT * FROM f3;
UPDATE v3 SET b = z * 2, x = 9;
SELECT * FROM f3;
UPDATE v3 SET x = 3, b = (SELECT v3.x FROM one);
SELECT * FROM f3;
CREATE TABLE f8(id INT PRIMARY KEY, a INT, b INT, n INT);
INSERT INTO f8 VALUES (1,1,10,0);
CREATE VIEW v8 AS SELECT id, a b, b a, n FROM f8;
INSERT INTO v8(id,a,b) VALUES (1,5,6) ON DUPLICATE KEY UPDATE n = VALUES(a);
SELECT * FROM f8;
PREPARE p FROM 'INSERT INTO v8(id,a,b) VALUES (1,5,6) ON DUPLICATE KEY UPDATE n = 100 * VALUES(a) + CASE WHEN a IN (10, b) THEN COALESCE(a, b) END';
EXECUTE p;
SELECT * FROM f8;
EXECUTE p;
SELECT * FROM f8;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected
7	8
OK, 1 rows affected
9	16
OK, 1 rows affected
3	3
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 2 rows affected
1	1	10	5
OK, 0 rows affected
no rows
1	1	10	510
no rows
1	1	10	510

# A numeric column stores a hexadecimal or bit literal as a number.
sql
INSERT INTO f8(id,n) SELECT 9, 0x31;
INSERT INTO f8(id,n) VALUES (10, (0x31));
INSERT INTO f8(id) VALUES (1) ON DUPLICATE KEY UPDATE n = 0x31;
SELECT * FROM f8 ORDER BY id;
UPDATE f8 SET n = 0x32 WHERE id = 1;
UPDATE f8 JOIN one ON i = id SET a = b'110001';
SELECT * FROM f8 ORDER BY id;
CREATE TABLE h(t BIT(8), y YEAR, d DECIMAL(5,1), f DOUBLE, s VARCHAR(3), e ENUM('1','x'));
INSERT INTO h SELECT 0x31, 0x31, 0x31, 0x31, 0x31, 0x31;
SELECT t + 0, y, d, f, s, e FROM h;
UPDATE h SET t = 0x32, y = 0x32, d = 0x32, f = 0x32, s = 0x32, e = 0x78;
SELECT t + 0, y, d, f, s, e FROM h;
CREATE TABLE f2(j JSON, c CHAR(5), fl FLOAT(5,1), ti TINYINT, e ENUM('y','x'), o VARCHAR(99));
INSERT INTO f2(e) VALUES ('x');
UPDATE f2 SET ti = 0x10, o = (SELECT f2.ti FROM one);
SELECT ti, o FROM f2;
----
OK, 1 rows affected
OK, 1 rows affected
OK, 2 rows affected
1	1	10	49
9	\N	\N	49
10	\N	\N	49
OK, 1 rows affected
OK, 1 rows affected
1	49	10	50
9	\N	\N	49
10	\N	\N	49
OK, 0 rows affected
OK, 1 rows affected
49	2049	49.0	49	1	1
OK, 1 rows affected
50	2050	50.0	50	2	x
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
16	16

# Refused: the subquery would see another value than the one that is stored.
ours
UPDATE f2 SET j = '{"a":1}', o = (SELECT f2.j->>'$.a' FROM one);
UPDATE f2 SET c = 'a  ', o = (SELECT LENGTH(f2.c) FROM one);
UPDATE f2 SET fl = 1.26, o = (SELECT f2.fl * 10 > 12.9 FROM one);
UPDATE IGNORE f2 SET ti = 300, o = (SELECT f2.ti FROM one);
UPDATE f2 SET ti = e, o = (SELECT f2.ti FROM one);
UPDATE v3 SET x = 7, b = (SELECT v3.y FROM one);
----
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235

# A name is that of the view, although the table has another column of that name.
sql
INSERT INTO v8(id,a,b) VALUES (1,5,6) ON DUPLICATE KEY UPDATE n = (SELECT a);
INSERT INTO v8(id,a,b,n) VALUES (19,5,6,a);
SELECT id, n = a, n = b FROM v8 WHERE id IN (1, 19) ORDER BY id;
----
OK, 2 rows affected
OK, 1 rows affected
1	1	0
19	1	0
