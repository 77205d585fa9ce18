-- only: MySQL
-- MySQL fills a new NOT NULL column with empty strings, and the cluster with zeros.
CREATE TABLE keyed (id INT PRIMARY KEY, a VARCHAR(9) CHARACTER SET latin1, e VECTOR(3), b VARCHAR(9) CHARACTER SET cp1251,
  w VECTOR, c VARCHAR(9) CHARACTER SET utf8mb4, j JSON);
INSERT INTO keyed VALUES (1, 'é', TO_VECTOR('[0.7,0.7,0.7]'), 'ж', TO_VECTOR('[1]'), '語', CAST(NOW() AS JSON)),
  (2, NULL, NULL, 'ё', TO_VECTOR('[-0,1e-30]'), 'ß', NULL);
UPDATE keyed SET e = TO_VECTOR('[1,-2,3]') WHERE id = 2;
INSERT INTO keyed (id, w) VALUES (3, _binary'[1,2.25]');
CREATE TABLE keyless (e VECTOR(3), n INT);
INSERT INTO keyless SELECT e, 0 FROM keyed;
UPDATE keyless SET n = 1 WHERE e = TO_VECTOR('[0.7,0.7,0.7]');
DELETE FROM keyless WHERE n = 0;
ALTER TABLE keyed ADD z VECTOR(2) NOT NULL;
