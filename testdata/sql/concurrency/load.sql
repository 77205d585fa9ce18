# LOAD DATA and the rows of other transactions.

sql a
CREATE TABLE t (id INT PRIMARY KEY, v INT);
INSERT INTO t VALUES (1, 0);
----
OK, 0 rows affected
OK, 1 rows affected

# In a transaction it waits for a deletion, whatever its snapshot has.
sql b
BEGIN;
SELECT v FROM t;
----
OK, 0 rows affected
0

sql a
BEGIN;
DELETE FROM t WHERE id = 1;
----
OK, 0 rows affected
OK, 1 rows affected

start b
LOAD DATA LOCAL INFILE 'Reader::row' INTO TABLE t
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 1 rows affected

sql b
COMMIT;
SELECT v FROM t;
----
OK, 0 rows affected
7

# It locks a duplicate that it skips.
sql b
BEGIN;
LOAD DATA LOCAL INFILE 'Reader::row' INTO TABLE t;
----
OK, 0 rows affected
OK, 0 rows affected

start a
DELETE FROM t WHERE id = 1
----
waits

sql b
UPDATE t SET v = 8 WHERE id = 1;
COMMIT;
----
OK, 1 rows affected
OK, 0 rows affected

join a
----
OK, 1 rows affected

# In autocommit mode it waits for a duplicate too.
sql a
INSERT INTO t VALUES (1, 0);
BEGIN;
UPDATE t SET v = 1 WHERE id = 1;
----
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected

start b
LOAD DATA LOCAL INFILE 'Reader::row' INTO TABLE t
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 0 rows affected

# It cannot run again if the duplicate is then gone. MySQL inserts the row.
sql a ours
BEGIN;
DELETE FROM t WHERE id = 1;
----
OK, 0 rows affected
OK, 1 rows affected

start b ours
LOAD DATA LOCAL INFILE 'Reader::row' INTO TABLE t
----
waits

sql a ours
COMMIT;
----
OK, 0 rows affected

join b ours
----
ERROR 1213

# In autocommit mode it waits for the tables that SET reads.
sql a
CREATE TABLE rate (id INT PRIMARY KEY, v INT);
INSERT INTO rate VALUES (1, 1);
CREATE FUNCTION current_rate() RETURNS INT READS SQL DATA RETURN (SELECT SUM(v) FROM rate);
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected

sql a
TRUNCATE t;
BEGIN;
UPDATE rate SET v = v + 1;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected

start b
LOAD DATA LOCAL INFILE 'Reader::row' INTO TABLE t (id, @v) SET v = @v * (SELECT SUM(v) FROM rate)
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 1 rows affected

sql b
SELECT v FROM t;
----
14

sql a
TRUNCATE t;
BEGIN;
UPDATE rate SET v = v + 1;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected

start b
LOAD DATA LOCAL INFILE 'Reader::row' INTO TABLE t (id, @v) SET v = @v * current_rate()
----
waits

sql a
COMMIT;
----
OK, 0 rows affected

join b
----
OK, 1 rows affected

sql b
SELECT v FROM t;
----
21
