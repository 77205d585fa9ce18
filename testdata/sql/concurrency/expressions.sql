# Only queries read the snapshot. The subqueries of SET, DO, CALL and a program's expressions read the latest rows.

sql a
CREATE TABLE t (id INT PRIMARY KEY, n INT);
INSERT INTO t VALUES (1, 10);
CREATE FUNCTION returned() RETURNS INT READS SQL DATA RETURN (SELECT n FROM t);
CREATE PROCEDURE declared() BEGIN DECLARE x INT DEFAULT (SELECT n FROM t); SET @declared = x; END;
CREATE PROCEDURE given(x INT) SET @given = x;
CREATE PROCEDURE selected() SELECT n INTO @selected FROM t;
BEGIN;
SET @first = (SELECT n FROM t WHERE FALSE);
SELECT n FROM t;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
10

sql b
UPDATE t SET n = 50;
----
OK, 1 rows affected

sql a
SET @assigned = (SELECT n FROM t), @returned = returned();
DO @done := (SELECT n FROM t);
CALL declared();
CALL given((SELECT n FROM t));
CALL selected();
SELECT @assigned, @returned, @done, @declared, @given, @selected, returned(), n FROM t;
COMMIT;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
50	50	50	50	50	10	10	10
OK, 0 rows affected
