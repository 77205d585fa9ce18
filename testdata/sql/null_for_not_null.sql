sql
SET sql_mode = '';
CREATE TABLE t (a INT NOT NULL, c INT, s VARCHAR(5) NOT NULL DEFAULT '-', e ENUM('x', 'y') NOT NULL DEFAULT 'x');
INSERT INTO t (a, c) VALUES (NULL, 1);
INSERT INTO t (a, c) VALUES (NULL, 2), (3, 3);
INSERT INTO t (a, c) SELECT NULL, 4;
INSERT INTO t SET a = NULL, c = 5;
REPLACE INTO t (a, c) VALUES (NULL, 6);
REPLACE INTO t (a, c) VALUES (NULL, 7), (NULL, 8);
INSERT IGNORE INTO t (a, c) VALUES (NULL, 9);
UPDATE t SET a = NULL, s = NULL, e = NULL WHERE c = 3;
INSERT INTO t VALUES (1, 10, NULL, 'x');
INSERT INTO t VALUES (1, 11, NULL, NULL), (2, 12, 's', NULL);
INSERT INTO t (a, c) VALUES (COALESCE(NULL, NULL), 13);
SELECT * FROM t ORDER BY c;
CREATE TABLE k (id INT PRIMARY KEY, v INT NOT NULL);
INSERT INTO k VALUES (1, 1);
INSERT INTO k VALUES (1, 2) ON DUPLICATE KEY UPDATE v = NULL;
INSERT INTO k VALUES (1, 2), (2, 3) ON DUPLICATE KEY UPDATE v = NULL;
INSERT INTO k (id) VALUES (3);
CREATE TRIGGER filled BEFORE INSERT ON k FOR EACH ROW SET NEW.v = IF(NEW.id = 4, 77, NEW.v);
INSERT INTO k VALUES (4, NULL);
INSERT INTO k VALUES (5, NULL);
INSERT INTO k VALUES (6, NULL), (7, NULL);
INSERT INTO k SELECT 8, NULL;
SELECT * FROM k ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
ERROR 1048
OK, 2 rows affected
OK, 1 rows affected
ERROR 1048
ERROR 1048
OK, 2 rows affected
OK, 1 rows affected
OK, 1 rows affected
ERROR 1048
OK, 2 rows affected
ERROR 1048
0	2	-	x
0	3		
0	4	-	x
0	7	-	x
0	8	-	x
0	9	-	x
1	11		
2	12	s	
OK, 0 rows affected
OK, 1 rows affected
ERROR 1048
OK, 3 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected
ERROR 1048
ERROR 1048
ERROR 1048
1	0
2	3
3	0
4	77

# A virtual NOT NULL column has the zero of its type in place of NULL, in rows as in its index.
sql
CREATE TABLE virt (id INT PRIMARY KEY, a INT, v INT AS (a + 1) NOT NULL, w INT AS (v + 1), s VARCHAR(5) AS (CONCAT(a, 'x')) NOT NULL,
  e ENUM('p', 'q') AS (ELT(a, 'p', 'q')) NOT NULL, m SET('p', 'q') AS (a) NOT NULL, j JSON AS (CAST(a AS JSON)) NOT NULL,
  t TIME AS (SEC_TO_TIME(a)) NOT NULL, b BINARY(2) AS (a) NOT NULL, d DECIMAL(4, 1) AS (a) NOT NULL, f DOUBLE AS (a) NOT NULL,
  u BIGINT UNSIGNED AS (a) NOT NULL, bits BIT(4) AS (a) NOT NULL, day DATE AS (FROM_DAYS(a + 730000)) NOT NULL, KEY (v), KEY (s));
INSERT IGNORE INTO virt (id, a) VALUES (1, NULL), (2, 1);
SELECT id, v, w, s, e, e + 0, m, j, t, HEX(b), d, f, u, bits + 0, day FROM virt ORDER BY id;
SELECT id FROM virt FORCE INDEX (v) WHERE v = 0;
SELECT id FROM virt IGNORE INDEX (v) WHERE v = 0;
SELECT id FROM virt FORCE INDEX (s) WHERE CONCAT(a, 'x') IS NULL;
SELECT id FROM virt FORCE INDEX (s) WHERE CONCAT(a, 'x') = '1x';
UPDATE IGNORE virt SET a = NULL WHERE id = 2;
SELECT SUM(v), COUNT(s) FROM virt IGNORE INDEX (v, s)
----
OK, 0 rows affected
OK, 2 rows affected
1	0	1			0		null	00:00:00	0000	0.0	0	0	0	0000-00-00
2	2	3	1x	p	1	p	1	00:00:01	3100	1.0	1	1	1	1998-09-04
1
1
1
2
OK, 1 rows affected
0	2

# After a SELECT, ON DUPLICATE KEY UPDATE refuses NULL in every sql_mode, unless the statement has IGNORE.
sql
SET sql_mode = '';
CREATE TABLE upserted (id INT PRIMARY KEY, c INT NOT NULL, r INT);
INSERT INTO upserted VALUES (1, 1, NULL);
INSERT INTO upserted (id, c) SELECT 1, 2 ON DUPLICATE KEY UPDATE c = r;
SELECT c FROM upserted;
INSERT INTO upserted (id, c) SELECT 1, NULL ON DUPLICATE KEY UPDATE c = 5;
INSERT IGNORE INTO upserted (id, c) SELECT 1, 2 ON DUPLICATE KEY UPDATE c = r;
SELECT c FROM upserted
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
ERROR 1048
1
OK, 2 rows affected
OK, 2 rows affected
0
