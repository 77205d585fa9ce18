# An index with mixed directions has its declared order in a forward scan, and the opposite one in a backward scan. NULL is least.
sql
CREATE TABLE t (id INT PRIMARY KEY, a INT, s VARCHAR(20), d DECIMAL(6,2),
  KEY ad (a DESC, d), KEY sa (s DESC, a), KEY ds (d, s(2) DESC));
INSERT INTO t VALUES (1, 1, 'b', 1.5), (2, NULL, 'abcdefgh', -1), (3, 2, 'abcdefghi', NULL),
  (4, 2, '', 0), (5, -1, NULL, 1.5), (6, 2, 'b', 0);
SELECT id FROM t FORCE INDEX (ad) ORDER BY a DESC, d, id LIMIT 6;
SELECT id FROM t FORCE INDEX (ad) ORDER BY a, d DESC, id DESC LIMIT 6;
SELECT id FROM t FORCE INDEX (ad) WHERE a > -1 AND a <= 2 ORDER BY a, d, id LIMIT 3;
SELECT id FROM t FORCE INDEX (ad) WHERE a < 2 ORDER BY a DESC;
SELECT id FROM t FORCE INDEX (ad) WHERE a IS NULL;
SELECT s, a FROM t FORCE INDEX (sa) WHERE s LIKE 'abcdefgh%' ORDER BY s DESC, a;
SELECT id FROM t FORCE INDEX (ds) WHERE d = 0 AND s >= 'b';
SELECT MIN(a), MAX(a) FROM t;
----
OK, 0 rows affected
OK, 6 rows affected
3
4
6
1
5
2
2
5
1
6
4
3
1
3
4
1
5
2
abcdefghi	2
abcdefgh	\N
6
-1	2

# The stored order survives changes of the columns.
sql
ALTER TABLE t MODIFY a INT DEFAULT 0, ADD UNIQUE u (id, a DESC);
ALTER TABLE t DROP d;
UPDATE t SET a = a + 1 ORDER BY s DESC, a LIMIT 2;
SELECT id, a FROM t FORCE INDEX (ad) WHERE a >= 2 ORDER BY a DESC, id;
SELECT a FROM t FORCE INDEX (u) WHERE id = 6 AND a = 3;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
6	3
1	2
3	2
4	2
3

# Unique keys and foreign keys.
sql
CREATE TABLE parent (id INT PRIMARY KEY, a INT, b VARCHAR(9), n INT, UNIQUE KEY u (a DESC, b));
CREATE TABLE child (id INT PRIMARY KEY, a INT, b VARCHAR(9), KEY k (a, b DESC),
  FOREIGN KEY (a, b) REFERENCES parent (a, b) ON DELETE CASCADE ON UPDATE CASCADE);
INSERT INTO parent VALUES (1, 1, 'x', 0), (2, 2, 'y', 0), (3, NULL, 'y', 0), (4, NULL, 'y', 0);
INSERT INTO parent VALUES (5, 1, 'x', 0);
INSERT INTO parent VALUES (5, 1, 'x', 0) ON DUPLICATE KEY UPDATE n = 7;
INSERT INTO child VALUES (1, 1, 'x'), (2, 2, 'y'), (3, 2, 'y');
INSERT INTO child VALUES (4, 2, 'x');
UPDATE parent SET a = 9 WHERE a = 2 AND b = 'y';
DELETE FROM parent WHERE n = 7;
SELECT * FROM child ORDER BY id;
ALTER TABLE child ADD UNIQUE (a DESC, b);
----
OK, 0 rows affected
OK, 0 rows affected
OK, 4 rows affected
ERROR 1062
OK, 2 rows affected
OK, 3 rows affected
ERROR 1452
OK, 1 rows affected
OK, 1 rows affected
2	9	y
3	9	y
ERROR 1062

# The AUTO_INCREMENT counter continues after the greatest value, which is the first key.
sql
CREATE TABLE numbered (n INT AUTO_INCREMENT, v INT, KEY (n DESC, v));
INSERT INTO numbered VALUES (3, 0), (70, 0), (5, 0);
ALTER TABLE numbered AUTO_INCREMENT = 1;
INSERT INTO numbered (v) VALUES (1);
SELECT n FROM numbered WHERE v = 1;
----
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 1 rows affected
71

# A key with a descending column finds its partition.
sql
CREATE TABLE spread (a INT, b INT, v INT, UNIQUE KEY u (a DESC, b)) PARTITION BY RANGE (a)
  (PARTITION p0 VALUES LESS THAN (10), PARTITION p1 VALUES LESS THAN (20), PARTITION p2 VALUES LESS THAN MAXVALUE);
INSERT INTO spread VALUES (1, 1, 1), (11, 2, 2), (11, 1, 3), (21, 1, 4), (NULL, 1, 5);
SELECT v FROM spread FORCE INDEX (u) WHERE a IN (1, 11) AND b = 1 ORDER BY v;
SELECT v FROM spread FORCE INDEX (u) WHERE a IS NULL;
SELECT v FROM spread FORCE INDEX (u) WHERE a >= 11 ORDER BY a DESC, b LIMIT 2;
----
OK, 0 rows affected
OK, 5 rows affected
1
3
5
4
3

# A virtual column, and the inner side of an index join.
sql
CREATE TABLE computed (id INT PRIMARY KEY, a INT, twice INT AS (a * 2) VIRTUAL, KEY k (twice DESC, id));
INSERT INTO computed (id, a) VALUES (1, 1), (2, 3), (3, 3), (4, NULL);
SELECT id FROM computed FORCE INDEX (k) WHERE twice > 1 ORDER BY twice DESC, id LIMIT 2;
SELECT /*+ INL_JOIN(s) */ c.id, s.v FROM computed c JOIN spread s FORCE INDEX (u) ON s.a = c.a ORDER BY 1, 2;
----
OK, 0 rows affected
OK, 4 rows affected
2
3
1	1
