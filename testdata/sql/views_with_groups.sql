# A view that joins a table with rows that cannot be changed can update that table.
sql
CREATE TABLE author (id INT PRIMARY KEY, books INT, KEY (books));
CREATE TABLE book (author INT, pages INT);
INSERT INTO author VALUES (1, 0), (2, 0);
INSERT INTO book VALUES (1, 10), (1, 20);
CREATE VIEW totals AS SELECT author, COUNT(*) AS n FROM book GROUP BY author;
CREATE VIEW counted AS SELECT id, books, n FROM totals JOIN author ON author = id;
CREATE VIEW nested AS SELECT * FROM counted WHERE n > 0;
CREATE VIEW beside AS SELECT id, books, n FROM author, LATERAL (SELECT SUM(pages) AS n FROM book WHERE author = id) b;
CREATE VIEW united AS SELECT id, books, n FROM author JOIN (SELECT 1 AS n UNION SELECT 2) b ON n = id;
CREATE VIEW outside AS SELECT id, books, n FROM author LEFT JOIN totals ON author = id;
UPDATE counted SET books = n;
UPDATE nested SET books = books + n;
SELECT * FROM author ORDER BY id;
UPDATE beside SET books = n;
SELECT * FROM author ORDER BY id;
UPDATE united SET books = n;
SELECT * FROM author ORDER BY id;
UPDATE counted SET n = 3;
UPDATE outside SET books = n;
DELETE FROM counted;
INSERT INTO counted (id, books) VALUES (7, 7)
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
1	4
2	0
OK, 2 rows affected
1	30
2	\N
OK, 2 rows affected
1	1
2	2
ERROR 1288
ERROR 1288
ERROR 1395
ERROR 1471

# A row that a view has several times is changed once.
sql
CREATE VIEW written AS SELECT id, books, pages FROM author JOIN book ON author = id;
UPDATE written SET books = pages;
SELECT COUNT(*) FROM author FORCE INDEX (books) WHERE books >= 10
----
OK, 0 rows affected
OK, 1 rows affected
1
