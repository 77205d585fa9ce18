# A parameter has the type of its place, and a variable that of its declaration. The answers are MySQL 8.4's. Casts remove the 30
# fraction digits that MySQL declares for a decimal parameter.

sql
CREATE TABLE account (id INT PRIMARY KEY, points INT, balance DECIMAL(20,2), big BIGINT, due DATE);
INSERT INTO account VALUES (1, 4, 0.30, 9007199254740993, '2020-02-28');
SET @one = '1', @cap = '100', @price = '0.10', @rate = '1.15', @half = '1.005', @big = '9007199254740993', @day = '2020-3-1', @nil = NULL;
PREPARE p FROM 'UPDATE account SET points = LEAST(points + ?, ?), balance = ROUND(balance * ?, 2)';
SELECT balance FROM account;
EXECUTE p USING @one, @cap, @rate;
EXECUTE p USING @one, @cap, @one;
SELECT points, balance FROM account;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
0.30
no rows
no rows
6	0.35

# Expressions of parameters alone pass their place on.
sql
PREPARE p FROM 'INSERT INTO account VALUES (2, 0, ? * ?, ? + ?, COALESCE(?, ?)) ON DUPLICATE KEY UPDATE balance = balance + ? * ?';
EXECUTE p USING @half, @one, @big, @one, @nil, @day, @half, @one;
SELECT * FROM account WHERE id = 2;
EXECUTE p USING @half, @one, @big, @one, @nil, @day, @half, @one;
SELECT balance FROM account WHERE id = 2;
PREPARE p FROM 'SELECT CAST(? * ? AS DECIMAL(9,2)), CAST(ROUND(?, 2) AS DECIMAL(9,2)), big - (? + ?) FROM account WHERE id = 1';
EXECUTE p USING @half, @one, @half, @big, @one;
----
OK, 0 rows affected
no rows
2	0	1.01	9007199254740994	2020-03-01
no rows
2.02
OK, 0 rows affected
1.01	1.01	-1

sql
PREPARE p FROM 'SELECT CASE ? WHEN 1 THEN ? ELSE big END + 1, IF(id = 1, ?, big) + 1, COALESCE(big + ?, big) FROM account WHERE id = 1';
EXECUTE p USING @one, @big, @big, @nil;
PREPARE p FROM 'SELECT LAG(big, 1, ?) OVER () + 1 FROM account WHERE id = 1';
EXECUTE p USING @big;
PREPARE p FROM 'SELECT COALESCE(?, due), ? + INTERVAL 1 DAY, COALESCE(?, due) < ''2020-10-01'' FROM account WHERE id = 1';
EXECUTE p USING @day, @day, @day;
----
OK, 0 rows affected
9007199254740994	9007199254740994	9007199254740993
OK, 0 rows affected
9007199254740994
OK, 0 rows affected
2020-03-01	2020-03-02	1

# A cached plan serves only the texts that it is right for.
sql
PREPARE p FROM 'SELECT CAST(LEAST(points, ?) AS DECIMAL(9,2)) FROM account WHERE id = 1';
SET @v = '10';
EXECUTE p USING @v;
SET @v = '3';
EXECUTE p USING @v;
SET @v = '2.5';
EXECUTE p USING @v;
SET @v = ' -7 ';
EXECUTE p USING @v;
SET @v = '1e2';
EXECUTE p USING @v;
PREPARE p FROM 'SELECT COUNT(*) FROM account WHERE due > ?';
SET @v = '2020-2-29';
EXECUTE p USING @v;
SET @v = '0000-00-00';
EXECUTE p USING @v;
----
OK, 0 rows affected
OK, 0 rows affected
6.00
OK, 0 rows affected
3.00
OK, 0 rows affected
2.50
OK, 0 rows affected
-7.00
OK, 0 rows affected
6.00
OK, 0 rows affected
OK, 0 rows affected
1
OK, 0 rows affected
2

sql
CREATE TABLE item (price FLOAT, rebate DECIMAL(8,2), n INT);
CREATE TABLE audit (line VARCHAR(80));
CREATE TRIGGER noted AFTER INSERT ON item FOR EACH ROW
  INSERT INTO audit VALUES (CONCAT(NEW.price, ' less ', IFNULL(NEW.rebate, 0), ' of ', COALESCE(NEW.n, 1.5)));
INSERT INTO item VALUES (19.99, NULL, 2), (0.1, 5, NULL), (3, NULL, 12345);
SELECT line FROM audit ORDER BY line;
CREATE PROCEDURE opening(balance DECIMAL(10,2), name VARCHAR(20), n INT) CREATE TABLE report AS SELECT balance, name, n;
CALL opening(0, 'a', NULL);
UPDATE report SET balance = balance + 250, name = 'a longer name', n = 100000;
SELECT * FROM report;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
0.1 less 5.00 of 1.5
19.99 less 0.00 of 2.0
3 less 0.00 of 12345.0
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
250.00	a longer name	100000
