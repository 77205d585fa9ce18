# CALL reports the row count of the last SQL statement. SET of a user variable is one, and SET of a local variable is not.
sql
CREATE TABLE t (a INT);
CREATE PROCEDURE local_last() BEGIN DECLARE x INT; INSERT INTO t VALUES (1), (2); SET x = 1; END;
CREATE PROCEDURE user_last() BEGIN INSERT INTO t VALUES (1), (2); SET @x = ROW_COUNT(); END;
CREATE PROCEDURE diagnostics_last() BEGIN INSERT INTO t VALUES (1), (2); GET DIAGNOSTICS @y = ROW_COUNT; END;
CREATE PROCEDURE into_last() SELECT 1 INTO @z;
CREATE FUNCTION assigns() RETURNS INT DETERMINISTIC BEGIN SET @z = 1; RETURN 1; END;
CALL local_last();
CALL user_last();
CALL diagnostics_last();
CALL into_last();
INSERT INTO t VALUES (1), (2), (3);
SET @before = CONCAT(ROW_COUNT(), ' ', assigns());
SELECT @before, @x, @y
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 1 rows affected
OK, 3 rows affected
OK, 0 rows affected
3 1	2	2
