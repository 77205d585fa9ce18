# Beside text, a BIT is a binary string. The answers are MySQL 9.7's.

sql
CREATE TABLE t (id INT PRIMARY KEY, b BIT(8), s VARCHAR(9) COLLATE utf8mb4_general_ci);
INSERT INTO t VALUES (1, 65, 'b'), (2, 97, 'b'), (3, 255, 'b');
SELECT id, CONCAT(b, s) = 'ab', CONCAT_WS('', s, b) = 'ba', COALESCE(b, s) = 'a', IFNULL(b, s) = 'a' FROM t ORDER BY id;
SELECT COUNT(DISTINCT CONCAT(b, s)), MIN(HEX(UPPER(CONCAT(b, s)))), MAX(HEX(UPPER(CONCAT(b, s)))) FROM t;
SELECT CHARSET(CONCAT(b, s)), CHARSET(COALESCE(b, s)), CHARSET(IF(id, b, s)), CHARSET(GREATEST(b, s)), CHARSET(CONCAT(b, 'x')),
  CHARSET(CASE WHEN id THEN b ELSE s END), CHARSET(ELT(1, b, s)), CHARSET(NULLIF(b, s)) FROM t WHERE id = 3;
SELECT id, b LIKE 'a' FROM t ORDER BY id;
----
OK, 0 rows affected
OK, 3 rows affected
1	0	0	0	0
2	1	1	1	1
3	0	0	0	0
3	4162	FF62
binary	binary	binary	binary	binary	binary	binary	binary
1	0
2	1
3	0
