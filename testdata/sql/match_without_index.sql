# A table that is created as MyISAM can be searched in boolean mode without an index.
sql
CREATE TABLE doc (id INT PRIMARY KEY, title VARCHAR(99), body TEXT, exact VARCHAR(99) COLLATE utf8mb4_bin) ENGINE = MyISAM COLLATE utf8mb4_0900_ai_ci;
INSERT INTO doc VALUES (1, 'Python, ruby', 'Résumé: snakes', 'Python'), (2, 'ruby-python', NULL, 'python'), (3, 'Pythons', 'ruby_python', NULL), (4, NULL, 'ruby', '');
SELECT id, MATCH (title) AGAINST ('python ruby' IN BOOLEAN MODE), MATCH (body) AGAINST ('python ruby' IN BOOLEAN MODE) FROM doc ORDER BY id;
SELECT id FROM doc WHERE MATCH (title, body) AGAINST ('+ruby -python' IN BOOLEAN MODE);
SELECT id FROM doc WHERE MATCH (title) AGAINST ('pyth*' IN BOOLEAN MODE) ORDER BY id;
SELECT id FROM doc WHERE MATCH (title, body) AGAINST ('"python ruby"' IN BOOLEAN MODE);
SELECT id FROM doc WHERE MATCH (title, body) AGAINST ('"python snakes"' IN BOOLEAN MODE);
SELECT id FROM doc WHERE MATCH (body) AGAINST ('resume' IN BOOLEAN MODE);
SELECT id FROM doc WHERE MATCH (exact) AGAINST ('python' IN BOOLEAN MODE);
SELECT id FROM doc WHERE NOT MATCH (title) AGAINST ('python' IN BOOLEAN MODE) ORDER BY id;
SELECT id, ROUND(MATCH (title, body) AGAINST ('+ruby >snakes <python' IN BOOLEAN MODE), 3), ROUND(MATCH (title, body) AGAINST ('+ruby +(cobras python)' IN BOOLEAN MODE), 3), MATCH (title, body) AGAINST ('ruby ~snakes' IN BOOLEAN MODE) FROM doc ORDER BY id;
SELECT id FROM doc WHERE MATCH (title) AGAINST ('python');
CREATE TABLE latin (title VARCHAR(99) COLLATE latin1_swedish_ci) ENGINE = MyISAM;
INSERT INTO latin VALUES ('Café noir');
SELECT MATCH (title) AGAINST ('café' IN BOOLEAN MODE) FROM latin;
CREATE TABLE inno (title TEXT);
SELECT 1 FROM inno WHERE MATCH (title) AGAINST ('python' IN BOOLEAN MODE);
----
OK, 0 rows affected
OK, 4 rows affected
1	2	0
2	2	0
3	0	0
4	0	1
4
1
2
3
1
no rows
1
2
3
4
1	1.722	1	0.5
2	1.222	1	1
3	0	0	0
4	1	0	1
ERROR 1191
OK, 0 rows affected
OK, 1 rows affected
1
OK, 0 rows affected
ERROR 1191
