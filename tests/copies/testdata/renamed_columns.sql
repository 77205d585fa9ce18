-- MariaDB updates the expressions that refer to a renamed column.
-- only: MariaDB
SET time_zone = '+09:00';
CREATE TABLE t (id INT, a INT, ts TIMESTAMP NULL, v INT AS (a + 1) VIRTUAL, h INT AS (HOUR(ts)) STORED, d INT DEFAULT (a * 2),
  CHECK (a > 0), KEY (v));
CREATE TABLE parts (id INT PRIMARY KEY) PARTITION BY HASH (id DIV 2) PARTITIONS 3;
INSERT INTO t (id, a, ts) VALUES (1, 5, '2020-01-02 03:00:00');
SET time_zone = '+00:00';
ALTER TABLE t RENAME COLUMN a TO b, CHANGE ts at TIMESTAMP NULL;
ALTER TABLE parts RENAME COLUMN id TO n;
INSERT INTO t (id, b) VALUES (2, 7);
INSERT INTO parts VALUES (1), (2), (3), (4);
ALTER TABLE parts TRUNCATE PARTITION p1;
