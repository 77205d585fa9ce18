# A row that conflicts with several others meets them in MySQL's order of unique keys, and not in that of the definition.
sql
CREATE TABLE member (id INT PRIMARY KEY, mail INT, nick VARCHAR(9) NOT NULL, login INT NOT NULL, badge INT, visits INT DEFAULT 0,
  UNIQUE ((badge + 1)), UNIQUE (mail), UNIQUE (nick(3)), UNIQUE (login));
INSERT INTO member VALUES (1, 1, '1', 1, 1, 0), (2, 2, '2', 2, 2, 0), (3, 3, '3', 3, 3, 0), (4, 4, '4', 4, 4, 0);
INSERT INTO member VALUES (9, 2, '3', 4, 1, 0) ON DUPLICATE KEY UPDATE visits = visits + 1;
INSERT INTO member VALUES (9, 2, '3', 9, 1, 0) ON DUPLICATE KEY UPDATE visits = visits + 10;
INSERT INTO member VALUES (9, 2, '9', 9, 1, 0) ON DUPLICATE KEY UPDATE visits = visits + 100;
SELECT id, visits FROM member ORDER BY id
----
OK, 0 rows affected
OK, 4 rows affected
OK, 2 rows affected
OK, 2 rows affected
OK, 2 rows affected
1	0
2	100
3	10
4	1

# Unique keys are checked before the foreign keys on other indexes.
sql
CREATE TABLE card (id INT PRIMARY KEY, member INT, code INT, KEY (member), UNIQUE (code), FOREIGN KEY (member) REFERENCES member (id));
INSERT INTO card VALUES (1, 1, 1);
INSERT INTO card VALUES (2, 9, 1);
INSERT INTO card VALUES (2, 9, 1) ON DUPLICATE KEY UPDATE member = 2
----
OK, 0 rows affected
OK, 1 rows affected
ERROR 1062
OK, 2 rows affected

# A descending index does not replace the one that a foreign key has created.
sql
CREATE TABLE loan (member INT, FOREIGN KEY (member) REFERENCES member (id));
ALTER TABLE loan ADD INDEX newest (member DESC);
SELECT index_name FROM information_schema.statistics WHERE table_schema = DATABASE() AND table_name = 'loan' ORDER BY 1
----
OK, 0 rows affected
OK, 0 rows affected
member
newest

# IGNORE skips an upsert that would move its row out of all partitions.

sql
CREATE TABLE listed (id INT PRIMARY KEY) PARTITION BY LIST (id) (PARTITION p0 VALUES IN (1, 2));
INSERT INTO listed VALUES (1);
INSERT INTO listed VALUES (1), (2) ON DUPLICATE KEY UPDATE id = 9;
INSERT IGNORE INTO listed VALUES (1), (2) ON DUPLICATE KEY UPDATE id = 9;
SELECT * FROM listed ORDER BY id;
----
OK, 0 rows affected
OK, 1 rows affected
ERROR 1526
OK, 1 rows affected
1
2
