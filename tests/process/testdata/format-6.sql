-- What the data directories of format 6 and later hold in addition to format-1.sql.
CREATE DATABASE six;
USE six;
CREATE TABLE shapes (id INT PRIMARY KEY, a INT, b INT, v VECTOR(2), KEY mixed (a DESC, b));
INSERT INTO shapes VALUES (1, 1, 2, '[1, 2]'), (2, 2, 1, '[0.5, -1]'), (3, 2, 0, NULL);
CREATE MATERIALIZED VIEW per_a AS SELECT a, COUNT(*) n, SUM(b) total FROM shapes GROUP BY a;
-- These triggers work in 0.5.0, and fail since 0.6.0.
CREATE TABLE fired (id INT PRIMARY KEY, v INT);
CREATE USER app;
GRANT SELECT, INSERT, UPDATE ON six.* TO app;
CREATE DEFINER = app TRIGGER unprivileged BEFORE INSERT ON fired FOR EACH ROW SET NEW.v = 1;
CREATE TRIGGER locking BEFORE UPDATE ON fired FOR EACH ROW SET NEW.v = (SELECT COUNT(*) FROM fired FOR UPDATE);
-- Bulk transactions write SSTables of locks in format 6, and prepared versions with commit maps in format 7.
CREATE TABLE large (id INT PRIMARY KEY, n INT, pad TEXT);
SET tidb_dml_type = 'bulk';
INSERT INTO large SELECT (a.order_id * 10 + a.part) * 10 + b.part, 0, REPEAT('x', 1500) FROM shop.parts a, shop.parts b
  WHERE b.order_id = 0;
UPDATE large SET n = 1 WHERE id >= 500;
SET tidb_dml_type = 'standard';
-- A small change of a large value is a delta.
CREATE TABLE edited (id INT PRIMARY KEY, body TEXT);
INSERT INTO edited VALUES (1, REPEAT('long ', 5000));
UPDATE edited SET body = CONCAT(body, 'end');
UPDATE edited SET body = INSERT(body, 100, 6, 'middle');
