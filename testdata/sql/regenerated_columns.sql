# A column that gets a new generation expression is computed again. Its former values need not fit its new type.
sql
CREATE TABLE t (id INT PRIMARY KEY, doc JSON, plain VARCHAR(20), v VARCHAR(20) AS (doc->>'$.name') VIRTUAL,
  s VARCHAR(20) AS (doc->>'$.name') STORED, n INT AS (id * 1000) STORED, KEY (v), KEY (s));
INSERT INTO t (id, doc, plain) VALUES (1, '{"name": "oak", "size": 3}', 'elm');
ALTER TABLE t MODIFY v INT AS (doc->'$.size') VIRTUAL;
ALTER TABLE t MODIFY s DATE AS (MAKEDATE(2020, id)) STORED, CHANGE n m TINYINT AS (id) STORED, MODIFY plain INT AS (id + 1) STORED;
SELECT plain, v, s, m FROM t WHERE v = 3;
ALTER TABLE t MODIFY m TINYINT AS (id * 1000) STORED
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
2	3	2020-01-01	1
ERROR 1264
