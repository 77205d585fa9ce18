-- The log of MariaDB lists geometries among the columns that have a character set, and that of MySQL does not.
CREATE TABLE keyed (id INT PRIMARY KEY, a VARCHAR(9) CHARACTER SET latin1, g GEOMETRY NOT NULL /*!80003 SRID 0 */,
  b VARCHAR(9) CHARACTER SET cp1251, p POINT /*!80003 SRID 4326 */, c GEOMETRYCOLLECTION, SPATIAL KEY (g));
INSERT INTO keyed VALUES
  (1, 'é', POINT(1, 2), 'ж', ST_GeomFromText('POINT(50 8)', 4326), ST_GeomFromText('GEOMETRYCOLLECTION(POINT(1 1))', 3857)),
  (2, NULL, ST_GeomFromText('POLYGON((0 0,1e300 0,0 -1e-300,0 0))'), 'ё', NULL, NULL);
UPDATE keyed SET g = LINESTRING(POINT(0, 0), POINT(9, 10)) WHERE id = 1;
CREATE TABLE keyless (g GEOMETRY NOT NULL, n INT);
INSERT INTO keyless SELECT g, 0 FROM keyed;
ALTER TABLE keyless ADD SPATIAL INDEX by_g (g), ADD c GEOMETRYCOLLECTION;
UPDATE keyless SET n = 1 WHERE ST_NumPoints(g) = 2;
DELETE FROM keyless WHERE n = 0;
ALTER TABLE keyless MODIFY g LINESTRING NOT NULL;
