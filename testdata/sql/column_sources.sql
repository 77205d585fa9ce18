# DEFAULT of a column of a view, a derived table or a CTE is that of the table's column.
sql
CREATE TABLE setting (id INT PRIMARY KEY, level INT DEFAULT 3, name VARCHAR(5) DEFAULT 'x');
INSERT INTO setting VALUES (1, 9, 'y');
CREATE VIEW shown AS SELECT id, level AS lv, name FROM setting;
CREATE VIEW nested (a, name) AS SELECT lv, name FROM shown;
CREATE VIEW swapped AS SELECT id, level AS name, name AS level FROM setting;
SELECT DEFAULT(a) AS a, DEFAULT(name) AS name FROM nested;
SELECT DEFAULT(level) AS level FROM swapped;
SELECT DEFAULT(l) AS l FROM (SELECT level AS l FROM setting LIMIT 1) d;
WITH c AS (SELECT * FROM setting) SELECT DEFAULT(c.level) AS l FROM c, c d;
UPDATE nested SET a = DEFAULT(a) + 1;
INSERT INTO shown VALUES (2, DEFAULT(lv) + 2, DEFAULT(name));
SELECT * FROM setting ORDER BY id;
INSERT INTO shown VALUES (2, 0, '') ON DUPLICATE KEY UPDATE lv = DEFAULT(lv) + 3;
SELECT * FROM setting ORDER BY id
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
3	x
x
3
3
OK, 1 rows affected
OK, 1 rows affected
1	4	y
2	5	x
OK, 2 rows affected
1	4	y
2	6	x

sql
SELECT DEFAULT(x) FROM (SELECT level + 1 AS x FROM setting) d
----
ERROR 1364

# The words of a phrase match in the column's collation.
sql
CREATE TABLE place (id INT PRIMARY KEY, ai TEXT COLLATE utf8mb4_0900_ai_ci, cs TEXT COLLATE utf8mb4_0900_as_cs,
  ge TEXT COLLATE utf8mb4_general_ci, la TEXT CHARACTER SET latin1 COLLATE latin1_swedish_ci,
  FULLTEXT (ai), FULLTEXT (cs), FULLTEXT (ge), FULLTEXT (la));
INSERT INTO place (id, ai) VALUES (1, 'Hotels in São, Paulo'), (2, 'Paulo visits Sao Tome'), (3, 'SAO PAULO'),
  (4, 'Die große Straße'), (5, 'sao paulos paulo');
UPDATE place SET cs = ai, ge = ai, la = ai;
SELECT id FROM place WHERE MATCH (ai) AGAINST ('"sao paulo"' IN BOOLEAN MODE) ORDER BY id;
SELECT id FROM place WHERE MATCH (ai) AGAINST ('"são paulo"') ORDER BY id;
SELECT id FROM place WHERE MATCH (ai) AGAINST ('+paulo -"são paulo"' IN BOOLEAN MODE) ORDER BY id;
SELECT id FROM place WHERE MATCH (ai) AGAINST ('"grosse strasse"' IN BOOLEAN MODE) ORDER BY id;
SELECT id FROM place WHERE MATCH (ge) AGAINST ('"sao paulo"' IN BOOLEAN MODE) ORDER BY id;
SELECT id FROM place WHERE MATCH (la) AGAINST ('"sao paulo"' IN BOOLEAN MODE) ORDER BY id;
SELECT id FROM place WHERE MATCH (cs) AGAINST ('"São Paulo"' IN BOOLEAN MODE) ORDER BY id
----
OK, 0 rows affected
OK, 5 rows affected
OK, 5 rows affected
1
3
1
3
2
5
4
1
3
1
3
1

# A joined UPDATE needs write locks only on the tables that it assigns to.
sql
CREATE TABLE offer (offer_id INT PRIMARY KEY, price INT);
INSERT INTO offer VALUES (1, 8);
CREATE VIEW offered AS SELECT * FROM offer;
LOCK TABLES setting WRITE, offer READ, offered READ;
UPDATE offer JOIN setting ON id = offer_id SET level = price;
UPDATE setting JOIN offered ON id = offer_id SET level = level + price;
UNLOCK TABLES;
SELECT level FROM setting WHERE id = 1
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 0 rows affected
16
