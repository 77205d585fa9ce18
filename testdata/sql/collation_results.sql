# The collations of parameters, of casts, of the literals of views, and of strings that are made of conflicting ones.

sql
SET NAMES utf8mb4 COLLATE utf8mb4_0900_ai_ci;
SET default_collation_for_utf8mb4 = utf8mb4_0900_ai_ci;
CREATE TABLE t (id INT PRIMARY KEY, g VARCHAR(9) COLLATE utf8mb4_general_ci, u VARCHAR(9) COLLATE utf8mb4_unicode_ci, b VARCHAR(9) COLLATE utf8mb4_bin, j JSON);
INSERT INTO t VALUES (1, 'a', 'A', 'a', '["A"]'), (2, 'A', 'a', 'b', '{"x": "a", "X": "b"}');
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected

# A parameter has the connection's collation, whatever its variable has.
sql
SET @bin = 'A' COLLATE utf8mb4_bin, @latin = CONVERT('é' USING latin1);
PREPARE p FROM 'SELECT ? = ''a'', HEX(?)';
EXECUTE p USING @bin, @latin;
----
OK, 0 rows affected
OK, 0 rows affected
1	C3A9

# Two collations in conflict give utf8mb4_bin, which yields to any other operand. FIELD uses that of its first argument.
sql
SELECT COALESCE(g, u) = 'A', IF(id, g, u) = u, UPPER(CONCAT(g, u)) LIKE 'aa', COALESCE(CONCAT(g, u), NULL) IN ('aa', 'x'), COERCIBILITY(CONCAT(g, u)) FROM t ORDER BY id;
SELECT COUNT(DISTINCT CONCAT(g, u)), COUNT(DISTINCT CONCAT(COALESCE(g, u), '')) FROM t;
SELECT COUNT(*) FROM (SELECT COALESCE(g, u) AS x FROM t LIMIT 5) d WHERE x = 'A';
CREATE TABLE e (e ENUM('a') COLLATE utf8mb4_unicode_ci) SELECT 'a' AS e;
SELECT COALESCE(g, e) = 'A', FIELD(g, u), FIELD(g, b), FIELD(b, 'A' COLLATE utf8mb4_general_ci), FIELD('A', b) FROM t, e WHERE id = 1;
----
1	1	1	1	7
1	1	1	1	7
2	1
2
OK, 1 rows affected
1	1	1	0	1

# Views keep introducers.
sql
CREATE VIEW introduced AS SELECT _binary'a' = 'A' AS a, _latin1 0xE9 AS b, _utf8mb4 0x41 = 'a' AS c, HEX(_latin1'é') AS d, HEX(_gbk x'D6D0') AS e, CHAR_LENGTH(_binary'é''\\') AS f, 'a' = 'A' AS g, _binary b'1000001' = 'a' AS h;
SELECT * FROM introduced;
----
OK, 0 rows affected
0	é	1	C3A9	D6D0	4	1	0

# A cast that names a character set has its default collation. CHECK OPTION has the view's collation, not the writer's.
sql
SELECT id, CAST(b AS CHAR CHARSET utf8mb4) = 'A' FROM t ORDER BY id;
CREATE VIEW checked AS SELECT id, b FROM t WHERE CONCAT(id, 'a') = '3A' WITH CHECK OPTION;
SET NAMES utf8mb4 COLLATE utf8mb4_bin;
INSERT INTO checked VALUES (3, 'a');
DELETE FROM t WHERE id = 3;
SET NAMES utf8mb4 COLLATE utf8mb4_0900_ai_ci;
----
1	1
2	0
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 0 rows affected

# In a view or a table's definition a cast has the default collation, which yields to a column's. MySQL refuses that mix.
ours
SET NAMES utf8mb3;
CREATE VIEW casts AS SELECT CAST(b AS CHAR) = 'A' AS x, CAST(b AS CHAR CHARSET utf8mb4) = 'A' AS y, u = CAST(id AS CHAR) AS z FROM t WHERE id = 1;
SELECT * FROM casts;
CREATE TABLE d (id INT, u VARCHAR(9) COLLATE utf8mb4_unicode_ci, v INT AS (u = CAST(id AS CHAR)), w INT AS (CAST(u AS CHAR CHARSET utf8mb4) = 'A'));
INSERT INTO d (id, u) VALUES (1, '1'), (2, 'a');
SELECT v, w FROM d ORDER BY id;
SET NAMES utf8mb4 COLLATE utf8mb4_0900_ai_ci;
----
OK, 0 rows affected
OK, 0 rows affected
1	1	0
OK, 0 rows affected
OK, 2 rows affected
1	0
0	1
OK, 0 rows affected

# JSON_SEARCH compares in the collation of a pattern that is not a literal. FIELD compares the text of JSON in utf8mb4_bin.
sql
SET @pattern = 'a';
SELECT JSON_SEARCH(j, 'one', g), JSON_SEARCH(j, 'one', b), JSON_SEARCH(j, 'one', 'a'), JSON_SEARCH(j, 'one', CONCAT(@pattern, '%')), FIELD(j, '["a"]', '["A"]') FROM t ORDER BY id;
SELECT id FROM t WHERE JSON_SEARCH(j, 'one', 'A' COLLATE utf8mb4_general_ci) IS NOT NULL ORDER BY id;
SELECT COERCIBILITY(j), SOUNDEX(_binary'éa') FROM t WHERE id = 1;
----
OK, 0 rows affected
"$[0]"	\N	\N	"$[0]"	2
"$.x"	"$.X"	"$.x"	"$.x"	0
1
2
2	A000

# JSON_VALUE limits the length of a string only without RETURNING, or where the type has one.
sql
SET @long = JSON_QUOTE(REPEAT('x', 70000));
SELECT LENGTH(JSON_VALUE(@long, '$' RETURNING CHAR)), LENGTH(JSON_VALUE(@long, '$' RETURNING BINARY)), JSON_VALUE(@long, '$' RETURNING CHAR(600)), JSON_VALUE(@long, '$');
----
OK, 0 rows affected
70000	70000	\N	\N

# MySQL refuses to store a boolean in a JSON column (3140). Here it is a boolean in every kind of statement.
ours
INSERT INTO t (id, j) VALUES (4, TRUE), (5, FALSE), (6, 1);
INSERT INTO t (id, j) SELECT 7, TRUE;
SELECT j FROM t WHERE id > 3 ORDER BY id;
----
OK, 3 rows affected
OK, 1 rows affected
true
false
1
true

# Results that differ from MySQL's come with a warning.
ours
SELECT CAST(_binary'[1]' AS JSON), WEIGHT_STRING(id) FROM t WHERE id = 1;
SHOW WARNINGS;
----
[1]	\N
Warning	1105	CAST(... AS JSON) parses a binary string, whereas MySQL makes an opaque value of it; CONVERT(... USING utf8mb4) makes both parse it
Warning	1105	WEIGHT_STRING of a value that is not a string is NULL

# A wildcard of JSON_SEARCH matches a character, not a byte. JSON_VALUE does not pad binary strings.
sql
SELECT JSON_SEARCH('["é"]', 'one', '_'), HEX(JSON_VALUE('"a"', '$' RETURNING BINARY(3))), JSON_VALUE('"abcd"', '$' RETURNING BINARY(3));
----
"$[0]"	61	\N
