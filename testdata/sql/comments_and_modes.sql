# Comments, quotes and SQL modes mean what they do in MySQL, also in statements that are read beside the parser.

sql
SELECT 1 /*!50000 + 1 */ /*!99999 , 2 /* x */ ; */ AS a;
SELECT 1 /*!080011 + 1 */ /*!999999\- x */ AS a;
SELECT 1 /*!50000 + 1 # */ x;
SELECT 1 --	' ; x
+ 1 AS a;
SELECT N'x' /* ' */ 'y', _utf8mb4 'a' "b'", _latin1'c' 'd' 'e';
CREATE TABLE t (id INT, a VARCHAR(40));
INSERT INTO t VALUES (1, N'p' 'q'), (2, '/*+ INDEX(x) */');
SELECT /*+ INDEX(t id) */ a FROM t WHERE id = 2 - /* ; */ 0;
CREATE VIEW v AS SELECT id FROM t WHERE id > 0 /*!50002 WITH CASCADED CHECK OPTION */;
INSERT INTO v VALUES (0);
SET /* x */ TRANSACTION READ ONLY;
SELECT @@session.transaction_read_only;
SET @@transaction_isolation = 'SERIALIZABLE', @x = 'a, session b = 1';
SELECT @@session.transaction_isolation;
START TRANSACTION WITH CONSISTENT SNAPSHOT, /* and */ READ ONLY;
INSERT INTO t VALUES (3, 'c');
COMMIT WORK AND /* no */ NO CHAIN;
START TRANSACTION READ ONLY, READ WRITE;
SET LOCAL TRANSACTION READ WRITE;
SELECT x.s, k.n FROM (SELECT 1 AS a) t, LATERAL (SELECT t.a + 1 AS s) x, JSON_TABLE('[5, 6]', '$[*]' COLUMNS (n INT PATH '$')) k ORDER BY k.n;
SET sql_mode = 'NO_BACKSLASH_ESCAPES,ANSI_QUOTES';
INSERT INTO t VALUES (4, '\'), (5, '/*+ INDEX(x) */ it''s \n');
SELECT "a" FROM t WHERE id > 3 AND a LIKE '%\%' ORDER BY "id";
SELECT "x\" FROM (SELECT '\' '''' AS "x\") "d""e";
SELECT a LIKE '\_', a LIKE '|_' ESCAPE '|', '_' LIKE '\_' ESCAPE '\' FROM t WHERE id = 4;
SELECT JSON_VALUE('{"a\\b": 5}', '$."a\\b"' RETURNING SIGNED) AS "a";
PREPARE s FROM 'SELECT ''\'' AS a, "id" FROM t WHERE id = 1';
EXECUTE s;
CREATE PROCEDURE p() SELECT '\', ';' AS "b;";
SET sql_mode = '';
CALL p();
----
2
2
ERROR 1064
2
xy	ab'	cde
OK, 0 rows affected
OK, 2 rows affected
/*+ INDEX(x) */
OK, 0 rows affected
ERROR 1369
OK, 0 rows affected
0
OK, 0 rows affected
REPEATABLE-READ
OK, 0 rows affected
ERROR 1792
OK, 0 rows affected
ERROR 1064
OK, 0 rows affected
2	5
2	6
OK, 0 rows affected
OK, 2 rows affected
\
/*+ INDEX(x) */ it's \n
\'
0	0	1
5
OK, 0 rows affected
\	1
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
