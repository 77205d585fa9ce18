# A row whose key or partition depends on a TIMESTAMP in the repeated hour is locked and changed like any other.

sql a
SET time_zone = 'Europe/Berlin';
CREATE TABLE keyed (id INT, ts TIMESTAMP, n INT, PRIMARY KEY (id, ts), KEY (n));
CREATE TABLE parted (id INT, ts TIMESTAMP NOT NULL, n INT, KEY (n)) PARTITION BY HASH (UNIX_TIMESTAMP(ts)) PARTITIONS 7;
INSERT INTO keyed VALUES (1, '2024-10-27 01:30:00+00:00', 1), (2, '2024-10-27 00:30:00+00:00', 2), (2, '2024-10-27 01:30:00+00:00', 2);
INSERT INTO parted VALUES (1, '2024-10-27 01:30:00+00:00', 1), (2, '2024-10-27 00:30:00+00:00', 2), (2, '2024-10-27 01:30:00+00:00', 2);
BEGIN;
SELECT n FROM keyed WHERE id = 1 FOR UPDATE;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 3 rows affected
OK, 0 rows affected
1

sql b
SET time_zone = '+00:00';
SELECT n FROM keyed WHERE id = 1 FOR UPDATE NOWAIT;
SET time_zone = 'Europe/Berlin';
SELECT n FROM keyed WHERE id > 0 FOR UPDATE SKIP LOCKED;
----
OK, 0 rows affected
ERROR 3572
OK, 0 rows affected
2
2

sql a
COMMIT;
CREATE FUNCTION is_any(x INT) RETURNS INT DETERMINISTIC BEGIN WHILE x > 0 DO SET x = x - 1; END WHILE; RETURN 1; END;
UPDATE keyed SET n = n + 10 WHERE is_any(id) ORDER BY id;
UPDATE parted SET n = n + 10;
SELECT id, UNIX_TIMESTAMP(ts), n FROM keyed ORDER BY 1, 2;
SELECT id, UNIX_TIMESTAMP(ts), n FROM parted ORDER BY 1, 2;
DELETE k, p FROM keyed k JOIN parted p USING (id) WHERE k.n = 12;
SELECT id, UNIX_TIMESTAMP(k.ts), UNIX_TIMESTAMP(p.ts) FROM keyed k JOIN parted p USING (id);
DELETE FROM parted;
SELECT COUNT(*) FROM parted;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 3 rows affected
1	1729992600	11
2	1729989000	12
2	1729992600	12
1	1729992600	11
2	1729989000	12
2	1729992600	12
OK, 4 rows affected
1	1729992600	1729992600
OK, 1 rows affected
0

# REPLACE evaluates a view for the old row, without locking that row again.
sql a
CREATE VIEW all_keyed AS SELECT * FROM keyed;
SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;
BEGIN;
REPLACE INTO all_keyed VALUES (3, '2024-01-01', 1), (3, '2024-01-01', 2);
COMMIT;
SELECT n FROM keyed WHERE id = 3;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected
2
