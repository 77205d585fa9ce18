# Side effects in conditions end with the LIMIT, so that a claim reports the row that it changes.
sql
CREATE TABLE job (id INT PRIMARY KEY, taken INT, prio INT, u INT, KEY (prio));
INSERT INTO job VALUES (1, 1, 0, 0), (2, 0, 3, 20), (3, 0, 1, 30), (4, 0, 2, 10), (5, 0, 4, 25);
CREATE FUNCTION note(x INT) RETURNS INT NO SQL BEGIN SET @log = CONCAT(@log, x); RETURN x; END;
UPDATE job SET taken = 2 WHERE taken = 0 AND LAST_INSERT_ID(id) ORDER BY id LIMIT 1;
SELECT LAST_INSERT_ID(), id FROM job WHERE taken = 2;
UPDATE job SET taken = 3 WHERE (@id := id) AND taken = 0 ORDER BY id DESC LIMIT 1;
SELECT @id, id FROM job WHERE taken = 3;
UPDATE job SET taken = 4 WHERE taken = 0 AND (SELECT @id := id) LIMIT 1;
SELECT @id, id FROM job WHERE taken = 4;
UPDATE job SET taken = 0 WHERE id > 1;
SET @log = '';
UPDATE job SET u = u WHERE note(id) > 1 AND note(0) = 0 LIMIT 2;
SELECT @log;
SET @log = '';
UPDATE job SET u = u WHERE (@log := CONCAT(@log, id)) ORDER BY id DESC LIMIT 2;
SELECT @log;
SET @log = '';
UPDATE job SET u = u + 0 * (SELECT note(job.id) FROM (SELECT 1) d) ORDER BY u LIMIT 2;
SELECT @log;
BEGIN;
SET @log = '';
DELETE FROM job WHERE taken = 0 AND note(id) ORDER BY id LIMIT 2;
SELECT @log, GROUP_CONCAT(id ORDER BY id) FROM job;
ROLLBACK
----
OK, 0 rows affected
OK, 5 rows affected
OK, 0 rows affected
OK, 1 rows affected
2	2
OK, 1 rows affected
5	5
OK, 1 rows affected
3	3
OK, 3 rows affected
OK, 0 rows affected
OK, 0 rows affected
12030
OK, 0 rows affected
OK, 0 rows affected
54
OK, 0 rows affected
OK, 0 rows affected
14
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
23	1,4,5
OK, 0 rows affected

# MySQL evaluates the condition for all rows where it sorts them, and so reports the last row of the table.
ours
BEGIN;
UPDATE job SET taken = 2 WHERE taken = 0 AND LAST_INSERT_ID(id) ORDER BY prio LIMIT 1;
SELECT LAST_INSERT_ID(), id FROM job WHERE taken = 2;
UPDATE job SET taken = 3 WHERE taken = 0 AND LAST_INSERT_ID(id) ORDER BY u LIMIT 1;
SELECT LAST_INSERT_ID(), id FROM job WHERE taken = 3;
DELETE FROM job WHERE taken = 0 AND (@id := id) ORDER BY -u DESC LIMIT 1;
SELECT @id, GROUP_CONCAT(id ORDER BY id) FROM job;
ROLLBACK
----
OK, 0 rows affected
OK, 1 rows affected
3	3
OK, 1 rows affected
4	4
OK, 1 rows affected
2	1,3,4,5
OK, 0 rows affected

# Queries stop too. A condition that reads a variable keeps the order of the table unless an index has that of the query.
# Queries in parentheses are not repeated by TestScriptsOverColumns.
sql
SET @log = '';
(SELECT id FROM job WHERE taken = 0 AND note(id) ORDER BY id LIMIT 1, 1);
SELECT @log;
SET @log = '';
(SELECT note(id + 5) FROM job WHERE note(id) > 1 AND u >= 0 LIMIT 2);
SELECT @log;
SET @n = 0;
(SELECT id FROM job WHERE (@n := @n + 1) <= 2 AND taken < 9 ORDER BY u DESC LIMIT 5);
SET @n = 0;
(SELECT @n := @n + 1, u FROM job WHERE @n < 2);
BEGIN;
SELECT @id := id FROM job WHERE taken = 0 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED;
SELECT @id;
COMMIT;
SET @log = '';
(SELECT ELT(note(2), note(5), note(6), note(7)), IF(id = 1, 0, (SELECT note(id))) FROM job WHERE id = 1);
SELECT @log
----
OK, 0 rows affected
3
23
OK, 0 rows affected
7
8
12738
OK, 0 rows affected
2
1
OK, 0 rows affected
1	0
2	20
OK, 0 rows affected
2
2
OK, 0 rows affected
OK, 0 rows affected
6	0
26

# SET sees what the condition has assigned for its row.
sql
UPDATE job SET u = @v WHERE taken = 0 AND (@v := id * 2);
SELECT GROUP_CONCAT(u ORDER BY id) FROM job;
UPDATE job SET u = LAST_INSERT_ID() WHERE taken = 0 AND LAST_INSERT_ID(id);
SELECT GROUP_CONCAT(u ORDER BY id) FROM job;
SET @log = '';
UPDATE job SET prio = note(prio) + 10 WHERE prio > 0 AND note(id);
SELECT GROUP_CONCAT(prio ORDER BY id), LENGTH(@log) FROM job;
UPDATE job SET prio = LAST_INSERT_ID(id + 1), u = LAST_INSERT_ID();
SELECT GROUP_CONCAT(u ORDER BY id) FROM job
----
OK, 4 rows affected
0,4,6,8,10
OK, 4 rows affected
0,2,3,4,5
OK, 0 rows affected
OK, 4 rows affected
0,13,11,12,14	8
OK, 5 rows affected
2,3,4,5,6

# A stored function sees the rows that the statement has written so far.
sql
CREATE TABLE invoice (id INT PRIMARY KEY, n INT);
CREATE VIEW numbers AS SELECT n FROM invoice;
CREATE FUNCTION next_number() RETURNS INT READS SQL DATA RETURN (SELECT COALESCE(MAX(n), 0) + 1 FROM invoice);
CREATE PROCEDURE count_all(OUT c INT) SELECT COUNT(*) INTO c FROM numbers;
CREATE FUNCTION counted() RETURNS INT READS SQL DATA BEGIN DECLARE c INT; CALL count_all(c); RETURN c; END;
INSERT INTO invoice SELECT id, next_number() FROM job ORDER BY id DESC LIMIT 2;
INSERT INTO invoice SELECT id + 5, counted() + 1 FROM job WHERE id < 3;
REPLACE INTO invoice SELECT id + 10, (SELECT next_number()) FROM job WHERE id < 3;
INSERT INTO invoice SELECT id + 20, next_number() FROM job WHERE id < 3 FOR UPDATE;
INSERT INTO invoice SELECT id + 30, 0 FROM job WHERE counted() < 10;
SELECT GROUP_CONCAT(n ORDER BY id) FROM invoice;
DELETE FROM invoice WHERE counted() > 3;
UPDATE invoice SET n = n + 10 WHERE next_number() < 11;
SELECT GROUP_CONCAT(n ORDER BY id) FROM invoice
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 2 rows affected
2,1,3,4,5,6,7,8,0,0
OK, 7 rows affected
OK, 1 rows affected
18,0,0

# It does not if the query reads the table itself.
sql
INSERT INTO invoice SELECT id + 100, next_number() FROM invoice;
SELECT GROUP_CONCAT(n ORDER BY id) FROM invoice
----
OK, 3 rows affected
18,0,0,19,19,19

# It does in conditions, also in the order of an index and with locks.
sql
CREATE TABLE j (id INT PRIMARY KEY);
INSERT INTO j VALUES (1), (2), (3), (4), (5), (6);
CREATE TABLE lg (v INT);
CREATE FUNCTION has(x INT) RETURNS INT READS SQL DATA RETURN EXISTS (SELECT 1 FROM lg WHERE v = x);
CREATE FUNCTION n() RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM lg);
CREATE FUNCTION logged(x INT) RETURNS INT MODIFIES SQL DATA BEGIN INSERT INTO lg VALUES (x); RETURN x; END;
INSERT INTO lg SELECT id % 2 FROM j WHERE NOT has(id % 2) ORDER BY id;
SELECT @@warning_count;
INSERT INTO lg SELECT id FROM j WHERE n() < 4 ORDER BY id DESC;
INSERT INTO lg SELECT id + 10 FROM j WHERE n() < 6 FOR UPDATE;
INSERT INTO lg SELECT n() + 20 FROM j WHERE n() < 8 ORDER BY id LIMIT 5 FOR UPDATE;
INSERT INTO lg SELECT id + 30 FROM j WHERE n() < 10 ORDER BY id DESC LIMIT 5 FOR UPDATE SKIP LOCKED;
SELECT GROUP_CONCAT(v ORDER BY v) FROM lg;
DELETE FROM lg
----
OK, 0 rows affected
OK, 6 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
0
OK, 2 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 2 rows affected
0,1,5,6,11,12,26,27,35,36
OK, 10 rows affected

# The conditions of a locking read end with its last row. Parentheses keep the query that writes from being asked twice.
sql
BEGIN;
SELECT id FROM j WHERE LAST_INSERT_ID(id) ORDER BY id LIMIT 2, 1 FOR UPDATE SKIP LOCKED;
SELECT LAST_INSERT_ID();
SELECT id FROM j WHERE (@v := id) > 1 LIMIT 1 FOR SHARE SKIP LOCKED;
SELECT @v;
SELECT id FROM j WHERE (@v := id) ORDER BY id DESC LIMIT 2 FOR UPDATE NOWAIT;
SELECT @v;
(SELECT id FROM j WHERE logged(id) ORDER BY id LIMIT 2 FOR UPDATE SKIP LOCKED);
SELECT GROUP_CONCAT(v ORDER BY v) FROM lg;
ROLLBACK
----
OK, 0 rows affected
3
3
2
2
6
5
5
1
2
1,2
OK, 0 rows affected

# Where the order of calls and writes may differ from MySQL's, there is a warning.
ours
INSERT INTO lg SELECT DISTINCT id FROM j WHERE n() < 3;
SELECT @@warning_count;
UPDATE lg JOIN j ON v = id SET v = v + 1 WHERE NOT has(id + 6);
SELECT @@warning_count;
UPDATE lg JOIN j ON v = id SET v = v + n();
SELECT @@warning_count;
SELECT x FROM (SELECT id, logged(id) AS x FROM j) d WHERE id = 2;
SELECT @@warning_count;
SELECT x FROM (SELECT id, has(id) AS x FROM j) d WHERE id = 2;
SELECT @@warning_count
----
OK, 6 rows affected
1
OK, 6 rows affected
1
OK, 5 rows affected
0
2
1
1
0

# ON DUPLICATE KEY UPDATE reads what the row and earlier items have assigned.
sql
CREATE TABLE tally (id INT PRIMARY KEY, v INT, w VARCHAR(10));
INSERT INTO tally (id) VALUES (1), (2), (3);
CREATE TABLE tally_ids SELECT id FROM tally;
INSERT INTO tally (id) VALUES (1), (2) ON DUPLICATE KEY UPDATE v = LAST_INSERT_ID(id + 10), w = LAST_INSERT_ID();
SELECT GROUP_CONCAT(w ORDER BY id) FROM tally;
SET @a = 0;
INSERT INTO tally (id) VALUES (1), (2) ON DUPLICATE KEY UPDATE v = (@a := @a + 5), w = @a;
SELECT GROUP_CONCAT(w ORDER BY id) FROM tally;
INSERT INTO tally (id, v) VALUES (1, @a := 7), (2, @a := 8) ON DUPLICATE KEY UPDATE w = @a;
SELECT GROUP_CONCAT(w ORDER BY id) FROM tally;
INSERT INTO tally (id, v) SELECT id, @a := id * 11 FROM tally_ids ON DUPLICATE KEY UPDATE w = @a;
SELECT GROUP_CONCAT(w ORDER BY id) FROM tally
----
OK, 0 rows affected
OK, 3 rows affected
OK, 3 rows affected
OK, 4 rows affected
11,12
OK, 0 rows affected
OK, 4 rows affected
5,10
OK, 4 rows affected
7,8
OK, 6 rows affected
11,22,33

# A subquery without FROM is evaluated whenever its value is needed.
sql
SET @a = 0;
UPDATE tally SET v = (SELECT @a := @a + 1), w = (SELECT @a);
UPDATE tally SET v = IF(id > 3, (SELECT @a := 50), v);
SELECT GROUP_CONCAT(v, ':', w ORDER BY id), @a FROM tally
----
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected
1:1,2:2,3:3	3

# Other subqueries, and the conditions of an UPDATE of several tables, run earlier than in MySQL. Where that matters, they fail or warn.
ours
UPDATE tally SET v = (@a := id), w = (SELECT id FROM tally_ids WHERE id = @a);
SELECT @@warning_count;
UPDATE tally SET v = IF(id > 3, (SELECT logged(id) FROM tally_ids LIMIT 1), v);
SELECT @@warning_count;
UPDATE tally JOIN tally_ids USING (id) SET v = @a WHERE (@a := tally_ids.id) > 0;
SELECT @@warning_count;
INSERT INTO tally (id) VALUES (1) ON DUPLICATE KEY UPDATE v = (@a := 1), w = (SELECT id FROM tally_ids WHERE id = @a);
SELECT @@warning_count;
UPDATE tally SET v = 0 WHERE id IN (SELECT n FROM (SELECT @n := @n + 1 AS n FROM tally_ids, (SELECT @n := 0) i) d);
SELECT @@warning_count
----
ERROR 1235
1
OK, 0 rows affected
1
OK, 2 rows affected
1
OK, 2 rows affected
1
OK, 3 rows affected
0

# A strict program refuses to assign such a value.
ours
CREATE FUNCTION tenth(n INT) RETURNS INT DETERMINISTIC BEGIN DECLARE x INT; SET x = 10 / n; RETURN x; END;
UPDATE tally SET v = tenth(0);
SHOW WARNINGS;
UPDATE tally SET v = tenth(2);
SHOW WARNINGS
----
OK, 0 rows affected
ERROR 1365
Error	1365	Division by 0
OK, 3 rows affected
no rows

# The cached expressions of an INSERT reach the session in every execution.
sql
CREATE TABLE tag (id INT AUTO_INCREMENT PRIMARY KEY, k VARCHAR(9) UNIQUE, n INT);
INSERT INTO tag (k) VALUES ('a'), ('b');
PREPARE upsert FROM 'INSERT INTO tag (k) VALUES (?) ON DUPLICATE KEY UPDATE id = LAST_INSERT_ID(id)';
SET @a = 'a', @b = 'b';
EXECUTE upsert USING @a;
EXECUTE upsert USING @b;
SELECT LAST_INSERT_ID();
PREPARE replacing FROM 'REPLACE INTO tag VALUES (1, ?, SLEEP(0) + LAST_INSERT_ID(7))';
EXECUTE replacing USING @a;
DELETE FROM tag;
EXECUTE replacing USING @a;
PREPARE ignoring FROM 'INSERT IGNORE INTO tag VALUES (1, ?, IS_FREE_LOCK(''tag''))';
EXECUTE ignoring USING @a;
EXECUTE ignoring USING @a;
SELECT * FROM tag;
----
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
no rows
no rows
2
OK, 0 rows affected
no rows
OK, 2 rows affected
no rows
OK, 0 rows affected
no rows
no rows
1	a	7
