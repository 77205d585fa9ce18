# The collation of text by its origin, with MySQL's default for utf8mb4. The answers are MySQL 8.4's, except in the blocks "ours".

sql
SET default_collation_for_utf8mb4 = utf8mb4_0900_ai_ci;
SET NAMES utf8mb4 COLLATE utf8mb4_general_ci;
CREATE TABLE t (id INT PRIMARY KEY, b BINARY(16), s VARCHAR(40) COLLATE utf8mb4_0900_ai_ci, l VARCHAR(9) COLLATE latin1_swedish_ci);
INSERT INTO t VALUES (1, UUID_TO_BIN('aa1b2c3d-0000-4000-8000-00000000abcd'), '4a', '4A');
SELECT BIN_TO_UUID(b) LIKE 'AA1B%', s = CONVERT(l USING utf8mb4), s = HEX(UNHEX(s)), s = REPLACE('4B', 'B', RIGHT(l, 1)) FROM t;
SELECT COLLATION(CONVERT(l USING utf8mb4)), COLLATION(_utf8mb4'a'), COERCIBILITY(HEX(s)), COLLATION(s = 'a') FROM t;
CREATE VIEW v AS SELECT CAST(s AS CHAR(20)) AS c FROM t;
SELECT COUNT(*) FROM v WHERE c = '4A';
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
1	1	1	1
utf8mb4_0900_ai_ci	utf8mb4_0900_ai_ci	4	binary
OK, 0 rows affected
1

# New expressions of tables compare as queries do.
sql
SET NAMES utf8mb4;
CREATE TABLE g (
  doc JSON, b BINARY(16), x INT AS (CAST(doc->>'$.a' AS CHAR) = 'A') STORED, y INT AS (BIN_TO_UUID(b) LIKE 'AA%'),
  CONSTRAINT not_bad CHECK (CAST(doc->>'$.a' AS CHAR) <> 'BAD'));
INSERT INTO g (doc, b) SELECT '{"a": "a"}', b FROM t;
SELECT x, y FROM g;
INSERT INTO g (doc) VALUES ('{"a": "bad"}');
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
1	1
ERROR 3819

# A character that a column's set lacks is not a question mark. MySQL refuses these statements.
ours
CREATE TABLE town (name VARCHAR(9) COLLATE latin1_swedish_ci PRIMARY KEY);
INSERT INTO town VALUES ('??'), ('Oslo');
SELECT name FROM town WHERE name IN ('OSLO', '東京');
SELECT COUNT(*) FROM town WHERE name LIKE '東%' OR name BETWEEN '東京' AND '東京' OR name = IF(name = '??', '東京', 'x');
SELECT COUNT(*) FROM town JOIN (SELECT '東京' AS n UNION SELECT 'x') d ON name = n;
SELECT IF(name = '??', '東京', name) FROM town ORDER BY name;
PREPARE p FROM 'SELECT name FROM town WHERE name = ?';
SET @name = 'oslo';
EXECUTE p USING @name;
EXECUTE p USING @name;
SET @name = '東京';
EXECUTE p USING @name;
DELETE FROM town WHERE name = '東京';
----
OK, 0 rows affected
OK, 2 rows affected
Oslo
0
0
東京
Oslo
OK, 0 rows affected
OK, 0 rows affected
Oslo
Oslo
OK, 0 rows affected
no rows
OK, 0 rows affected

# SHOW CREATE TABLE names the collations that are no longer the session's.
ours
SET default_collation_for_utf8mb4 = utf8mb4_bin;
SET NAMES utf8mb4;
CREATE TABLE older (
  doc JSON, n INT, x INT AS (IF(n > 0, 'a', 'b') = 'A'), UNIQUE KEY code ((CAST(doc->>'$.code' AS CHAR(9)))),
  CONSTRAINT known CHECK (CAST(n AS CHAR) NOT LIKE 'A%')) COLLATE utf8mb4_bin;
SHOW CREATE TABLE older;
SET default_collation_for_utf8mb4 = utf8mb4_0900_ai_ci;
SET NAMES utf8mb4;
SHOW CREATE TABLE older;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
older	CREATE TABLE `older` (
  `doc` json DEFAULT NULL,
  `n` int DEFAULT NULL,
  `x` int GENERATED ALWAYS AS ((if((`n` > 0),_utf8mb4'a',_utf8mb4'b') = _utf8mb4'A')) VIRTUAL,
  UNIQUE KEY `code` ((cast(json_unquote(json_extract(`doc`,_utf8mb4'$.code')) as char(9) charset utf8mb4))),
  CONSTRAINT `known` CHECK ((cast(`n` as char charset utf8mb4) not like _utf8mb4'A%'))
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin
OK, 0 rows affected
OK, 0 rows affected
older	CREATE TABLE `older` (
  `doc` json DEFAULT NULL,
  `n` int DEFAULT NULL,
  `x` int GENERATED ALWAYS AS (((if((`n` > 0),_utf8mb4'a',_utf8mb4'b') collate utf8mb4_bin) = _utf8mb4'A')) VIRTUAL,
  UNIQUE KEY `code` (((cast(json_unquote(json_extract(`doc`,_utf8mb4'$.code')) as char(9) charset utf8mb4) collate utf8mb4_bin))),
  CONSTRAINT `known` CHECK (((cast(`n` as char charset utf8mb4) collate utf8mb4_bin) not like _utf8mb4'A%'))
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin
