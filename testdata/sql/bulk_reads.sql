# The query of an INSERT does not see the rows that the statement writes, also where it reads single records.

sql
CREATE TABLE big (id INT PRIMARY KEY, v INT);
CREATE TABLE t (id INT PRIMARY KEY, v INT);
CREATE TABLE m (id INT PRIMARY KEY, ref INT);
INSERT INTO m VALUES (1, 1);
INSERT INTO big WITH RECURSIVE n (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 69) SELECT a.i * 70 + b.i, 0 FROM n a, n b;
INSERT INTO t SELECT id, v FROM big UNION ALL SELECT b.id + 1000000, b.v FROM m JOIN t b ON b.id = m.ref WHERE m.id = 1;
TRUNCATE TABLE t;
SET tidb_dml_type = 'bulk';
INSERT INTO t SELECT id, v FROM big UNION ALL SELECT b.id + 1000000, b.v FROM m JOIN t b ON b.id = m.ref WHERE m.id = 1;
TRUNCATE TABLE t;
INSERT INTO t SELECT id, v FROM big UNION ALL SELECT id + 1000000, v FROM t WHERE id = 1;
SET tidb_dml_type = DEFAULT;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 4900 rows affected
OK, 4900 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 4900 rows affected
OK, 0 rows affected
OK, 4900 rows affected
OK, 0 rows affected
