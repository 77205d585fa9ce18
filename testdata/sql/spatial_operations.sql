# Planar predicates and set operations, and the catalog of reference systems. The blocks "ours" have what MySQL answers differently.
# tests/judge compares the functions on generated shapes.

# A line or polygon whose points are all equal is that point.
sql
CREATE TABLE tracks (id INT PRIMARY KEY, g GEOMETRY NOT NULL SRID 0, SPATIAL KEY (g));
INSERT INTO tracks VALUES (1, ST_GeomFromText('LINESTRING(0 0,4 0)')), (2, ST_GeomFromText('LINESTRING(1 1,1 1,1 1)')),
  (3, ST_GeomFromText('MULTILINESTRING((1 1,1 1),(100 5,200 5))')), (4, ST_GeomFromText('POLYGON((1 1,1 1,1 1,1 1))')),
  (5, ST_GeomFromText('GEOMETRYCOLLECTION(POINT(50 50),GEOMETRYCOLLECTION(LINESTRING(1 1,1 1)))'));
SELECT id, ST_Distance(g, POINT(4, 5)), ST_Distance(ST_GeomFromText('LINESTRING(0 3,9 3)'), g), ST_Disjoint(g, POINT(1, 1)), ST_IsValid(g)
  FROM tracks ORDER BY id;
SELECT id FROM tracks WHERE ST_Intersects(g, ST_GeomFromText('LINESTRING(0 2,2 0.5,0 1.5)')) ORDER BY id;
SELECT id FROM tracks WHERE ST_Intersects(g, ST_GeomFromText('POLYGON((0.5 0.5,2 0.5,2 2,0.5 2,0.5 0.5))')) ORDER BY id;
SELECT ST_Within(g, ST_GeomFromText('POLYGON((0 0,3 0,3 3,0 3,0 0))')), ST_Contains(g, POINT(1, 1)), ST_AsText(ST_Centroid(g))
  FROM tracks WHERE id = 2;
----
OK, 0 rows affected
OK, 5 rows affected
1	5	3	1	1
2	5	2	0	0
3	5	2	0	0
4	5	2	0	0
5	5	2	0	0
2
3
4
5
2
3
4
5
1	1	POINT(1 1)

# The predicates are NULL for dimensions that they are not defined for, and all but ST_Equals for an empty shape.
sql
CREATE TABLE shapes (id INT PRIMARY KEY, g GEOMETRY NOT NULL SRID 0, SPATIAL KEY (g));
INSERT INTO shapes VALUES (1, ST_GeomFromText('POLYGON((2 2,0 2,0 0,1 0,2 0,2 2))')), (2, ST_GeomFromText('POLYGON((1 1,3 1,3 3,1 3,1 1))')),
  (3, ST_GeomFromText('POLYGON((2 0,4 0,4 2,2 2,2 0))')), (4, ST_GeomFromText('LINESTRING(1 1,5 1)')), (5, POINT(2, 1)), (6, POINT(9, 9)),
  (7, GEOMCOLLECTION());
SET @a = ST_GeomFromText('POLYGON((0 0,2 0,2 2,0 2,0 0))');
SELECT id, ST_Equals(g, @a), ST_Disjoint(g, @a), ST_Touches(g, @a), ST_Crosses(g, @a), ST_Overlaps(g, @a) FROM shapes ORDER BY id;
SELECT id FROM shapes WHERE ST_Touches(g, ST_GeomFromText('POLYGON((0 0,2 0,2 2,0 2,0 0))')) ORDER BY id;
SELECT id FROM shapes WHERE ST_Disjoint(g, ST_GeomFromText('POLYGON((0 0,2 0,2 2,0 2,0 0))')) ORDER BY id;
SELECT COUNT(*) FROM shapes a, shapes b WHERE ST_Equals(a.g, b.g);
SELECT id, ST_Area(ST_Union(g, @a)), ST_GeometryType(ST_Intersection(g, @a)), ST_IsEmpty(ST_Difference(g, @a)),
  ST_GeometryType(ST_SymDifference(g, @a)) FROM shapes WHERE id <= 3 ORDER BY id;
SELECT id, ST_AsText(ST_Intersection(g, @a)), ST_AsText(ST_Difference(g, @a)), ST_AsText(ST_Centroid(g)), ST_AsText(ST_ConvexHull(g))
  FROM shapes WHERE id > 3 ORDER BY id;
----
OK, 0 rows affected
OK, 7 rows affected
OK, 0 rows affected
1	1	0	0	\N	0
2	0	0	0	\N	1
3	0	0	1	\N	0
4	0	0	0	1	\N
5	0	0	1	0	\N
6	0	1	0	0	\N
7	0	\N	\N	\N	\N
3
5
6
7
1	4	POLYGON	1	GEOMCOLLECTION
2	7	POLYGON	0	MULTIPOLYGON
3	8	LINESTRING	0	POLYGON
4	LINESTRING(1 1,2 1)	LINESTRING(2 1,5 1)	POINT(3 1)	LINESTRING(1 1,5 1)
5	POINT(2 1)	GEOMETRYCOLLECTION EMPTY	POINT(2 1)	POINT(2 1)
6	GEOMETRYCOLLECTION EMPTY	POINT(9 9)	POINT(9 9)	POINT(9 9)
7	GEOMETRYCOLLECTION EMPTY	GEOMETRYCOLLECTION EMPTY	\N	\N

# A line is only cut where a part is missing. A corner on an edge counts as such, although doubles put it beside the edge.
sql
SELECT ST_AsText(ST_Difference(ST_GeomFromText('LINESTRING(0 0,3 1)'), ST_GeomFromText('LINESTRING(1 -1,1 1)')));
SELECT ST_AsText(ST_Union(ST_GeomFromText('LINESTRING(0 0,2 0)'), ST_GeomFromText('MULTILINESTRING((1 0,3 0),(1.5 1,1.5 -1))')));
SELECT ST_AsText(ST_Intersection(ST_GeomFromText('LINESTRING(0 0,2 0,2 2,5 5)'), ST_GeomFromText('LINESTRING(1 0,2 0,2 2,3 3)')));
SELECT ST_Contains(ST_GeomFromText('LINESTRING(0 0,3 1)'), ST_GeomFromText('LINESTRING(0 0,0.3 0.1)')),
  ST_Contains(ST_GeomFromText('POLYGON((0 0,3 1,3 -7,0 0))'), ST_GeomFromText('POLYGON((0 0,0.3 0.1,1 -1,0 0))'));
SET @crossed = ST_GeomFromText('POLYGON((0 0,2 2,2 0,0 2,0 0))');
SELECT ST_IsValid(@crossed), ST_Validate(@crossed), ST_AsText(ST_Validate(@a));
SELECT ST_Union(POINT(1, 1), ST_SRID(POINT(1, 1), 4326));
SELECT ST_Centroid(ST_SRID(POINT(1, 1), 4326));
----
LINESTRING(0 0,3 1)
MULTILINESTRING((0 0,2 0),(2 0,3 0),(1.5 1,1.5 -1))
LINESTRING(1 0,2 0,2 2,3 3)
1	1
OK, 0 rows affected
0	\N	POLYGON((0 0,2 0,2 2,0 2,0 0))
ERROR 3033
ERROR 3618

# Invalid shapes, the ellipsoid and units are refused. Extreme magnitudes are computed.
ours
SELECT ST_Union(@crossed, @a);
SELECT ST_Touches(@crossed, @a);
SELECT ST_Equals(ST_SRID(@a, 4326), ST_SRID(@a, 4326));
SELECT ST_Intersection(ST_SRID(@a, 4326), ST_SRID(@a, 4326));
SELECT ST_IsValid(ST_SRID(@a, 4326));
SELECT ST_Distance(ST_SRID(@a, 3857), ST_SRID(@a, 3857), 'foot');
SELECT ST_AsText(ST_Intersection(ST_GeomFromText('LINESTRING(0 0,2e300 2e300)'), ST_GeomFromText('LINESTRING(0 2e300,2e300 0)')));
----
ERROR 3037
ERROR 3037
ERROR 1235
ERROR 1235
ERROR 1235
ERROR 1235
POINT(1e300 1e300)

# The projections of the catalog are planes.
sql
SELECT srs_id, srs_name, organization, organization_coordsys_id, MD5(definition), description
  FROM information_schema.st_spatial_reference_systems WHERE srs_id IN (0, 3857, 4326, 32601, 32760) ORDER BY srs_id;
CREATE TABLE tiles (id INT PRIMARY KEY, g GEOMETRY NOT NULL SRID 3857, SPATIAL KEY (g));
INSERT INTO tiles VALUES (1, ST_GeomFromText('LINESTRING(1000 2000,4000 6000)', 3857, 'axis-order=long-lat')), (2, ST_SRID(POINT(0, 0), 3857));
SELECT srs_name, srs_id FROM information_schema.st_geometry_columns WHERE table_schema = DATABASE() AND table_name = 'tiles';
SELECT id, ST_AsText(g), ST_Length(g), ST_SRID(ST_Envelope(g)), ST_SRID(ST_Union(g, g)) FROM tiles
  WHERE MBRIntersects(g, ST_GeomFromText('POINT(2000 3000)', 3857));
SELECT ST_Distance_Sphere(g, g) FROM tiles WHERE id = 2;
----
0		\N	\N	d41d8cd98f00b204e9800998ecf8427e	\N
3857	WGS 84 / Pseudo-Mercator	EPSG	3857	e3d51368a4c0e7bca6f424eb6e598bca	\N
4326	WGS 84	EPSG	4326	cb8cd553c5351451e1f026df25efa1be	\N
32601	WGS 84 / UTM zone 1N	EPSG	32601	56a3c4ac4866a68ef063afc2842fcf1f	\N
32760	WGS 84 / UTM zone 60S	EPSG	32760	96569901010db561624a8a0a2495b5d9	\N
OK, 0 rows affected
OK, 2 rows affected
WGS 84 / Pseudo-Mercator	3857
1	LINESTRING(1000 2000,4000 6000)	5000	3857	3857
ERROR 3705

# MySQL ignores the members of lower dimension, against the standard.
ours
SELECT ST_Overlaps(ST_GeomFromText('POLYGON((0 0,4 0,0 4,0 0))'),
  ST_GeomFromText('GEOMETRYCOLLECTION(POINT(5 5),POLYGON((0 0,1 0,1 1,0 0)))'));
----
ERROR 1235
