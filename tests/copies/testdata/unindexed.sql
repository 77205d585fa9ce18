-- case: a table without an index is changed in and against the order of its rows
CREATE TABLE t (a INT, s VARCHAR(9) CHARACTER SET utf8mb4);
INSERT INTO t VALUES (1, 'a'), (2, 'A'), (2, 'a'), (2, 'a'), (3, NULL), (4, 'ä'), (5, 'b');
UPDATE t SET a = a + 1;
UPDATE t SET s = CONCAT(s, 'x') ORDER BY a DESC;
BEGIN;
INSERT INTO t VALUES (3, 'ax');
UPDATE t SET a = a * 2 WHERE a < 5;
DELETE FROM t WHERE a = 6 ORDER BY BINARY s DESC LIMIT 3;
COMMIT;
