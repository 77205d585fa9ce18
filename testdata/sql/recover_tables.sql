# A dropped or truncated table comes back with its rows, indexes and counters, the latest of a name first.
sql
CREATE TABLE a (id INT AUTO_INCREMENT PRIMARY KEY, s VARCHAR(9), UNIQUE (s));
INSERT INTO a (s) VALUES ('x'), ('y');
CREATE TABLE p (id INT PRIMARY KEY, d INT, KEY (d)) PARTITION BY HASH (id) PARTITIONS 3;
INSERT INTO p VALUES (1, 1), (2, 2), (3, 3);
DROP TABLE a, p;
RECOVER TABLE a;
FLASHBACK TABLE p TO p2;
INSERT INTO a (s) VALUES ('x');
INSERT INTO a (s) VALUES ('z');
SELECT COUNT(*), MAX(id) > 2, GROUP_CONCAT(s ORDER BY id) FROM a;
SELECT * FROM p2 WHERE d > 1 ORDER BY d;
TRUNCATE TABLE a;
INSERT INTO a (s) VALUES ('new');
RECOVER TABLE a;
FLASHBACK TABLE a TO b;
SELECT s FROM b ORDER BY s;
SELECT s FROM a;
ADMIN CHECK TABLE a, b, p2;
RECOVER TABLE never_created;
RECOVER TABLE BY JOB 7;
CREATE VIEW only_view AS SELECT 1;
DROP VIEW only_view;
RECOVER TABLE only_view
----
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
ERROR 1062
OK, 1 rows affected
3	1	x,y,z
2	2
3	3
OK, 0 rows affected
OK, 1 rows affected
ERROR 1050
OK, 0 rows affected
x
y
z
new
OK, 0 rows affected
ERROR 1105
ERROR 1235
OK, 0 rows affected
OK, 0 rows affected
ERROR 1105
