# Upserts and triggers see virtual columns in the session's time zone, although indexes store them in UTC.

sql
SET time_zone = '+02:00';
CREATE TABLE f (id INT PRIMARY KEY, ts TIMESTAMP NULL, x DATE, y DATE, v DATE AS (DATE(ts)) VIRTUAL, w INT AS (DAY(v)) VIRTUAL, KEY (v));
CREATE TABLE seen (n INT AUTO_INCREMENT PRIMARY KEY, what VARCHAR(20), was DATE, now DATE, day INT);
CREATE TRIGGER ai AFTER INSERT ON f FOR EACH ROW INSERT INTO seen (what, now, day) VALUES ('after insert', NEW.v, NEW.w);
CREATE TRIGGER bu BEFORE UPDATE ON f FOR EACH ROW INSERT INTO seen (what, was, day) VALUES ('before update', OLD.v, OLD.w);
CREATE TRIGGER au AFTER UPDATE ON f FOR EACH ROW INSERT INTO seen (what, was, now) VALUES ('after update', OLD.v, NEW.v);
CREATE TRIGGER ad AFTER DELETE ON f FOR EACH ROW INSERT INTO seen (what, was, day) VALUES ('after delete', OLD.v, OLD.w);
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected

sql
INSERT INTO f (id, ts) VALUES (1, '2024-01-02 00:30:00');
INSERT INTO f (id, ts) VALUES (1, '2024-01-05 00:30:00') ON DUPLICATE KEY UPDATE x = v;
INSERT INTO f (id, ts) VALUES (1, '2024-01-05 00:30:00') ON DUPLICATE KEY UPDATE x = v;
UPDATE f SET y = v, ts = '2024-01-08 01:00:00';
SELECT x, y, v FROM f WHERE v = '2024-01-08';
REPLACE INTO f (id, ts) VALUES (1, '2024-01-10 00:30:00');
DELETE FROM f;
SELECT what, was, now, day FROM seen ORDER BY n;
SELECT COUNT(*) FROM f FORCE INDEX (v);
----
OK, 1 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 1 rows affected
2024-01-02	2024-01-02	2024-01-08
OK, 2 rows affected
OK, 1 rows affected
after insert	\N	2024-01-02	2
before update	2024-01-02	\N	2
after update	2024-01-02	2024-01-02	\N
before update	2024-01-02	\N	2
after update	2024-01-02	2024-01-02	\N
before update	2024-01-02	\N	2
after update	2024-01-02	2024-01-08	\N
after delete	2024-01-08	\N	8
after insert	\N	2024-01-10	10
after delete	2024-01-10	\N	10
0
