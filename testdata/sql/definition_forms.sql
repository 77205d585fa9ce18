# A default in parentheses is an expression, whose value is assigned to the column.
sql
SET timestamp = 1700000000.25, time_zone = '+00:00';
CREATE TABLE n (a DATETIME(6) DEFAULT (NOW()), b DATETIME DEFAULT (NOW(6)), c DATETIME DEFAULT (NOW()),
  d TIMESTAMP(3) DEFAULT (CURRENT_TIMESTAMP), e VARCHAR(30) DEFAULT (LOCALTIME), f BIGINT DEFAULT (NOW()), g DATETIME(3) DEFAULT NOW(3));
INSERT INTO n VALUES ();
ALTER TABLE n ADD h DATETIME(2) DEFAULT (NOW()), ALTER g SET DEFAULT (NOW(1));
SELECT * FROM n;
SELECT column_default FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name = 'n' ORDER BY ordinal_position;
CREATE TABLE bare (a DATETIME(6) DEFAULT NOW());
CREATE TABLE m (a SET('r', 'w') DEFAULT (0), b SET('r', 'w') DEFAULT (3), c ENUM('2', '1') DEFAULT (1), d ENUM('2', '1') DEFAULT 1,
  e ENUM('x', 'y') DEFAULT ('2'), f ENUM('x', 'y') DEFAULT (3), g INT DEFAULT (-'5'), visible INT, h INT AS (g - visible - 1));
INSERT INTO m VALUES ();
INSERT INTO m (f, visible) VALUES ('x', 2);
ALTER TABLE m ADD i ENUM('2', '1') DEFAULT (1);
SELECT a + 0, b, c, d, e, g, h, i FROM m;
ALTER TABLE m ALTER a SET DEFAULT (1);
CREATE TABLE bare (a SET('r', 'w') DEFAULT 0)
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
2023-11-14 22:13:20.000000	2023-11-14 22:13:20	2023-11-14 22:13:20	2023-11-14 22:13:20.000	2023-11-14 22:13:20	20231114221320	2023-11-14 22:13:20.250	2023-11-14 22:13:20.00
now()
now(6)
now()
now()
now()
now()
now(1)
now()
ERROR 1067
OK, 0 rows affected
ERROR 1265
OK, 1 rows affected
OK, 0 rows affected
0	r,w	2	1	y	-5	-8	2
ERROR 1067
ERROR 1067

# The name after FOREIGN KEY is that of the index.
sql
CREATE TABLE p (id INT PRIMARY KEY);
CREATE TABLE c (a INT, b INT, d INT, FOREIGN KEY ia (a) REFERENCES p (id), CONSTRAINT cb FOREIGN KEY ib (b) REFERENCES p (id));
ALTER TABLE c ADD FOREIGN KEY ia (d) REFERENCES p (id);
ALTER TABLE c ADD CONSTRAINT FOREIGN KEY `i d` (d) REFERENCES p (id);
ALTER TABLE c DROP FOREIGN KEY ia;
SELECT constraint_name FROM information_schema.referential_constraints WHERE constraint_schema = DATABASE()
  ORDER BY constraint_name = 'cb', 1;
SELECT index_name, non_unique, column_name, sub_part FROM information_schema.statistics WHERE table_schema = DATABASE() AND table_name = 'c'
  ORDER BY LOWER(index_name), seq_in_index
----
OK, 0 rows affected
OK, 0 rows affected
ERROR 1061
OK, 0 rows affected
ERROR 1091
c_ibfk_1
c_ibfk_2
cb
cb	1	b	\N
i d	1	d	\N
ia	1	a	\N

# Forms that TiDB's parser lacks.
sql
INSERT INTO p VALUES (1), (2);
CREATE TABLE u (SELECT id FROM p) UNION (SELECT id + 1 FROM p) ORDER BY id DESC LIMIT 2;
CREATE TABLE IF NOT EXISTS w ((SELECT id FROM p)) EXCEPT SELECT 1;
RENAME TABLES u TO x, w TO u;
CREATE VIEW IF NOT EXISTS v AS SELECT id FROM x;
CREATE VIEW IF NOT EXISTS v AS SELECT 1;
SHOW WARNINGS;
CREATE OR REPLACE VIEW IF NOT EXISTS v AS SELECT 1;
SELECT * FROM v UNION ALL SELECT * FROM u ORDER BY id;
SELECT 7 AS x FROM DUAL HAVING x = 7;
SELECT COUNT(*) AS x FROM DUAL WHERE FALSE HAVING x = 0;
SELECT 7 AS x WHERE TRUE GROUP BY x HAVING x = 8;
SELECT ROW_NUMBER() OVER w WINDOW w AS ();
SELECT (SELECT 7 AS x FROM DUAL HAVING x = id + 6) FROM p ORDER BY id
----
OK, 2 rows affected
OK, 2 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
Note	1050	Table 'v' already exists
ERROR 1064
2
2
3
7
0
no rows
1
7
\N

# SHOW CREATE TABLE keeps the parentheses where they matter.
ours
CREATE TABLE s (a DATETIME(6) DEFAULT (NOW()), b DATETIME DEFAULT (NOW()), c ENUM('2', '1') DEFAULT (1), d INT DEFAULT (1))
  COLLATE utf8mb4_bin;
SHOW CREATE TABLE s
----
OK, 0 rows affected
s	CREATE TABLE `s` (
  `a` datetime(6) DEFAULT (now()),
  `b` datetime DEFAULT (now()),
  `c` enum('2','1') COLLATE utf8mb4_bin DEFAULT (1),
  `d` int DEFAULT '1'
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin

# A statement that names partitions warns if MySQL has other rows in them.
ours
CREATE TABLE k (a INT) PARTITION BY KEY (a) PARTITIONS 2;
SELECT * FROM k PARTITION (p0);
SHOW WARNINGS;
ALTER TABLE k TRUNCATE PARTITION p0;
SHOW WARNINGS;
ALTER TABLE k PARTITION BY HASH (a) PARTITIONS 3;
DELETE FROM k PARTITION (p0);
SHOW WARNINGS
----
OK, 0 rows affected
no rows
Warning	1235	The KEY partitions of table 'k' hold other rows than in MySQL
OK, 0 rows affected
Warning	1235	The KEY partitions of table 'k' hold other rows than in MySQL
OK, 0 rows affected
OK, 0 rows affected
Warning	1235	Rows of table 'k' whose HASH value is NULL are in another partition than in MySQL
