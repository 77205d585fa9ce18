-- MySQL rounds a DOUBLE(M,D) to a number that need not be the closest to its decimal text.
CREATE TABLE keyless (d DOUBLE(16,4), n INT);
CREATE TABLE keyed (d DOUBLE(10,2) PRIMARY KEY, wide DOUBLE(30,14));
INSERT INTO keyless VALUES (-0.009, 1), (-0.162, 2), (-9009.335, 3);
INSERT INTO keyed VALUES (1.14, 90909.099), (-0.07, -12345.678), (2.28, 99999.999), (3, 57.001);
UPDATE keyless SET n = n + 1;
DELETE FROM keyed WHERE wide > 99999;
