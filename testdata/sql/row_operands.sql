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
