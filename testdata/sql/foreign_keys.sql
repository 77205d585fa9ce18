# Rows need their parents, and parents their rows.
sql
CREATE TABLE p (id INT PRIMARY KEY, u VARCHAR(10), UNIQUE KEY (u));
CREATE TABLE c (id INT PRIMARY KEY, pid INT, pu VARCHAR(10), FOREIGN KEY (pid) REFERENCES p (id), FOREIGN KEY (pu) REFERENCES p (u) ON DELETE SET NULL ON UPDATE CASCADE);
INSERT INTO c VALUES (1, 1, NULL);
INSERT INTO p VALUES (1, 'a'), (2, 'b'), (3, 'c');
INSERT INTO c VALUES (1, 1, 'a'), (2, NULL, 'b'), (3, NULL, 'c');
INSERT INTO c VALUES (4, 1, 'x');
UPDATE c SET pid = 9 WHERE id = 1;
DELETE FROM p WHERE id = 1;
UPDATE p SET id = 9 WHERE id = 1;
UPDATE p SET u = 'z' WHERE id = 1;
DELETE FROM p WHERE id = 2;
SELECT * FROM c ORDER BY id
----
OK, 0 rows affected
OK, 0 rows affected
ERROR 1452
OK, 3 rows affected
OK, 3 rows affected
ERROR 1452
ERROR 1452
ERROR 1451
ERROR 1451
OK, 1 rows affected
OK, 1 rows affected
1	1	z
2	\N	\N
3	\N	c

# IGNORE leaves out what is refused. Affected rows are the statement's own.
sql
INSERT IGNORE INTO c VALUES (5, 3, NULL), (6, 7, NULL), (7, NULL, 'q');
UPDATE IGNORE c SET pid = id;
DELETE IGNORE FROM p;
SELECT * FROM c ORDER BY id;
SELECT * FROM p ORDER BY id
----
OK, 1 rows affected
OK, 1 rows affected
OK, 0 rows affected
1	1	z
2	\N	\N
3	3	c
5	3	\N
1	z
3	c

# REPLACE deletes, and children go with their parent.
sql
CREATE TABLE g (id INT PRIMARY KEY, pid INT, FOREIGN KEY (pid) REFERENCES g (id) ON DELETE CASCADE);
CREATE TABLE l (id INT PRIMARY KEY, gid INT, FOREIGN KEY (gid) REFERENCES g (id) ON DELETE CASCADE);
INSERT INTO g VALUES (1, NULL), (2, 1), (3, 2);
INSERT INTO l VALUES (1, 1), (2, 2), (3, 3);
REPLACE INTO g VALUES (2, 1);
SELECT * FROM g ORDER BY id;
SELECT * FROM l ORDER BY id;
INSERT INTO g VALUES (2, 1) ON DUPLICATE KEY UPDATE id = 5;
DELETE FROM g;
SELECT COUNT(*) FROM l
----
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 3 rows affected
OK, 2 rows affected
1	\N
2	1
1	1
OK, 2 rows affected
OK, 1 rows affected
0

# Rows that refer to themselves, and to each other.
sql
CREATE TABLE s (id INT PRIMARY KEY, pid INT, FOREIGN KEY (pid) REFERENCES s (id));
INSERT INTO s VALUES (1, 2), (2, 1);
INSERT INTO s VALUES (1, 1), (2, 1), (3, 2);
DELETE FROM s WHERE id = 1;
DELETE FROM s ORDER BY id;
DELETE FROM s WHERE id > 1 ORDER BY id DESC;
UPDATE s SET id = 4, pid = 4;
SELECT * FROM s
----
OK, 0 rows affected
ERROR 1452
OK, 3 rows affected
ERROR 1451
ERROR 1451
OK, 2 rows affected
ERROR 1451
1	1

# A cascade has 15 steps at most.
sql
CREATE TABLE d (id INT PRIMARY KEY, pid INT, FOREIGN KEY (pid) REFERENCES d (id) ON DELETE CASCADE);
INSERT INTO d VALUES (1, NULL), (2, 1), (3, 2), (4, 3), (5, 4), (6, 5), (7, 6), (8, 7), (9, 8), (10, 9), (11, 10), (12, 11), (13, 12), (14, 13), (15, 14);
DELETE FROM d WHERE id = 1;
SELECT COUNT(*) FROM d
----
OK, 0 rows affected
OK, 15 rows affected
OK, 1 rows affected
0

# Composite keys with a NULL refer to nothing.
sql
CREATE TABLE cp (a INT, b INT, PRIMARY KEY (a, b));
CREATE TABLE cc (id INT PRIMARY KEY, a INT, b INT, FOREIGN KEY (a, b) REFERENCES cp (a, b) ON UPDATE CASCADE ON DELETE SET NULL);
INSERT INTO cp VALUES (1, 1), (1, 2);
INSERT INTO cc VALUES (1, 1, 1), (2, 1, NULL), (3, NULL, 9), (4, 1, 2);
INSERT INTO cc VALUES (5, 1, 3);
UPDATE cp SET b = b + 10 ORDER BY b DESC;
DELETE FROM cp WHERE b = 11;
SELECT * FROM cc ORDER BY id
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 4 rows affected
ERROR 1452
OK, 2 rows affected
OK, 1 rows affected
1	\N	\N
2	1	\N
3	\N	9
4	1	12

# Rows that are there are checked when a key is added, unless foreign_key_checks is off. Later statements obey it in any case.
sql
CREATE TABLE late (id INT PRIMARY KEY, pid INT);
INSERT INTO late VALUES (1, 3), (2, 99);
ALTER TABLE late ADD CONSTRAINT late_p FOREIGN KEY (pid) REFERENCES p (id);
SET foreign_key_checks = 0;
ALTER TABLE late ADD CONSTRAINT late_p FOREIGN KEY (pid) REFERENCES p (id);
INSERT INTO late VALUES (3, 98);
SET foreign_key_checks = 1;
INSERT INTO late VALUES (4, 98);
DELETE FROM late WHERE pid > 90;
ALTER TABLE late DROP FOREIGN KEY late_p;
INSERT INTO late VALUES (4, 98)
----
OK, 0 rows affected
OK, 2 rows affected
ERROR 1452
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
ERROR 1452
OK, 2 rows affected
OK, 0 rows affected
OK, 1 rows affected

sql
SELECT constraint_name, column_name, ordinal_position, position_in_unique_constraint, referenced_table_name, referenced_column_name
  FROM information_schema.key_column_usage WHERE table_schema = DATABASE() AND referenced_table_name IS NOT NULL
ORDER BY HEX(constraint_name), 3;
SELECT constraint_name, unique_constraint_name, table_name, referenced_table_name
  FROM information_schema.referential_constraints WHERE constraint_schema = DATABASE() ORDER BY HEX(constraint_name);
SELECT table_name, constraint_name FROM information_schema.table_constraints
  WHERE constraint_schema = DATABASE() AND constraint_type = 'FOREIGN KEY' ORDER BY 1, 2
----
c_ibfk_1	pid	1	1	p	id
c_ibfk_2	pu	1	1	p	u
cc_ibfk_1	a	1	1	cp	a
cc_ibfk_1	b	2	2	cp	b
d_ibfk_1	pid	1	1	d	id
g_ibfk_1	pid	1	1	g	id
l_ibfk_1	gid	1	1	g	id
s_ibfk_1	pid	1	1	s	id
c_ibfk_1	PRIMARY	c	p
c_ibfk_2	u	c	p
cc_ibfk_1	PRIMARY	cc	cp
d_ibfk_1	PRIMARY	d	d
g_ibfk_1	PRIMARY	g	g
l_ibfk_1	PRIMARY	l	g
s_ibfk_1	PRIMARY	s	s
c	c_ibfk_1
c	c_ibfk_2
cc	cc_ibfk_1
d	d_ibfk_1
g	g_ibfk_1
l	l_ibfk_1
s	s_ibfk_1

# A transaction sees its own rows as parents and children.
sql
BEGIN;
INSERT INTO p VALUES (50, 'new');
INSERT INTO c VALUES (50, 50, 'new');
DELETE FROM p WHERE id = 50;
DELETE FROM c WHERE id = 50;
DELETE FROM p WHERE id = 50;
INSERT INTO c VALUES (50, 50, NULL);
COMMIT;
SELECT COUNT(*) FROM c WHERE id = 50
----
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
ERROR 1451
OK, 1 rows affected
OK, 1 rows affected
ERROR 1452
OK, 0 rows affected
0

# A change of the unique key that stands in for the primary key checks all foreign keys of the row, and so notices an orphan.
sql
CREATE TABLE keeper (id INT PRIMARY KEY);
CREATE TABLE stray (id INT NOT NULL, code INT, keeper INT, UNIQUE (code), UNIQUE (id),
  FOREIGN KEY (keeper) REFERENCES keeper (id));
SET foreign_key_checks = 0;
INSERT INTO stray VALUES (1, 1, 7);
SET foreign_key_checks = 1;
UPDATE stray SET code = 2;
UPDATE stray SET id = 2;
UPDATE IGNORE stray SET id = 2;
INSERT INTO keeper VALUES (7);
UPDATE stray SET id = 3;
SELECT * FROM stray
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected
ERROR 1452
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
3	2	7
