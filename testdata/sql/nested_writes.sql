# Cascades, triggers and stored functions write between the rows of a statement, which must see their writes.
sql
CREATE TABLE cart (id INT PRIMARY KEY);
CREATE TABLE shelf (id INT PRIMARY KEY);
CREATE TABLE entry (id INT PRIMARY KEY, cart INT, shelf INT, done INT, code INT UNIQUE, KEY by_cart (cart), KEY by_shelf (shelf),
  FOREIGN KEY (cart) REFERENCES cart (id) ON DELETE CASCADE ON UPDATE CASCADE,
  FOREIGN KEY (shelf) REFERENCES shelf (id) ON DELETE SET NULL);
CREATE TABLE seen (id INT, shelf INT);
INSERT INTO cart VALUES (1), (2), (3);
INSERT INTO shelf VALUES (1), (2), (3);
INSERT INTO entry VALUES (1, 1, 1, 0, 1), (2, 1, 1, 0, 2), (3, 2, 2, 0, 3), (4, 2, 2, 0, 4), (5, 3, 3, 0, 5), (6, 3, 3, 0, 6);
CREATE PROCEDURE act(e INT, c INT, s INT) BEGIN INSERT INTO seen VALUES (e, s); CASE @act
  WHEN 'delete' THEN DELETE FROM cart WHERE id = c; WHEN 'null' THEN DELETE FROM shelf WHERE id = s; WHEN 'move' THEN
  UPDATE cart SET id = id + 10 WHERE id = c; ELSE BEGIN END; END CASE; END;
CREATE TRIGGER updated AFTER UPDATE ON entry FOR EACH ROW CALL act(OLD.id, OLD.cart, OLD.shelf);
CREATE TRIGGER deleted AFTER DELETE ON entry FOR EACH ROW CALL act(OLD.id, OLD.cart, OLD.shelf);
CREATE FUNCTION drop_cart(c INT) RETURNS INT DETERMINISTIC BEGIN DELETE FROM cart WHERE id = c; RETURN 1; END;
CREATE VIEW state AS SELECT GROUP_CONCAT(CONCAT_WS(':', id, cart, IFNULL(shelf, '-'), done) ORDER BY id SEPARATOR ' ') AS entries,
  (SELECT COUNT(*) FROM entry FORCE INDEX (by_cart) WHERE cart > 0) AS in_carts,
  (SELECT COUNT(*) FROM entry FORCE INDEX (by_shelf) WHERE shelf > 0) AS on_shelves,
  (SELECT GROUP_CONCAT(CONCAT_WS(':', id, shelf) ORDER BY id SEPARATOR ' ') FROM seen) AS triggered FROM entry;
SET autocommit = 0
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 3 rows affected
OK, 6 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected

# Deleted rows stay deleted, run no triggers, and do not count towards LIMIT.
sql
SET @act = 'delete';
UPDATE entry SET done = 1 WHERE id < 3;
SELECT * FROM state;
ROLLBACK;
UPDATE entry SET done = 1 LIMIT 2;
SELECT * FROM state;
ROLLBACK;
DELETE FROM entry WHERE id < 4;
SELECT * FROM state;
ROLLBACK;
DELETE FROM entry ORDER BY id LIMIT 2;
SELECT * FROM state;
ROLLBACK;
UPDATE entry STRAIGHT_JOIN shelf ON shelf.id = entry.id SET done = 1;
SELECT * FROM state;
ROLLBACK;
REPLACE INTO entry VALUES (1, 3, 3, 7, 2);
SELECT * FROM state;
ROLLBACK
----
OK, 0 rows affected
OK, 1 rows affected
3:2:2:0 4:2:2:0 5:3:3:0 6:3:3:0	4	4	1:1
OK, 0 rows affected
OK, 2 rows affected
5:3:3:0 6:3:3:0	2	2	1:1 3:2
OK, 0 rows affected
OK, 2 rows affected
5:3:3:0 6:3:3:0	2	2	1:1 3:2
OK, 0 rows affected
OK, 2 rows affected
5:3:3:0 6:3:3:0	2	2	1:1 3:2
OK, 0 rows affected
OK, 2 rows affected
5:3:3:0 6:3:3:0	2	2	1:1 3:2
OK, 0 rows affected
OK, 2 rows affected
1:3:3:7 3:2:2:0 4:2:2:0 5:3:3:0 6:3:3:0	5	5	1:1
OK, 0 rows affected

# SET, WHERE and OLD see the current version of a changed row. After a sort, WHERE is not evaluated again.
sql
SET @act = 'null';
UPDATE entry SET done = IFNULL(shelf, -1) WHERE id < 5;
SELECT * FROM state;
ROLLBACK;
UPDATE entry SET done = 1 WHERE shelf + 0 < 3;
SELECT * FROM state;
ROLLBACK;
UPDATE entry SET done = IFNULL(shelf, -1) WHERE shelf + 0 < 3 ORDER BY -id;
SELECT * FROM state;
ROLLBACK;
DELETE FROM entry WHERE id < 4;
SELECT * FROM state;
ROLLBACK;
DELETE FROM entry WHERE shelf + 0 < 3;
SELECT * FROM state;
ROLLBACK;
INSERT INTO entry (id) VALUES (1), (2) ON DUPLICATE KEY UPDATE done = IFNULL(shelf, -1);
SELECT * FROM state;
ROLLBACK;
SET @act = 'move';
UPDATE entry SET done = cart WHERE id < 4;
SELECT * FROM state;
ROLLBACK
----
OK, 0 rows affected
OK, 4 rows affected
1:1:-:1 2:1:-:-1 3:2:-:2 4:2:-:-1 5:3:3:0 6:3:3:0	6	2	1:1 2 3:2 4
OK, 0 rows affected
OK, 2 rows affected
1:1:-:1 2:1:-:0 3:2:-:1 4:2:-:0 5:3:3:0 6:3:3:0	6	2	1:1 3:2
OK, 0 rows affected
OK, 4 rows affected
1:1:-:-1 2:1:-:1 3:2:-:-1 4:2:-:2 5:3:3:0 6:3:3:0	6	2	1 2:1 3 4:2
OK, 0 rows affected
OK, 3 rows affected
4:2:-:0 5:3:3:0 6:3:3:0	3	2	1:1 2 3:2
OK, 0 rows affected
OK, 2 rows affected
2:1:-:0 4:2:-:0 5:3:3:0 6:3:3:0	4	2	1:1 3:2
OK, 0 rows affected
OK, 4 rows affected
1:1:-:1 2:1:-:-1 3:2:2:0 4:2:2:0 5:3:3:0 6:3:3:0	6	4	1:1 2
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
1:21:1:1 2:21:1:11 3:12:2:2 4:12:2:0 5:3:3:0 6:3:3:0	6	6	1:1 2:1 3:2
OK, 0 rows affected

# The same holds for the cascades of a function.
sql
SET @act = '';
UPDATE entry SET done = drop_cart(cart + 1) WHERE id < 6;
SELECT * FROM state;
ROLLBACK
----
OK, 0 rows affected
OK, 3 rows affected
1:1:1:1 2:1:1:1 5:3:3:1 6:3:3:0	4	4	1:1 2:1 5:3
OK, 0 rows affected

# A row is not written back if its own assignment deletes it. After a sort, MySQL stops silently at the first deleted row.
ours
UPDATE entry SET done = drop_cart(cart) WHERE id = 1;
INSERT INTO entry (id) VALUES (3) ON DUPLICATE KEY UPDATE done = drop_cart(cart);
SELECT * FROM state;
ROLLBACK;
SET @act = 'delete';
DELETE FROM entry ORDER BY -id;
ROLLBACK;
SET @act = ''
----
OK, 0 rows affected
OK, 0 rows affected
5:3:3:0 6:3:3:0	2	2	\N
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 0 rows affected

# A joined DELETE counts the matched children, and runs their triggers.
sql
DELETE cart, entry FROM cart JOIN entry ON entry.cart = cart.id WHERE entry.id = 1;
DELETE cart, entry FROM entry STRAIGHT_JOIN cart ON entry.cart = cart.id WHERE cart.id > 1;
SELECT * FROM state;
ROLLBACK;
SET autocommit = 1
----
OK, 2 rows affected
OK, 6 rows affected
\N	0	0	1:1 3:2 4:2 5:3 6:3
OK, 0 rows affected
OK, 0 rows affected

# A table that cascades into itself.
sql
CREATE TABLE tree (id INT PRIMARY KEY, parent INT, mentor INT, FOREIGN KEY (parent) REFERENCES tree (id) ON DELETE CASCADE,
  FOREIGN KEY (mentor) REFERENCES tree (id) ON DELETE SET NULL);
INSERT INTO tree VALUES (1, NULL, NULL), (2, 1, NULL), (3, 2, NULL), (4, NULL, NULL), (5, 4, NULL), (6, NULL, NULL), (7, NULL, 6), (8, NULL, 7);
DELETE FROM tree ORDER BY id LIMIT 2;
DELETE FROM tree WHERE mentor + 0 > 0;
SELECT * FROM tree ORDER BY id
----
OK, 0 rows affected
OK, 8 rows affected
OK, 2 rows affected
OK, 1 rows affected
6	\N	\N
8	\N	\N

# Cascades and checks include the children that triggers have written or deleted.
sql
CREATE TABLE page (id INT PRIMARY KEY);
CREATE TABLE revision (page INT, FOREIGN KEY (page) REFERENCES page (id) ON DELETE CASCADE ON UPDATE CASCADE);
CREATE TABLE pin (page INT, FOREIGN KEY (page) REFERENCES page (id));
INSERT INTO page VALUES (1), (2), (3), (4), (5), (6), (7);
INSERT INTO pin VALUES (4);
CREATE PROCEDURE revise(p INT) BEGIN INSERT INTO revision VALUES (p); DELETE FROM pin WHERE page = p; IF p = 3 THEN
  INSERT INTO pin VALUES (p); END IF; END;
CREATE TRIGGER before_delete BEFORE DELETE ON page FOR EACH ROW CALL revise(OLD.id);
CREATE TRIGGER before_update BEFORE UPDATE ON page FOR EACH ROW CALL revise(OLD.id);
DELETE FROM page WHERE id < 3;
DELETE FROM page WHERE id = 3;
UPDATE page SET id = id + 10 WHERE id IN (4, 5);
REPLACE INTO page VALUES (6);
INSERT INTO page VALUES (7) ON DUPLICATE KEY UPDATE id = 17;
SELECT page FROM revision ORDER BY page
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 7 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
ERROR 1451
OK, 2 rows affected
OK, 2 rows affected
OK, 2 rows affected
14
15
17

# IGNORE skips a protected row, but keeps what its BEFORE trigger has written. It does not apply within triggers.
sql
DELETE IGNORE FROM page WHERE id = 3;
SELECT COUNT(*) FROM pin;
CREATE TRIGGER after_delete AFTER DELETE ON page FOR EACH ROW INSERT INTO pin VALUES (OLD.id);
DELETE IGNORE FROM page WHERE id = 6
----
OK, 0 rows affected
1
OK, 0 rows affected
ERROR 1452

# Functions and user variables show what the triggers of earlier rows have done, and triggers see what functions have done.
sql
CREATE TABLE counter (next INT);
CREATE TABLE draft (id INT PRIMARY KEY);
CREATE TABLE invoice (id INT PRIMARY KEY, number INT);
INSERT INTO counter VALUES (100);
INSERT INTO draft VALUES (1), (2), (3);
CREATE FUNCTION next_number() RETURNS INT READS SQL DATA RETURN (SELECT next FROM counter);
CREATE TRIGGER on_insert AFTER INSERT ON invoice FOR EACH ROW BEGIN UPDATE counter SET next = next + 1; SET @n = @n + 1; END;
CREATE TRIGGER on_delete AFTER DELETE ON invoice FOR EACH ROW UPDATE counter SET next = next + 1;
SET @n = 0;
INSERT INTO invoice SELECT id, next_number() FROM draft;
INSERT INTO invoice SELECT id + 3, @n FROM draft;
SELECT * FROM invoice ORDER BY id;
DELETE FROM invoice WHERE next_number() < 108;
CREATE FUNCTION entries() RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM entry);
DELETE FROM cart WHERE entries() > 3
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 3 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 3 rows affected
1	100
2	101
3	102
4	3
5	4
6	5
OK, 2 rows affected
OK, 0 rows affected
OK, 2 rows affected

# A trigger cannot change or lock a table that its statement uses through a view. A CTE of the same name is not that table.
sql
CREATE VIEW drafts AS SELECT * FROM draft;
CREATE TABLE archive (id INT);
CREATE TRIGGER archived AFTER INSERT ON archive FOR EACH ROW DELETE FROM draft WHERE id = NEW.id;
INSERT INTO archive SELECT id FROM drafts;
INSERT INTO archive WITH draft AS (SELECT 1 AS id) SELECT id FROM draft;
CREATE TRIGGER locks BEFORE UPDATE ON archive FOR EACH ROW SELECT COUNT(*) INTO @n FROM archive FOR UPDATE;
UPDATE archive SET id = 2
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
ERROR 1442
OK, 1 rows affected
OK, 0 rows affected
ERROR 1442

# Each function and trigger has its own level of savepoints.
sql
CREATE TABLE step (n INT PRIMARY KEY);
CREATE FUNCTION record(x INT) RETURNS INT DETERMINISTIC BEGIN SAVEPOINT sp; SAVEPOINT own; INSERT INTO step VALUES (x); RETURN x; END;
CREATE FUNCTION revert() RETURNS INT DETERMINISTIC BEGIN ROLLBACK TO sp; RETURN 0; END;
BEGIN;
SAVEPOINT sp;
INSERT INTO step VALUES (1);
DO record(2);
SELECT revert();
ROLLBACK TO own;
ROLLBACK TO sp;
SELECT COUNT(*) FROM step;
COMMIT
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
ERROR 1305
ERROR 1305
OK, 0 rows affected
0
OK, 0 rows affected

# Any statement that fails undoes the writes of its functions. A procedure that fails does not undo those of its arguments.
sql
CREATE PROCEDURE repeat_step(x INT) INSERT INTO step VALUES (x);
BEGIN;
SELECT record(1) + record(1);
DO record(2) + record(2);
SET @n = record(3) + record(3);
CALL repeat_step(record(4) + record(4));
CALL repeat_step(record(5));
SELECT * FROM step;
COMMIT
----
OK, 0 rows affected
OK, 0 rows affected
ERROR 1062
ERROR 1062
ERROR 1062
ERROR 1062
ERROR 1062
5
OK, 0 rows affected

# The warnings of a trigger do not reach its statement.
sql
CREATE TRIGGER quiet BEFORE INSERT ON seen FOR EACH ROW INSERT IGNORE INTO step VALUES (5);
INSERT INTO seen VALUES (1, 1);
SELECT @@warning_count
----
OK, 0 rows affected
OK, 1 rows affected
0

# COMMIT does not check what a transaction has done without foreign_key_checks.
sql
CREATE TABLE country (id INT PRIMARY KEY);
CREATE TABLE city (id INT PRIMARY KEY, country INT, FOREIGN KEY (country) REFERENCES country (id));
INSERT INTO country VALUES (1), (2), (3);
INSERT INTO city VALUES (1, 1);
BEGIN;
INSERT INTO city VALUES (2, 1), (3, 2);
DELETE FROM country WHERE id = 1;
DELETE FROM country WHERE id = 3;
SET foreign_key_checks = 0;
DELETE FROM country WHERE id = 1;
UPDATE country SET id = 20 WHERE id = 2;
INSERT INTO city VALUES (4, 3);
SET foreign_key_checks = 1;
COMMIT;
SELECT COUNT(*) FROM city
----
OK, 0 rows affected
OK, 0 rows affected
OK, 3 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 2 rows affected
ERROR 1451
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
4

# LOCK TABLES includes the tables of triggers, routines and views. Cascades reach tables that it has not named.
sql
LOCK TABLES invoice WRITE;
INSERT INTO invoice VALUES (9, next_number());
SELECT * FROM draft;
LOCK TABLES invoice READ;
SELECT * FROM counter;
LOCK TABLES entry WRITE;
UPDATE entry SET done = 2;
UNLOCK TABLES;
CREATE TABLE part (entry INT, FOREIGN KEY (entry) REFERENCES entry (id) ON DELETE CASCADE);
INSERT INTO part VALUES (5);
LOCK TABLES cart WRITE;
DELETE FROM cart;
UNLOCK TABLES;
SELECT COUNT(*) FROM part
----
OK, 0 rows affected
OK, 1 rows affected
ERROR 1100
OK, 0 rows affected
ERROR 1100
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
0

# LOCK TABLES locks what the query of a view resolves: the tables of its functions, but not a table with the name of its CTE.
sql
CREATE VIEW own_draft AS WITH draft AS (SELECT next_number() > 0 AS n) SELECT n FROM draft;
LOCK TABLES own_draft READ;
SELECT * FROM own_draft;
SELECT * FROM draft;
UNLOCK TABLES
----
OK, 0 rows affected
OK, 0 rows affected
1
ERROR 1100
OK, 0 rows affected

# A variable shows the assignments of the triggers below a written view, and of the functions in a view that is bound after it.
sql
CREATE VIEW invoices AS SELECT * FROM invoice;
SET @n = 0;
INSERT INTO invoices SELECT id + 20, @n FROM draft;
SELECT * FROM invoice WHERE id > 20 ORDER BY id;
CREATE FUNCTION reset_n() RETURNS INT DETERMINISTIC BEGIN SET @n = 7; RETURN 1; END;
CREATE VIEW resets AS SELECT reset_n() AS done;
SELECT n FROM (SELECT id, @n AS n FROM draft) AS d JOIN resets ON id = done + 1
----
OK, 0 rows affected
OK, 0 rows affected
OK, 2 rows affected
22	0
23	1
OK, 0 rows affected
OK, 0 rows affected
7

# A temporary table does not hide the other table of a foreign key.
sql
CREATE TEMPORARY TABLE country (id INT PRIMARY KEY);
INSERT INTO country VALUES (7);
INSERT INTO city VALUES (7, 7);
INSERT INTO city VALUES (8, 20)
----
OK, 0 rows affected
OK, 1 rows affected
ERROR 1452
OK, 1 rows affected

# A row that a BEFORE trigger restores is unchanged, whatever its generated columns were meanwhile.
sql
CREATE TABLE fare (id INT PRIMARY KEY, net INT, gross INT AS (net * 2) STORED);
INSERT INTO fare (id, net) VALUES (1, 10);
CREATE TRIGGER frozen BEFORE UPDATE ON fare FOR EACH ROW SET NEW.net = OLD.net;
UPDATE fare SET net = 99;
INSERT INTO fare (id, net) VALUES (1, 5) ON DUPLICATE KEY UPDATE net = 7;
SELECT * FROM fare
----
OK, 0 rows affected
OK, 1 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 1 rows affected
1	10	20

# A row that IGNORE skips leaves the children that its cascade had removed, also for the rows after it.
sql
CREATE TABLE node (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES node (id) ON DELETE CASCADE);
CREATE TABLE mark (node INT, FOREIGN KEY (node) REFERENCES node (id));
INSERT INTO node VALUES (1, NULL), (2, 1), (3, 2), (4, NULL), (5, 4);
INSERT INTO mark VALUES (3);
DELETE IGNORE FROM node;
SELECT id FROM node ORDER BY id
----
OK, 0 rows affected
OK, 0 rows affected
OK, 5 rows affected
OK, 1 rows affected
OK, 1 rows affected
1
2
3
