# Text that comes out of JSON is utf8mb4_bin, whatever the connection's collation. It yields to a column.

sql
SET NAMES utf8mb4 COLLATE utf8mb4_general_ci;
CREATE TABLE j (id INT PRIMARY KEY, j JSON, s VARCHAR(9) COLLATE utf8mb4_general_ci);
INSERT INTO j VALUES (1, '{"s": "abc"}', 'abc'), (2, '{"s": "ABC"}', 'abc');
SELECT COUNT(DISTINCT j->>'$.s'), COUNT(DISTINCT JSON_PRETTY(j)), COUNT(DISTINCT JSON_VALUE(j, '$.s' RETURNING CHAR(5))) FROM j;
SELECT id, j->>'$.s' = 'abc', 'abc' = j->>'$.s', j->>'$.s' IN ('abc', 'x'), j->>'$.s' LIKE 'a%', j->>'$.s' = s, JSON_VALUE(j, '$.s') = s FROM j ORDER BY id;
SELECT id, j LIKE '%abc%', TRIM('"' FROM j->'$.s') = 'abc', CONCAT(j->'$.s') = '"abc"', CAST(j AS CHAR) LIKE '%abc%', JSON_QUOTE(s) = '"ABC"' FROM j ORDER BY id;
SELECT COLLATION(j->>'$.s'), COERCIBILITY(j->>'$.s'), COLLATION(CONCAT(j)), COERCIBILITY(CONCAT(j)) FROM j WHERE id = 1;
DELETE FROM j WHERE j->>'$.s' = 'abc';
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
2	2	2
1	1	1	1	1	1	1
2	0	0	0	0	1	1
1	1	1	1	1	0
2	0	0	0	1	0
utf8mb4_bin	4	utf8mb4_bin	2
OK, 1 rows affected

# The columns of JSON_TABLE have the connection's collation.
sql
SELECT COUNT(*) FROM j WHERE s IN (SELECT v FROM JSON_TABLE('["ABC"]', '$[*]' COLUMNS (v VARCHAR(9) PATH '$')) t);
----
1

# ALL and ANY find the extreme value in the collation of the comparison.
sql
CREATE TABLE a (id INT PRIMARY KEY, s VARCHAR(9) COLLATE utf8mb4_bin, k INT);
CREATE TABLE b (s VARCHAR(9) COLLATE utf8mb4_0900_ai_ci, k INT);
INSERT INTO a VALUES (1, 'Z', 1), (2, 'a', 2), (3, 'a', 5);
INSERT INTO b VALUES ('a', 1), ('B', 1), ('a', 2), ('A', 2);
SELECT id, s = ALL (SELECT s FROM b WHERE b.k = a.k), s >= ALL (SELECT s FROM b WHERE b.k = a.k), s < ANY (SELECT s FROM b WHERE b.k = a.k) FROM a ORDER BY id;
SELECT id, s >= ALL (SELECT CONCAT(s, '') FROM b WHERE b.k = a.k), BINARY s <> ANY (SELECT s FROM b WHERE b.k = a.k) FROM a ORDER BY id;
SELECT id, s COLLATE utf8mb4_general_ci <= ALL (SELECT x.s FROM a x WHERE x.id <= a.id) FROM a ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 4 rows affected
1	0	0	1
2	0	1	0
3	1	1	0
1	0	1
2	1	1
3	1	0
1	1
2	1
3	1

# The results of subquery predicates are booleans in JSON.
sql
SELECT JSON_ARRAY(EXISTS (SELECT 1 FROM b WHERE b.k = a.k), k IN (SELECT k FROM b), k NOT IN (SELECT k FROM b), EXISTS (SELECT 1 FROM b)) FROM a ORDER BY id;
SELECT JSON_OBJECT('x', k > ALL (SELECT k FROM b)), CAST(k = ALL (SELECT k FROM b WHERE b.k <= a.k) AS JSON) FROM a ORDER BY id;
----
[true, true, false, true]
[true, true, false, true]
[false, false, true, true]
{"x": false}	true
{"x": false}	false
{"x": true}	false
