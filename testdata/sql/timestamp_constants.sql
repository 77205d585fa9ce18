# A TIMESTAMP that becomes a constant is the same moment in every time zone: from a subquery, an outer row, a trigger, a routine
# or a runtime filter.

sql
SET time_zone = '+09:00';
CREATE TABLE event (id INT PRIMARY KEY, at TIMESTAMP(3) NULL, KEY (at));
INSERT INTO event VALUES (1, '2024-01-01 10:00:00'), (2, '2024-07-01 11:00:00.5'), (3, '2024-07-01 20:00:00.5'), (4, NULL);
CREATE TABLE sample (id INT PRIMARY KEY, at TIMESTAMP(3) NULL);
INSERT INTO sample WITH RECURSIVE s(n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM s WHERE n < 69)
SELECT a.n * 70 + b.n, TIMESTAMP '2024-01-01 00:00:00' + INTERVAL a.n HOUR FROM s a, s b;
ANALYZE TABLE event, sample;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 4 rows affected
OK, 0 rows affected
OK, 4900 rows affected
OK, 0 rows affected

sql
SELECT (SELECT MAX(at) FROM event), UNIX_TIMESTAMP((SELECT MIN(at) FROM event));
SELECT id FROM event WHERE at = (SELECT MAX(at) FROM event);
SELECT id FROM event WHERE at > (SELECT MAX(at) FROM event) - INTERVAL 10 HOUR ORDER BY id;
SELECT id, (SELECT n.id FROM event n WHERE n.at > e.at ORDER BY n.at LIMIT 1), (SELECT e.at) FROM event e ORDER BY id;
SELECT id, at NOT IN (SELECT n.at FROM event n WHERE n.id <= e.id ORDER BY n.id) FROM event e ORDER BY id;
SELECT e.id, COUNT(s.id) FROM event e LEFT JOIN sample s ON s.at = e.at GROUP BY e.id ORDER BY e.id;
SELECT e.id, l.at FROM event e, LATERAL (SELECT s.at FROM sample s WHERE s.at <= e.at ORDER BY s.at DESC LIMIT 1) l ORDER BY e.id;
----
2024-07-01 20:00:00.500	1704070800.000
3
2
3
1	2	2024-01-01 10:00:00.000
2	3	2024-07-01 11:00:00.500
3	\N	2024-07-01 20:00:00.500
4	\N	\N
1	0
2	0
3	0
4	\N
1	70
2	0
3	0
4	0
1	2024-01-01 10:00:00.000
2	2024-01-03 21:00:00.000
3	2024-01-03 21:00:00.000

sql
CREATE TABLE log (id INT, at TIMESTAMP(3) NULL, later INT);
CREATE TRIGGER logged AFTER UPDATE ON event FOR EACH ROW INSERT INTO log SELECT NEW.id, OLD.at, COUNT(*) FROM sample WHERE at > NEW.at;
UPDATE event SET at = (SELECT MAX(at) FROM sample) - INTERVAL 1 HOUR WHERE id = 3;
SELECT * FROM log;
CREATE FUNCTION samples_at(t TIMESTAMP(3)) RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM sample WHERE at = t);
SELECT id, samples_at(at) FROM event ORDER BY id;
DELETE FROM event WHERE NOT EXISTS (SELECT 1 FROM sample s WHERE s.at = event.at AND s.id > event.id ORDER BY s.id LIMIT 1);
SET time_zone = '+00:00';
SELECT * FROM event ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
3	2024-07-01 20:00:00.500	70
OK, 0 rows affected
1	70
2	0
3	70
4	0
OK, 2 rows affected
OK, 0 rows affected
1	2024-01-01 01:00:00.000
3	2024-01-03 11:00:00.000
