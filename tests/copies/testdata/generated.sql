-- Generated columns have the values that the source's session has computed.
SET time_zone = '+09:00', sql_mode = '';
CREATE TABLE parent (id INT PRIMARY KEY);
CREATE TABLE keyed (id INT PRIMARY KEY, p INT, ts TIMESTAMP NULL, day DATE AS (DATE(ts)) STORED, UNIQUE (day),
  FOREIGN KEY (p) REFERENCES parent (id) ON DELETE SET NULL);
CREATE TABLE keyless (ts TIMESTAMP NULL, h INT AS (HOUR(ts)) STORED, next INT AS (h + 1) VIRTUAL, KEY (next));
CREATE TABLE lenient (s VARCHAR(9), n TINYINT AS (s + 0) VIRTUAL, KEY (n));
INSERT INTO parent VALUES (1);
INSERT INTO keyed (id, p, ts) VALUES (1, 1, '2020-01-02 03:00:00'), (2, NULL, '2020-01-01 12:00:00'), (3, NULL, NULL);
DELETE FROM parent;
INSERT INTO keyless (ts) VALUES ('2020-01-02 03:00:00');
INSERT INTO lenient (s) VALUES ('1x'), ('1000');
SET time_zone = '+10:00';
INSERT INTO keyless (ts) VALUES ('2020-01-02 04:00:00');
DELETE FROM keyless WHERE h = 4;
SET binlog_row_image = 'MINIMAL';
UPDATE keyed SET ts = '2020-02-02 01:00:00' WHERE id = 3;
