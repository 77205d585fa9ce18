# INSERT through views of several tables: into one of them.
sql
CREATE TABLE a (id INT PRIMARY KEY, x INT, y INT DEFAULT 7);
CREATE TABLE b (id INT PRIMARY KEY, z INT, a_id INT);
INSERT INTO a VALUES (1, 1, 1), (2, 2, 2);
INSERT INTO b VALUES (1, 1, 1), (2, 2, 2);
CREATE VIEW j AS SELECT a.id aid, a.x, b.id bid, b.z FROM a JOIN b ON a.id = b.a_id;
INSERT INTO j VALUES (1, 2, 3, 4);
INSERT INTO j SELECT 1, 2, 3, 4;
INSERT INTO j (aid, x) VALUES (10, 10);
INSERT INTO j (bid, z) VALUES (10, 10), (11, 11);
INSERT INTO j (aid, bid) VALUES (20, 20);
INSERT INTO j (aid) SELECT 30;
INSERT INTO j (aid, x) VALUES (10, 11) ON DUPLICATE KEY UPDATE x = 99;
INSERT INTO j (aid, x) VALUES (10, 11) ON DUPLICATE KEY UPDATE z = 99;
INSERT INTO j (aid, x) VALUES (10, 11) ON DUPLICATE KEY UPDATE x = z;
INSERT INTO j (aid, x) VALUES (10, 11) ON DUPLICATE KEY UPDATE x = x + VALUES(x);
REPLACE INTO j (aid, x) VALUES (10, 12);
INSERT IGNORE INTO j (aid, x) VALUES (10, 13);
INSERT INTO j SET aid = 40;
INSERT INTO j () VALUES ();
INSERT INTO j (nope) VALUES (1);
SELECT * FROM a ORDER BY id;
SELECT * FROM b ORDER BY id
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 0 rows affected
ERROR 1394
ERROR 1394
OK, 1 rows affected
OK, 2 rows affected
ERROR 1393
OK, 1 rows affected
OK, 2 rows affected
ERROR 1393
ERROR 1393
OK, 2 rows affected
ERROR 1395
OK, 0 rows affected
OK, 1 rows affected
ERROR 1394
ERROR 1054
1	1	1
2	2	2
10	110	7
30	\N	7
40	\N	7
1	1	1
2	2	2
10	10	\N
11	11	\N

sql
CREATE VIEW lj AS SELECT a.id aid, b.id bid FROM a LEFT JOIN b ON a.id = b.a_id;
INSERT INTO lj (aid) VALUES (50);
CREATE VIEW cj AS SELECT a.id aid, a.x, b.id bid FROM a, b WHERE a.id = b.a_id AND x < 100 WITH CHECK OPTION;
INSERT INTO cj (aid, x) VALUES (60, 10);
INSERT INTO cj (bid) VALUES (60);
CREATE VIEW ej AS SELECT a.id aid, a.x + 1 xx, b.id bid FROM a JOIN b ON a.id = b.a_id;
INSERT INTO ej (aid) VALUES (70);
INSERT INTO ej (aid, xx) VALUES (71, 1);
CREATE VIEW jj AS SELECT * FROM j;
INSERT INTO jj (aid, x) VALUES (80, 1);
INSERT INTO jj VALUES (1, 2, 3, 4);
CREATE VIEW oj AS SELECT j.aid, j.x, b.id FROM j JOIN b ON b.id = j.bid;
INSERT INTO oj (aid) VALUES (81);
CREATE VIEW dj AS SELECT a.id aid, b.id bid FROM a JOIN (SELECT 1 id) b ON a.id = b.id;
INSERT INTO dj (aid) VALUES (91);
CREATE VIEW mj AS SELECT a1.id i1, a2.id i2 FROM a a1 JOIN a a2 ON a1.id = a2.x;
INSERT INTO mj (i1) VALUES (92);
INSERT INTO mj (i2) VALUES (93);
INSERT INTO mj (i1, i2) VALUES (94, 95);
CREATE VIEW uj AS SELECT a.id aid, b.id bid FROM a JOIN b USING (id);
INSERT INTO uj (aid) VALUES (96);
SELECT id, x FROM a ORDER BY id
----
OK, 0 rows affected
ERROR 1471
OK, 0 rows affected
ERROR 1369
ERROR 1369
OK, 0 rows affected
ERROR 1471
ERROR 1348
OK, 0 rows affected
OK, 1 rows affected
ERROR 1394
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
ERROR 1471
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
ERROR 1393
OK, 0 rows affected
OK, 1 rows affected
1	1
2	2
10	110
30	\N
40	\N
80	1
81	\N
92	\N
93	\N
96	\N

# The expressions of an INSERT into a view name the columns of the view, also where the table has others of these names.
sql
CREATE TABLE swapped_rows (id INT PRIMARY KEY, a INT DEFAULT 5, b INT DEFAULT 6, g INT AS (a + b), tags JSON, KEY ((CAST(tags AS SIGNED ARRAY))));
CREATE VIEW swapped AS SELECT id, a AS b, b AS a, tags FROM swapped_rows WHERE g < 100 AND 1 MEMBER OF (tags) WITH CHECK OPTION;
INSERT INTO swapped (id, a, b, tags) VALUES (1, 10, a + 1, '[1]');
INSERT INTO swapped (id, a, tags) VALUES (2, DEFAULT(b), '[1]');
INSERT INTO swapped (id, a, tags) VALUES (1, 20, '[1]') ON DUPLICATE KEY UPDATE b = (SELECT swapped.a) + VALUES(a);
INSERT INTO swapped (id, a, tags) VALUES (3, 99, '[1]');
INSERT INTO swapped (id, tags) VALUES (3, '[2]');
UPDATE swapped SET a = 99;
SELECT id, a, b FROM swapped_rows ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 2 rows affected
ERROR 1369
ERROR 1369
ERROR 1369
1	30	10
2	5	5

# A subquery or MATCH in the condition of a view does not prevent changes.
sql
CREATE TABLE graded (id INT PRIMARY KEY, note TEXT, FULLTEXT (note));
CREATE VIEW highest AS SELECT id FROM graded WHERE id >= (SELECT MAX(id) FROM swapped_rows s WHERE s.id <= graded.id);
CREATE VIEW matching AS SELECT id, note FROM graded WHERE MATCH (note) AGAINST ('needle');
INSERT INTO highest VALUES (1);
INSERT INTO matching VALUES (2, 'needle');
UPDATE highest SET id = 3 WHERE id = 1;
DELETE FROM matching;
SELECT id FROM graded;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 1 rows affected
3
