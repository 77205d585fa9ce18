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

# The variables and expressions of a procedure follow its own SQL mode, and the time zone that it has set.
sql
SET @mode = @@sql_mode, sql_mode = 'STRICT_TRANS_TABLES,NO_UNSIGNED_SUBTRACTION';
CREATE PROCEDURE own_settings(u INT UNSIGNED) BEGIN DECLARE d DATE; DECLARE n INT; DECLARE v TEXT; SET
  d = '0000-00-00', n = u - 5; SET time_zone = '+03:00'; SET v = FROM_UNIXTIME(u); SET @out = CONCAT_WS(' ', d, n, v); END;
SET sql_mode = @mode;
CALL own_settings('1');
SELECT @out;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
0000-00-00 -4 1970-01-01 03:00:01
