# A view whose tables or columns are gone is error 1356, and works again when they are back.

sql
CREATE TABLE t (id INT, a INT);
CREATE VIEW v AS SELECT id, a FROM t;
CREATE VIEW w AS SELECT id FROM v;
DROP TABLE t;
SELECT * FROM v;
SELECT * FROM w;
SELECT COUNT(*) FROM v x JOIN w y ON x.id = y.id;
INSERT INTO v VALUES (1, 1);
UPDATE v SET a = 1;
DELETE FROM v;
EXPLAIN FORMAT=ROW SELECT * FROM v;
CREATE TABLE t (id INT, b INT);
SELECT * FROM v;
INSERT INTO t VALUES (1, 1);
ALTER TABLE t RENAME COLUMN b TO a;
SELECT * FROM w;
INSERT INTO v VALUES (2, 2);
SELECT * FROM v ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
ERROR 1356
ERROR 1356
ERROR 1356
ERROR 1356
ERROR 1356
ERROR 1356
ERROR 1356
OK, 0 rows affected
ERROR 1356
OK, 1 rows affected
OK, 0 rows affected
1
OK, 1 rows affected
1	1
2	2
