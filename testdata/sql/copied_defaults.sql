# CREATE TABLE ... SELECT copies default expressions, which refer to the new table's columns by name.
sql
CREATE TABLE source (a INT, b INT DEFAULT (a * 2), c JSON DEFAULT (JSON_ARRAY()), d DATE NOT NULL DEFAULT (CURDATE()));
CREATE TABLE same SELECT a, b, c, d FROM source;
INSERT INTO same (a) VALUES (4);
SELECT a, b, c, d > '2000-01-01' FROM same;
CREATE TABLE renamed SELECT b AS twice, a + 1 AS a FROM source;
INSERT INTO renamed (a) VALUES (5);
SELECT * FROM renamed;
CREATE TABLE declared (b INT) SELECT a, b FROM source;
INSERT INTO declared (a) VALUES (6);
SELECT * FROM declared;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
4	8	[]	1
OK, 0 rows affected
OK, 1 rows affected
10	5
OK, 0 rows affected
OK, 1 rows affected
6	\N

# MySQL refuses a default whose column is missing. Release 0.4.0 accepted the statement, so only the default is dropped.
ours
CREATE TABLE lacking SELECT b, c FROM source;
SHOW WARNINGS;
INSERT INTO lacking () VALUES ();
SELECT * FROM lacking;
----
OK, 0 rows affected
Warning	1054	The default of column 'b' was not copied: Unknown column 'a' in 'default value expression'
OK, 1 rows affected
\N	[]
