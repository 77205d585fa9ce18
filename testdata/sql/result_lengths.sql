# Only a length that a statement declares cuts a value. The length of a result is an estimate, and large enough for a new column.
sql
CREATE TABLE v (id BIGINT(5), m MEDIUMINT UNSIGNED, s VARCHAR(3), c CHAR(1), b VARBINARY(2), f DOUBLE(255,2));
INSERT INTO v VALUES (1234567890123, 16777215, 'ééé', 'a', 'xy', 1e30);
SELECT CAST(id AS CHAR), CONCAT(id), id + 0.5, m + 0.5, id * 1.5, COALESCE(id, 'x'), LENGTH(CAST(f AS CHAR)), LENGTH(CONCAT(f * f)) > 60 FROM v;
SELECT CAST(REPLACE(s, 'é', 'ab') AS CHAR), CAST(SOUNDEX(c) AS CHAR), CAST(LEFT(s, 18446744073709551615) AS CHAR) FROM v;
SELECT HEX(CONVERT(s USING binary)), HEX(CAST(CONCAT(s, b) AS BINARY)), HEX(COALESCE(s, b)), HEX(IF(id, s, b)) FROM v;
SELECT HEX(x) FROM (SELECT s x FROM v UNION ALL SELECT b FROM v) u ORDER BY 1;
SELECT CAST(s AS CHAR(2)), HEX(CAST(s AS BINARY(3))), HEX(CAST(c AS BINARY(3))), CAST(id AS CHAR(3)) FROM v;
----
OK, 0 rows affected
OK, 1 rows affected
1234567890123	1234567890123	1234567890123.5	16777215.5	1851851835184.5	1234567890123	34	1
ababab	A000	ééé
C3A9C3A9C3A9	C3A9C3A9C3A97879	C3A9C3A9C3A9	C3A9C3A9C3A9
7879
C3A9C3A9C3A9
éé	C3A9C3	610000	123

# MySQL underestimates some of these lengths, and fails.
ours
CREATE TABLE made AS SELECT id, id + 1 n, CONCAT(id) a, REPLACE(s, 'é', 'ab') r, CONCAT(s, b) j, CONVERT(s USING binary) k,
  COALESCE(s, b) l, LEFT(s, 18446744073709551615) p FROM v;
SELECT id, n, a, r, HEX(j), HEX(k), HEX(l), p FROM made;
CREATE TABLE longer AS SELECT SOUNDEX(c) x, QUOTE(NULL) q, CONV(CONCAT('922337203685477580', LENGTH(b) + 6), 10, -2) t, CONCAT(f) u FROM v;
SELECT x, q, LENGTH(t), LENGTH(u) FROM longer;
----
OK, 1 rows affected
1234567890123	1234567890124	1234567890123	ababab	C3A9C3A9C3A97879	C3A9C3A9C3A9	C3A9C3A9C3A9	ééé
OK, 1 rows affected
A000	NULL	65	34

sql
CREATE TABLE note (id INT PRIMARY KEY, topic INT, body VARCHAR(1000), KEY (topic));
INSERT INTO note VALUES (1, 1, REPEAT('a', 900)), (2, 1, REPEAT('b', 900)), (3, 1, REPEAT('c', 900)), (4, 2, 'short');
SET group_concat_max_len = 100000;
SELECT LENGTH(CAST(GROUP_CONCAT(body) AS CHAR)), LENGTH(CONVERT(GROUP_CONCAT(body) USING latin1)), LENGTH(BINARY GROUP_CONCAT(body)),
  LENGTH(GROUP_CONCAT(body) COLLATE utf8mb4_general_ci) FROM note;
SELECT LENGTH(x) FROM (SELECT GROUP_CONCAT(body) x FROM note UNION ALL SELECT 0x41) u ORDER BY 1;
CREATE TABLE large AS SELECT GROUP_CONCAT(body) x FROM note;
SELECT LENGTH(x) FROM large;
SET group_concat_max_len = 512;
CREATE TABLE small AS SELECT GROUP_CONCAT(id) x FROM note;
SET group_concat_max_len = 1024;
CREATE TABLE usual AS SELECT GROUP_CONCAT(id) x, GROUP_CONCAT(BINARY id) y FROM note;
SELECT column_type FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name IN ('large', 'small', 'usual')
  ORDER BY table_name, column_name;
SELECT CHARSET(GROUP_CONCAT(topic ORDER BY id)) FROM note;
----
OK, 0 rows affected
OK, 4 rows affected
OK, 0 rows affected
2708	2708	2708	2708
1
2708
OK, 1 rows affected
2708
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected
mediumtext
varchar(512)
text
blob
utf8mb4

# A strict change fails if a list is cut, but not for the list of a row that it does not change.
sql
CREATE TABLE digest (topic INT, bodies TEXT);
INSERT INTO digest SELECT topic, GROUP_CONCAT(body) FROM note GROUP BY topic;
INSERT INTO digest VALUES (1, (SELECT GROUP_CONCAT(body) FROM note));
CREATE TABLE cut AS SELECT GROUP_CONCAT(body) x FROM note;
INSERT IGNORE INTO digest SELECT topic, GROUP_CONCAT(body) FROM note GROUP BY topic;
UPDATE digest SET bodies = (SELECT GROUP_CONCAT(body, '!') FROM note WHERE note.topic = digest.topic);
UPDATE digest SET bodies = (SELECT GROUP_CONCAT(body, '!') FROM note WHERE note.topic = digest.topic) WHERE LENGTH(bodies) < 10;
UPDATE digest SET bodies = IF(topic = 2, (SELECT GROUP_CONCAT(body, '?') FROM note WHERE note.topic = digest.topic), bodies);
SELECT topic, LENGTH(bodies) FROM digest ORDER BY topic;
----
OK, 0 rows affected
ERROR 1260
ERROR 1260
ERROR 1260
OK, 2 rows affected
ERROR 1260
OK, 1 rows affected
OK, 1 rows affected
1	1024
2	6

# GROUP_CONCAT(DISTINCT ...) is ordered by its arguments.
sql
CREATE TABLE label (post INT, n INT, name VARCHAR(9), e ENUM('z', 'a', 'm'), d DECIMAL(5,1));
INSERT INTO label VALUES (1, 10, 'pear', 'm', 10.5), (1, 9, 'apple', 'a', 9.5), (1, -1, 'fig', 'z', -3), (2, 100, 'fig', 'a', 100),
  (2, 9, 'apple', 'a', NULL), (2, 100, 'fig', 'z', 20);
SELECT post, GROUP_CONCAT(DISTINCT name) FROM label GROUP BY post ORDER BY post;
SELECT GROUP_CONCAT(DISTINCT n) FROM label;
SELECT GROUP_CONCAT(DISTINCT e), GROUP_CONCAT(DISTINCT d), GROUP_CONCAT(DISTINCT e, ':', n SEPARATOR ' '), GROUP_CONCAT(DISTINCT CONCAT(n)),
  GROUP_CONCAT(DISTINCT n ORDER BY n DESC) FROM label;
----
OK, 0 rows affected
OK, 6 rows affected
1	apple,fig,pear
2	apple,fig
-1,9,10,100
z,a,m	-3.0,9.5,10.5,20.0,100.0	z:-1 z:100 a:9 a:100 m:10	-1,10,100,9	100,10,9,-1

# BIT stays BIT in set operations, MIN and MAX.
sql
CREATE TABLE card (id INT PRIMARY KEY, one BIT(1), twelve BIT(12));
INSERT INTO card VALUES (1, 0, 321), (2, 1, 1);
SELECT id, HEX(CONCAT(one)) FROM (SELECT id, one FROM card UNION ALL SELECT 3, NULL) u ORDER BY id;
SELECT HEX(CONCAT(x)), x + 0 FROM (SELECT one x FROM card UNION SELECT twelve FROM card) u ORDER BY x;
SELECT HEX(CONCAT(x)) FROM (SELECT one x FROM card INTERSECT SELECT twelve FROM card) u;
SELECT CONCAT(x) FROM (SELECT one x FROM card UNION SELECT 7) u ORDER BY x;
WITH RECURSIVE r AS (SELECT twelve, id FROM card WHERE id = 1 UNION ALL SELECT twelve, id + 1 FROM r WHERE id < 2) SELECT HEX(CONCAT(twelve)) FROM r;
SELECT HEX(CONCAT(MAX(twelve))), MIN(twelve) + 0 FROM card;
CREATE TABLE twice AS SELECT one a, one b FROM card UNION ALL SELECT one, twelve FROM card;
SELECT column_type FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name = 'twice' ORDER BY column_name;
----
OK, 0 rows affected
OK, 2 rows affected
1	00
2	01
3	\N
0000	0
0001	1
0141	321
0001
0
1
7
0141
0141
0141	1
OK, 4 rows affected
bit(1)
bit(12)

# ZEROFILL pads a column, and not what is computed from it.
sql
CREATE TABLE padded (i INT(5) ZEROFILL, d DECIMAL(6,2) ZEROFILL, w DECIMAL(4,0) ZEROFILL);
INSERT INTO padded VALUES (42, 1.5, 3);
SELECT CONCAT(i), d, w, CONCAT(d), LENGTH(w), d + 0, COALESCE(d) FROM padded;
SELECT CONCAT(MAX(i)), MIN(d), CONCAT(MIN(d)) FROM padded;
SELECT CONCAT(d) FROM (SELECT d FROM padded UNION ALL SELECT d FROM padded) u;
SELECT LPAD(w, 6, ''), RPAD('abc', 2, '') FROM padded;
----
OK, 0 rows affected
OK, 1 rows affected
00042	0001.50	0003	0001.50	4	1.50	1.50
42	1.50	1.50
1.50
1.50
0003	ab

# A list that is too long is no error if the change drops it.
sql
CREATE TABLE part (id INT PRIMARY KEY, g INT, v VARCHAR(600), KEY (g));
INSERT INTO part VALUES (1, 1, 'x'), (2, 2, REPEAT('a', 600)), (3, 2, REPEAT('b', 600));
CREATE TABLE whole (id INT PRIMARY KEY);
INSERT INTO whole VALUES (1), (2);
CREATE TABLE joined (g INT, t TEXT);
INSERT INTO joined SELECT g, GROUP_CONCAT(v) FROM part GROUP BY g ORDER BY g LIMIT 1;
INSERT INTO joined SELECT g, CONCAT(GROUP_CONCAT(v ORDER BY id), '!') FROM part GROUP BY g ORDER BY g LIMIT 1;
INSERT INTO joined SELECT id, (SELECT GROUP_CONCAT(v) FROM part WHERE g = whole.id) FROM whole ORDER BY id LIMIT 1;
INSERT INTO joined SELECT id, (SELECT GROUP_CONCAT(v) FROM part WHERE g = whole.id) FROM whole WHERE id + 0 = 1;
INSERT INTO joined SELECT id, (SELECT GROUP_CONCAT(v) FROM part WHERE g <= whole.id) FROM whole ORDER BY id LIMIT 1;
INSERT INTO joined SELECT id, (SELECT GROUP_CONCAT(v) FROM part WHERE g = whole.id GROUP BY g) FROM whole ORDER BY id LIMIT 1;
INSERT INTO joined SELECT g, GROUP_CONCAT(v) FROM part GROUP BY g ORDER BY g LIMIT 1, 1;
INSERT INTO joined SELECT g, LENGTH(GROUP_CONCAT(v)) FROM part GROUP BY g;
INSERT INTO joined SELECT g, '' FROM part GROUP BY g HAVING LENGTH(GROUP_CONCAT(v)) = 1;
INSERT INTO joined SELECT id, (SELECT GROUP_CONCAT(v) FROM part WHERE g = whole.id) FROM whole ORDER BY id DESC LIMIT 1;
SELECT * FROM joined ORDER BY LENGTH(t);
----
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 1 rows affected
ERROR 1260
ERROR 1260
ERROR 1260
ERROR 1260
1	x
1	x
1	x
1	x
1	x
1	x!

# A strict stored program does not assign a cut list, except to a user variable.
sql
CREATE TRIGGER fill BEFORE INSERT ON joined FOR EACH ROW SET NEW.t = (SELECT GROUP_CONCAT(v) FROM part WHERE g = NEW.g);
INSERT INTO joined VALUES (1, '');
INSERT INTO joined VALUES (2, '');
CREATE FUNCTION all_parts() RETURNS TEXT READS SQL DATA RETURN (SELECT GROUP_CONCAT(v) FROM part);
SELECT LENGTH(all_parts());
CREATE PROCEDURE take(x TEXT) DO x;
CALL take((SELECT GROUP_CONCAT(v) FROM part));
CREATE PROCEDURE keep_parts() SET @parts = (SELECT GROUP_CONCAT(v) FROM part);
CALL keep_parts();
SELECT LENGTH(@parts);
----
OK, 0 rows affected
OK, 1 rows affected
ERROR 1260
OK, 0 rows affected
ERROR 1260
OK, 0 rows affected
ERROR 1260
OK, 0 rows affected
OK, 0 rows affected
1024

# The column for TIME_FORMAT has room for the sign.
sql
CREATE TABLE span (t TIME(3));
INSERT INTO span VALUES ('-838:59:58.123');
CREATE TABLE span_text SELECT TIME_FORMAT(t, '%H:%i:%s') a, TIME_FORMAT(t, '%k') b FROM span;
SELECT * FROM span_text;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
-838:59:58	-838

# Nor is a long list an error if DISTINCT or HAVING reads it before LIMIT drops it.
sql
CREATE TABLE first_group (g INT, t TEXT);
INSERT INTO first_group SELECT DISTINCT g, GROUP_CONCAT(v) FROM part GROUP BY g ORDER BY g LIMIT 1;
INSERT INTO first_group SELECT g, GROUP_CONCAT(v) AS list FROM part GROUP BY g HAVING list <> '' ORDER BY g LIMIT 1;
SELECT * FROM first_group;
INSERT INTO first_group SELECT g, LEFT(GROUP_CONCAT(v), 1) FROM part GROUP BY g LIMIT 1;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
1	x
1	x
OK, 1 rows affected

# If LIMIT keeps it there, it is stored whole. MySQL fails.
ours
INSERT INTO first_group SELECT DISTINCT g, GROUP_CONCAT(v) FROM part GROUP BY g ORDER BY g LIMIT 2;
SELECT MAX(LENGTH(t)) FROM first_group;
----
OK, 2 rows affected
1201

# FLOAT and DOUBLE are padded too. TEXT stores the zeros, and VARCHAR does not. A subquery with FROM and a window function drop them.
sql
CREATE TABLE zeros (i INT(5) ZEROFILL, b BIGINT(6) ZEROFILL, d DECIMAL(6,2) ZEROFILL, f FLOAT ZEROFILL, g DOUBLE(8,2) ZEROFILL);
INSERT INTO zeros VALUES (12, 12, 1.5, 1.5, 1.5);
SELECT CONCAT(f), CONCAT(g), CONCAT(-f), CONCAT((SELECT i)), CONCAT((SELECT i FROM zeros)), CONCAT(FIRST_VALUE(i) OVER ()) FROM zeros;
SELECT CONCAT(IF(i, i, 0)), CAST(CASE WHEN i THEN f END AS CHAR), CONCAT(NULLIF(d, 0)), CONCAT(COALESCE(NULL, i)) FROM zeros;
CREATE TABLE as_text (i TEXT, b TEXT, d TEXT, f TEXT, v VARCHAR(9), c CHAR(9));
INSERT INTO as_text SELECT i, b, d, f, i, d FROM zeros;
SELECT * FROM as_text;
ALTER TABLE zeros MODIFY g VARCHAR(20);
SELECT g FROM zeros;
----
OK, 0 rows affected
OK, 1 rows affected
0000000001.5	00001.50	-1.5	00012	12	12
00012	0000000001.5	0001.50	12
OK, 0 rows affected
OK, 1 rows affected
00012	000012	0001.50	0000000001.5	12	1.50
OK, 0 rows affected
00001.50

# A BIGINT keeps its display width in a view and in a copy of its table.
sql
CREATE TABLE widths (n BIGINT(7) ZEROFILL);
INSERT INTO widths VALUES (42), (12345678901234);
CREATE VIEW widths_view AS SELECT n FROM widths;
CREATE TABLE widths_copy SELECT n FROM widths_view;
SELECT CONCAT(n) FROM widths_copy ORDER BY n;
SELECT CONCAT(column_type) FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name LIKE 'widths%';
----
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 2 rows affected
0000042
12345678901234
bigint(7) unsigned zerofill
bigint(7) unsigned zerofill
bigint(7) unsigned zerofill
