-- What the data directories of format 7 and later hold in addition to format-6.sql.
CREATE DATABASE seven;
USE seven;
CREATE TABLE places (id INT PRIMARY KEY, p POINT NOT NULL SRID 0, SPATIAL INDEX near (p));
INSERT INTO places VALUES (1, POINT(1, 2)), (2, POINT(30, 40));
CREATE PROCEDURE locked() (SELECT id FROM places WHERE id = 1) FOR UPDATE;
-- Of four regions on three stores, two have the same leader. A change of those is an atomic write.
CREATE TABLE accounts (id INT PRIMARY KEY, v INT);
SPLIT TABLE accounts BY (2), (3), (4);
INSERT INTO accounts VALUES (1, 0), (2, 0), (3, 0), (4, 0);
UPDATE accounts SET v = v + 1 WHERE id IN (1, 2);
UPDATE accounts SET v = v + 2 WHERE id IN (1, 3);
UPDATE accounts SET v = v + 4 WHERE id IN (1, 4);
UPDATE accounts SET v = v + 8 WHERE id IN (2, 3);
UPDATE accounts SET v = v + 16 WHERE id IN (2, 4);
UPDATE accounts SET v = v + 32 WHERE id IN (3, 4);
