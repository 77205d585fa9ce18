# A subquery that exchanges values with its query through user variables runs in its turn, for each row.
sql
CREATE TABLE node (id INT PRIMARY KEY, up INT, name VARCHAR(9));
INSERT INTO node VALUES (1, 0, 'root'), (2, 1, 'a'), (3, 2, 'b'), (4, 1, 'c'), (5, 3, 'd');
SELECT @n AS here, (SELECT @n := up FROM node WHERE id = here) AS above FROM (SELECT @n := 3) s, node WHERE @n <> 0;
SELECT p.name FROM (
  SELECT @r AS _id, (SELECT @r := up FROM node WHERE id = _id) AS above, @l := @l + 1 AS depth
  FROM (SELECT @r := 5, @l := 0) s, node WHERE @r <> 0) w JOIN node p ON p.id = w._id ORDER BY w.depth DESC;
SELECT @p := (SELECT up FROM node WHERE id = @p) AS above FROM node, (SELECT @p := 5) s WHERE @p IS NOT NULL;
SELECT @ids AS level, (SELECT @ids := GROUP_CONCAT(id ORDER BY id) FROM node WHERE FIND_IN_SET(up, @ids)) AS below
  FROM (SELECT @ids := '1') s, node WHERE @ids IS NOT NULL
----
OK, 0 rows affected
OK, 5 rows affected
3	2
2	1
1	0
root
a
b
d
3
2
1
0
\N
1	2,4
2,4	3
3	5
5	\N

# Branches that are not taken, EXISTS, conditions, groups, outer references and errors.
sql
SET @a = 0;
SELECT @a := id AS a, (SELECT name FROM node u WHERE u.up = @a AND u.id > n.up ORDER BY id LIMIT 1) AS child FROM node n;
SELECT @a := id AS a, EXISTS (SELECT 1 FROM node u WHERE u.up = @a) AS parent FROM node;
SELECT id FROM node WHERE (@a := id) AND NOT EXISTS (SELECT 1 FROM node u WHERE u.up = @a);
SELECT @a := id AS a, IF(id > 1, (SELECT name FROM node u WHERE u.up = @a), '-') AS child FROM node;
SELECT id, (SELECT @k := @k + u.id FROM node u WHERE u.id = n.id) AS total, @k AS k FROM (SELECT @k := 0) s, node n;
SELECT id FROM node, (SELECT @a := 3) s WHERE id = (SELECT up FROM node WHERE id = @a);
SELECT SUM((SELECT up FROM node WHERE id = @a)) FROM node, (SELECT @a := 5) s;
SELECT @a := id AS a, (SELECT (SELECT name FROM node WHERE id = u.up) FROM node u WHERE u.id = @a) AS above FROM node;
CREATE TABLE path (id INT);
INSERT INTO path SELECT @a := (SELECT up FROM node WHERE id = @a) FROM node, (SELECT @a := 5) s WHERE @a > 1;
SELECT id FROM path ORDER BY id;
SELECT @a := id AS a, (SELECT name FROM node u WHERE u.up = @a) AS child FROM node
----
OK, 0 rows affected
1	a
2	b
3	d
4	\N
5	\N
1	1
2	1
3	1
4	0
5	0
4
5
1	-
2	b
3	d
4	\N
5	\N
1	1	1
2	3	3
3	6	6
4	10	10
5	15	15
2
15
1	\N
2	root
3	a
4	root
5	b
OK, 0 rows affected
OK, 3 rows affected
1
2
3
ERROR 1242
