-- MariaDB logs a REPLACE as an update, and a partial row image lacks the columns that it resets.
SET sql_mode = '';
CREATE TABLE t (id INT PRIMARY KEY, a INT DEFAULT 5, b INT, c TEXT, n INT NOT NULL, g INT AS (a + 1) STORED,
  ts TIMESTAMP NULL DEFAULT '2001-02-03 04:05:06' ON UPDATE CURRENT_TIMESTAMP);
INSERT INTO t (id, a, b, c, n, ts) VALUES (1, 1, 1, 'c', 1, NULL), (2, 2, 2, 'c', 2, NULL), (3, 3, 3, 'c', 3, NULL), (4, 4, 4, 'c', 4, NULL);
SET binlog_row_image = 'MINIMAL';
REPLACE INTO t (id, b) VALUES (1, 7);
UPDATE t SET id = 2, b = 7 WHERE id = 2;
INSERT INTO t (id, b) VALUES (3, 0) ON DUPLICATE KEY UPDATE b = 7;
SET binlog_row_image = 'NOBLOB';
REPLACE INTO t (id, b) VALUES (4, 7);
