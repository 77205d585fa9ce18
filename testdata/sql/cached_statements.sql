# A cached statement finds the same records with every kind of integer parameter: duplicates, values that the column cannot hold,
# and other types.
sql
CREATE TABLE k (a TINYINT, b BIGINT UNSIGNED, c INT, v INT NOT NULL DEFAULT 0, PRIMARY KEY (a, b, c));
INSERT INTO k (a, b, c) VALUES (-1, 0, 1), (-1, 0, 2), (1, 5, 1), (1, 5, 2), (1, 18446744073709551615, 1), (-1, 5, 1);
PREPARE tuples FROM 'UPDATE k SET v = v + 1 WHERE (a, b) IN ((?, ?), (?, ?)) AND c IN (?, ?)';
SET @m = -1, @z = 0, @one = 1, @two = 2, @five = 5, @large = 300, @most = 18446744073709551615, @none = NULL;
EXECUTE tuples USING @one, @five, @m, @z, @two, @one;
EXECUTE tuples USING @m, @z, @m, @z, @one, @one;
EXECUTE tuples USING @one, @m, @large, @five, @one, @two;
EXECUTE tuples USING @one, @most, @none, @five, @one, @two;
EXECUTE tuples USING @m, @five, @one, @z, @one, @two;
SELECT * FROM k ORDER BY a, b, c;
----
OK, 0 rows affected
OK, 6 rows affected
OK, 0 rows affected
OK, 0 rows affected
no rows
no rows
no rows
no rows
no rows
-1	0	1	2
-1	0	2	1
-1	5	1	1
1	5	1	1
1	5	2	1
1	18446744073709551615	1	1

# The statements of triggers and functions run while the rows of the enclosing statement are in its working memory. A value that
# a trigger has stored in a variable outlives that memory.
sql
CREATE TABLE outer_rows (id INT PRIMARY KEY, s VARCHAR(20), n INT, KEY (s));
CREATE TABLE middle_rows (id INT PRIMARY KEY, s VARCHAR(20), n INT, KEY (n));
CREATE TABLE inner_rows (s VARCHAR(20), n INT);
CREATE FUNCTION noted(x INT) RETURNS INT BEGIN INSERT INTO inner_rows VALUES ('function', x); RETURN x + 1; END;
CREATE TRIGGER outer_updated BEFORE UPDATE ON outer_rows FOR EACH ROW UPDATE middle_rows SET s = OLD.s, n = noted(n) WHERE id = 1;
CREATE TRIGGER middle_updated AFTER UPDATE ON middle_rows FOR EACH ROW SET @kept = NEW.s;
INSERT INTO outer_rows VALUES (1, 'one', 10), (2, 'two', 20);
INSERT INTO middle_rows VALUES (1, '', 0);
PREPARE nested FROM 'UPDATE outer_rows SET n = noted(n), s = CONCAT(s, n) WHERE id IN (?, ?)';
EXECUTE nested USING @one, @two;
EXECUTE nested USING @two, @five;
INSERT INTO inner_rows VALUES ('later', 1000);
SELECT * FROM outer_rows ORDER BY id;
SELECT *, @kept FROM middle_rows;
SELECT COUNT(*), SUM(n) FROM inner_rows;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 1 rows affected
OK, 0 rows affected
no rows
no rows
OK, 1 rows affected
1	one11	11
2	two2122	22
1	two21	3	two21
7	1054

# Neither a failed execution nor an earlier definition of the table leaves values or assigned columns behind.
sql
CREATE TABLE d (id INT PRIMARY KEY, a INT NOT NULL, b INT DEFAULT 7);
PREPARE two_rows FROM 'INSERT INTO d (id, a) VALUES (?, ?), (?, ?)';
EXECUTE two_rows USING @one, @five, @two, @none;
EXECUTE two_rows USING @one, @five, @two, @z;
ALTER TABLE d ADD COLUMN c INT DEFAULT 8 FIRST;
EXECUTE two_rows USING @five, @one, @large, @two;
INSERT INTO d (b, a, id) VALUES (NULL, 3, 3);
SELECT * FROM d ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
ERROR 1048
no rows
OK, 0 rows affected
no rows
OK, 1 rows affected
8	1	5	7
8	2	0	7
8	3	3	\N
8	5	1	7
8	300	2	7
