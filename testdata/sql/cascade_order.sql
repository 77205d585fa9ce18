# In a table without a primary key, a cascade visits the children in the order of the first unique key, not of their insertion.

sql
CREATE TABLE parent (id INT PRIMARY KEY);
CREATE TABLE child (id INT NOT NULL, parent INT, sibling INT, UNIQUE KEY (id),
  FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE CASCADE, FOREIGN KEY (sibling) REFERENCES child (id) ON DELETE RESTRICT);
INSERT INTO parent VALUES (1), (2);
INSERT INTO child VALUES (12, 1, NULL), (11, 1, NULL), (22, 2, NULL), (21, 2, 22);
UPDATE child SET sibling = 11 WHERE id = 12;
DELETE FROM parent WHERE id = 1;
DELETE FROM parent WHERE id = 2;
SELECT id FROM child ORDER BY id;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
OK, 4 rows affected
OK, 1 rows affected
ERROR 1451
OK, 1 rows affected
11
12
