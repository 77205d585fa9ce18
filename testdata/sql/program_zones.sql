# TIMESTAMP variables and parameters keep their instants when a program changes the time zone. DATETIME variables keep their times.
sql
SET time_zone = '+00:00';
CREATE PROCEDURE east(INOUT a TIMESTAMP, OUT b TIMESTAMP) BEGIN SET b = a; SET time_zone = '+03:00'; END;
CREATE PROCEDURE p() BEGIN DECLARE a, b, c, n TIMESTAMP; DECLARE d DATETIME DEFAULT '2020-01-01'; SET a = d, c = d; CALL east(a, b); SET @r = CONCAT_WS(', ', a, b, c, d, n); END;
CALL p();
SELECT @r
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
2020-01-01 03:00:00, 2020-01-01 03:00:00, 2020-01-01 03:00:00, 2020-01-01 00:00:00
