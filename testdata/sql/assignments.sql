# Conversions and row counts of writes, with the answers of MySQL 9.7.
# INSERT ... SELECT.
sql
CREATE TABLE s (d DATETIME(3), t TIME(1), e ENUM('x', '2020-02-29'), j JSON, r DOUBLE, f FLOAT);
INSERT INTO s VALUES ('1999-12-31 23:59:59.6', '23:59:59.6', '2020-02-29', '2.5', 123456.789, 0.1);
CREATE TABLE n (d BIGINT, t INT, e DATE, j INT, r VARCHAR(5), f VARCHAR(30));
INSERT INTO n SELECT * FROM s;
INSERT INTO n (r) VALUES (1999.5e0), (1e-7), (0.123456e0), (-1e16 / 3);
INSERT INTO n (r) VALUES (-1e300);
SELECT * FROM n ORDER BY r;
CREATE TABLE m (t TIME, d DECIMAL(5,2), b BIT(64));
INSERT INTO m VALUES ('', 1, -1.5e0);
INSERT INTO m (d) VALUES ('1x');
SELECT t, HEX(b) FROM m;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected
ERROR 1406
ERROR 1406
20000101000000	240000	2020-02-29	2	1.2e5	0.10000000149011612
OK, 0 rows affected
OK, 1 rows affected
ERROR 1366
00:00:00	FFFFFFFFFFFFFFFF

# ALTER TABLE.
sql
CREATE TABLE a (s VARCHAR(5), d DATETIME(1), t TIME, r DOUBLE, y DOUBLE, n DECIMAL(5,3), u DECIMAL(2,1), b BIT(8), e BIT(8), j JSON);
INSERT INTO a VALUES ('12', '1999-12-31 23:59:59.6', '00:20:20', 1999.5, 1999.5, 0.5, -0.4, 49, 1, '7');
ALTER TABLE a MODIFY s BIT(8), MODIFY d BIGINT, MODIFY t BIT(16), MODIFY r BIT(16), MODIFY y YEAR, MODIFY n JSON,
  MODIFY u INT UNSIGNED, MODIFY b TIME, MODIFY e ENUM('a', 'b'), MODIFY j BIT(8);
SELECT s + 0, d, t + 0, r + 0, y, n, u, b, e, j + 0 FROM a;
CREATE TABLE bad (s CHAR(5));
INSERT INTO bad VALUES ('1x');
ALTER TABLE bad MODIFY s BIT(64);
ALTER TABLE bad MODIFY s DECIMAL(5,1);
ALTER TABLE bad MODIFY s CHAR(1);
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
12	20000101000000	2020	2000	2000	0.5	0	00:00:49	a	7
OK, 0 rows affected
OK, 1 rows affected
ERROR 1292
ERROR 1292
ERROR 1265

# Unchanged rows are not counted. Triggers see virtual columns.
sql
CREATE TABLE log (m VARCHAR(20));
CREATE TABLE t (id INT PRIMARY KEY, n INT, g INT AS (n * 2), s VARCHAR(9));
INSERT INTO t (id, n, s) VALUES (1, 5, 'x');
CREATE TRIGGER b BEFORE UPDATE ON t FOR EACH ROW INSERT INTO log VALUES (CONCAT(OLD.g, ' ', NEW.g));
UPDATE t SET s = 'x';
UPDATE t SET s = 'y';
INSERT INTO t (id) VALUES (1) ON DUPLICATE KEY UPDATE s = 'y';
UPDATE t SET n = 6;
SELECT m FROM log ORDER BY m;
REPLACE INTO t (id, n, s) VALUES (1, 6, 'y');
REPLACE INTO t (id, n, s) VALUES (1, 6, 'z');
ALTER TABLE t ADD UNIQUE (n);
REPLACE INTO t (id, n, s) VALUES (1, 6, 'z');
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected
10 10
10 10
10 10
10 12
OK, 1 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 2 rows affected
