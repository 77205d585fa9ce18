-- The values of a SET with 64 members differ in bits that a comparison as DOUBLE loses.
CREATE TABLE keyed (s SET('m0','m1','m2','m3','m4','m5','m6','m7','m8','m9','m10','m11','m12','m13','m14',
  'm15','m16','m17','m18','m19','m20','m21','m22','m23','m24','m25','m26','m27','m28','m29','m30',
  'm31','m32','m33','m34','m35','m36','m37','m38','m39','m40','m41','m42','m43','m44','m45','m46',
  'm47','m48','m49','m50','m51','m52','m53','m54','m55','m56','m57','m58','m59','m60','m61','m62',
  'm63') NOT NULL, UNIQUE (s));
CREATE TABLE keyless AS SELECT s FROM keyed;
INSERT INTO keyed VALUES ('m63'), ('m0,m63'), ('m1,m63');
INSERT INTO keyless VALUES ('m63'), ('m0,m63'), ('m1,m63');
DELETE FROM keyed WHERE FIND_IN_SET('m0', s);
DELETE FROM keyless WHERE FIND_IN_SET('m0', s);
