# The text of system tables is compared in the collation of a user's column, however it gets there.

sql
CREATE TABLE names (a VARCHAR(64) COLLATE utf8mb4_0900_ai_ci, u VARCHAR(64) COLLATE utf8mb4_unicode_ci, s VARCHAR(64) COLLATE utf8mb4_0900_as_cs);
INSERT INTO names VALUES ('NAMES', 'NAMES', 'NAMES'), ('names', 'u', 'names');
CREATE VIEW own_tables AS SELECT table_name AS n FROM information_schema.tables WHERE table_schema = DATABASE();
SELECT COUNT(*) FROM names JOIN information_schema.tables t ON t.table_name = a AND t.table_schema = DATABASE();
SELECT COUNT(*) FROM names JOIN information_schema.tables t ON s = t.table_name AND t.table_schema = DATABASE();
SELECT COUNT(*) FROM names WHERE u IN (SELECT table_name FROM information_schema.tables WHERE table_schema = DATABASE());
SELECT COUNT(*) FROM names WHERE NOT EXISTS (SELECT 1 FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = s);
SELECT COUNT(*) FROM names JOIN own_tables ON n = a;
SELECT COUNT(*) FROM names JOIN own_tables ON n LIKE u;
SELECT COUNT(*) FROM names JOIN own_tables ON UPPER(n) = s;
SELECT COUNT(*) FROM names JOIN own_tables ON CONCAT(n, '.') = CONCAT(s, '.');
SELECT COUNT(*) FROM names JOIN own_tables ON n IN (a, 'x');
SELECT COUNT(*) FROM names JOIN own_tables ON FIND_IN_SET(n, a);
SELECT COUNT(*) FROM names JOIN own_tables ON IFNULL(n, 'x') = a;
SELECT COUNT(*) FROM names JOIN own_tables ON CASE WHEN n > '' THEN n END = a;
SELECT COUNT(*) FROM names JOIN (SELECT n AS a FROM own_tables) d USING (a);
SELECT COUNT(*) FROM names JOIN (SELECT DISTINCT n FROM own_tables) d ON n = a;
SELECT COUNT(*) FROM names JOIN (SELECT n FROM own_tables GROUP BY n) d ON n = a;
SELECT COUNT(*) FROM names JOIN (SELECT n FROM own_tables GROUP BY n WITH ROLLUP) d ON n = a;
SELECT COUNT(*) FROM names JOIN (SELECT n FROM own_tables UNION SELECT n FROM own_tables) d ON n = a;
SELECT COUNT(*) FROM names JOIN (SELECT n FROM own_tables EXCEPT SELECT n FROM own_tables WHERE n > 'o') d ON n = a;
SELECT COUNT(*) FROM names JOIN (SELECT FIRST_VALUE(n) OVER (ORDER BY n) f FROM own_tables) d ON f = a;
SELECT COUNT(*) FROM names WHERE a = (SELECT MIN(n) FROM own_tables);
SELECT COUNT(*) FROM names WHERE a = (SELECT GROUP_CONCAT(n) FROM own_tables WHERE n < 'o');
SELECT COUNT(*) FROM names WHERE a <= ALL (SELECT n FROM own_tables);
WITH c AS (SELECT n FROM own_tables) SELECT COUNT(*) FROM names, c, c AS d WHERE c.n = a AND d.n = u;
WITH RECURSIVE c AS (SELECT n, 1 i FROM own_tables UNION ALL SELECT n, i + 1 FROM c WHERE i < 2) SELECT COUNT(*) FROM names, c WHERE n = a;
SELECT COUNT(*) FROM (SELECT n FROM own_tables UNION SELECT a FROM names) d;
SELECT COUNT(*) FROM (SELECT n FROM own_tables EXCEPT SELECT u FROM names) d;
SELECT DISTINCT COLLATION(CONCAT(n, u)), COERCIBILITY(n) FROM names, own_tables;
SELECT COUNT(*) FROM names JOIN mysql.user ON user = a;
SELECT COUNT(*) FROM names JOIN performance_schema.global_variables ON variable_name = a;
SELECT COUNT(*) FROM names JOIN sys.schema_auto_increment_columns ON table_name = u;
----
OK, 0 rows affected
OK, 2 rows affected
OK, 0 rows affected
2
1
1
1
2
1
1
1
2
2
2
2
2
2
2
2
2
2
4
2
2
2
1
4
2
1
utf8mb4_unicode_ci	2
0
0
0

# The columns of a view follow its tables and functions.

sql
CREATE TABLE customer (id INT PRIMARY KEY, name VARCHAR(10) CHARACTER SET ascii NOT NULL, rate DECIMAL(4,1) DEFAULT 1);
CREATE FUNCTION score() RETURNS INT DETERMINISTIC RETURN 1;
CREATE VIEW listed (k, n, r, s) AS SELECT id, name, rate, score() FROM customer;
CREATE VIEW nested AS SELECT k, MAX(r) AS m FROM listed GROUP BY k;
ALTER TABLE customer MODIFY id BIGINT, MODIFY name VARCHAR(200) COLLATE latin1_bin COMMENT 'full', MODIFY rate DECIMAL(9,3) DEFAULT 2;
DROP FUNCTION score;
CREATE FUNCTION score() RETURNS DATE DETERMINISTIC RETURN '2020-01-01';
SELECT table_name, column_name, data_type, character_maximum_length, numeric_scale, is_nullable, collation_name, column_comment
FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name IN ('listed', 'nested') ORDER BY 1, ordinal_position;
SHOW COLUMNS FROM listed LIKE 'r';
SELECT view_name, table_name FROM information_schema.view_table_usage WHERE view_schema = DATABASE() AND view_name <> 'own_tables' ORDER BY 1;
SELECT view_name FROM information_schema.view_table_usage WHERE table_schema = DATABASE() AND table_name = 'customer';
SELECT table_name, specific_name FROM information_schema.view_routine_usage WHERE specific_schema = DATABASE();
ALTER TABLE customer DROP rate;
SELECT COUNT(*) FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name = 'listed';
DROP VIEW nested, listed;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
listed	k	bigint	\N	0	NO	\N	
listed	n	varchar	200	\N	YES	latin1_bin	full
listed	r	decimal	\N	3	YES	\N	
listed	s	date	\N	\N	YES	\N	
nested	k	bigint	\N	0	NO	\N	
nested	m	decimal	\N	3	YES	\N	
r	decimal(9,3)	YES		2.000	
listed	customer
nested	listed
listed
listed	score
OK, 0 rows affected
0
OK, 0 rows affected

# A foreign key has the spelling of its parent.

sql
CREATE TABLE team (TeamID INT PRIMARY KEY, Code INT UNIQUE, lead_team INT, FOREIGN KEY (lead_team) REFERENCES team (TEAMID));
CREATE TABLE player (team INT, code INT, FOREIGN KEY (team) REFERENCES team (teamid));
ALTER TABLE player ADD FOREIGN KEY (CODE) REFERENCES team (CODE);
SELECT table_name, column_name, referenced_column_name FROM information_schema.key_column_usage
WHERE table_schema = DATABASE() AND referenced_table_name IS NOT NULL ORDER BY 1, 2;
----
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
player	code	Code
player	team	TeamID
team	lead_team	TeamID

ours
CREATE TABLE coach (team INT, FOREIGN KEY (team) REFERENCES TEAM (teamid));
SELECT referenced_table_name FROM information_schema.referential_constraints WHERE constraint_schema = DATABASE() AND table_name = 'coach';
----
OK, 0 rows affected
team

# A dump repeats the sql_mode of a stored program, so that must be one that MySQL accepts.

sql
SET sql_mode = 'TRADITIONAL';
SELECT @@sql_mode;
CREATE TRIGGER twice BEFORE INSERT ON player FOR EACH ROW SET NEW.code = NEW.code * 2;
SET sql_mode = 'no_zero_date,ansi,allow_invalid_dates';
SELECT @@sql_mode;
SET sql_mode = '';
SELECT sql_mode FROM information_schema.triggers WHERE trigger_schema = DATABASE();
----
OK, 0 rows affected
STRICT_TRANS_TABLES,STRICT_ALL_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,TRADITIONAL,NO_ENGINE_SUBSTITUTION
OK, 0 rows affected
OK, 0 rows affected
REAL_AS_FLOAT,PIPES_AS_CONCAT,ANSI_QUOTES,IGNORE_SPACE,ONLY_FULL_GROUP_BY,ANSI,NO_ZERO_DATE,ALLOW_INVALID_DATES
OK, 0 rows affected
STRICT_TRANS_TABLES,STRICT_ALL_TABLES,NO_ZERO_IN_DATE,NO_ZERO_DATE,ERROR_FOR_DIVISION_BY_ZERO,TRADITIONAL,NO_ENGINE_SUBSTITUTION

ours
SET sql_mode = 'NO_AUTO_CREATE_USER,STRICT_ALL_TABLES,MYSQL40';
SELECT @@sql_mode;
CREATE PROCEDURE old_mode() SELECT 1;
CREATE EVENT old_mode ON SCHEDULE EVERY 1 DAY DISABLE DO SELECT 1;
SET sql_mode = '';
SELECT sql_mode FROM information_schema.routines WHERE routine_schema = DATABASE() AND routine_name = 'old_mode';
SELECT sql_mode FROM information_schema.events WHERE event_schema = DATABASE();
----
OK, 0 rows affected
STRICT_ALL_TABLES,HIGH_NOT_PRECEDENCE,NO_AUTO_CREATE_USER,MYSQL40
OK, 0 rows affected
OK, 0 rows affected
OK, 0 rows affected
STRICT_ALL_TABLES,HIGH_NOT_PRECEDENCE
STRICT_ALL_TABLES,HIGH_NOT_PRECEDENCE

# The text of an expression names a column of a view only if it is a valid name.

sql
CREATE VIEW unnamed AS SELECT 1 AS a, LENGTH('xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx'), 'b ', '';
SELECT column_name FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name = 'unnamed' ORDER BY ordinal_position;
SELECT Name_exp_2 FROM unnamed;
----
OK, 0 rows affected
a
Name_exp_2
Name_exp_3
Name_exp_4
70
