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

# A NULL that becomes the value which the row already has does not change the row.
sql
CREATE TABLE stamped (id INT PRIMARY KEY, c INT NOT NULL DEFAULT 7, r INT, u DATETIME DEFAULT '2020-01-01' ON UPDATE CURRENT_TIMESTAMP);
INSERT INTO stamped (id, c) VALUES (1, 0), (2, 0), (3, 5);
CREATE TRIGGER stamped_before BEFORE UPDATE ON stamped FOR EACH ROW SET @seen = NEW.c;
INSERT IGNORE INTO stamped (id) VALUES (1) ON DUPLICATE KEY UPDATE c = r + 1;
UPDATE IGNORE stamped SET c = r + 1 WHERE id > 1;
SELECT id, c, u > '2020-01-01' FROM stamped ORDER BY id
----
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
1	0	0
2	0	0
3	0	1

# A BEFORE INSERT trigger does not postpone the checks of ON DUPLICATE KEY UPDATE.
sql
CREATE TABLE upserted (id INT PRIMARY KEY, c INT NOT NULL DEFAULT 7, r INT, s INT);
INSERT INTO upserted (id) VALUES (1);
CREATE TRIGGER upserted_before BEFORE INSERT ON upserted FOR EACH ROW SET @seen = NEW.c;
INSERT INTO upserted (id) VALUES (1) ON DUPLICATE KEY UPDATE c = r, c = 8;
INSERT IGNORE INTO upserted (id) VALUES (1) ON DUPLICATE KEY UPDATE c = r, s = c;
SELECT * FROM upserted
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
ERROR 1048
OK, 2 rows affected
1	0	\N	0

# Only an insert generates an AUTO_INCREMENT value for NULL.
sql
CREATE TABLE counted (id INT PRIMARY KEY, c INT NOT NULL AUTO_INCREMENT, r INT, UNIQUE (c));
INSERT INTO counted (id) VALUES (1), (2);
CREATE TRIGGER counted_before BEFORE UPDATE ON counted FOR EACH ROW SET NEW.c = IF(NEW.r = 1, NULL, NEW.c);
UPDATE counted SET r = 1;
UPDATE counted SET c = r;
INSERT INTO counted (id, c) VALUES (1, 1) ON DUPLICATE KEY UPDATE r = 1;
SELECT * FROM counted ORDER BY id
----
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
ERROR 1048
ERROR 1048
ERROR 1048
1	1	\N
2	2	\N

# A NOT NULL generated column is checked after the triggers.
sql
CREATE TABLE plus (a INT PRIMARY KEY, b INT, v INT AS (b + 1) NOT NULL, s INT AS (b + 2) STORED NOT NULL);
CREATE TRIGGER plus_insert BEFORE INSERT ON plus FOR EACH ROW SET NEW.b = IF(NEW.a = 1, 5, NEW.b);
CREATE TRIGGER plus_update BEFORE UPDATE ON plus FOR EACH ROW SET NEW.b = NEW.b + 1;
INSERT INTO plus (a, b) VALUES (1, NULL);
INSERT INTO plus (a, b) VALUES (2, NULL);
UPDATE plus SET b = NULL;
SELECT * FROM plus
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
ERROR 1048
ERROR 1048
1	5	6	7
