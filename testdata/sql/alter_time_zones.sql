# ALTER TABLE computes the values of existing rows in the statement's time zone.

sql
SET time_zone = 'Europe/Berlin';
CREATE TABLE t (id INT PRIMARY KEY, ts TIMESTAMP NULL, dt DATETIME, d DATE AS (DATE(ts)) STORED, v INT AS (HOUR(ts)));
INSERT INTO t (id, ts, dt) VALUES (1, '2021-07-01 00:30:00', '2021-07-01 12:00:00'), (2, NULL, NULL);
ALTER TABLE t ADD h INT AS (HOUR(ts)) STORED, ADD w INT AS (v + 1) STORED, ADD e DATE DEFAULT (DATE(ts)), ADD m TIMESTAMP AS (dt) STORED;
ALTER TABLE t ADD CHECK (HOUR(ts) = 0);
ALTER TABLE t ADD CHECK (v = 22);
ALTER TABLE t ADD c TIMESTAMP NOT NULL DEFAULT '2021-07-01 12:00:00';
SELECT * FROM t ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
ERROR 3819
OK, 0 rows affected
1	2021-07-01 00:30:00	2021-07-01 12:00:00	2021-07-01	0	0	1	2021-07-01	2021-07-01 12:00:00	2021-07-01 12:00:00
2	\N	\N	\N	\N	\N	\N	\N	\N	2021-07-01 12:00:00

# Stored values stay, and a new index has them, whatever the zone of the statement is.

sql
CREATE TABLE s (id INT PRIMARY KEY, ts TIMESTAMP NULL, n DECIMAL(3, 1), d DATE AS (DATE(ts)) STORED, x DOUBLE AS (n * 2) STORED);
INSERT INTO s (id, ts, n) VALUES (1, '2021-07-01 00:30:00', 1.6);
SET time_zone = '+00:00';
ALTER TABLE s ADD KEY (d);
SELECT id, d FROM s FORCE INDEX (d) WHERE d = '2021-07-01';
ALTER TABLE s ADD z DATETIME DEFAULT CURRENT_TIMESTAMP;
SELECT id, d FROM s;
SET time_zone = 'Europe/Berlin';
ALTER TABLE s MODIFY n INT;
SELECT id, d, x FROM s;
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
1	2021-07-01
OK, 0 rows affected
1	2021-07-01
OK, 0 rows affected
OK, 0 rows affected
1	2021-07-01	4

# An update computes stored columns and constraints from virtual columns in the session's zone, though it does not change those.

sql
CREATE TABLE v (id INT PRIMARY KEY, ts TIMESTAMP NULL, n INT, h INT AS (HOUR(ts)), i INT AS (h + 1), s INT AS (i + n) STORED, KEY (h), CHECK (h < 12));
INSERT INTO v (id, ts, n) VALUES (1, '2021-07-01 00:30:00', 0), (2, '2021-07-01 01:30:00', 0);
UPDATE v SET n = 10 WHERE id = 1;
INSERT INTO v (id) VALUES (2) ON DUPLICATE KEY UPDATE n = 20;
SELECT id, s FROM v ORDER BY id;
----
OK, 0 rows affected
OK, 2 rows affected
OK, 1 rows affected
OK, 2 rows affected
1	11
2	22

# An explicit offset and CURRENT_TIMESTAMP select one pass of the repeated hour.

sql
CREATE TABLE r (id INT PRIMARY KEY, ts TIMESTAMP NULL, g INT AS (id + 1) STORED, KEY (ts));
INSERT INTO r (id, ts) VALUES (1, '2021-10-31 02:30:00+01:00'), (2, '2021-10-31 02:30:00+02:00'), (3, '2021-10-31 02:30:00'), (4, NULL);
UPDATE r SET ts = '2021-10-31 01:15:00+00:00' WHERE id = 4;
INSERT INTO r (id, ts) SELECT 5, '2021-10-30 21:45:00-04:00';
INSERT INTO r (id) VALUES (3) ON DUPLICATE KEY UPDATE ts = '2021-10-31 02:30:00+01:00';
SET timestamp = 1635643900;
ALTER TABLE r ADD z TIMESTAMP NULL DEFAULT CURRENT_TIMESTAMP;
INSERT INTO r (id, ts) VALUES (6, NOW());
SET timestamp = DEFAULT;
SET time_zone = '+00:00';
SELECT id, ts, z FROM r ORDER BY id;
----
OK, 0 rows affected
OK, 4 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
1	2021-10-31 01:30:00	2021-10-31 01:31:40
2	2021-10-31 00:30:00	2021-10-31 01:31:40
3	2021-10-31 01:30:00	2021-10-31 01:31:40
4	2021-10-31 01:15:00	2021-10-31 01:31:40
5	2021-10-31 01:45:00	2021-10-31 01:31:40
6	2021-10-31 00:31:40	2021-10-31 01:31:40

# A constant TIMESTAMP default is one moment.

sql
SET time_zone = 'Europe/Berlin';
CREATE TABLE c (id DECIMAL(2) PRIMARY KEY, ts TIMESTAMP NULL DEFAULT '2021-08-01 12:00:00', o TIMESTAMP(2) NULL DEFAULT '2021-10-31 02:30:00.25+01:00', dt DATETIME DEFAULT '2021-07-01 02:30:00+00:00') COLLATE utf8mb4_bin;
CREATE TEMPORARY TABLE tmp (ts TIMESTAMP NULL DEFAULT '2021-08-01 12:00:00');
CREATE TABLE gap (ts TIMESTAMP NULL DEFAULT '2021-03-28 02:30:00');
CREATE TABLE early (ts TIMESTAMP NULL DEFAULT '1970-01-01 00:30:00');
INSERT INTO c (id) VALUES (1);
SET time_zone = 'Asia/Tokyo';
INSERT INTO c (id) VALUES (2);
INSERT INTO tmp VALUES ();
SELECT DEFAULT(ts) FROM c WHERE id = 1;
SHOW CREATE TABLE c;
CREATE TABLE copied AS SELECT id, ts FROM c WHERE id = 0;
CREATE TABLE alike LIKE tmp;
ALTER TABLE c ALTER ts SET DEFAULT '2021-08-01 12:00:00';
SET time_zone = '+00:00';
INSERT INTO c (id) VALUES (3);
INSERT INTO copied (id) VALUES (1);
INSERT INTO alike VALUES ();
SELECT * FROM c ORDER BY id;
SELECT * FROM tmp, copied, alike;
ALTER TABLE c ALTER ts SET DEFAULT NULL;
INSERT INTO c (id) VALUES (4);
SELECT ts FROM c WHERE id = 4;
DROP TEMPORARY TABLE tmp;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
ERROR 1067
ERROR 1067
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
2021-08-01 19:00:00
c	CREATE TABLE `c` (
  `id` decimal(2,0) NOT NULL,
  `ts` timestamp NULL DEFAULT '2021-08-01 19:00:00',
  `o` timestamp(2) NULL DEFAULT '2021-10-31 10:30:00.25',
  `dt` datetime DEFAULT '2021-07-01 04:30:00',
  PRIMARY KEY (`id`)
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 1 rows affected
1	2021-08-01 10:00:00	2021-10-31 01:30:00.25	2021-07-01 04:30:00
2	2021-08-01 10:00:00	2021-10-31 01:30:00.25	2021-07-01 04:30:00
3	2021-08-01 03:00:00	2021-10-31 01:30:00.25	2021-07-01 04:30:00
2021-08-01 10:00:00	1	2021-08-01 10:00:00	2021-08-01 10:00:00
OK, 0 rows affected
OK, 1 rows affected
\N
OK, 0 rows affected

# CURTIME() is the wall clock on days on which clocks change.

sql
SET time_zone = 'Europe/Berlin';
SET timestamp = 1616925600;
SELECT CURTIME(), NOW();
SET timestamp = 1635674400.25;
SELECT CURTIME(2), NOW();
SET timestamp = DEFAULT;
----
OK, 0 rows affected
OK, 0 rows affected
12:00:00	2021-03-28 12:00:00
OK, 0 rows affected
11:00:00.25	2021-10-31 11:00:00
OK, 0 rows affected

# Unique indexes that are the same in every zone.

sql
CREATE TABLE u (email VARCHAR(9), deleted TIMESTAMP NULL, live INT AS (IF(deleted IS NULL, 1, NULL)), d DATE AS (DATE(deleted)) STORED, UNIQUE (email, live), UNIQUE (d), KEY ((HOUR(deleted))));
INSERT INTO u (email, deleted) VALUES ('a', NULL), ('a', '2021-07-01 00:30:00'), ('a', '2021-06-30 12:00:00');
INSERT INTO u (email) VALUES ('a');
----
OK, 0 rows affected
OK, 3 rows affected
ERROR 1062

# Others get a warning.

ours
CREATE TABLE utc1 (ts TIMESTAMP NULL, d DATE AS (DATE(ts)), UNIQUE (d));
SHOW COUNT(*) WARNINGS;
CREATE TABLE utc2 (ts TIMESTAMP NULL, d DATE AS (ts), UNIQUE (d));
SHOW COUNT(*) WARNINGS;
CREATE TABLE utc3 (ts TIMESTAMP NULL, d DATETIME AS (ts), h INT AS (1 + HOUR(d)) UNIQUE);
SHOW COUNT(*) WARNINGS;
CREATE TABLE utc4 (n INT, UNIQUE ((DATE(FROM_UNIXTIME(n)))));
SHOW COUNT(*) WARNINGS;
CREATE TABLE later (ts DATETIME, UNIQUE ((DATE(ts))));
SHOW COUNT(*) WARNINGS;
ALTER TABLE later MODIFY ts TIMESTAMP NULL;
SHOW COUNT(*) WARNINGS;
ALTER TABLE later ADD UNIQUE ((HOUR(ts)));
SHOW COUNT(*) WARNINGS;
----
OK, 0 rows affected
1
OK, 0 rows affected
1
OK, 0 rows affected
1
OK, 0 rows affected
1
OK, 0 rows affected
0
OK, 0 rows affected
1
OK, 0 rows affected
1
