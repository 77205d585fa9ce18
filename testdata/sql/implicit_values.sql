# A new BINARY column is padded in existing rows.

sql
CREATE TABLE b (id INT);
INSERT INTO b VALUES (1);
ALTER TABLE b ADD x BINARY(2) NOT NULL, ADD y VARBINARY(2) NOT NULL, ADD z BINARY(3) DEFAULT 'a';
SELECT HEX(x), HEX(y), HEX(z) FROM b WHERE x = x'0000';
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
0000		610000

# Updates of an AUTO_INCREMENT column advance the counter.

sql
CREATE TABLE a (id INT AUTO_INCREMENT PRIMARY KEY, u INT);
INSERT INTO a (u) VALUES (1), (2);
UPDATE a SET id = 3 WHERE u = 2;
INSERT INTO a (u) VALUES (3);
INSERT INTO a VALUES (1, 0) ON DUPLICATE KEY UPDATE id = 100;
UPDATE a SET id = -5 WHERE u = 2;
INSERT INTO a (u) VALUES (4);
SELECT * FROM a ORDER BY id;
----
OK, 0 rows affected
OK, 2 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 2 rows affected
OK, 1 rows affected
OK, 1 rows affected
-5	2
4	3
100	1
101	4

# DEFAULT(column) in the expressions of an INSERT.

sql
CREATE TABLE e (id INT PRIMARY KEY, a INT DEFAULT 5, b INT DEFAULT 7, n INT NOT NULL);
INSERT INTO e VALUES (1, 1, 1, 1), (2, 1, 1, 1), (3, DEFAULT(a) + 1, 1, 1);
INSERT INTO e (id, n) VALUES (1, 1) ON DUPLICATE KEY UPDATE a = DEFAULT(a), b = DEFAULT(e.a) + DEFAULT(b);
INSERT INTO e (id, n) SELECT 2, 1 ON DUPLICATE KEY UPDATE a = DEFAULT(b);
INSERT INTO e (id, n) VALUES (1, 1) ON DUPLICATE KEY UPDATE a = DEFAULT(n);
INSERT INTO e (id, n) VALUES (1, 1) ON DUPLICATE KEY UPDATE a = DEFAULT(unknown);
SELECT * FROM e ORDER BY id;
----
OK, 0 rows affected
OK, 3 rows affected
OK, 2 rows affected
OK, 2 rows affected
ERROR 1364
ERROR 1054
1	5	12	1
2	7	1	1
3	6	1	1

# In VALUES, a column that has no value yet reads as its default, and the AUTO_INCREMENT column as 0.
sql
CREATE TABLE unset (id INT AUTO_INCREMENT PRIMARY KEY, x INT, y INT NOT NULL DEFAULT 7, z INT DEFAULT 8);
INSERT INTO unset (x) VALUES (id), (id + 1);
INSERT INTO unset (id, x) VALUES (NULL, id), (10, id);
INSERT INTO unset (x, y, id) VALUES (y + id, y + 1, 20);
INSERT INTO unset (z, x, id) VALUES (NULL, z, 21);
SELECT * FROM unset ORDER BY id
----
OK, 0 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 1 rows affected
OK, 1 rows affected
1	0	7	8
2	1	7	8
3	0	7	8
10	10	7	8
20	7	8	8
21	\N	7	\N

# An update sets an AUTO_INCREMENT column to 0 for DEFAULT, also in its partition and its indexes.
sql
CREATE TABLE zero (id BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY, v INT) PARTITION BY KEY (id) PARTITIONS 3;
INSERT INTO zero VALUES (1, 1), (374, 2);
UPDATE zero SET id = DEFAULT, v = id + 5 WHERE id = 1;
SELECT * FROM zero WHERE id = 0;
INSERT INTO zero VALUES (374, 3) ON DUPLICATE KEY UPDATE id = DEFAULT;
CREATE TABLE zero_key (v INT PRIMARY KEY, id INT NOT NULL AUTO_INCREMENT, UNIQUE (id));
INSERT INTO zero_key (v) VALUES (1), (2);
INSERT INTO zero_key (v) VALUES (1) ON DUPLICATE KEY UPDATE id = DEFAULT;
UPDATE zero_key SET id = DEFAULT WHERE v = 2;
SELECT * FROM zero_key WHERE id = 0
----
OK, 0 rows affected
OK, 2 rows affected
OK, 1 rows affected
0	5
ERROR 1062
OK, 0 rows affected
OK, 2 rows affected
OK, 2 rows affected
ERROR 1062
1	0
