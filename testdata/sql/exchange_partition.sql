# EXCHANGE PARTITION with tables that were created by the same definition.

sql
CREATE TABLE p (id INT, v VARCHAR(10), KEY (v)) PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN MAXVALUE);
INSERT INTO p VALUES (1, 'x'), (2, 'y'), (11, 'z');
CREATE TABLE o (id INT, v VARCHAR(10), KEY (v));
ALTER TABLE p EXCHANGE PARTITION a WITH TABLE o;
INSERT INTO o VALUES (3, 'w');
INSERT INTO p VALUES (4, 'u');
SELECT * FROM o ORDER BY id;
SELECT id FROM o WHERE v = 'y';
SELECT * FROM p ORDER BY id;
----
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
1	x
2	y
3	w
2
4	u
11	z

sql
CREATE TABLE q (id INT PRIMARY KEY, v INT) PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN MAXVALUE);
INSERT INTO q VALUES (1, 2);
ALTER TABLE q ADD w VARCHAR(5) DEFAULT 'new' AFTER id, ADD KEY (w), ALGORITHM = COPY;
CREATE TABLE r (id INT PRIMARY KEY, w VARCHAR(5) DEFAULT 'new', v INT, KEY (w));
ALTER TABLE q EXCHANGE PARTITION a WITH TABLE r;
SELECT * FROM r;
SELECT id FROM r WHERE w = 'new';
INSERT INTO r VALUES (5, 'a', 6);
ALTER TABLE r ADD x INT DEFAULT 7, DROP v;
SELECT * FROM r ORDER BY id;
SELECT COUNT(*) FROM q;
INSERT INTO q VALUES (2, 'b', 3);
SELECT * FROM q;
CREATE TABLE s (id INT PRIMARY KEY, w VARCHAR(5) DEFAULT 'new', v BIGINT, KEY (w));
ALTER TABLE q EXCHANGE PARTITION a WITH TABLE s;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
1	new	2
1
OK, 1 rows affected
OK, 0 rows affected
1	new	7
5	a	7
0
OK, 1 rows affected
2	b	3
OK, 0 rows affected
ERROR 1736

# A FULLTEXT index is a difference too: it would have no entries for the partition's rows.
sql
CREATE TABLE texts (id INT PRIMARY KEY, body TEXT) PARTITION BY HASH (id) PARTITIONS 2;
CREATE TABLE searched (id INT PRIMARY KEY, body TEXT, FULLTEXT (body));
ALTER TABLE texts EXCHANGE PARTITION p0 WITH TABLE searched;
----
OK, 0 rows affected
OK, 0 rows affected
ERROR 1736

# Rows outside the bounds of their partition are sorted like any others.
sql
CREATE TABLE ranged (id INT PRIMARY KEY) PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN (20));
CREATE TABLE misplaced (id INT PRIMARY KEY);
INSERT INTO ranged VALUES (5), (6);
INSERT INTO misplaced VALUES (1), (2);
ALTER TABLE ranged EXCHANGE PARTITION b WITH TABLE misplaced WITHOUT VALIDATION;
SELECT id FROM ranged ORDER BY id LIMIT 3;
SELECT MIN(id), MAX(id) FROM ranged;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 0 rows affected
1
2
5
1	6
