# BEFORE triggers see the NULL that a statement gives a NOT NULL column. If they leave it, it is treated as without triggers.
sql
CREATE TABLE t (id INT PRIMARY KEY, n INT, c INT NOT NULL);
CREATE TABLE seen (c INT);
INSERT INTO t VALUES (1, NULL, 1), (2, 3, 1);
CREATE TRIGGER inserted BEFORE INSERT ON t FOR EACH ROW INSERT INTO seen VALUES (NEW.c);
CREATE TRIGGER updated BEFORE UPDATE ON t FOR EACH ROW INSERT INTO seen VALUES (NEW.c);
UPDATE t SET c = n;
SET sql_mode = '';
UPDATE t SET c = n;
INSERT INTO t VALUES (3, 3, NULL);
INSERT INTO t VALUES (3, 3, NULL), (4, 4, 4);
INSERT INTO t SELECT 5, 5, NULL;
SET sql_mode = DEFAULT;
SELECT * FROM t ORDER BY id;
SELECT * FROM seen ORDER BY c;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
ERROR 1048
OK, 0 rows affected
OK, 2 rows affected
ERROR 1048
OK, 2 rows affected
OK, 1 rows affected
OK, 0 rows affected
1	\N	0
2	3	3
3	3	0
4	4	4
5	5	0
\N
\N
\N
3
4

sql
DROP TRIGGER inserted;
DELETE FROM seen;
INSERT INTO t VALUES (2, 2, 2) ON DUPLICATE KEY UPDATE c = NULL;
INSERT IGNORE INTO t VALUES (2, 2, 2) ON DUPLICATE KEY UPDATE c = NULL;
CREATE TRIGGER repaired BEFORE UPDATE ON t FOR EACH ROW SET NEW.c = IFNULL(NEW.c, 7);
INSERT INTO t VALUES (4, 4, 4) ON DUPLICATE KEY UPDATE c = NULL;
INSERT INTO t VALUES (4, 4, 4), (6, 6, NULL) ON DUPLICATE KEY UPDATE c = 8;
SELECT * FROM t ORDER BY id;
SELECT * FROM seen ORDER BY c;
----
OK, 0 rows affected
OK, 5 rows affected
ERROR 1048
OK, 2 rows affected
OK, 0 rows affected
OK, 2 rows affected
ERROR 1048
1	\N	0
2	3	0
3	3	0
4	4	7
5	5	0
\N
\N
