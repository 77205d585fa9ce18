# The clauses of an ALTER TABLE take effect together. Those that drop or change something use the old names.
sql
CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, c INT, UNIQUE KEY ua (a), KEY kbc (b, c));
INSERT INTO t VALUES (1, 10, 20, 30), (2, 11, 21, 31);
ALTER TABLE t RENAME COLUMN a TO b, RENAME COLUMN b TO a, RENAME INDEX ua TO kbc, RENAME INDEX kbc TO ua;
ALTER TABLE t CHANGE a b BIGINT, CHANGE b c INT AFTER a, CHANGE c a INT;
ALTER TABLE t ADD x INT DEFAULT 1 AFTER y, RENAME COLUMN id TO y;
SELECT y, a, b, c FROM t ORDER BY y;
SELECT * FROM t ORDER BY y;
SELECT index_name, non_unique, column_name, sub_part FROM information_schema.statistics WHERE table_schema = DATABASE() AND table_name = 't'
  ORDER BY LOWER(index_name), seq_in_index;
ALTER TABLE t CHANGE a b INT, MODIFY b BIGINT;
ALTER TABLE t RENAME INDEX ua TO kbc;
ALTER TABLE t ADD p INT AFTER q, ADD q INT;
ALTER TABLE t DROP y, DROP x, DROP a, DROP b, DROP c;
ALTER TABLE t DROP y, DROP x, DROP a, DROP b, DROP c, ADD z INT DEFAULT 4;
SELECT * FROM t
----
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
1	30	20	10
2	31	21	11
1	1	20	30	10
2	1	21	31	11
kbc	0	c	\N
PRIMARY	0	y	\N
ua	1	b	\N
ua	1	a	\N
ERROR 1060
ERROR 1061
ERROR 1054
ERROR 1090
OK, 0 rows affected
4
4

# A column that is added under the name of a dropped one takes its place in indexes.
sql
CREATE TABLE r (id INT PRIMARY KEY, a INT, b INT, c INT, UNIQUE KEY ua (a), UNIQUE KEY ubc (b, c));
INSERT INTO r VALUES (1, 10, 20, 30), (2, 11, 21, 31);
ALTER TABLE r DROP a, ADD a INT NOT NULL;
ALTER TABLE r ADD a INT, DROP a, DROP b, ADD b INT DEFAULT 7 FIRST;
INSERT INTO r (id, a, c) VALUES (3, 10, 32);
INSERT INTO r (id, a, c) VALUES (4, 10, 33);
INSERT INTO r (id, a, c) VALUES (4, 11, 30);
SELECT id FROM r FORCE INDEX (ubc) WHERE b = 7 ORDER BY c;
ALTER TABLE r DROP id, ADD id INT;
ALTER TABLE r DROP id, ADD id INT NULL;
ALTER TABLE r CHANGE id old_id INT, ADD id INT AUTO_INCREMENT FIRST;
ALTER TABLE r DROP a, RENAME COLUMN old_id TO a, RENAME INDEX ubc TO ua;
SELECT * FROM r ORDER BY id;
SELECT index_name, non_unique, column_name, sub_part FROM information_schema.statistics WHERE table_schema = DATABASE() AND table_name = 'r'
  ORDER BY LOWER(index_name), seq_in_index
----
OK, 0 rows affected
OK, 2 rows affected
ERROR 1062
OK, 0 rows affected
OK, 1 rows affected
ERROR 1062
ERROR 1062
1
2
3
ERROR 1062
ERROR 1171
OK, 0 rows affected
OK, 0 rows affected
1	7	1	30
2	7	2	31
3	7	3	32
PRIMARY	0	id	\N
ua	0	b	\N
ua	0	c	\N

# FULLTEXT indexes follow their columns too.
sql
CREATE TABLE f (id INT PRIMARY KEY, a VARCHAR(20), b VARCHAR(20), c VARCHAR(20), FULLTEXT words (b, c), KEY ka (a));
INSERT INTO f VALUES (1, 'apple', 'banana', 'cherry');
ALTER TABLE f ADD x INT FIRST;
SELECT id FROM f WHERE MATCH (b, c) AGAINST ('cherry' IN BOOLEAN MODE);
ALTER TABLE f DROP c, DROP a, ADD a TEXT;
SELECT id FROM f WHERE MATCH (b) AGAINST ('+banana -cherry' IN BOOLEAN MODE);
SELECT index_name, non_unique, column_name, sub_part FROM information_schema.statistics WHERE table_schema = DATABASE() AND table_name = 'f'
  ORDER BY LOWER(index_name), seq_in_index
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
1
OK, 0 rows affected
1
ka	1	a	20
PRIMARY	0	id	\N
words	1	b	\N

# A column can go together with what depends on it. An expression that stays keeps its columns, and their names.
sql
CREATE TABLE p (id INT PRIMARY KEY);
CREATE TABLE d (id INT PRIMARY KEY, a INT, b INT, e INT, p INT, g INT AS (e * 2) STORED, KEY ke ((e + 1)),
  CONSTRAINT positive CHECK (a > 0), CONSTRAINT less CHECK (a < b), CONSTRAINT parent FOREIGN KEY (p) REFERENCES p (id));
INSERT INTO d (id, a, b, e) VALUES (1, 10, 20, 5);
ALTER TABLE d DROP b, ADD b INT DEFAULT 1;
ALTER TABLE d RENAME COLUMN a TO b, RENAME COLUMN b TO a;
ALTER TABLE d DROP e, ADD e INT, DROP INDEX ke;
ALTER TABLE d DROP e, ADD e INT, DROP g;
ALTER TABLE d DROP p, ADD p INT;
ALTER TABLE d DROP a, DROP p, DROP CHECK positive, DROP CONSTRAINT less, DROP CONSTRAINT parent;
ALTER TABLE d CHANGE b e INT, CHANGE e b INT, MODIFY g INT AS (e * 2) STORED, DROP INDEX ke;
SELECT id, b, e, g FROM d;
ALTER TABLE d DROP e, ADD e INT DEFAULT 7, MODIFY g INT AS (e * 2) STORED, ADD CHECK (b > 0), ADD CHECK (e > 0);
ALTER TABLE d ADD CHECK (b > 1), DROP CHECK d_chk_1;
SELECT id, b, e, g FROM d;
SELECT constraint_name FROM information_schema.check_constraints WHERE constraint_schema = DATABASE() ORDER BY 1
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
ERROR 3959
ERROR 3959
ERROR 3108
ERROR 3837
ERROR 1828
OK, 0 rows affected
OK, 0 rows affected
1	5	20	40
OK, 0 rows affected
OK, 0 rows affected
1	5	7	14
d_chk_2
d_chk_3

# A new foreign key to its own table uses the new names.
sql
CREATE TABLE s (id INT PRIMARY KEY, up INT);
ALTER TABLE s CHANGE id up INT, CHANGE up id INT, ADD FOREIGN KEY (id) REFERENCES s (up);
INSERT INTO s VALUES (1, NULL), (2, 1);
INSERT INTO s VALUES (3, 4)
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
ERROR 1452

# MySQL rejects clauses that refer to the results of earlier ones, and a second definition of an index that has lost its columns.
ours
CREATE TABLE o (id INT PRIMARY KEY, a INT, b INT, KEY ka (a));
INSERT INTO o VALUES (1, 10, 20);
ALTER TABLE o RENAME COLUMN a TO tmp, RENAME COLUMN b TO a, RENAME COLUMN tmp TO b, RENAME INDEX ka TO k, RENAME INDEX k TO kb;
ALTER TABLE o ADD x INT UNIQUE AFTER id, RENAME INDEX x TO uy, CHANGE x y BIGINT, ALTER y SET DEFAULT 5, CHANGE id n INT;
ALTER TABLE o DROP n, ADD n INT AUTO_INCREMENT PRIMARY KEY;
SELECT * FROM o;
SELECT index_name, non_unique, column_name, sub_part FROM information_schema.statistics WHERE table_schema = DATABASE() AND table_name = 'o'
  ORDER BY LOWER(index_name), seq_in_index
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
5	10	20	1
kb	1	b	\N
PRIMARY	0	n	\N
uy	0	y	\N
