# RENAME TABLE is one change, whatever stands in it
sql
CREATE TABLE a (x INT);
CREATE TABLE b (x INT);
INSERT INTO a VALUES (1);
INSERT INTO b VALUES (2);
RENAME TABLE a TO c, b TO a, c TO b;
SELECT * FROM a;
SELECT * FROM b;
RENAME TABLE a TO c, nothing TO a;
RENAME TABLE a TO c, b TO c;
SELECT * FROM a;
DROP TABLE a, nothing;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 0 rows affected
2
1
ERROR 1146
ERROR 1050
2
ERROR 1051

# literals of all kinds as defaults
sql
CREATE TABLE d (a INT DEFAULT 0x41, b CHAR(5) DEFAULT 0x4142, c VARBINARY(5) DEFAULT x'00ff', d BIT(8) DEFAULT b'101', e DECIMAL(5,2) DEFAULT 1.239,
  f INT DEFAULT 1.5, g YEAR DEFAULT 70, h TIME DEFAULT 10, i DATE DEFAULT 20240229, j VARCHAR(9) DEFAULT 1.50, k ENUM('a\\b','it''s') DEFAULT 'it''s',
  l VARCHAR(9) DEFAULT 'C:\\x\n', m BIT(8) DEFAULT 'A', n DOUBLE DEFAULT 1e20, o SET('x','y') DEFAULT 'y,x', p BINARY(3) DEFAULT 'a');
INSERT INTO d () VALUES ();
SELECT a, b, HEX(c), d + 0, e, f, g, h, i, j, k, HEX(l), m + 0, n, o, HEX(p) FROM d;
CREATE TABLE e (a INT DEFAULT 'x');
CREATE TABLE e (a TINYINT DEFAULT 300);
CREATE TABLE e (a INT UNSIGNED DEFAULT -1);
CREATE TABLE e (a VARCHAR(2) DEFAULT 'abc');
CREATE TABLE e (a ENUM('x','y') DEFAULT 2);
CREATE TABLE e (a BIT(4) DEFAULT 'a');
----
OK, 0 rows affected
OK, 1 rows affected
65	AB	00FF	5	1.24	2	1970	00:00:10	2024-02-29	1.50	it's	433A5C780A	65	1e+20	x,y	610000
ERROR 1067
ERROR 1067
ERROR 1067
ERROR 1067
ERROR 1067
ERROR 1067

# a view keeps the columns and names that it was made with
sql
CREATE TABLE t (id INT, a INT);
CREATE TABLE u (id INT, b INT);
INSERT INTO t VALUES (1, 10), (2, 20);
INSERT INTO u VALUES (1, 100), (3, 300);
CREATE VIEW v1 AS SELECT * FROM t JOIN u USING (id);
CREATE VIEW v2 AS SELECT t.*, x.* FROM t LEFT JOIN (SELECT id AS i2, b+1 FROM u) x ON x.i2 = t.id;
CREATE VIEW v3 AS SELECT id+1, a*2 AS d, 'x', CONCAT(a, 'y\\z') FROM t WHERE a > 10;
CREATE VIEW v4 AS WITH t AS (SELECT id FROM script.u) SELECT * FROM t;
CREATE VIEW v5 AS SELECT id, id FROM t;
CREATE VIEW v6 AS SELECT * FROM t JOIN u ON t.id = u.id;
CREATE OR REPLACE VIEW v7 AS SELECT (a), script.t.id FROM script.t WHERE script.t.a = 10;
ALTER TABLE t ADD COLUMN z INT DEFAULT 5;
ALTER TABLE u ADD COLUMN q INT FIRST;
SELECT * FROM v1;
SELECT * FROM v2 ORDER BY id;
SELECT * FROM v3;
SELECT `id+1` FROM v3;
SELECT * FROM v4 ORDER BY id;
SELECT * FROM v7;
SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = 'script' AND table_name LIKE 'v%' ORDER BY table_name, ordinal_position;
RENAME TABLE v1 TO w1;
SELECT * FROM w1;
DROP VIEW v2, v3
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
ERROR 1060
ERROR 1060
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
1	10	100
1	10	1	101
2	20	\N	\N
3	40	x	20y\z
3
1
3
10	1
v1	id
v1	a
v1	b
v2	id
v2	a
v2	i2
v2	b+1
v3	id+1
v3	d
v3	x
v3	CONCAT(a, 'y\\z')
v4	id
v7	a
v7	id
OK, 0 rows affected
1	10	100
OK, 0 rows affected

ours
CREATE EVENT unmoved ON SCHEDULE EVERY 1 DAY DISABLE DO SELECT 1;
ALTER EVENT unmoved RENAME TO mysql.moved;
DROP EVENT unmoved;
----
OK, 0 rows affected
ERROR 1235
OK, 0 rows affected
