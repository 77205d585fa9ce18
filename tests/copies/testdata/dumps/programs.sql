-- case: modes that MySQL has removed
CREATE TABLE t (a INT);
SET sql_mode = 'TRADITIONAL';
CREATE TRIGGER twice BEFORE INSERT ON t FOR EACH ROW SET NEW.a = NEW.a * 2;
SET sql_mode = 'NO_AUTO_CREATE_USER,ORACLE';
CREATE PROCEDURE p() SELECT 1;
CREATE EVENT e ON SCHEDULE EVERY 1 DAY DISABLE DO SELECT 1;
INSERT INTO t VALUES (1);

-- case: long expressions in views
CREATE TABLE t (a INT);
INSERT INTO t VALUES (1);
CREATE VIEW outermost AS SELECT a, a + LENGTH('xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx') FROM t;
CREATE VIEW nested AS SELECT (SELECT a + LENGTH('xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx') FROM t) AS n;
CREATE VIEW derived AS SELECT * FROM (SELECT a AS Name_exp_1, a + LENGTH('xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx'),
  'xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx' FROM t) d;

-- case: functions in views
CREATE FUNCTION one() RETURNS INT DETERMINISTIC RETURN 1;
CREATE VIEW v AS SELECT one() AS n;

-- case: spelling of a parent
CREATE TABLE Team (TeamID INT PRIMARY KEY);
CREATE TABLE player (team INT, FOREIGN KEY (team) REFERENCES TEAM (teamid));
