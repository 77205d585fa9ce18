-- What the data directories of format 8 and later hold in addition to format-7.sql. The directory in MySQL mode has nothing else.
CREATE DATABASE eight;
USE eight;

-- Release 0.8.0 computes these expressions in tables by other rules than in the queries of MySQL mode.
CREATE TABLE tickets (id INT PRIMARY KEY, tags SET('new', 'open', 'closed'), cents INT,
  asked VARCHAR(5) COLLATE utf8mb4_0900_ai_ci, given VARCHAR(5) COLLATE utf8mb4_0900_ai_ci,
  stage INT AS (FIND_IN_SET('closed', tags)) VIRTUAL,
  kept_stage INT AS (FIND_IN_SET('closed', tags)) STORED,
  thirds JSON AS (JSON_ARRAY(cents / 3)) STORED,
  KEY by_stage (stage), KEY by_kept_stage (kept_stage), KEY by_open ((FIND_IN_SET('open', tags))),
  UNIQUE KEY by_unit ((CAST(GREATEST(asked, given) AS BINARY(5)))),
  KEY by_third ((CAST(JSON_ARRAY(cents / 3) AS DECIMAL(20, 9) ARRAY))),
  KEY by_cents (cents), CONSTRAINT positive CHECK (cents > 0));
INSERT INTO tickets (id, tags, cents, asked, given) VALUES (1, 'closed', 10, 'eur', 'EUR'), (2, 'new,closed', 20, 'usd', 'USD'),
  (3, 'new,open,closed', 30, 'chf', 'gbp'), (4, 'open', 40, 'JPY', 'jpy');
CREATE TABLE checked (id INT PRIMARY KEY, tags SET('new', 'open', 'closed'), CONSTRAINT early CHECK (FIND_IN_SET('closed', tags) < 3));
INSERT INTO checked VALUES (1, 'closed'), (2, 'new');
CREATE MATERIALIZED VIEW last_stage AS SELECT COUNT(*) n FROM tickets WHERE FIND_IN_SET('closed', tags) = 3;
CREATE MATERIALIZED VIEW units AS SELECT id, GREATEST(asked, given) unit, CAST(JSON_ARRAY(cents / 3) AS CHAR) third FROM tickets;
CREATE MATERIALIZED VIEW total AS SELECT COUNT(*) n, SUM(cents) cents FROM tickets;

-- The results of these depend on the release of Go, or on no rule that has changed.
CREATE TABLE codes (id INT PRIMARY KEY, s VARCHAR(20) COLLATE utf8mb4_0900_as_cs, doc JSON,
  is_lower INT AS (s REGEXP '^[a-z]+$') VIRTUAL, KEY by_lower (is_lower), KEY by_packed ((MD5(COMPRESS(s)))),
  UNIQUE KEY by_next ((id + 1)), KEY by_member ((CAST(doc->'$.ids' AS UNSIGNED ARRAY))));
INSERT INTO codes (id, s, doc) VALUES (1, 'abc', '{"ids": [1, 2]}'), (2, 'ABC', '{"ids": [2, 3]}'), (3, '123', '{"ids": []}');

-- Release 0.8.0 applies contractions in utf8mb4_0900_ai_ci: to "l·", and to a Thai vowel before a consonant.
CREATE TABLE words (spelling VARCHAR(20) PRIMARY KEY, id INT NOT NULL, same VARCHAR(20), UNIQUE KEY by_id (id), KEY by_same (same),
  KEY by_prefix (same(4))) COLLATE utf8mb4_0900_ai_ci;
INSERT INTO words (spelling, id) VALUES ('cel·la', 1), ('celler', 2), ('เกม', 3), ('ไก่', 4), ('ขา', 5), ('แมว', 6), ('plain', 7);
UPDATE words SET same = spelling;
CREATE TABLE uses (id INT PRIMARY KEY, spelling VARCHAR(20), note TEXT, UNIQUE KEY by_spelling (spelling), FULLTEXT KEY by_note (note),
  FOREIGN KEY (spelling) REFERENCES words (spelling)) COLLATE utf8mb4_0900_ai_ci;
INSERT INTO uses SELECT id, spelling, CONCAT('about ', spelling) FROM words;
CREATE TABLE hashed (spelling VARCHAR(20) PRIMARY KEY) COLLATE utf8mb4_0900_ai_ci PARTITION BY KEY (spelling) PARTITIONS 3;
INSERT INTO hashed SELECT spelling FROM words;
CREATE TABLE ranged (id INT, spelling VARCHAR(20)) COLLATE utf8mb4_0900_ai_ci
  PARTITION BY RANGE COLUMNS (spelling) (PARTITION low VALUES LESS THAN ('ค'), PARTITION high VALUES LESS THAN (MAXVALUE));
INSERT INTO ranged SELECT id, spelling FROM words;
CREATE MATERIALIZED VIEW per_word AS SELECT spelling, COUNT(*) n FROM uses GROUP BY spelling;

-- The two rows of each table have different keys in 0.8.0, and equal ones in MySQL.
CREATE TABLE same_stage (id INT PRIMARY KEY, tags SET('new', 'open', 'closed'), UNIQUE KEY by_stage ((FIND_IN_SET('closed', tags))));
INSERT INTO same_stage VALUES (1, 'closed'), (2, 'new,closed');
CREATE TABLE same_letter (letter VARCHAR(5) PRIMARY KEY, id INT) COLLATE utf8mb4_0900_ai_ci;
INSERT INTO same_letter VALUES ('и', 1), (CONCAT('и', _utf8mb4 x'CC86'), 2);

-- The results of these depend on the default collations of the mode.
CREATE TABLE names (id INT PRIMARY KEY, name VARCHAR(20), KEY by_name (name));
INSERT INTO names VALUES (1, 'ann'), (2, 'Ann'), (3, 'ANN'), (4, 'bob');
CREATE VIEW of_column AS SELECT COUNT(*) n FROM names WHERE name = 'ann';
CREATE VIEW of_literals AS SELECT 'a' = 'A' n;
CREATE VIEW of_introducer AS SELECT _utf8mb4'a' = _utf8mb4'A' n;
CREATE VIEW of_convert AS SELECT COUNT(*) n FROM names WHERE CONVERT(name USING latin1) = 'ann';
CREATE VIEW of_cast AS SELECT COUNT(DISTINCT CAST(name AS CHAR CHARACTER SET utf8mb4)) n FROM names;
CREATE VIEW of_function AS SELECT COUNT(*) n FROM names WHERE HEX(id + 9) = 'a' OR MONTHNAME('2020-01-01') = 'JANUARY' AND id = 2;
CREATE VIEW of_system AS SELECT CHARSET('a') = 'UTF8MB4' n;
CREATE MATERIALIZED VIEW per_name AS SELECT name, COUNT(*) n FROM names GROUP BY name;
CREATE FUNCTION is_ann(s VARCHAR(20)) RETURNS INT DETERMINISTIC RETURN s = 'ann';
CREATE FUNCTION is_latin_ann(s VARCHAR(20) CHARACTER SET latin1) RETURNS INT DETERMINISTIC RETURN s = 'ann';
CREATE PROCEDURE count_anns() SELECT COUNT(*), 'a' = 'A' FROM names WHERE CONVERT(name USING utf8mb4) = 'ann';
CREATE TABLE greeted (id INT PRIMARY KEY, name VARCHAR(20), known INT);
CREATE TRIGGER greet BEFORE INSERT ON greeted FOR EACH ROW SET NEW.known = CONVERT(NEW.name USING latin1) = 'ann';
INSERT INTO greeted (id, name) VALUES (1, 'ANN');
