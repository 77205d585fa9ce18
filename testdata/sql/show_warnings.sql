# SHOW WARNINGS and SHOW ERRORS with LIMIT.

sql
CREATE TABLE t (a INT);
SET sql_mode = '';
INSERT INTO t VALUES ('a'), ('b'), ('c'), (1);
SHOW WARNINGS LIMIT 1;
SHOW WARNINGS LIMIT 1, 5;
SHOW WARNINGS LIMIT 1 OFFSET 2;
SHOW WARNINGS LIMIT 0;
SHOW WARNINGS LIMIT 5, 5;
SHOW COUNT(*) WARNINGS;
SHOW COUNT(*) ERRORS;
SHOW ERRORS LIMIT 1;
SELECT missing FROM t;
SHOW ERRORS LIMIT 1;
SELECT DEFAULT(a) FROM t LIMIT 1;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 4 rows affected
Warning	1366	Incorrect integer value: 'a' for column 'a' at row 1
Warning	1366	Incorrect integer value: 'b' for column 'a' at row 2
Warning	1366	Incorrect integer value: 'c' for column 'a' at row 3
Warning	1366	Incorrect integer value: 'c' for column 'a' at row 3
no rows
no rows
3
0
no rows
ERROR 1054
Error	1054	Unknown column 'missing' in 'field list'
\N

# The counts are those of the previous statement in any expression.
sql
SELECT 'x' + 0, 'y' + 0;
SET @warned = @@warning_count > 1;
SET @again = @@warning_count;
SELECT missing;
SET @failed = @@error_count + 0;
SELECT @warned, @again, @failed;
----
0	0
OK, 0 rows affected
OK, 0 rows affected
ERROR 1054
OK, 0 rows affected
1	0	1
