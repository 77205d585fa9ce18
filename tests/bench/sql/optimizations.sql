-- A workload for each optimization, on the tables of TPC-H at scale 0.25. `make bench-optimizations` runs them.
--
-- A section begins with the name of its optimization in brackets. Options follow the name: a topology other than the playground,
-- and a cost other than CPU time. The statements before a line "-- measure" run once. In the others, # is the number of the call.

-- [setup]
CREATE TABLE thousand (n INT PRIMARY KEY);
INSERT INTO thousand SELECT c_custkey - 1 FROM customer WHERE c_custkey <= 1000;
CREATE TABLE events (id INT PRIMARY KEY, tenant INT NOT NULL, at INT NOT NULL, score INT NOT NULL, name VARCHAR(100) NOT NULL,
  KEY (tenant, at), KEY (score, at));
INSERT INTO events SELECT o_orderkey, o_custkey % 20, o_orderkey * 7919 % 1000003, o_custkey % 5000, o_comment
  FROM orders WHERE o_orderkey < 400000;
CREATE TABLE docs (id INT PRIMARY KEY, doc JSON NOT NULL);
INSERT INTO docs SELECT c_custkey, JSON_OBJECT('name', c_name, 'items', JSON_ARRAY(c_custkey, c_nationkey, 3))
  FROM customer WHERE c_custkey <= 5000;
-- Half of all visits begin and end on one page. The pages have no key, so sampling cannot find that.
CREATE TABLE page (code INT NOT NULL, name VARCHAR(20) NOT NULL);
INSERT INTO page SELECT s_suppkey, CONCAT('page ', s_suppkey) FROM supplier;
CREATE TABLE visit (id INT PRIMARY KEY, first_page INT NOT NULL, last_page INT NOT NULL, supplier INT NOT NULL,
  remark VARCHAR(100));
INSERT INTO visit SELECT o_orderkey, IF(o_custkey % 2, 7, o_custkey % 2499), IF(o_custkey % 2, 7, o_orderkey % 2477),
  o_orderkey % 2500 + 1, o_comment FROM orders WHERE o_orderkey < 800000;
ANALYZE TABLE thousand, events, docs, page, visit;

-- Subqueries and common table expressions

-- [decorrelation]
SELECT COUNT(*) FROM customer WHERE EXISTS (SELECT 1 FROM orders WHERE o_custkey = c_custkey AND o_totalprice > 400000)
  AND c_custkey <= 100;

-- [subquery_unnesting]
SELECT SUM((SELECT MAX(x) FROM (SELECT s_acctbal + c_acctbal AS x FROM supplier WHERE s_nationkey = c_nationkey
  UNION ALL SELECT n_regionkey FROM nation WHERE n_nationkey = c_nationkey) u)) FROM customer WHERE c_custkey <= 200;

-- [subquery_cache]
SELECT SUM((SELECT s_acctbal FROM supplier WHERE s_nationkey > c_nationkey ORDER BY s_acctbal DESC LIMIT 1))
  FROM customer WHERE c_custkey <= 100;

-- [batched_key_access]
SELECT SUM((SELECT l_quantity FROM lineitem WHERE l_orderkey = n ORDER BY l_linenumber DESC LIMIT 1)) FROM thousand;

-- [json_table_unnesting]
SELECT SUM(v) FROM docs, JSON_TABLE(doc, '$.items[*]' COLUMNS (v INT PATH '$')) items;

-- [cte_predicate_pushdown]
WITH daily AS (SELECT l_shipdate AS day, l_suppkey, SUM(l_quantity) AS sold FROM lineitem GROUP BY 1, 2)
SELECT SUM(b.sold - a.sold) FROM daily a JOIN daily b USING (l_suppkey) WHERE a.day = '1995-01-01' AND b.day = '1996-01-01';

-- [cte_column_pruning]
WITH buyer AS (SELECT o_custkey, MAX(o_comment) AS remark, MAX(o_clerk) AS clerk, SUM(o_totalprice) AS total FROM orders GROUP BY 1)
SELECT COUNT(*) FROM buyer WHERE total > (SELECT AVG(total) FROM buyer);

-- [recursive_step_reuse]
WITH RECURSIVE path (k, depth) AS (SELECT 1, 0 UNION ALL
  SELECT s_suppkey + 1, depth + 1 FROM path JOIN supplier ON s_suppkey + 0 = k WHERE depth < 500)
SELECT MAX(k) FROM path;

-- Predicates and projections

-- [predicate_pushdown]
SELECT COUNT(*) FROM orders JOIN customer ON c_custkey = o_custkey WHERE o_orderdate = '1995-01-01';

-- [predicate_below_aggregation]
SELECT n FROM (SELECT o_custkey, COUNT(*) AS n FROM orders GROUP BY o_custkey) t WHERE o_custkey = 7;

-- [predicate_below_window]
SELECT MAX(r) FROM (SELECT o_custkey, RANK() OVER (PARTITION BY o_custkey ORDER BY o_totalprice) AS r FROM orders) t
  WHERE o_custkey = 7;

-- [predicate_below_union]
SELECT COUNT(*) FROM (SELECT o_orderkey AS k FROM orders UNION ALL SELECT l_orderkey FROM lineitem) t WHERE k = 7;

-- [disjunction_factoring]
SELECT COUNT(*) FROM supplier, customer
  WHERE s_nationkey = c_nationkey AND s_acctbal > 9900 AND c_acctbal < 0 AND c_custkey < 10000
  OR s_nationkey = c_nationkey AND s_acctbal < 0 AND c_acctbal > 9900 AND c_custkey < 10000;

-- [implied_predicates]
SELECT COUNT(*) FROM lineitem JOIN orders ON l_orderkey = o_orderkey
  WHERE o_orderdate = '1995-01-01' AND l_quantity = 1 OR o_orderdate = '1996-01-01' AND l_quantity = 2;

-- [transitive_predicates]
SELECT COUNT(*) FROM orders JOIN lineitem ON l_shipdate = o_orderdate AND l_suppkey = o_custkey WHERE o_orderdate > '1998-07-01';

-- [column_pruning]
SELECT MAX(o_totalprice) FROM (SELECT * FROM orders LIMIT 1000000) t;

-- [projection_merge]
SELECT SUM(net) FROM (SELECT l_extendedprice * (1 - l_discount) AS net FROM lineitem) t;

-- [late_projection]
SELECT SHA2(o_comment, 256) FROM orders ORDER BY o_totalprice DESC, o_orderkey LIMIT 10;

-- [function_inlining]
CREATE FUNCTION net(price DECIMAL(15, 2), discount DECIMAL(15, 2)) RETURNS DECIMAL(20, 4) DETERMINISTIC
  RETURN price * (1 - discount);
-- measure
SELECT SUM(net(l_extendedprice, l_discount)) FROM lineitem WHERE l_orderkey < 50000;

-- [early_projection]
SELECT SUM(IF(s_address < s_comment, l_quantity, l_tax)) FROM lineitem JOIN supplier ON s_suppkey = l_suppkey;

-- Joins

-- [join_reorder]
SELECT COUNT(*) FROM lineitem JOIN orders ON o_orderkey = l_orderkey JOIN customer ON c_custkey = o_custkey
  JOIN nation ON n_nationkey = c_nationkey WHERE n_name = 'PERU' AND c_acctbal > 9900;

-- [join_sampling]
-- Lines are shipped after their order, so few have both dates. Independent estimates expect a quarter of all.
SELECT COUNT(*), MAX(p_name), MAX(ps_comment), MAX(c_comment) FROM lineitem, orders, customer, part, partsupp
  WHERE o_orderkey = l_orderkey AND c_custkey = o_custkey AND p_partkey = l_partkey AND ps_partkey = l_partkey
  AND ps_suppkey = l_suppkey
  AND o_orderdate > '1995-06-01' AND l_shipdate < '1995-06-05' AND p_size < 10;

-- [adaptive_reoptimization]
SELECT COUNT(*) FROM page a, page b, visit, partsupp, part WHERE a.name = 'page 7' AND b.name = 'page 7' AND first_page = a.code
  AND last_page = b.code AND ps_suppkey = supplier AND p_partkey = ps_partkey AND p_size < 4;

-- [role_reversal]
SELECT COUNT(*), MAX(remark), MAX(s_name) FROM page a, page b, visit, supplier
  WHERE a.name = 'page 7' AND b.name = 'page 7' AND first_page = a.code AND last_page = b.code AND s_suppkey = supplier;

-- [outer_join_simplification]
SELECT COUNT(*) FROM lineitem LEFT JOIN orders ON o_orderkey = l_orderkey WHERE o_orderdate = '1995-01-01';

-- [outer_to_anti_join]
SELECT COUNT(*) FROM part LEFT JOIN lineitem ON l_partkey = p_partkey WHERE l_partkey IS NULL;

-- [semi_to_inner_join]
SELECT COUNT(*) FROM lineitem JOIN partsupp ON ps_partkey = l_partkey AND ps_suppkey = l_suppkey
  WHERE l_orderkey IN (SELECT o_orderkey FROM orders WHERE o_orderdate = '1995-01-01');

-- [semi_join_pushdown]
SELECT COUNT(*), SUM(l_quantity) FROM lineitem JOIN orders ON o_orderkey = l_orderkey JOIN customer ON c_custkey = o_custkey
  WHERE c_acctbal IN (SELECT s_acctbal FROM supplier);

-- [semi_join_deduplication]
SELECT COUNT(*) FROM orders WHERE EXISTS (SELECT 1 FROM lineitem WHERE l_linestatus <=> o_orderstatus
  AND l_shipdate <=> o_orderdate);

-- [semi_join_reduction]
SELECT COUNT(*), SUM(days) FROM partsupp JOIN supplier ON s_suppkey = ps_suppkey
  LEFT JOIN (SELECT l_suppkey, COUNT(DISTINCT l_shipdate) AS days FROM lineitem GROUP BY 1) t ON l_suppkey = ps_suppkey
  WHERE s_nationkey = 7;

-- [join_below_union]
SELECT s_nationkey, SUM(q) FROM (SELECT l_suppkey AS k, l_quantity AS q FROM lineitem
  UNION ALL SELECT ps_suppkey, ps_supplycost FROM partsupp) t JOIN supplier ON s_suppkey = k AND s_acctbal > q
  GROUP BY 1 ORDER BY 1;

-- [hash_join]
SELECT COUNT(*) FROM supplier JOIN customer ON c_phone = s_phone WHERE s_suppkey <= 200;

-- [index_join]
SELECT SUM(l_quantity) FROM events JOIN lineitem ON l_orderkey = id WHERE score = 7 AND at < 300000;

-- [batched_join]
SELECT id, c_name FROM events JOIN customer ON c_custkey = score ORDER BY id DESC LIMIT 10;

-- [first_rows_join]
SELECT COUNT(*) FROM (SELECT 1 FROM lineitem JOIN orders ON o_orderkey = l_orderkey LIMIT 10) t;

-- [join_predicate_pushdown]
SELECT SUM(q) FROM events JOIN (SELECT l_orderkey, SUM(l_quantity) AS q FROM lineitem GROUP BY 1) t ON l_orderkey = id
  WHERE score = 7 AND at < 300000;

-- [runtime_filter]
SELECT SUM(q) FROM part JOIN (SELECT l_partkey, SUM(l_quantity) AS q FROM lineitem GROUP BY 1) t ON l_partkey = p_partkey
  WHERE p_size = 7 AND p_container = 'SM BOX';

-- Aggregations and windows

-- [aggregation_elimination]
SELECT SUM(total) FROM (SELECT ps_partkey, ps_suppkey, SUM(ps_supplycost) AS total FROM partsupp GROUP BY 1, 2) t;

-- [distinct_elimination]
SELECT COUNT(*) FROM (SELECT DISTINCT l_comment, l_orderkey FROM lineitem UNION SELECT DISTINCT o_comment, o_orderkey FROM orders) t;

-- [group_key_elimination]
SELECT MAX(n) FROM (SELECT COUNT(DISTINCT o_orderstatus) AS n FROM customer LEFT JOIN orders ON o_custkey = c_custkey
  GROUP BY c_custkey, c_name, c_address, c_comment) t;

-- [group_key_deferral]
SELECT l_partkey, l_partkey - 1, l_partkey - 2, l_partkey - 3, COUNT(*) AS n FROM lineitem GROUP BY 1, 2, 3, 4
  ORDER BY n DESC, 1 LIMIT 10;

-- [group_key_encoding]
SELECT CASE WHEN l_extendedprice < 10000 THEN 'below ten thousand' WHEN l_extendedprice < 50000 THEN 'below fifty thousand'
  ELSE 'more' END AS class, COUNT(*) FROM lineitem GROUP BY class ORDER BY class;

-- [eager_aggregation]
SELECT s_name, s_address, SUM(l_quantity) AS q FROM lineitem JOIN supplier ON s_suppkey = l_suppkey
  GROUP BY s_name, s_address ORDER BY q DESC, s_name LIMIT 10;

-- [pre_aggregation]
SELECT DATE_FORMAT(l_shipdate, '%Y-%m') AS month, SUM(l_quantity) FROM lineitem GROUP BY month ORDER BY month;

-- [distinct_aggregate_split]
SELECT COUNT(DISTINCT l_partkey), COUNT(DISTINCT l_shipmode), COUNT(DISTINCT l_shipdate) FROM lineitem;

-- [distinct_aggregate_to_grouping]
SELECT l_returnflag, COUNT(DISTINCT l_shipmode) FROM lineitem GROUP BY 1 ORDER BY 1;

-- [distinct_bitmaps]
SELECT l_shipmode, COUNT(DISTINCT l_partkey) FROM lineitem GROUP BY 1 ORDER BY 1;

-- [sum_factoring]
SELECT SUM(score + 1), SUM(score + 2), SUM(score + 3), SUM(score + 4), SUM(score + 5) FROM events;

-- [variance_decomposition]
SELECT l_shipmode, ROUND(STDDEV_SAMP(l_linenumber), 6) FROM lineitem GROUP BY 1 ORDER BY 1;

-- [aggregation_below_union]
SELECT k, COUNT(*) FROM (SELECT l_returnflag AS k FROM lineitem UNION ALL SELECT o_orderstatus FROM orders) t GROUP BY k ORDER BY k;

-- [rollup_pre_aggregation]
SELECT l_returnflag, l_shipmode, SUM(l_quantity) FROM lineitem GROUP BY 1, 2 WITH ROLLUP ORDER BY 1, 2;

-- [rollup_cascade]
SELECT COUNT(*), SUM(total) FROM (SELECT SUM(o_totalprice) AS total FROM orders
  GROUP BY o_orderstatus, o_orderpriority, o_clerk, o_orderdate WITH ROLLUP) t;

-- [hash_window]
SELECT COUNT(*) FROM (SELECT o_totalprice > AVG(o_totalprice) OVER (PARTITION BY o_clerk) AS above FROM orders) t WHERE above;

-- [window_top_n]
SELECT SUM(o_totalprice) FROM (SELECT o_totalprice, ROW_NUMBER() OVER (PARTITION BY o_clerk ORDER BY o_totalprice DESC) AS r
  FROM orders) t WHERE r <= 3;

-- Access paths, order and limits

-- [index_access]
SELECT id FROM events WHERE score = 7 ORDER BY id;

-- [range_union]
SELECT id FROM events WHERE (tenant, at) > (19, 999000) ORDER BY id;

-- [index_merge]
SELECT COUNT(name) FROM events WHERE score = 7 AND at < 100000 OR tenant = 3 AND at < 500;

-- [partition_pruning]
CREATE TABLE hashed (k INT, v INT) PARTITION BY HASH (k) PARTITIONS 32;
INSERT INTO hashed SELECT p_partkey, p_size FROM part;
-- measure
SELECT v FROM hashed WHERE k = 7;

-- [name_pruning]
SELECT column_name FROM information_schema.columns WHERE table_schema = 'tpch' AND table_name = 'nation' ORDER BY ordinal_position;

-- [sort_elimination]
SELECT at FROM events WHERE tenant = 3 ORDER BY at LIMIT 10;

-- [partial_sort]
SELECT score, at FROM events ORDER BY score DESC, at LIMIT 10;

-- [ordered_in_list]
SELECT at FROM events WHERE tenant IN (1, 2, 3, 4) ORDER BY at LIMIT 10;

-- [min_max_to_top_n]
SELECT MAX(at) FROM events WHERE tenant = 3;

-- [loose_index_scan]
SELECT tenant, MAX(at) FROM events GROUP BY tenant ORDER BY tenant;

-- [ordered_aggregation]
SELECT l_orderkey, SUM(l_quantity) FROM lineitem GROUP BY l_orderkey ORDER BY l_orderkey LIMIT 10;

-- [skip_scan]
CREATE TABLE pairs (a INT NOT NULL, b BIGINT NOT NULL, v BIGINT, PRIMARY KEY (a, b));
INSERT INTO pairs SELECT n % 3, n, n FROM thousand;
ANALYZE TABLE pairs;
-- measure
SELECT v FROM pairs WHERE b = 77;

-- [late_row_lookup]
SELECT name FROM events WHERE tenant = 3 ORDER BY at LIMIT 10 OFFSET 2000;

-- [vector_index]
CREATE TABLE vectors (id INT PRIMARY KEY, e VECTOR(256) NOT NULL, VECTOR INDEX (e) DISTANCE=euclidean);
INSERT INTO vectors SELECT p_partkey, CONCAT('[', REPEAT(CONCAT(p_size, ',', p_partkey % 97, ',', p_partkey % 89, ',',
  p_partkey % 83, ','), 63),
  '1,2,3,4]') FROM part;
-- measure
SELECT COUNT(*) FROM (SELECT id FROM vectors ORDER BY VEC_DISTANCE(e, CONCAT('[', REPEAT('7,', 255), '7]')) LIMIT 10) t;

-- [spatial_index]
CREATE TABLE places (id INT PRIMARY KEY, shape POINT NOT NULL SRID 0, SPATIAL INDEX (shape));
INSERT INTO places SELECT p_partkey, POINT(p_partkey % 997, p_partkey % 991) FROM part;
ANALYZE TABLE places;
-- measure
SELECT COUNT(*) FROM places WHERE MBRIntersects(shape, ST_GeomFromText('LINESTRING(500 500, 510 510)'));

-- [limit_pushdown]
SELECT COUNT(*) FROM (SELECT name FROM events WHERE at > 5 LIMIT 10) t;

-- [top_n_pushdown]
SELECT l_comment FROM lineitem ORDER BY l_extendedprice DESC, l_orderkey, l_linenumber LIMIT 10;

-- [top_n_below_join]
SELECT o_orderkey, c_name FROM orders LEFT JOIN customer ON c_custkey = o_custkey ORDER BY o_totalprice DESC, o_orderkey LIMIT 10;

-- [own_writes_pushdown]
BEGIN;
UPDATE orders SET o_shippriority = 1 WHERE o_orderkey = 7;
-- measure
SELECT o_orderstatus, SUM(o_shippriority) FROM orders GROUP BY 1 ORDER BY 1;

-- [own_writes_paging]
BEGIN;
UPDATE orders SET o_shippriority = 1 WHERE o_orderkey < 80000;
-- measure
SELECT o_orderkey FROM orders WHERE o_totalprice > 1000 ORDER BY o_orderkey LIMIT 1;

-- Small statements

-- [direct_record_keys]
CREATE PROCEDURE read_points() BEGIN DECLARE i, k INT DEFAULT 0; WHILE i < 200 DO
  SET i = i + 1; SELECT s_nationkey INTO k FROM supplier WHERE s_suppkey = i; END WHILE; END;
-- measure
CALL read_points();

-- [workspace_reuse]
CREATE PROCEDURE change_points() BEGIN DECLARE i INT DEFAULT 0; START TRANSACTION; WHILE i < 200 DO
  SET i = i + 1; UPDATE supplier SET s_acctbal = s_acctbal + 1 WHERE s_suppkey = i; END WHILE; ROLLBACK; END;
-- measure
CALL change_points();

-- [operator_reuse]
SELECT DISTINCT score FROM events WHERE id BETWEEN 1 AND 7 ORDER BY score;

-- Executor fast paths

-- [columnar_replica]
SELECT o_orderstatus, SUM(o_totalprice) FROM orders GROUP BY 1 ORDER BY 1;

-- [zone_maps]
SELECT SUM(l_quantity) FROM lineitem WHERE l_orderkey + 0 > 0 AND l_shipdate > '1998-11-30';

-- [zone_map_min_max]
SELECT MIN(l_shipdate), MAX(l_extendedprice) FROM lineitem;

-- [top_n_block_skipping]
SELECT l_extendedprice FROM lineitem ORDER BY l_extendedprice DESC LIMIT 10;

-- [parallel_scan elapsed]
SELECT COUNT(*) FROM orders WHERE MD5(o_comment) LIKE '00%';

-- [encoded_execution]
SELECT l_shipmode, SUM(l_quantity) FROM lineitem WHERE l_returnflag = 'R' GROUP BY 1 ORDER BY 1;

-- [late_materialization]
SELECT MAX(l_comment), SUM(l_extendedprice), MAX(l_shipdate) FROM lineitem WHERE l_partkey = 7;

-- [packed_keys]
SELECT COUNT(*) FROM (SELECT 1 FROM lineitem GROUP BY l_suppkey, l_linenumber) t;

-- [direct_indexing]
SELECT COUNT(*) FROM lineitem JOIN part ON p_partkey = l_partkey AND p_retailprice > l_quantity;

-- [run_aggregation]
SELECT l_returnflag, SUM(l_quantity), SUM(l_extendedprice), SUM(l_discount), COUNT(*) FROM lineitem GROUP BY 1 ORDER BY 1;

-- [partial_aggregation_bypass]
SELECT MAX(q) FROM (SELECT SUM(l_quantity) AS q FROM lineitem WHERE l_tax < 0.04 GROUP BY l_orderkey, l_partkey) t;

-- [parallel_aggregation elapsed]
SELECT MAX(n) FROM (SELECT COUNT(*) AS n FROM orders GROUP BY o_comment) t;

-- [singleton_bypass]
SELECT MAX(n) FROM (SELECT COUNT(*) AS n FROM lineitem GROUP BY l_partkey, l_extendedprice, l_shipdate) t;

-- [parallel_join elapsed]
SELECT COUNT(*) FROM orders a JOIN orders b ON a.o_clerk = b.o_clerk AND a.o_orderdate = b.o_orderdate
  AND a.o_comment < b.o_comment;

-- [null_aware_index]
SELECT COUNT(*) FROM (SELECT NULLIF(s_nationkey, 7) AS a, s_acctbal AS b FROM supplier WHERE s_suppkey <= 500) t
  WHERE (a, b) NOT IN (SELECT NULLIF(c_nationkey, 8), NULLIF(c_acctbal, 0) FROM customer WHERE c_custkey < 10000);

-- [range_join]
SELECT COUNT(*) FROM supplier JOIN customer ON c_acctbal BETWEEN s_acctbal AND s_acctbal + 1 WHERE s_suppkey <= 500;

-- [top_n_threshold]
SELECT l_extendedprice * (1 - l_discount) AS net FROM lineitem ORDER BY net DESC LIMIT 10;

-- [sort_key_packing]
SELECT MAX(r) FROM (SELECT RANK() OVER (ORDER BY o_comment) AS r FROM orders WHERE o_orderkey < 500000) t;

-- [parallel_sort elapsed]
SELECT l_extendedprice FROM lineitem ORDER BY l_extendedprice LIMIT 1 OFFSET 1400000;

-- [incremental_window]
SELECT MAX(s) FROM (SELECT SUM(p_retailprice) OVER (ORDER BY p_partkey ROWS 200 PRECEDING) AS s FROM part) t;

-- [parallel_window elapsed]
SELECT MAX(s) FROM (SELECT STDDEV_POP(l_quantity) OVER (PARTITION BY l_orderkey ORDER BY l_linenumber ROWS 3 PRECEDING) AS s
  FROM lineitem WHERE l_orderkey < 300000) t;

-- [selection_kernels]
SELECT COUNT(*) FROM lineitem WHERE l_shipdate >= '1994-01-01' AND l_shipdate < '1995-01-01' AND l_quantity < 24;

-- [dictionary_evaluation]
SELECT SUM(LENGTH(REPLACE(l_shipinstruct, ' ', ''))) FROM lineitem;

-- [branch_free_evaluation]
SELECT SUM(CASE WHEN l_quantity < 25 THEN l_extendedprice ELSE 0 END) FROM lineitem;

-- [memoization]
SELECT SUM(WEEK(l_shipdate, 3)), MAX(DATE_FORMAT(l_shipdate, '%M %Y')) FROM lineitem;

-- [narrow_decimals]
SELECT SUM(l_extendedprice * (1 - l_discount) * (1 + l_tax)) FROM lineitem WHERE l_orderkey < 300000;

-- [in_list_hashing]
SELECT COUNT(*) FROM lineitem WHERE l_partkey
  IN (2, 3, 5, 7, 11, 13, 17, 19, 23, 29, 31, 37, 41, 43, 47, 53, 59, 61, 67, 71, 73, 79, 83, 89);

-- [pattern_specialization]
SELECT COUNT(*) FROM orders WHERE o_comment LIKE '%special%requests%';

-- Storage fast paths

-- [version_cache]
SELECT COUNT(o_comment) FROM orders WHERE o_orderkey IN (1, 2, 3, 100, 101, 102, 10016, 10017, 10018, 100000, 100001, 100002);

-- [dead_spans]
CREATE TABLE queue (id INT PRIMARY KEY);
INSERT INTO queue SELECT p_partkey FROM part;
DELETE FROM queue WHERE id < 49000;
-- measure
SELECT id FROM queue ORDER BY id LIMIT 1;

-- [lock_presence]
SELECT SUM(o_totalprice) FROM thousand JOIN orders ON o_orderkey = n * 32 WHERE n < 200;

-- Materialized views come last, because the optimizer could use them for other workloads.

-- [materialized_view_rewrite]
CREATE MATERIALIZED VIEW by_mode AS SELECT l_shipmode, l_shipdate, COUNT(*) AS n, SUM(l_quantity) AS q FROM lineitem GROUP BY 1, 2;
-- measure
SELECT l_shipmode, SUM(l_quantity) FROM lineitem WHERE l_shipdate >= '1995-01-01' GROUP BY 1 ORDER BY 1;

-- [materialized_view_cache]
CREATE MATERIALIZED VIEW by_status AS SELECT o_orderstatus, o_orderpriority, COUNT(*) AS n FROM orders GROUP BY 1, 2;
-- measure
SELECT o_orderstatus, SUM(n) FROM by_status GROUP BY 1 ORDER BY 1;

-- [version_log]
CREATE MATERIALIZED VIEW by_tenant AS SELECT tenant, COUNT(*) AS n, SUM(score) AS total FROM events GROUP BY 1;
CREATE PROCEDURE rename_events() BEGIN DECLARE i INT DEFAULT 0; WHILE i < 500 DO
  SET i = i + 1; UPDATE events SET name = i WHERE id < 400; END WHILE; END;
CALL rename_events();
-- measure
UPDATE events SET name = '#' WHERE id = 7;
SELECT SUM(n) FROM by_tenant;

-- A gateway and three stores

-- [setup production]
-- A large scan has a table spread over the stores.
SELECT SUM(l_quantity) FROM lineitem;
SELECT SUM(o_totalprice) FROM orders UNION ALL SELECT SUM(o_custkey) FROM orders;

-- [store_lookup production]
CREATE TABLE login (id INT PRIMARY KEY, customer INT NOT NULL, name VARCHAR(25), KEY (customer));
INSERT INTO login SELECT c_custkey, c_custkey DIV 2, c_name FROM customer WHERE c_custkey <= 2000;
ANALYZE TABLE login;
-- measure
SELECT COUNT(name) FROM login WHERE customer = 7;

-- [aggregation_pushdown production]
SELECT l_returnflag, SUM(l_quantity) FROM lineitem GROUP BY 1 ORDER BY 1;

-- [having_pushdown production]
SELECT COUNT(*) FROM (SELECT 1 FROM lineitem GROUP BY l_orderkey HAVING SUM(l_quantity) > 300) t;

-- [batch_coalescing production]
SELECT COUNT(*), MAX(RAND() * 0 + l_tax + l_discount + l_quantity + l_extendedprice) FROM
  (SELECT * FROM lineitem WHERE l_suppkey < 5 LIMIT 1000000) t;

-- [broadcast_join production]
SELECT s_nationkey, COUNT(*) FROM lineitem JOIN supplier ON s_suppkey = l_suppkey AND s_acctbal > l_quantity GROUP BY 1 ORDER BY 1;

-- [range_broadcast production]
SET tidb_allow_mpp = 0;
-- measure
SELECT COUNT(*), MAX(o_comment) FROM lineitem JOIN orders ON o_orderkey = l_orderkey AND o_totalprice > l_extendedprice
  WHERE o_orderdate < '1993-01-01';

-- [exchange_join production busiest]
SELECT COUNT(*) FROM lineitem a JOIN lineitem b ON a.l_partkey = b.l_partkey AND a.l_shipdate = b.l_receiptdate;

-- [exchange_aggregation production busiest]
SELECT MAX(n), MAX(q), MAX(p) FROM (SELECT COUNT(*) AS n, AVG(l_quantity) AS q, AVG(l_extendedprice) AS p FROM lineitem
  GROUP BY l_partkey, l_shipmode) t;

-- [exchange_window production busiest]
SELECT MAX(r) FROM (SELECT RANK() OVER (PARTITION BY l_partkey ORDER BY l_shipdate) AS r FROM lineitem) t;

-- [exchange_percentile production busiest]
SELECT MAX(m) FROM (SELECT MEDIAN(l_extendedprice) AS m FROM lineitem GROUP BY l_suppkey) t;

-- [exchange_sort production busiest]
SELECT l_extendedprice FROM lineitem ORDER BY l_partkey, l_shipdate, l_extendedprice LIMIT 1 OFFSET 100000;

-- [exchange_stages production busiest]
SELECT s_nationkey, COUNT(*), SUM(a.l_quantity) FROM lineitem a JOIN lineitem b ON a.l_partkey = b.l_partkey AND a.l_shipmode = b.l_shipmode
  JOIN supplier ON s_suppkey = a.l_suppkey + b.l_linenumber GROUP BY 1 ORDER BY 1;

-- [exchange_runtime_filter production busiest]
SET tidb_broadcast_join_threshold_count = 100000;
-- measure
SELECT COUNT(*) FROM lineitem a JOIN lineitem b ON a.l_partkey = b.l_partkey AND a.l_quantity > b.l_quantity + 45
  WHERE a.l_suppkey < 400;

-- [exchange_elimination production busiest]
SELECT MAX(n) FROM (SELECT COUNT(DISTINCT a.l_suppkey + b.l_suppkey) AS n FROM lineitem a
  JOIN lineitem b ON a.l_partkey = b.l_partkey AND a.l_quantity > b.l_quantity + 20 GROUP BY a.l_partkey) t;

-- [range_exchange production busiest]
SELECT COUNT(*) FROM lineitem a JOIN lineitem b ON a.l_orderkey = b.l_orderkey AND a.l_shipdate > b.l_receiptdate;

-- Three nodes with a round trip of 1 ms, and clients on all

-- [setup nodes]
CREATE TABLE account (id INT PRIMARY KEY, balance BIGINT NOT NULL);
INSERT INTO account WITH RECURSIVE r (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM r WHERE n < 1000) SELECT n, 0 FROM r;
SPLIT TABLE account BY (250), (500), (750);
CREATE TABLE entry (id BIGINT PRIMARY KEY, account INT NOT NULL, FOREIGN KEY (account) REFERENCES account (id));

-- [local_reads nodes elapsed]
BEGIN;
SELECT id FROM account WHERE id = 1;
SELECT id FROM account WHERE id = 301;
SELECT id FROM account WHERE id = 601;
SELECT id FROM account WHERE id = 901;
COMMIT;

-- [piggybacked_timestamps nodes elapsed]
BEGIN;
UPDATE account SET balance = balance + 1 WHERE id = 1;
COMMIT;

-- [deferred_snapshot nodes elapsed]
UPDATE account SET balance = balance + 1 WHERE id = 1 + # % 997;

-- [follower_acknowledgement nodes elapsed]
UPDATE account SET balance = balance + 1 WHERE id = 1;

-- [multi_region_commit nodes elapsed]
UPDATE account SET balance = balance + 1 WHERE id IN (1, 301, 601, 901);

-- [one_phase_validation nodes elapsed]
INSERT INTO entry VALUES (#, 7);

-- [write_prepared nodes]
CREATE TABLE large (id INT PRIMARY KEY, v BIGINT NOT NULL, pad CHAR(100) NOT NULL);
INSERT INTO large SELECT a.id * 1000 + b.id, 0, REPEAT(MD5(a.id * b.id), 3) FROM account a, account b WHERE a.id <= 20;
-- measure
UPDATE large SET v = v + 1;
