# DEFAULT 0 of dates and times, as old schemas have it: what sql_mode allows.

sql
CREATE TABLE t1 (id INT, a DATETIME NOT NULL DEFAULT 0);
SET sql_mode = 'STRICT_TRANS_TABLES';
CREATE TABLE t2 (id INT, a DATETIME NOT NULL DEFAULT 0, b TIMESTAMP NOT NULL DEFAULT 0, c DATE DEFAULT 0, d TIME DEFAULT 0, e DATETIME(3) DEFAULT 0);
CREATE TABLE t3 (id INT, a DATETIME DEFAULT '0');
INSERT INTO t2 (id) VALUES (1);
SELECT * FROM t2;
SET sql_mode = 'NO_ZERO_DATE';
CREATE TABLE t3 (id INT, a DATETIME DEFAULT 0, b DATE DEFAULT '0', c TIMESTAMP DEFAULT FALSE);
ALTER TABLE t3 ADD d DATETIME NOT NULL DEFAULT 0, ALTER b SET DEFAULT 0;
INSERT INTO t3 (id) VALUES (1);
SELECT * FROM t3;
SELECT COLUMN_NAME, COLUMN_DEFAULT FROM information_schema.COLUMNS WHERE TABLE_SCHEMA = DATABASE() AND TABLE_NAME = 't3' ORDER BY ORDINAL_POSITION;
CREATE TABLE t4 (id INT, a DATETIME DEFAULT '');
----
ERROR 1067
OK, 0 rows affected
OK, 0 rows affected
ERROR 1067
OK, 1 rows affected
1	0000-00-00 00:00:00	0000-00-00 00:00:00	0000-00-00	00:00:00	0000-00-00 00:00:00.000
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
1	0000-00-00 00:00:00	0000-00-00	0000-00-00 00:00:00	0000-00-00 00:00:00
id	\N
a	0000-00-00 00:00:00
b	0000-00-00
c	0000-00-00 00:00:00
d	0000-00-00 00:00:00
ERROR 1067

# With IGNORE and outside strict mode, a date that NO_ZERO_IN_DATE or NO_ZERO_DATE forbids gives a warning, as in MySQL.
# Scree stores it unchanged, while MySQL stores the zero date.
sql
CREATE TABLE incomplete (id INT PRIMARY KEY, d DATE, dt DATETIME, ts TIMESTAMP NULL);
SET sql_mode = 'STRICT_TRANS_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE';
INSERT IGNORE INTO incomplete VALUES (1, '2024-00-01', 20240100100000, 0), (2, '0000-00-00', '2024-01-01', NULL);
SELECT @@warning_count;
SET sql_mode = 'NO_ZERO_IN_DATE';
INSERT INTO incomplete VALUES (3, '2024-00-01', '0000-00-00', 0);
SELECT @@warning_count;
SET sql_mode = 'NO_ZERO_DATE';
INSERT INTO incomplete VALUES (4, '2024-00-01', '0000-00-00', NULL);
SELECT @@warning_count;
SELECT d, dt FROM incomplete ORDER BY id
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
4
OK, 0 rows affected
OK, 1 rows affected
1
OK, 0 rows affected
OK, 1 rows affected
1
2024-00-01	2024-01-00 10:00:00
0000-00-00	2024-01-01 00:00:00
2024-00-01	0000-00-00 00:00:00
2024-00-01	0000-00-00 00:00:00
