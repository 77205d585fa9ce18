sql
CREATE TABLE u (a INT NOT NULL, b INT NOT NULL, c INT DEFAULT 0, PRIMARY KEY (a, b), UNIQUE KEY (a));
INSERT INTO u (a, b) VALUES (1, 1), (2, 2), (3, 2);
SELECT * FROM u WHERE a = 2;
SELECT x.a, y.b FROM u x JOIN u y ON y.a = x.a + 1 WHERE x.a = 1;
SELECT * FROM u WHERE a IN (3, 2) ORDER BY a;
BEGIN;
SELECT * FROM u WHERE a = 2 FOR UPDATE;
UPDATE u SET c = 5 WHERE a = 2;
SELECT * FROM u WHERE a = 2;
COMMIT;
DELETE FROM u WHERE a = 3;
SELECT * FROM u ORDER BY a;
----
OK, 0 rows affected
OK, 3 rows affected
2	2	0
1	2
2	2	0
3	2	0
OK, 0 rows affected
2	2	0
OK, 1 rows affected
2	2	5
OK, 0 rows affected
OK, 1 rows affected
1	1	0
2	2	5

sql
CREATE TABLE r (id INT PRIMARY KEY, a INT, b INT, KEY ab (a, b));
INSERT INTO r VALUES (1, 1, 10), (2, 2, 20), (3, 3, 30), (4, 3, 1);
SELECT id FROM r FORCE INDEX (ab) WHERE a IN (3, 1) AND b > 5 ORDER BY id;
SELECT COUNT(*) FROM r FORCE INDEX (ab) WHERE a IN (3, 1, 3) AND b > 5;
BEGIN;
INSERT INTO r VALUES (5, 2, 99);
SELECT id, a FROM r FORCE INDEX (ab) WHERE a IN (3, 1, 2) AND b > 5 ORDER BY a, b LIMIT 2;
UPDATE r SET b = b + 1 WHERE a IN (3, 1) AND b > 5;
DELETE FROM r WHERE a IN (2, 1) AND b >= 11;
SELECT * FROM r ORDER BY id;
ROLLBACK;
----
OK, 0 rows affected
OK, 4 rows affected
1
3
2
OK, 0 rows affected
OK, 1 rows affected
1	1
2	2
OK, 2 rows affected
OK, 3 rows affected
3	3	31
4	3	1
OK, 0 rows affected

sql
CREATE TABLE i (id INT PRIMARY KEY, a INT, b INT, KEY (a, id));
INSERT INTO i VALUES (1, 7, 10), (2, 7, 20), (3, 8, 30);
SELECT b FROM i FORCE INDEX (a) WHERE a = 7 ORDER BY b;
SELECT id FROM i FORCE INDEX (a) WHERE a = 7 AND id > 1;
CREATE TABLE s (id VARCHAR(9) COLLATE utf8mb4_general_ci, j INT, a INT, b INT, PRIMARY KEY (id, j), KEY (a, id), UNIQUE KEY (j, a));
INSERT INTO s VALUES ('x', 1, 1, 2), ('X', 2, 1, 3);
SELECT id, b FROM s FORCE INDEX (a) WHERE a = 1 ORDER BY b;
SELECT id, b FROM s FORCE INDEX (j) WHERE j = 2 AND a = 1;
----
OK, 0 rows affected
OK, 3 rows affected
10
20
2
OK, 0 rows affected
OK, 2 rows affected
x	2
X	3
X	3

# Conditions on strings that an index decides by itself: the table gives the same.
sql
CREATE TABLE w (id INT PRIMARY KEY, ci VARCHAR(9) COLLATE utf8mb4_general_ci, b VARCHAR(9), n INT, KEY ci (ci, n), KEY b (b));
INSERT INTO w VALUES (1, 'Open', 'open', 1), (2, 'open ', 'open ', 2), (3, 'OPEN', 'Open', 3), (4, NULL, NULL, 4), (5, 'shut', 'shut', 5), (6, 'op', 'op', 6);
SELECT GROUP_CONCAT(id ORDER BY id) FROM w FORCE INDEX (ci) WHERE ci = 'open';
SELECT GROUP_CONCAT(id ORDER BY id) FROM w IGNORE INDEX (ci) WHERE ci = 'open';
SELECT GROUP_CONCAT(id ORDER BY id) FROM w FORCE INDEX (ci) WHERE ci = 'open' AND n > 1;
SELECT GROUP_CONCAT(id ORDER BY id) FROM w FORCE INDEX (b) WHERE b = 'open';
SELECT GROUP_CONCAT(id ORDER BY id) FROM w IGNORE INDEX (b) WHERE b = 'open';
SELECT GROUP_CONCAT(id ORDER BY id) FROM w FORCE INDEX (b) WHERE b LIKE 'open';
SELECT GROUP_CONCAT(id ORDER BY id) FROM w FORCE INDEX (b) WHERE b IN ('shut', 'op  ') OR b IS NULL;
SELECT COUNT(*) FROM w FORCE INDEX (b) WHERE b > 'op' AND b <= 'shut';
SELECT COUNT(*) FROM w IGNORE INDEX (b) WHERE b > 'op' AND b <= 'shut';
BEGIN;
UPDATE w SET b = 'open' WHERE b = 'shut';
SELECT GROUP_CONCAT(id ORDER BY id) FROM w FORCE INDEX (b) WHERE b = 'open';
SELECT id FROM w FORCE INDEX (b) WHERE b = 'Open' FOR UPDATE;
ROLLBACK;
SELECT v.id FROM w x JOIN w v FORCE INDEX (b) ON v.b = x.ci WHERE x.id = 2 ORDER BY v.id;
----
OK, 0 rows affected
OK, 6 rows affected
1,2,3
1,2,3
2,3
1,2
1,2
1
4,5,6
3
3
OK, 0 rows affected
OK, 1 rows affected
1,2,5
3
OK, 0 rows affected
1
2

# Strings that are read from an index alone: with their case, accents and spaces, as the table has them.
sql
CREATE TABLE covered (id INT PRIMARY KEY, ci VARCHAR(9) COLLATE utf8mb4_general_ci, b VARCHAR(9), c CHAR(9), e ENUM('y', 'x'), l VARCHAR(9) CHARACTER SET latin2 COLLATE latin2_bin,
  KEY ci (ci, b), KEY b (b, c), KEY e (e, l));
INSERT INTO covered VALUES (1, 'Ab', 'x  ', 'c ', 'x', 'ěš '), (2, 'áB ', 'x', '', 'y', ''), (3, '😀', '', NULL, NULL, 'Ž'), (4, 'ab', ' ', ' d', 'x', NULL);
SELECT HEX(ci), HEX(b) FROM covered FORCE INDEX (ci) WHERE ci >= '' ORDER BY ci, b;
SELECT HEX(b), HEX(c) FROM covered FORCE INDEX (b) WHERE b >= '' ORDER BY b, c;
SELECT e, HEX(l) FROM covered FORCE INDEX (e) WHERE e = 'x' OR e IS NULL ORDER BY id;
UPDATE covered SET ci = 'AB', b = 'x ' WHERE id = 1;
SELECT HEX(ci), HEX(b) FROM covered FORCE INDEX (ci) WHERE ci = 'ab' ORDER BY id;
----
OK, 0 rows affected
OK, 4 rows affected
6162	20
4162	782020
C3A14220	78
F09F9880	
	\N
20	2064
78	
782020	63
x	ECB920
\N	AE
x	\N
OK, 1 rows affected
4142	7820
C3A14220	78
6162	20

# A key part stays descending when its column changes.
sql
CREATE TABLE descending (id INT PRIMARY KEY, a INT, KEY k (a DESC));
ALTER TABLE descending MODIFY a BIGINT;
SELECT collation FROM information_schema.statistics WHERE table_schema = DATABASE() AND table_name = 'descending' AND index_name = 'k';
----
OK, 0 rows affected
OK, 0 rows affected
D
