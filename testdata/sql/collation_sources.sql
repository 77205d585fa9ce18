# The collation and type of variables, of literals in stored definitions, of JSON as text, and of text beside binary strings.

sql
SET NAMES utf8mb4 COLLATE utf8mb4_0900_ai_ci;
CREATE TABLE c (id INT PRIMARY KEY, n VARCHAR(9) COLLATE utf8mb4_0900_ai_ci, b VARCHAR(9) COLLATE utf8mb4_bin, KEY (n));
INSERT INTO c VALUES (1, 'a', 'a'), (2, 'A', 'A');
SET @bin = 'A' COLLATE utf8mb4_bin, @ci = 'A';
SELECT id, n = @bin, n = @ci, b = @ci, n IN (@bin, 'x'), n LIKE CONCAT(@bin, '%'), COERCIBILITY(@bin) FROM c ORDER BY id;
SELECT id FROM c WHERE n = @bin;
SELECT id, n = (@x := b), n = (@y := 'A' COLLATE utf8mb4_bin) FROM c ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
1	0	1	0	0	0	2
2	1	1	1	1	1	2
2
1	1	0
2	1	1

# Variables of routines, and NEW of a trigger.
sql
CREATE TABLE log (n INT);
CREATE FUNCTION matches(x VARCHAR(5) CHARSET utf8mb4 COLLATE utf8mb4_bin) RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM c WHERE n = x);
SELECT matches('A');
CREATE TABLE fired (b VARCHAR(9) COLLATE utf8mb4_bin);
CREATE TRIGGER tr AFTER INSERT ON fired FOR EACH ROW INSERT INTO log SELECT COUNT(*) FROM c WHERE n = NEW.b;
INSERT INTO fired VALUES ('A');
SELECT n FROM log;
----
OK, 0 rows affected
OK, 0 rows affected
1
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
1

# ENUM and SET variables and results are numbers in numeric contexts.
sql
CREATE TABLE e (id INT PRIMARY KEY, e ENUM('y','x'), s VARCHAR(9), KEY (e), KEY (s));
CREATE PROCEDURE numbers(e ENUM('x','y'), s SET('a','b')) INSERT INTO log VALUES (e + 0), (s + 10), (20 + (e = 2)), (30 + (s & 1));
CREATE PROCEDURE names(v ENUM('x','y')) INSERT INTO e VALUES (1, v, v);
CREATE FUNCTION finds(v ENUM('x','y')) RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM e WHERE e = v AND s = v AND s IN (v, 'q'));
CREATE FUNCTION fe(i INT) RETURNS ENUM('z','a') DETERMINISTIC RETURN i;
CALL numbers('y', 3);
CALL names('y');
SELECT n FROM log ORDER BY n;
SELECT e, s, finds('y'), finds('x') FROM e;
SELECT id, fe(id), fe(id) + 0, fe(id) = 'a', CONCAT(fe(id), '!'), fe(NULL) FROM c ORDER BY fe(id);
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 4 rows affected
OK, 1 rows affected
1
2
13
21
31
y	y	1	0
1	z	1	0	z!	\N
2	a	2	1	a!	\N

# User variables hold JSON, times and ENUM as text.
sql
SET @j = JSON_EXTRACT('["x"]', '$[0]'), @o = CAST('{"a":1}' AS JSON), @d = DATE'2020-01-02', @e = fe(2);
SELECT @j = 'x', @j = '"x"', @j = '"X"', JSON_SET('{}', '$.x', @o), @d + 0, @d = DATE'2020-01-02', @e, @e = 'a';
----
OK, 0 rows affected
0	1	0	{"x": "{\"a\": 1}"}	2020	1	a	1

# Definitions do not depend on the connection that uses them.
sql
SET default_collation_for_utf8mb4 = utf8mb4_0900_ai_ci;
CREATE VIEW v AS SELECT 'a' = 'A' x, CONCAT(id, 'a') = '1A' y FROM c WHERE id = 1;
CREATE VIEW w AS SELECT id, b FROM c WHERE CONCAT(id, 'a') = '1A';
CREATE FUNCTION f(i INT) RETURNS INT DETERMINISTIC RETURN CONCAT(i, 'a') = '1A';
CREATE TABLE g (id INT, g INT AS (CONCAT(id, 'a') = '1A'), d INT DEFAULT (CONCAT(id, 'a') = '1A'), KEY (g), CHECK (CONCAT(id, 'a') <> '2A'));
SET NAMES utf8mb4 COLLATE utf8mb4_bin;
CREATE VIEW vb AS SELECT 'a' = 'A' x;
SELECT x, y, f(1), 'a' = 'A' FROM v;
UPDATE w SET b = 'w';
INSERT INTO g (id) VALUES (1);
INSERT INTO g (id) VALUES (2);
SELECT id, g, d FROM g WHERE g = 1;
SET NAMES utf8mb4 COLLATE utf8mb4_0900_ai_ci;
SELECT x FROM vb;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
1	1	1	0
OK, 1 rows affected
OK, 1 rows affected
ERROR 3819
1	1	1
OK, 0 rows affected
0

# JSON as text has a binary collation.
sql
CREATE TABLE j (c JSON);
INSERT INTO j VALUES ('"a"'), ('"A"');
SELECT COUNT(*) FROM (SELECT c FROM j UNION SELECT 5) u;
SELECT COUNT(*) FROM (SELECT c FROM j UNION SELECT 'x') u;
SELECT SUM(c LIKE '"A"'), SUM(CONCAT(c) = '"A"'), SUM(COALESCE(c, 'x') = '"A"') FROM j;
----
OK, 0 rows affected
OK, 2 rows affected
3
3
1	1	1

# Text meets binary strings in the bytes of its character set.
sql
CREATE TABLE l (l VARCHAR(5) CHARSET latin1, g VARCHAR(5) CHARSET gbk, b VARBINARY(9));
INSERT INTO l VALUES ('é', '中', NULL);
UPDATE l SET b = CONCAT(l, BINARY 'x');
SELECT HEX(b), l = x'e9', l LIKE x'e9', LOCATE(x'e9', l), l IN (x'e9', x'00'), l BETWEEN x'e9' AND x'e9', g = x'd6d0' FROM l;
SELECT ORD(l), ORD(g), ORD(LEFT(l, 0)), HEX(IF(b IS NULL, b, l)), REPLACE(l, x'e9', 'a'), HEX(TRIM(x'e9' FROM l)) FROM l;
UPDATE l SET l = CONCAT(l, x'e8');
SELECT l FROM l;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
E978	1	1	1	1	1	1
233	54992	0	E9	a	
OK, 1 rows affected
éè

# The time of day of a literal with an offset is that of the session's zone.
sql
SET time_zone = '+02:00';
SELECT HOUR('2021-07-01 12:00:00+00:00'), CAST('2021-07-01 23:00:00+00:00' AS TIME), MINUTE('2021-07-01 12:00:00+05:30');
----
OK, 0 rows affected
14	01:00:00	30

# MySQL refuses to compare a variable with a column of another non-binary collation (1267). Here the column's collation applies.
ours
SET @general = 'A' COLLATE utf8mb4_general_ci;
SELECT COUNT(*) FROM c WHERE n = @general AND @general = n AND n LIKE CONCAT(@general, '%');
----
OK, 0 rows affected
2
