# Rows, nested rows and subqueries of several columns may stand on either side of a comparison.
sql
CREATE TABLE version (major INT, minor INT);
INSERT INTO version VALUES (2, 4);
SELECT (SELECT major, minor FROM version) = (2, 4), (SELECT major, minor FROM version) < (2, 5), (SELECT 1, NULL) = (1, 2);
SELECT (SELECT major, minor FROM version) = (SELECT 2, 4), (SELECT major, minor FROM version WHERE major = 0) <> (2, 4);
SELECT (SELECT major, minor FROM version) IN ((1, 0), (2, 4)), (SELECT major, minor FROM version) NOT IN ((1, 0), (SELECT 2, 4));
SELECT (SELECT major, minor FROM version) IN (SELECT 2, 4), (2, 4) IN ((SELECT major, minor FROM version), (1, 1));
SELECT major FROM version v WHERE (SELECT major, v.minor + 1 FROM version WHERE minor = v.minor) IN (SELECT major, 5 FROM version);
SELECT ((1, 2), 3) = ((1, 2), 3), ((SELECT major, minor FROM version), 3) > ((2, 4), 2), ((1, 2), 3) IN (((1, 1), 3), ((1, 2), 4));
SELECT (SELECT major, minor FROM version) = 1;
SELECT (SELECT major, minor FROM version) = (1, 2, 3);
SELECT (SELECT major FROM version) IN ((1, 2), (3, 4));
SELECT (1, (2, 3)) = ((1, 2), 3);
SELECT (SELECT 1, 2 UNION SELECT 3, 4) = (1, 2);
----
OK, 0 rows affected
OK, 1 rows affected
1	1	\N
1	\N
1	0
1	1
2
1	1	0
ERROR 1241
ERROR 1241
ERROR 1241
ERROR 1241
ERROR 1242

# In an IN with several rows, a number beside a string, ENUM or SET is compared as text. Other comparisons of rows use numbers.
sql
CREATE TABLE fields (id INT PRIMARY KEY, e ENUM('a', 'b', 'c'), d ENUM('3', '2', '1'), s SET('2', '1'), b BIT(8), v VARCHAR(9), KEY (v, id));
INSERT INTO fields VALUES (1, 'b', '3', '2', 2, '02'), (2, 'a', '1', '1', 50, '2'), (3, NULL, NULL, NULL, NULL, NULL);
SELECT id, (e, id) IN ((2, 1), (1, 2)), (e, id) NOT IN ((2, 1), (1, 2)), (e, id) IN ((2, 1), ('a', 2)), (e, id) IN ((2.0, 1), (NULL, 2)) FROM fields;
SELECT id, (d, id) IN ((3, 1), (3, 2)), (d, 1) IN ((id - 1, 1), (9, 1)), ((d, 1), 1) IN (((3, 1), 1), ((9, 1), 1)) FROM fields;
SELECT id, (s, id) IN ((2, 1), (2, 2)), (b, 1) IN ((2, 1), (9, 9)), ('2', 1) IN ((b, 1), (9, 9)), (2, 1) IN ((e, 1), (9, 9)) FROM fields;
SELECT id, (e, id) IN ((2, 1)), (e, id) NOT IN ((2, 1)), (e, id) = (2, 1), (e, id) < (2, 1), (s, id) <=> (2, 2), (b, id) >= (2, 2) FROM fields;
SELECT id FROM fields WHERE (v, id) IN ((2, 1), (2, 2));
PREPARE p FROM 'SELECT id FROM fields WHERE (d, id) IN ((?, 1), (?, 2))';
SET @a = 3, @b = 1;
EXECUTE p USING @a, @a;
EXECUTE p USING @b, @b;
----
OK, 0 rows affected
OK, 3 rows affected
1	0	1	0	0
2	0	1	1	\N
3	0	1	0	0
1	1	0	1
2	0	1	0
3	0	\N	\N
1	1	1	0	1
2	0	0	1	0
3	0	\N	\N	\N
1	1	0	1	0	0	0
2	0	1	0	1	1	1
3	0	1	0	\N	0	\N
2
OK, 0 rows affected
OK, 0 rows affected
1
2

# A table's definition has the same IN.
ours
CREATE TABLE computed (e ENUM('a', 'b'), listed INT AS ((e, 1) IN ((2, 1), (9, 9))));
INSERT INTO computed (e) VALUES ('b');
SELECT listed, (e, 1) IN ((2, 1), (9, 9)) FROM computed;
----
OK, 0 rows affected
OK, 1 rows affected
0	0
