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

# That includes views whose conditions have subqueries or MATCH, and rows that the statement has written itself.
sql
CREATE TABLE allowed (n INT);
INSERT INTO allowed VALUES (5), (4), (4), (7);
CREATE VIEW listed AS SELECT id, n FROM t WHERE n IN (SELECT n FROM allowed) ORDER BY n;
CREATE VIEW unlisted AS SELECT id, n FROM t WHERE NOT EXISTS (SELECT 1 FROM allowed a WHERE a.n = t.n) OR id = 1;
REPLACE INTO listed VALUES (1, 7), (9, 4), (9, 5);
REPLACE INTO listed VALUES (2, 7);
REPLACE INTO listed VALUES (10, 1), (10, 5);
REPLACE INTO unlisted VALUES (1, 7), (3, 30);
REPLACE INTO unlisted VALUES (4, 40);
SELECT * FROM t ORDER BY id;
CREATE TABLE notes (id INT, body TEXT, tags JSON, UNIQUE KEY (id), FULLTEXT KEY (body), KEY ((CAST(tags AS UNSIGNED ARRAY))));
INSERT INTO notes VALUES (1, 'apples', '[1]'), (2, 'pears', '[2]'), (3, 'plums', '[3]');
CREATE VIEW apples AS SELECT id, body FROM notes WHERE MATCH (body) AGAINST ('apples' IN BOOLEAN MODE);
CREATE VIEW tagged AS SELECT id, body FROM notes WHERE 3 MEMBER OF (tags);
REPLACE INTO apples VALUES (1, 'green apples');
REPLACE INTO tagged VALUES (2, 'cherries');
REPLACE INTO tagged VALUES (3, 'cherries');
SELECT id, body FROM notes ORDER BY id
----
OK, 0 rows affected
OK, 4 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 5 rows affected
ERROR 3059
ERROR 3059
OK, 3 rows affected
ERROR 3059
1	7
2	20
3	30
4	4
9	5
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
ERROR 3059
OK, 2 rows affected
1	green apples
2	pears
3	cherries

# The same holds for a partitioned table with a virtual column.
sql
CREATE TABLE doubled (id INT PRIMARY KEY, n INT, twice INT AS (n * 2)) PARTITION BY HASH (id) PARTITIONS 3;
INSERT INTO doubled (id, n) VALUES (1, 1), (2, 20);
CREATE VIEW few AS SELECT id, n FROM doubled WHERE twice < 10;
REPLACE INTO few VALUES (1, 2);
REPLACE INTO few VALUES (2, 2);
SELECT * FROM doubled ORDER BY id
----
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 2 rows affected
ERROR 3059
1	2	4
2	20	40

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

# An upsert that assigns a new value to a row outside the view fails, also if a trigger restores the row.
sql
CREATE TABLE pinned (id INT PRIMARY KEY, n INT);
INSERT INTO pinned VALUES (1, 20), (2, 2);
CREATE TRIGGER pin BEFORE UPDATE ON pinned FOR EACH ROW SET NEW.n = OLD.n;
CREATE VIEW low AS SELECT id, n FROM pinned WHERE n < 10 WITH CHECK OPTION;
INSERT INTO low VALUES (1, 1) ON DUPLICATE KEY UPDATE n = 3;
INSERT IGNORE INTO low VALUES (1, 1) ON DUPLICATE KEY UPDATE n = 3;
INSERT INTO low VALUES (1, 1) ON DUPLICATE KEY UPDATE n = 20;
INSERT INTO low VALUES (2, 1) ON DUPLICATE KEY UPDATE n = 30;
SELECT * FROM pinned ORDER BY id
----
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
ERROR 1369
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
1	20
2	2
