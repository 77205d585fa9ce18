-- A table with each encoding of columnar files, for record-columnar.sh.
USE test;
CREATE TABLE events (id INT PRIMARY KEY, n BIGINT, price DECIMAL(12,2), ratio DOUBLE, city VARCHAR(40), day DATE, at TIMESTAMP NULL, doc JSON);
INSERT INTO events WITH RECURSIVE s (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < 99), r (i) AS (SELECT a.i * 100 + b.i FROM s a, s b)
  SELECT i, NULLIF(i % 7, 0), i % 50 / 4, i % 20 / 8e0, CONCAT(ELT(1 + i % 3, 'Zürich', 'København', '東京'), ' district ', i % 40),
    '2026-01-01' + INTERVAL i DIV 100 DAY, '2026-03-29' + INTERVAL i DIV 50 MINUTE, JSON_OBJECT('kind', i % 5, 'tags', JSON_ARRAY('new', i % 2))
  FROM r;
