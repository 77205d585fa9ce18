# The alias of a table in a view is resolved in ON DUPLICATE KEY UPDATE and in CHECK OPTION.
sql
CREATE TABLE t (id INT PRIMARY KEY, n INT);
CREATE VIEW small AS SELECT x.id, x.n FROM t x WHERE x.n < 10;
CREATE VIEW positive AS SELECT y.id, y.n FROM small y WHERE y.n > 0 WITH CHECK OPTION;
INSERT INTO t VALUES (1, 1), (2, 20), (3, NULL);
INSERT INTO small VALUES (1, 1) ON DUPLICATE KEY UPDATE small.n = small.n + 1;
INSERT INTO positive VALUES (4, 0);
INSERT INTO positive VALUES (4, 4)
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 2 rows affected
ERROR 1369
OK, 1 rows affected

# REPLACE does not delete a row that is not in the view.
sql
REPLACE INTO small VALUES (1, 5);
REPLACE INTO small VALUES (2, 5);
REPLACE INTO positive VALUES (3, 5);
SELECT * FROM t ORDER BY id
----
OK, 2 rows affected
ERROR 3059
ERROR 3059
1	5
2	20
3	\N
4	4

# A view that names partitions cannot write to the others.
sql
CREATE TABLE parted (id INT PRIMARY KEY, a INT) PARTITION BY HASH (id) PARTITIONS 3;
INSERT INTO parted VALUES (1, 1), (2, 2), (3, 3);
CREATE VIEW one_part AS SELECT id, a FROM parted PARTITION (p1);
INSERT INTO one_part VALUES (8, 1);
INSERT INTO one_part VALUES (3, 5) ON DUPLICATE KEY UPDATE a = 6;
REPLACE INTO one_part VALUES (3, 5);
REPLACE INTO one_part VALUES (1, 5), (4, 4);
SELECT * FROM parted ORDER BY id
----
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected
ERROR 1748
ERROR 1748
ERROR 1748
OK, 3 rows affected
1	5
2	2
3	3
4	4
