# A prepared statement runs in the database that was current when it was prepared. The answers are MySQL 9.7's.

sql
CREATE DATABASE prepared_a;
CREATE DATABASE prepared_b;
CREATE TABLE prepared_a.t (id INT PRIMARY KEY);
CREATE TABLE prepared_b.t (id INT PRIMARY KEY);
INSERT INTO prepared_a.t VALUES (1), (2);
INSERT INTO prepared_b.t VALUES (1), (2), (3);
USE prepared_a;
PREPARE d FROM 'DELETE FROM t WHERE id = 1';
PREPARE i FROM 'INSERT INTO t VALUES (7), (8), (9)';
PREPARE q FROM 'SELECT DATABASE(), COUNT(*) FROM t';
PREPARE gone FROM 'DROP DATABASE prepared_b';
USE prepared_b;
CREATE PROCEDURE p() EXECUTE i;
EXECUTE d;
EXECUTE q;
CALL p();
SELECT DATABASE(), COUNT(*) FROM t;
EXECUTE gone;
SELECT DATABASE();
EXECUTE q;
DROP DATABASE prepared_a;
----
OK, 1 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
no rows
prepared_a	1
OK, 3 rows affected
prepared_b	3
no rows
\N
prepared_a	4
OK, 1 rows affected
