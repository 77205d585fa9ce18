# Derived tables that see the tables before them. MariaDB 10.11 has none: the answers are MySQL's by its manual.

sql
CREATE TABLE p (id INT PRIMARY KEY, name VARCHAR(10));
CREATE TABLE s (id INT PRIMARY KEY, p INT, amount INT, KEY (p));
INSERT INTO p VALUES (1, 'ann'), (2, 'bob'), (3, 'cid');
INSERT INTO s VALUES (1, 1, 10), (2, 1, 30), (3, 1, 20), (4, 2, 5);
----
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 4 rows affected

ours
SELECT p.name, x.amount FROM p, LATERAL (SELECT amount FROM s WHERE s.p = p.id ORDER BY amount DESC LIMIT 2) x ORDER BY 1, 2;
SELECT p.name, x.amount FROM p LEFT JOIN LATERAL (SELECT amount FROM s WHERE s.p = p.id ORDER BY amount DESC LIMIT 1) x ON TRUE ORDER BY 1, 2;
SELECT p.name, x.total, x.n FROM p, LATERAL (SELECT SUM(amount) AS total, COUNT(*) AS n FROM s WHERE s.p = p.id) x ORDER BY 1;
SELECT p.name, x.total FROM p JOIN LATERAL (SELECT SUM(amount) AS total FROM s WHERE s.p = p.id) x ON x.total > 10 ORDER BY 1;
SELECT p.name, x.total FROM p LEFT JOIN LATERAL (SELECT SUM(amount) AS total FROM s WHERE s.p = p.id) x ON x.total > 10 ORDER BY 1;
SELECT p.name, x.m, y.k FROM p, LATERAL (SELECT MAX(amount) AS m FROM s WHERE s.p = p.id) x, LATERAL (SELECT x.m * 2 AS k) y ORDER BY 1;
SELECT p.name FROM p, (SELECT amount FROM s WHERE s.p = p.id) x;
----
ann	20
ann	30
bob	5
ann	30
bob	5
cid	\N
ann	60	3
bob	5	1
cid	\N	0
ann	60
ann	60
bob	\N
cid	\N
ann	30	60
bob	5	10
cid	\N	\N
ERROR 1054

# A column list does not make a derived table lateral, and may stand wherever a table may.
sql
SELECT (SELECT MAX(a) FROM p, (SELECT id) x (a)) FROM (SELECT 77 AS id) o;
SELECT * FROM p, (SELECT name) x (a);
SELECT * FROM ((SELECT 1) UNION ALL SELECT 3) x (a) ORDER BY a;
SELECT name FROM ((SELECT 1) x (a) JOIN p ON a = id);
SELECT name FROM p STRAIGHT_JOIN (SELECT 2) AS x (a) ON a = id;
SELECT a, (SELECT 1) AND (id), (SELECT 1) IN (id) FROM p, (SELECT 1) x (a) WHERE id = 2;
CREATE VIEW renamed AS SELECT (SELECT MAX(a) FROM (SELECT 1) y (b), p, (SELECT id) x (a)) AS m FROM (SELECT 77 AS id) o;
SELECT m FROM renamed;
----
77
ERROR 1054
1
3
ann
bob
1	1	0
OK, 0 rows affected
77
