-- case: renamed_temporary
-- only: MariaDB
-- error: table copies_0.t: only the source has it after RENAME TABLE
CREATE TABLE t (a INT);
CREATE TEMPORARY TABLE t (a INT);
RENAME TABLE t TO old;
DROP TABLE IF EXISTS old;

-- case: indexed_temporary
-- only: MariaDB
-- error: temporary table
CREATE TABLE t (a INT);
SET binlog_format = MIXED;
CREATE TEMPORARY TABLE t (a INT);
CREATE UNIQUE INDEX k ON t (a);
DROP TEMPORARY TABLE t;
