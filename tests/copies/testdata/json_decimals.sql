-- only: MySQL
CREATE TABLE t (j JSON);
INSERT INTO t VALUES (JSON_OBJECT('t', 1.5)), (JSON_OBJECT('t', 1.5e0, 'a', 1.5)), (JSON_OBJECT('t', CAST(0 AS DECIMAL), 'a', 0)),
  (JSON_OBJECT('bb', JSON_ARRAY(2.5, JSON_OBJECT('x', 2.5e0)), 't', 2.5, 'a', JSON_OBJECT('k', 2.5e0))), (CAST(1.5 AS JSON)), (NULL);
