# Vector indexes, which MySQL lacks: their definition in the syntax of MariaDB and TiDB, and the queries that use them.

ours
CREATE TABLE t (id INT PRIMARY KEY, vector VECTOR(2), tag INT, e VECTOR(2) NOT NULL, KEY (tag),
  VECTOR (vector), VECTOR INDEX (e) M=8 DISTANCE=cosine, VECTOR KEY `by dot` (e) COMMENT 'c' `DISTANCE`='DOT') COLLATE utf8mb4_bin;
SHOW WARNINGS;
CREATE VECTOR INDEX IF NOT EXISTS e ON t (e) DISTANCE=euclidean;
CREATE VECTOR INDEX tidb ON t ((VEC_L2_DISTANCE(e))) USING HNSW;
ALTER TABLE t ADD VECTOR maria (vector) DISTANCE=cosine, ADD COLUMN first INT FIRST, RENAME INDEX tidb TO l2;
ALTER TABLE t ALTER INDEX maria INVISIBLE;
SHOW CREATE TABLE t;
SELECT index_name, column_name, index_type, is_visible FROM information_schema.statistics WHERE table_schema = 'script' ORDER BY 1;
----
OK, 0 rows affected
Note	1235	This version of Scree doesn't yet support 'M and USING in a vector index: it always has inverted lists'
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
t	CREATE TABLE `t` (
  `first` int DEFAULT NULL,
  `id` int NOT NULL,
  `vector` longblob /*M!999999 scree-1 vector(2) */ DEFAULT NULL,
  `tag` int DEFAULT NULL,
  `e` longblob /*M!999999 scree-1 vector(2) */ NOT NULL,
  PRIMARY KEY (`id`),
  KEY `tag` (`tag`)
  /*M!999999 scree , VECTOR KEY `vector` (`vector`) `DISTANCE`=euclidean */
  /*M!999999 scree , VECTOR KEY `e` (`e`) `DISTANCE`=cosine */
  /*M!999999 scree , VECTOR KEY `by dot` (`e`) COMMENT 'c' `DISTANCE`=dot */
  /*M!999999 scree , VECTOR KEY `l2` (`e`) `DISTANCE`=euclidean */
  /*M!999999 scree , VECTOR KEY `maria` (`vector`) INVISIBLE `DISTANCE`=cosine */
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin
by dot	e	VECTOR	YES
e	e	VECTOR	YES
l2	e	VECTOR	YES
maria	vector	VECTOR	NO
PRIMARY	id	BTREE	YES
tag	tag	BTREE	YES
vector	vector	VECTOR	YES

ours
CREATE TABLE dumped (`e` vector(2) NOT NULL, VECTOR KEY `e` (`e`) COMMENT 'c' /*!80000 INVISIBLE */ `DISTANCE`=dot) COLLATE utf8mb4_bin;
CREATE TABLE copy LIKE dumped;
SHOW CREATE TABLE copy;
SHOW INDEX FROM copy;
ALTER TABLE t DROP COLUMN vector, DROP COLUMN first, DROP INDEX `by dot`;
ALTER TABLE t CHANGE e embedding VECTOR(3) NOT NULL;
SHOW CREATE TABLE t;
----
OK, 0 rows affected
OK, 0 rows affected
copy	CREATE TABLE `copy` (
  `e` longblob /*M!999999 scree-1 vector(2) */ NOT NULL
  /*M!999999 scree , VECTOR KEY `e` (`e`) COMMENT 'c' INVISIBLE `DISTANCE`=dot */
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin
copy	1	e	1	e	\N	0	\N	\N		VECTOR		c	NO	\N
OK, 0 rows affected
OK, 0 rows affected
t	CREATE TABLE `t` (
  `id` int NOT NULL,
  `tag` int DEFAULT NULL,
  `embedding` longblob /*M!999999 scree-1 vector(3) */ NOT NULL,
  PRIMARY KEY (`id`),
  KEY `tag` (`tag`)
  /*M!999999 scree , VECTOR KEY `e` (`embedding`) `DISTANCE`=cosine */
  /*M!999999 scree , VECTOR KEY `l2` (`embedding`) `DISTANCE`=euclidean */
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin

ours
CREATE TABLE r (a INT, VECTOR INDEX (a));
CREATE TABLE r (a VECTOR, VECTOR INDEX (a));
CREATE TABLE r (a VECTOR(2), b VECTOR(2), VECTOR INDEX (a, b));
CREATE TABLE r (a VECTOR(2), VECTOR INDEX (b));
CREATE TABLE r (a VECTOR(2), VECTOR INDEX (a) DISTANCE=manhattan);
CREATE TABLE r (a VECTOR(2), VECTOR INDEX ((VEC_L1_DISTANCE(a))));
CREATE TABLE r (a VECTOR(2), b VECTOR(2) AS (a), VECTOR INDEX (b));
CREATE VECTOR INDEX tag ON t (embedding);
CREATE INDEX l2 ON t (tag);
ALTER TABLE t MODIFY embedding BLOB;
SELECT VEC_DISTANCE('[1]', '[2]');
----
ERROR 1210
ERROR 1210
ERROR 1210
ERROR 1072
ERROR 1210
ERROR 1210
ERROR 1210
ERROR 1061
ERROR 1061
ERROR 1210
ERROR 1210

ours
INSERT INTO t VALUES (1, 1, '[1,0,0]'), (2, 2, '[0,3,4]'), (3, 2, '[0,0,0]');
SELECT id, VEC_DISTANCE(embedding, '[2,0,0]') AS d FROM t ORDER BY d LIMIT 2;
EXPLAIN FORMAT=ROW SELECT id, VEC_DISTANCE(embedding, '[2,0,0]') AS d FROM t ORDER BY d LIMIT 2;
EXPLAIN FORMAT=ROW SELECT id FROM t FORCE INDEX (l2) ORDER BY VEC_L2_DISTANCE('[2,0,0]', embedding), id LIMIT 1, 2;
----
OK, 3 rows affected
3	\N
1	0
Projection_6	2.00	root		t.id, Column#5->Column#4
└─TopN_4	2.00	root		Column#5, offset:0, count:2
  └─TableReader_2	2.00	root		data:TopN_3
    └─TopN_3	2.00	cop[scree]		Column#5, offset:0, count:2
      └─Projection_5	3.00	cop[scree]		t.id, distance(t.embedding, [2,0,0])->Column#5
        └─TableFullScan_1	3.00	cop[scree]	table:t, vector index:e(embedding)	approximate, effort:200, keep order:false, stats:pseudo
Projection_7	2.00	root		t.id
└─Limit_5	2.00	root		offset:1, count:2
  └─TopN_4	3.00	root		Column#5, t.id, offset:0, count:3
    └─TableReader_2	3.00	root		data:TopN_3
      └─TopN_3	3.00	cop[scree]		Column#5, t.id, offset:0, count:3
        └─Projection_6	3.00	cop[scree]		t.id, vec_l2_distance([2,0,0], t.embedding)->Column#5
          └─TableFullScan_1	3.00	cop[scree]	table:t, vector index:l2(embedding)	approximate, effort:200, keep order:false, stats:pseudo

# These are exact.
ours
EXPLAIN FORMAT=ROW SELECT id FROM t IGNORE INDEX (l2) ORDER BY VEC_L2_DISTANCE(embedding, '[2,0,0]') LIMIT 2;
EXPLAIN FORMAT=ROW SELECT id FROM t ORDER BY VEC_L2_DISTANCE(embedding, '[2,0,0]') DESC LIMIT 2;
EXPLAIN FORMAT=ROW SELECT id FROM t ORDER BY VEC_L2_DISTANCE(embedding, embedding) LIMIT 2;
EXPLAIN FORMAT=ROW SELECT id FROM t ORDER BY VEC_NEGATIVE_INNER_PRODUCT(embedding, '[2,0,0]') LIMIT 2;
EXPLAIN FORMAT=ROW SELECT 1 FROM dumped ORDER BY VEC_NEGATIVE_INNER_PRODUCT(e, '[2,0]') LIMIT 2;
----
Projection_5	2.00	root		t.id
└─TopN_4	2.00	root		vec_l2_distance(t.embedding, [2,0,0]), offset:0, count:2
  └─TableReader_2	2.00	root		data:TopN_3
    └─TopN_3	2.00	cop[scree]		vec_l2_distance(t.embedding, [2,0,0]), offset:0, count:2
      └─TableFullScan_1	3.00	cop[scree]	table:t	keep order:false, stats:pseudo
Projection_5	2.00	root		t.id
└─TopN_4	2.00	root		vec_l2_distance(t.embedding, [2,0,0]):desc, offset:0, count:2
  └─TableReader_2	2.00	root		data:TopN_3
    └─TopN_3	2.00	cop[scree]		vec_l2_distance(t.embedding, [2,0,0]):desc, offset:0, count:2
      └─TableFullScan_1	3.00	cop[scree]	table:t	keep order:false, stats:pseudo
Projection_5	2.00	root		t.id
└─TopN_4	2.00	root		vec_l2_distance(t.embedding, t.embedding), offset:0, count:2
  └─TableReader_2	2.00	root		data:TopN_3
    └─TopN_3	2.00	cop[scree]		vec_l2_distance(t.embedding, t.embedding), offset:0, count:2
      └─TableFullScan_1	3.00	cop[scree]	table:t	keep order:false, stats:pseudo
Projection_5	2.00	root		t.id
└─TopN_4	2.00	root		vec_negative_inner_product(t.embedding, [2,0,0]), offset:0, count:2
  └─TableReader_2	2.00	root		data:TopN_3
    └─TopN_3	2.00	cop[scree]		vec_negative_inner_product(t.embedding, [2,0,0]), offset:0, count:2
      └─TableFullScan_1	3.00	cop[scree]	table:t	keep order:false, stats:pseudo
Projection_5	2.00	root		1->Column#3
└─TopN_4	2.00	root		vec_negative_inner_product(dumped.e, [2,0]), offset:0, count:2
  └─TableReader_2	2.00	root		data:TopN_3
    └─TopN_3	2.00	cop[scree]		vec_negative_inner_product(dumped.e, [2,0]), offset:0, count:2
      └─TableFullScan_1	10000.00	cop[scree]	table:dumped	keep order:false, stats:pseudo

# The stores return distances instead of vectors, whatever uses the result.
ours
CREATE TABLE kinds (id INT PRIMARY KEY, k ENUM('b', 'a'), n DECIMAL(5, 2), at TIMESTAMP NULL, bits BIT(3), e VECTOR(1), VECTOR INDEX (e))
  PARTITION BY HASH (id) PARTITIONS 2;
INSERT INTO kinds VALUES (1, 'a', 1.5, '2024-07-01 12:00:00', 5, '[1]'), (2, 'b', NULL, NULL, 2, '[3]'), (3, 'a', 3, NULL, 0, '[8]');
SELECT id, k, k + 0, n, at, bits + 0, 1 - VEC_DISTANCE(e, '[2]') FROM kinds ORDER BY VEC_DISTANCE(e, '[2]'), k LIMIT 2;
SELECT id, VEC_DISTANCE(e, '[0]') FROM kinds ORDER BY VEC_DISTANCE(e, '[7]') LIMIT 1, 1;
SELECT id, (SELECT b.id FROM kinds b WHERE b.id <> a.id ORDER BY VEC_DISTANCE(b.e, a.e) LIMIT 1) FROM kinds a ORDER BY id;
SELECT SUM(d) FROM (SELECT VEC_DISTANCE(e, (SELECT e FROM kinds WHERE id = 3)) AS d FROM kinds ORDER BY d LIMIT 2) nearest;
(SELECT id FROM kinds ORDER BY VEC_DISTANCE(e, '[0]') LIMIT 1) UNION (SELECT id FROM kinds ORDER BY VEC_DISTANCE(e, '[9]') LIMIT 1) ORDER BY id;
BEGIN;
SELECT n FROM kinds ORDER BY VEC_DISTANCE(e, '[9]') LIMIT 1 FOR UPDATE;
UPDATE kinds SET n = 7 ORDER BY VEC_DISTANCE(e, '[4]') LIMIT 1;
DELETE FROM kinds ORDER BY VEC_DISTANCE(e, '[9]') LIMIT 1;
SELECT id, n FROM kinds ORDER BY VEC_DISTANCE(e, '[9]') LIMIT 1;
COMMIT;
----
OK, 0 rows affected
OK, 3 rows affected
2	b	1	\N	\N	2	0
1	a	2	1.50	2024-07-01 12:00:00	5	0
2	3
1	2
2	1
3	2
5
1
3
OK, 0 rows affected
3.00
OK, 1 rows affected
OK, 1 rows affected
2	7.00
OK, 0 rows affected

# Malformed text is not taken for bytes.
ours
INSERT INTO kinds (id, e) VALUES (4, 'üps');
SELECT TO_VECTOR('[1,−2]');
----
ERROR 6136
ERROR 6138
