# Columns that the keys of GROUP BY determine, under ONLY_FULL_GROUP_BY. The answers are MySQL 9.7's.

sql
CREATE TABLE p (id INT PRIMARY KEY, email VARCHAR(20) UNIQUE, name VARCHAR(20), a INT, b INT, c INT AS (a + 1), UNIQUE (a, b));
CREATE TABLE o (id INT PRIMARY KEY, p INT, amount INT);
INSERT INTO p (id, email, name, a, b) VALUES (1,'a','A',1,1),(2,'b','B',1,2),(3,NULL,'C',NULL,NULL);
INSERT INTO o VALUES (1,1,5),(2,1,6),(3,2,7);
SELECT email, name FROM p WHERE email IN ('a','b') GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email NOT IN ('a') GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email LIKE 'a%' GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email NOT LIKE 'a%' GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email IS NOT NULL GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email > '' GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email <> 'a' GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email BETWEEN 'a' AND 'c' GROUP BY email ORDER BY 1;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 3 rows affected
a	A
b	B
b	B
a	A
b	B
a	A
b	B
a	A
b	B
b	B
a	A
b	B

sql
SELECT email, name FROM p WHERE email REGEXP 'a' GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email = 'a' OR email = 'b' GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email <=> 'a' GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE LENGTH(email) > 0 GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE NOT (email IS NULL) GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email IN (SELECT 'a') GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email IN (SELECT name FROM p) GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE (email = 'a') IS TRUE GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE email IS NULL GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE 'a' LIKE email GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE name = email GROUP BY email ORDER BY 1;
SELECT email, name FROM p WHERE id > 0 GROUP BY email ORDER BY 1;
----
a	A
ERROR 1055
ERROR 1055
ERROR 1055
a	A
b	B
a	A
no rows
a	A
ERROR 1055
a	A
no rows
ERROR 1055

sql
SELECT name FROM p WHERE a > 0 AND b IN (1, 2) GROUP BY a, b ORDER BY 1;
SELECT name FROM p WHERE a = 1 AND b > 0 GROUP BY b ORDER BY 1;
SELECT name FROM p WHERE a > 0 GROUP BY a, b;
SELECT name FROM p WHERE (a, b) = (1, 2) GROUP BY a;
SELECT name FROM p WHERE (a, b) IN ((1, 2), (1, 1)) GROUP BY a, b ORDER BY 1;
SELECT name FROM p WHERE a AND b GROUP BY a, b ORDER BY 1;
SELECT name FROM p WHERE a IS TRUE AND b IS TRUE GROUP BY a, b ORDER BY 1;
SELECT c FROM p GROUP BY a ORDER BY 1;
SELECT name, COUNT(*) FROM p WHERE id = 1;
SELECT name, SUM(amount) FROM p LEFT JOIN o ON p.id = o.p WHERE amount > 0 GROUP BY o.p ORDER BY 1;
SELECT name, SUM(amount) FROM p LEFT JOIN o ON p.id = o.p WHERE amount IN (5, 7) GROUP BY o.p ORDER BY 1;
SELECT name, SUM(amount) FROM p LEFT JOIN o ON p.id = o.p WHERE amount + 1 > 0 GROUP BY o.p ORDER BY 1;
----
A
B
A
B
ERROR 1055
B
ERROR 1055
A
B
A
B
\N
2
A	1
A	11
B	7
A	5
B	7
A	11
B	7

sql
SELECT name, SUM(amount) FROM p LEFT JOIN o ON p.id = o.p WHERE amount = 5 OR amount = 7 GROUP BY o.p ORDER BY 1;
SELECT name, SUM(amount) FROM p LEFT JOIN o ON p.id = o.p WHERE amount IS NULL GROUP BY o.p;
SELECT name, SUM(amount) FROM p LEFT JOIN o ON p.id = o.p GROUP BY o.p;
SELECT name, SUM(amount) FROM o RIGHT JOIN p ON p.id = o.p WHERE o.id IS NOT NULL GROUP BY o.p ORDER BY 1;
SELECT name, SUM(amount) FROM o LEFT JOIN p ON p.id = o.p GROUP BY o.p ORDER BY 1;
SELECT p.name FROM p LEFT JOIN o ON p.id = o.p JOIN o q ON q.id = o.id GROUP BY o.p ORDER BY 1;
SELECT q.name FROM p LEFT JOIN p q ON q.email = p.email GROUP BY p.id ORDER BY 1;
SELECT q.name FROM p LEFT JOIN p q ON q.email = p.name GROUP BY q.email ORDER BY 1;
SELECT q.name FROM p JOIN p q USING (email) GROUP BY email ORDER BY 1;
SELECT name FROM (SELECT * FROM p WHERE email LIKE '%') x GROUP BY email ORDER BY 1;
SELECT name FROM (SELECT email, name FROM p) x WHERE email > '' GROUP BY email ORDER BY 1;
SELECT name FROM (SELECT name, email, email AS k FROM p) x WHERE k > '' GROUP BY k ORDER BY 1;
----
A	5
B	7
ERROR 1055
ERROR 1055
A	11
B	7
A	11
B	7
A
B
\N
A
B
\N
A
B
A
B
A
B
A
B

sql
SELECT amount FROM p, LATERAL (SELECT id, amount FROM o WHERE o.p = p.id) x GROUP BY x.id ORDER BY 1;
SELECT k FROM (SELECT id, (SELECT MAX(amount) FROM o WHERE o.p = p.id) AS k FROM p) x GROUP BY id ORDER BY 1;
SELECT name, total FROM p JOIN (SELECT p, SUM(amount) AS total FROM o GROUP BY p) x ON x.p = p.id GROUP BY p.id ORDER BY 1;
SELECT name FROM o LEFT JOIN p ON p.id = o.p AND EXISTS (SELECT 1 FROM o q WHERE q.id = p.id) GROUP BY o.id ORDER BY 1;
SELECT (SELECT name FROM p WHERE p.id = o.p GROUP BY a) FROM o ORDER BY 1;
SELECT name FROM p GROUP BY id WITH ROLLUP ORDER BY 1;
----
5
6
7
\N
6
7
A	11
B	7
A
A
B
A
A
B
ERROR 1055

# Keys that only seem to be determined are still grouped by.
sql
SELECT p.a, k, COUNT(*) FROM p LEFT JOIN (SELECT id, 1 AS k FROM o WHERE id = 1) x ON x.id = p.id GROUP BY p.a, k ORDER BY 1, 2;
SELECT p.a, amount, COUNT(*) FROM p LEFT JOIN (SELECT * FROM o WHERE amount = 5) x ON x.id = p.id GROUP BY p.a, amount ORDER BY
  1, 2;
CREATE TABLE w (s VARCHAR(9) COLLATE utf8mb4_general_ci);
INSERT INTO w VALUES ('a'), ('A');
SELECT h, COUNT(*) FROM (SELECT s, HEX(s) AS h FROM w) x GROUP BY s, h ORDER BY 1;
----
\N	\N	1
1	\N	1
1	1	1
\N	\N	1
1	\N	1
1	5	1
OK, 0 rows affected
OK, 2 rows affected
41	1
61	1
