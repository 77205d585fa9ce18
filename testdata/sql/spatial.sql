# Geometry types and spatial indexes. The blocks "ours" have what MySQL computes and Scree refuses, and what it prints differently.
# tests/judge compares the functions on generated shapes.

sql
CREATE TABLE t (id INT PRIMARY KEY, g GEOMETRY, p POINT SRID 4326, c GEOMETRYCOLLECTION,
  n POINT NOT NULL /*!80003 SRID 0 */ DEFAULT (POINT(1, 1)) COMMENT 'x', v POINT AS (POINT(id, id)) STORED NOT NULL SRID 0,
  KEY (n), SPATIAL INDEX s (v) COMMENT 'c') COLLATE utf8mb4_bin;
INSERT INTO t (id, g, p, c) VALUES (1, 0x000000000101000000000000000000F03F0000000000000040, ST_GeomFromText('POINT(50 8)', 4326),
  ST_GeomFromText('MULTIPOINT(1 1, 2 2)')), (2, ST_GeomFromText(' linestring ( +1e3 -.5 , 08 1e-20 )'), NULL, GEOMCOLLECTION());
INSERT INTO t (id, g) VALUES (3, 0x110F00000101000000000000000000F03F0000000000000040);
SELECT id, HEX(g), ST_SRID(g), ST_AsText(p), ST_Longitude(p), ST_AsText(c), ST_AsText(n), ST_AsText(v) FROM t ORDER BY id;
SELECT column_name, data_type, column_type, character_maximum_length, srs_id, column_key, collation_name
  FROM information_schema.columns WHERE table_schema = 'script' AND table_name = 't' AND column_name <> 'id' ORDER BY ordinal_position;
SELECT index_name, column_name, sub_part, index_type FROM information_schema.statistics
  WHERE table_schema = 'script' AND table_name = 't' AND non_unique ORDER BY column_name;
SELECT column_name, srs_name, srs_id, geometry_type_name FROM information_schema.st_geometry_columns
  WHERE table_schema = 'script' ORDER BY column_name;
----
OK, 0 rows affected
OK, 2 rows affected
OK, 1 rows affected
1	000000000101000000000000000000F03F0000000000000040	0	POINT(50 8)	8	MULTIPOINT((1 1),(2 2))	POINT(1 1)	POINT(1 1)
2	000000000102000000020000000000000000408F40000000000000E0BF00000000000020402342920CA19CC73B	0	\N	\N	GEOMETRYCOLLECTION EMPTY	POINT(1 1)	POINT(2 2)
3	110F00000101000000000000000000F03F0000000000000040	3857	\N	\N	\N	POINT(1 1)	POINT(3 3)
g	geometry	geometry	\N	\N		\N
p	point	point	\N	4326		\N
c	geomcollection	geomcollection	\N	\N		\N
n	point	point	\N	0	MUL	\N
v	point	point	\N	0	MUL	\N
n	n	32	SPATIAL
s	v	32	SPATIAL
c	\N	\N	geomcollection
g	\N	\N	geometry
n		0	point
p	WGS 84	4326	point
v		0	point

ours
SHOW CREATE TABLE t;
----
t	CREATE TABLE `t` (
  `id` int NOT NULL,
  `g` geometry DEFAULT NULL,
  `p` point /*!80003 SRID 4326 */ DEFAULT NULL,
  `c` geomcollection DEFAULT NULL,
  `n` point NOT NULL /*!80003 SRID 0 */ DEFAULT (point(1,1)) COMMENT 'x',
  `v` point GENERATED ALWAYS AS (point(`id`,`id`)) STORED NOT NULL /*!80003 SRID 0 */,
  PRIMARY KEY (`id`),
  SPATIAL KEY `n` (`n`),
  SPATIAL KEY `s` (`v`) COMMENT 'c'
) ENGINE=InnoDB DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin

# No mode stores a value of another form, kind or SRID, and there is no implicit default.
sql
CREATE TABLE required (id INT, g POINT NOT NULL);
CREATE TABLE raw (b BLOB);
INSERT INTO raw VALUES ('abc');
SET sql_mode = '';
INSERT INTO t (id, g) VALUES (9, 'abc');
INSERT IGNORE INTO t (id, g) VALUES (9, '');
INSERT INTO t (id, g) VALUES (9, 1.5e0);
INSERT INTO t (id, g) VALUES (9, 0x0000000000000000013FF00000000000004000000000000000);
INSERT INTO t (id, g) VALUES (9, 0x000000000101000000000000000000F03F000000000000004000);
INSERT INTO t (id, g) VALUES (9, 0x000000000102000000FFFFFFFF);
INSERT INTO t (id, g) SELECT 9, b FROM raw;
INSERT INTO t (id, p) VALUES (9, POINT(1, 1));
INSERT INTO t (id, p) SELECT 9, n FROM t;
INSERT INTO t (id, n) SELECT 9, g FROM t WHERE id = 2;
INSERT INTO t (id, c) VALUES (9, POINT(1, 1));
INSERT INTO t (id) VALUES (1) ON DUPLICATE KEY UPDATE p = n;
UPDATE t SET n = c WHERE id = 1;
UPDATE t SET n = NULL;
INSERT IGNORE INTO required VALUES (1, NULL), (2, NULL);
INSERT IGNORE INTO required (id) VALUES (1);
ALTER TABLE raw MODIFY b GEOMETRY;
ALTER TABLE raw ADD z POINT NOT NULL;
ALTER TABLE t MODIFY g GEOMETRY SRID 0;
ALTER TABLE t MODIFY c MULTIPOINT;
ALTER TABLE t MODIFY p POINT NOT NULL;
ALTER TABLE required ADD z POINT NOT NULL;
SET sql_mode = DEFAULT;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
ERROR 1416
ERROR 1416
ERROR 1416
ERROR 1416
ERROR 1416
ERROR 1416
ERROR 1416
ERROR 3643
ERROR 3643
ERROR 1416
ERROR 1416
ERROR 3643
ERROR 1416
ERROR 3673
ERROR 3673
ERROR 1364
ERROR 1416
ERROR 1138
ERROR 3643
ERROR 1416
ERROR 1138
OK, 0 rows affected
OK, 0 rows affected

sql
CREATE TABLE a (g POINT, SPATIAL KEY (g));
CREATE TABLE a (g INT NOT NULL, SPATIAL KEY (g));
CREATE TABLE a (g POINT NOT NULL, h INT, KEY (h, g));
CREATE TABLE a (g POINT NOT NULL, UNIQUE KEY (g));
CREATE TABLE a (g POINT PRIMARY KEY);
CREATE TABLE a (g POINT NOT NULL, SPATIAL KEY (g(5)));
CREATE TABLE a (g POINT NOT NULL, SPATIAL KEY (g DESC));
CREATE TABLE a (g POINT NOT NULL, KEY (g) USING BTREE);
CREATE TABLE a (g POINT NOT NULL, SPATIAL KEY ((ST_X(g))));
CREATE TABLE a (i INT, g POINT AS (POINT(i, i)) NOT NULL, SPATIAL KEY (g));
CREATE TABLE a (g INT SRID 0);
CREATE TABLE a (g POINT SRID 4294967296);
CREATE TABLE a (g POINT DEFAULT 'x');
CREATE TABLE a (i INT, g POINT) PARTITION BY HASH (i);
ALTER TABLE t MODIFY n POINT NOT NULL SRID 4326;
ALTER TABLE t MODIFY n POINT SRID 0;
ALTER TABLE t MODIFY n BLOB NOT NULL;
ALTER TABLE t CHANGE n renamed GEOMETRY NOT NULL SRID 0;
INSERT INTO t (id, renamed) VALUES (9, GEOMCOLLECTION());
SELECT id FROM t WHERE MBRIntersects(renamed, POINT(1, 1)) ORDER BY id;
SELECT id FROM t IGNORE INDEX (n) WHERE MBREquals(renamed, GEOMCOLLECTION());
ALTER TABLE t DROP COLUMN renamed;
----
ERROR 1252
ERROR 1687
ERROR 1070
ERROR 3728
ERROR 3728
ERROR 1089
ERROR 1221
ERROR 3729
ERROR 3760
ERROR 3106
ERROR 1221
ERROR 1690
ERROR 1101
ERROR 1178
ERROR 3644
ERROR 1252
ERROR 1687
OK, 0 rows affected
OK, 1 rows affected
1
2
3
9
OK, 0 rows affected

# The names of the types are not reserved.
sql
CREATE TABLE point (point POINT, polygon POLYGON, geometry INT, srid INT, multipoint GEOMETRY SRID 0);
ALTER TABLE point ADD linestring LINESTRING AFTER srid, CHANGE polygon geomcollection GEOMCOLLECTION;
INSERT INTO point (point, geometry, srid) VALUES (POINT(1, 2), 3, 4);
SELECT ST_Y(point) point, geometry polygon, srid FROM point;
CREATE FUNCTION polygon (point POINT) RETURNS LINESTRING DETERMINISTIC RETURN LINESTRING(point, POINT(0, 0));
SELECT ST_AsText(script.polygon(point)) FROM point;
SELECT script.polygon(LINESTRING(POINT(0, 0), POINT(1, 1)));
----
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
2	3	4
OK, 0 rows affected
LINESTRING(1 2,0 0)
ERROR 1416

sql
CREATE TABLE places (id INT PRIMARY KEY, g GEOMETRY NOT NULL SRID 0, x DOUBLE AS (ST_X(ST_StartPoint(g))), KEY (x));
INSERT INTO places (id, g) VALUES (1, POINT(0, 0)), (2, POINT(-0e0, 2)), (3, POINT(1e300, -1e300)), (4, POINT(1e-300, 1e-300)),
  (5, ST_GeomFromText('LINESTRING(-1e9 1, 1e9 1)')), (6, ST_GeomFromText('POLYGON((3 3, 5 3, 5 5, 3 3))')), (7, POINT(1, 1));
CREATE SPATIAL INDEX by_g ON places (g);
CREATE VIEW near AS SELECT id, g FROM places WHERE MBRIntersects(g, ST_MakeEnvelope(POINT(0, 0), POINT(3, 3)));
SELECT id, ST_AsText(g) FROM near ORDER BY id;
SELECT id FROM places WHERE ST_Contains(ST_GeomFromText('POLYGON((-1 -1, 9 0, 9 9, -1 9, -1 -1))'), g) ORDER BY id;
SELECT id FROM places WHERE MBRIntersects(g, POINT(1e300, -1e300)) OR MBREquals(POINT(0, 2), g) ORDER BY id;
SELECT id FROM places WHERE MBRIntersects(g, POINT(1, 1)) = 1 ORDER BY id;
SELECT id FROM places WHERE MBRIntersects(g, POINT(1, 1)) = 0 ORDER BY id;
SELECT id FROM places WHERE MBRDisjoint(g, POINT(1, 1)) ORDER BY id;
SELECT id FROM places WHERE NOT MBRIntersects(g, POINT(1, 1)) AND id < 4 ORDER BY id;
SELECT id FROM places WHERE MBRIntersects(g, NULL);
SELECT id FROM places FORCE INDEX (by_g) WHERE g = POINT(1, 1);
SELECT id, (SELECT COUNT(*) FROM places b WHERE MBRIntersects(a.g, b.g)) FROM places a ORDER BY id;
SELECT COUNT(DISTINCT g), COUNT(DISTINCT ST_GeometryType(g)), SUM(x) FROM places;
SELECT ST_AsText(g) FROM (SELECT g FROM places WHERE id = 7 UNION SELECT POINT(1, 1) UNION SELECT NULL) u ORDER BY 1;
UPDATE places SET g = POINT(8, 8) WHERE MBRIntersects(g, POINT(1, 1));
DELETE FROM places WHERE ST_Within(g, ST_MakeEnvelope(POINT(2, 2), POINT(6, 6)));
SELECT id FROM near ORDER BY id;
----
OK, 0 rows affected
OK, 7 rows affected
OK, 0 rows affected
OK, 0 rows affected
1	POINT(0 0)
2	POINT(-0 2)
4	POINT(1e-300 1e-300)
5	LINESTRING(-1000000000 1,1000000000 1)
6	POLYGON((3 3,5 3,5 5,3 3))
7	POINT(1 1)
1
2
4
6
7
2
3
5
7
1
2
3
4
6
1
2
3
4
6
1
2
3
no rows
7
1	1
2	1
3	1
4	1
5	2
6	1
7	2
7	3	-1e+09
\N
POINT(1 1)
OK, 2 rows affected
OK, 1 rows affected
1
2
4

# An edge on the ellipsoid bulges towards the pole.
sql
CREATE TABLE cities (id INT PRIMARY KEY, p POINT NOT NULL SRID 4326, SPATIAL (p));
INSERT INTO cities VALUES (1, ST_GeomFromText('POINT(55 0)', 4326)), (2, ST_GeomFromText('POINT(62 0)', 4326)),
  (3, ST_GeomFromText('POINT(64 0)', 4326)), (4, ST_GeomFromText('POINT(55 31)', 4326));
SELECT id FROM cities WHERE MBRContains(ST_GeomFromText('POLYGON((50 -30, 50 30, 60 30, 60 -30, 50 -30))', 4326), p) ORDER BY id;
SELECT id, ROUND(ST_Distance_Sphere(p, ST_GeomFromText('POINT(0 55)', 4326, 'axis-order=long-lat'))) FROM cities ORDER BY id;
----
OK, 0 rows affected
OK, 4 rows affected
1
2
1	0
2	778366
3	1.000756e+06
4	1.960847e+06

ours
EXPLAIN FORMAT = 'brief' SELECT id FROM cities FORCE INDEX (p) WHERE MBRIntersects(p, ST_GeomFromText('POINT(55 0)', 4326));
CHECK TABLE places, cities;
INSERT INTO places (id, g) VALUES (8, GEOMCOLLECTION());
SELECT id FROM places FORCE INDEX (by_g) WHERE MBREquals(g, GEOMCOLLECTION());
----
IndexLookUp_7	1.00	root		
├─Selection_2(Build)	1.00	cop[scree]		in_window(cities.p, POINT(55 0))
│ └─IndexRangeScan_1	1.00	cop[scree]	table:cities, index:p(p)	range: cells around POINT(55 0), keep order:false, stats:pseudo
└─Selection_5(Probe)	1.00	cop[scree]		mbrintersects(cities.p, POINT(55 0))
  └─TableRowIDScan_4	1.00	cop[scree]	table:cities	keep order:false, stats:pseudo
OK, 0 rows affected
OK, 1 rows affected
8

sql
SELECT ST_AsText(POINT(1e15, 1.2345678901234567e-7)), ST_AsText(ST_GeomFromText('GEOMETRYCOLLECTION(GEOMETRYCOLLECTION())'));
SELECT ST_AsText(ST_GeomFromWKB(0x00000000013FF00000000000004000000000000000));
SELECT ST_AsText(ST_GeomFromGeoJSON('{"type":"FeatureCollection","features":[{"type":"Feature","geometry":null,"properties":{}},
  {"type":"Feature","geometry":{"type":"Point","coordinates":[1,2,3]},"properties":null}]}', 2)) AS shapes;
SELECT JSON_EXTRACT(JSON_ARRAY(POINT(1, 2)), '$[0].coordinates'), POINT(1, 1) = POINT(1, 1), ST_GeomFromGeoJSON('null');
SELECT ST_GeomFromText('POINT(1 2 3)');
SELECT ST_GeomFromText('POINT EMPTY');
SELECT ST_GeomFromText('POINT(0x1p2 1_0)');
SELECT ST_GeomFromText('POLYGON((0 0, 1 1, 1 0, 2 2))');
SELECT ST_GeomFromText('POINT(91 2)', 4326);
SELECT ST_GeomFromText('POINT(9 181)', 4326);
SELECT ST_GeomFromText('POINT(1 2)', -1);
SELECT ST_GeomFromText('POINT(1 2)', 0, 'a=b');
SELECT ST_GeomFromText('POINT(1 2)', 0, 'axis-order=b');
SELECT ST_PointFromText('LINESTRING(1 1, 2 2)');
SELECT ST_GeomFromGeoJSON('{"type":"Point"}');
SELECT ST_GeomFromGeoJSON('{"type":"Point","coordinates":[1,null]}');
SELECT ST_GeomFromGeoJSON('{"type":"point","coordinates":[1,2]}');
SELECT ST_GeomFromGeoJSON('{"type":"Point","coordinates":[1,2,3]}');
SELECT ST_AsGeoJSON(POINT(1, 1), -1);
SELECT ST_AsText('abc');
SELECT LINESTRING(POINT(1, 1));
SELECT MULTIPOLYGON(POINT(1, 1));
SELECT ST_Latitude(POINT(1, 2));
SELECT ST_SRID(POINT(1, 200), 4326);
SELECT ST_Area(POINT(1, 1));
SELECT ST_Length(LINESTRING(POINT(-1e308, 0), POINT(1e308, 0)));
SELECT ST_Distance(POINT(1, 1), POINT(1, 2), 'metre');
SELECT ST_Distance_Sphere(POINT(1, 1), POINT(1, 91));
SELECT ST_Distance_Sphere(POINT(1, 1), POINT(1, 9), 0);
SELECT ST_Distance_Sphere(POINT(1, 1), GEOMCOLLECTION());
SELECT ST_Envelope(p) FROM cities;
SELECT POINT(1, 1) + 1;
SELECT POINT(1, 1) < POINT(1, 2);
SELECT MAX(p) FROM cities;
----
POINT(1e15 0.00000012345678901234566)	GEOMETRYCOLLECTION(GEOMETRYCOLLECTION EMPTY)
POINT(1 2)
GEOMETRYCOLLECTION(POINT(2 1))
[1.0, 2.0]	1	\N
ERROR 3037
ERROR 3037
ERROR 3037
ERROR 3037
ERROR 3617
ERROR 3616
ERROR 1690
ERROR 3558
ERROR 3559
ERROR 3516
ERROR 3070
ERROR 3071
ERROR 3072
ERROR 3073
ERROR 1411
ERROR 3037
ERROR 3037
ERROR 1210
ERROR 3726
ERROR 3732
ERROR 3516
ERROR 1690
ERROR 3882
ERROR 3617
ERROR 3706
ERROR 3704
ERROR 3618
ERROR 1210
ERROR 1210
ERROR 1210

ours
SELECT id FROM places WHERE MBRIntersects(g, ST_GeomFromText('POINT(1 1)', 4326));
CREATE TABLE a (i INT, KEY ((POINT(i, i))));
SELECT ST_Distance(p, p) FROM cities;
SELECT ST_Contains(p, p) FROM cities;
SELECT ST_Intersects(p, p) FROM cities;
SELECT ST_Length(ST_GeomFromText('LINESTRING(0 0, 1 1)', 4326));
SELECT ST_Area(ST_GeomFromText('POLYGON((0 0, 1 1, 1 0, 0 0))', 4326));
SELECT id FROM cities WHERE MBRContains(ST_GeomFromText('LINESTRING(0 170, 10 -170)', 4326), p);
SELECT ST_AsText(0xE86400000101000000000000000000F03F0000000000000040);
SELECT ST_GeomFromText('POINT(1 2)', 25832);
SELECT * FROM JSON_TABLE('[1]', '$[*]' COLUMNS (g POINT PATH '$')) j;
SELECT ST_Buffer(POINT(1, 1), 1);
SELECT ST_Collect(p) FROM cities;
SELECT CAST(p AS MULTIPOINT) FROM cities;
INSERT INTO t (id, g) VALUES (9, 0x000000000101000000000000000000F07F0000000000000040);
----
ERROR 3033
ERROR 3753
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1416

# A correlated subquery searches the index for each outer row.
sql
CREATE TABLE marks (id INT PRIMARY KEY, g GEOMETRY NOT NULL SRID 0, SPATIAL KEY (g));
INSERT INTO marks VALUES (1, POINT(1, 1)), (2, ST_GeomFromText('LINESTRING(0 0, 2 2)')), (3, POINT(5, 0));
SELECT id FROM marks a WHERE EXISTS (SELECT 1 FROM marks b WHERE ST_Intersects(b.g, a.g) AND b.id <> a.id) ORDER BY id;
SELECT id FROM marks a WHERE NOT EXISTS (SELECT 1 FROM marks b WHERE ST_Intersects(b.g, a.g) AND b.id <> a.id);
----
OK, 0 rows affected
OK, 3 rows affected
1
2
3
