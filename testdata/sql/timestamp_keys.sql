# Two values of a unique TIMESTAMP key have the same wall-clock time in the hour that repeats, so rules must not take it as unique.

ours
SET time_zone = '+00:00';
CREATE TABLE r (id INT PRIMARY KEY, ts TIMESTAMP NOT NULL, UNIQUE KEY (ts));
CREATE TABLE o (id INT PRIMARY KEY, ts TIMESTAMP NOT NULL, amount INT);
INSERT INTO o VALUES (1, '2024-10-27 00:30:00', 100);
INSERT INTO r VALUES (1, '2024-10-27 00:30:00'), (2, '2024-10-27 01:30:00'), (3, '2024-10-27 00:50:00');
SET time_zone = 'Europe/Berlin';
SELECT SUM(amount) FROM o WHERE ts IN (SELECT ts FROM r);
SELECT id, (SELECT COUNT(*) FROM r WHERE r.ts = o.ts) FROM o;
SELECT COUNT(*) FROM (SELECT DISTINCT ts FROM r) d;
SELECT COUNT(*) FROM o LEFT JOIN r ON r.ts = o.ts;
SELECT (SELECT id FROM r WHERE r.ts = o.ts) FROM o;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 3 rows affected
OK, 0 rows affected
100
1	2
2
2
ERROR 1242
