# Recursive CTEs of enough rounds for their operators and hash tables to become resident. The answers are MySQL 9.7's.

sql
CREATE TABLE n (id INT PRIMARY KEY, p INT, s VARCHAR(20), d DECIMAL(30,2), KEY (p));
INSERT INTO n WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 300) SELECT i, i - 1 - i % 3 DIV 2, IF(i
  % 7, REPEAT('x', i % 5), NULL), i / 4 FROM r;
WITH RECURSIVE r AS (SELECT id, s, d FROM n WHERE p = 0 UNION ALL SELECT n.id, n.s, n.d + r.d FROM r JOIN n ON n.p = r.id)
  SELECT COUNT(*), COUNT(s), SUM(LENGTH(s)), SUM(d) FROM r;
WITH RECURSIVE r AS (SELECT id, p FROM n WHERE id = 300 UNION ALL SELECT n.id, n.p FROM n JOIN r ON n.id + 0 = r.p) SELECT
  COUNT(*), SUM(id) FROM r;
WITH RECURSIVE r(i) AS (SELECT 150 UNION SELECT id FROM r JOIN n ON p = i UNION SELECT p FROM r JOIN n ON id = i) SELECT
  COUNT(*), SUM(i) FROM r;
WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT b.id FROM r JOIN n a ON a.p = i JOIN n b ON b.p = a.id) SELECT COUNT(*),
  SUM(i) FROM r;
WITH RECURSIVE r(i, s) AS (SELECT 280, CAST('' AS CHAR(9)) UNION ALL SELECT i + 1, n.s FROM r LEFT JOIN n ON id = i WHERE i <
  320) SELECT COUNT(*), COUNT(s) FROM r;
WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE EXISTS (SELECT 1 FROM n WHERE id = i AND d < 20)) SELECT
  COUNT(*) FROM r;
WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i NOT IN (SELECT id FROM n WHERE id > 40)) SELECT COUNT(*)
  FROM r;
WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r WHERE i < 30 UNION ALL SELECT id FROM r JOIN n ON id = i AND s =
  'none') SELECT COUNT(*) FROM r;
WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT (SELECT MIN(id) FROM n WHERE id > i + 5) FROM r WHERE i IS NOT NULL) SELECT
  COUNT(*), SUM(i) FROM r;
WITH RECURSIVE r(i) AS (SELECT 1 UNION SELECT k FROM r, JSON_TABLE(JSON_ARRAY(i + 1, i + 2), '$[*]' COLUMNS (k INT PATH '$')) j
  WHERE i < 50) SELECT COUNT(*) FROM r;
----
OK, 0 rows affected
OK, 300 rows affected
300	258	514	761262.50
200	30200
301	45150
1	1
41	19
80
41
30
51	7400
51

sql
WITH RECURSIVE r(i, a, b) AS (SELECT 1, 'ab', 'cd' UNION ALL SELECT i + 1, b, a FROM r WHERE i < 12) SELECT GROUP_CONCAT(a, b
  ORDER BY i) FROM r;
----
abcd,cdab,abcd,cdab,abcd,cdab,abcd,cdab,abcd,cdab,abcd,cdab

# The limit on rounds is exact, and does not apply to rounds that LIMIT makes unnecessary.
sql
SET cte_max_recursion_depth = 20;
WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT id FROM r JOIN n ON id = i + 1 WHERE i < 20) SELECT COUNT(*) FROM r;
WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT id FROM r JOIN n ON id = i + 1 WHERE i < 21) SELECT COUNT(*) FROM r;
WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r LIMIT 19) SELECT COUNT(*) FROM r;
SET cte_max_recursion_depth = DEFAULT;
----
OK, 0 rows affected
20
ERROR 3636
19
OK, 0 rows affected
