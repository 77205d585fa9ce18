# A scalar subquery in a view's condition leaves its table updatable, and so does a search through an inverted index.
sql
CREATE TABLE t (id INT PRIMARY KEY, n INT, tags JSON, body TEXT, KEY ((CAST(tags AS UNSIGNED ARRAY))), FULLTEXT (body));
CREATE TABLE u (id INT, n INT);
INSERT INTO t VALUES (1, 0, '[1, 2]', 'granite'), (2, 0, '[2, 3]', 'basalt'), (3, 0, '[3]', 'granite gravel');
INSERT INTO u VALUES (1, 5), (1, 6), (3, 1);
CREATE VIEW tagged AS SELECT id, n, tags FROM t WHERE 2 MEMBER OF (tags);
CREATE VIEW matched AS SELECT id, n FROM t WHERE MATCH (body) AGAINST ('granite' IN BOOLEAN MODE);
CREATE VIEW counted AS SELECT id, n FROM t WHERE (SELECT COUNT(*) FROM u WHERE u.id = t.id) > 1;
CREATE VIEW compared AS SELECT id, n FROM t WHERE 3 > ALL (SELECT u.n FROM u WHERE u.id = t.id);
UPDATE tagged SET n = n + 1;
UPDATE matched SET n = n + 10;
UPDATE counted SET n = n + 100;
UPDATE compared SET n = n + 1000;
INSERT INTO tagged VALUES (4, 0, '[2]');
DELETE FROM counted;
DELETE FROM tagged WHERE id = 4;
SELECT id, n FROM t ORDER BY id
----
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 1 rows affected
OK, 2 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 1 rows affected
2	1001
3	1010
