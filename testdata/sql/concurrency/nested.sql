# A shared lock that a trigger takes on a newer version of the statement's row does not make the statement overwrite that version.

sql a
CREATE TABLE account (id INT PRIMARY KEY, balance INT);
INSERT INTO account VALUES (1, 0);
CREATE TRIGGER audit BEFORE UPDATE ON account FOR EACH ROW SELECT balance INTO @seen FROM account WHERE id = OLD.id FOR SHARE;
BEGIN;
UPDATE account SET balance = balance + 1;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected

sql b
BEGIN;
----
OK, 0 rows affected

start b
UPDATE account SET balance = balance + 10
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
SELECT balance FROM account;
----
OK, 0 rows affected
11

# A cascade does not change a table that another session has locked for reading.

sql a
CREATE TABLE payment (account INT, FOREIGN KEY (account) REFERENCES account (id) ON DELETE CASCADE);
INSERT INTO payment VALUES (1);
LOCK TABLES payment READ;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected

sql b
SET lock_wait_timeout = 1;
DELETE FROM account;
----
OK, 0 rows affected
ERROR 1205

sql a
UNLOCK TABLES;
----
OK, 0 rows affected

# Within a change, the subqueries of a function's expressions read the latest rows. Within a query they read the snapshot.

sql a
CREATE TABLE counter (next INT);
INSERT INTO counter VALUES (1);
CREATE FUNCTION next_number() RETURNS INT READS SQL DATA RETURN (SELECT next FROM counter);
START TRANSACTION WITH CONSISTENT SNAPSHOT;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected

sql b
UPDATE counter SET next = 2;
----
OK, 1 rows affected

sql a
UPDATE account SET balance = next_number();
SELECT balance, next_number() FROM account;
COMMIT;
----
OK, 1 rows affected
2	1
OK, 0 rows affected

# An INSERT into a table with triggers does not take a row of the snapshot for a duplicate.

sql a
BEGIN;
SELECT COUNT(*) FROM account;
----
OK, 0 rows affected
1

sql b
DELETE FROM account;
----
OK, 1 rows affected

sql a
INSERT INTO account VALUES (1, 0);
COMMIT;
----
OK, 1 rows affected
OK, 0 rows affected
