# MATCH is an operand like any other.

sql
CREATE TABLE post (id INT PRIMARY KEY, title TEXT, body TEXT, FULLTEXT (title), FULLTEXT (body)) COLLATE utf8mb4_general_ci;
INSERT INTO post VALUES (1, 'green tea', 'hot water'), (2, 'black coffee', 'green beans'), (3, 'water', 'plain'), (4, 'milk', 'white');
SELECT id, (MATCH (title) AGAINST ('green') + MATCH (body) AGAINST ('green')) > 0 FROM post ORDER BY id;
SELECT id FROM post ORDER BY 3 * MATCH (body) AGAINST ('green' IN BOOLEAN MODE) + MATCH (title) AGAINST ('green' IN BOOLEAN MODE) DESC, id;
SELECT id FROM post WHERE 0 < MATCH (title) AGAINST ('water');
SELECT id FROM post ORDER BY -MATCH (title) AGAINST ('milk'), id;
SELECT id FROM post WHERE !MATCH (title) AGAINST ('milk') AND MATCH (body) AGAINST ('plain');
SELECT id FROM post WHERE MATCH (title) AGAINST ('milk') NOT IN (0) AND MATCH (body) AGAINST ('white') IS NOT NULL;
SELECT id FROM post WHERE 0.001 BETWEEN 0 AND MATCH (title) AGAINST ('milk');
SELECT id FROM post WHERE MATCH (title) AGAINST ('milk') IS TRUE;
----
OK, 0 rows affected
OK, 4 rows affected
1	1
2	1
3	0
4	0
2
1
3
4
3
4
1
2
3
3
4
4
4

# A word that no row has is no division by zero.
sql
UPDATE post SET body = 'dark' WHERE MATCH (title) AGAINST ('berry') OR id = 2;
----
OK, 1 rows affected
