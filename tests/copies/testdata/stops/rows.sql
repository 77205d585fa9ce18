-- case: second_code
-- error: cp932, in column s
CREATE TABLE t (s VARCHAR(9) CHARACTER SET cp932);
INSERT INTO t VALUES (_cp932 0x8790);

-- case: cut_default
-- error: column f, whose default
CREATE TABLE t (id INT PRIMARY KEY, f FLOAT DEFAULT 1.2345678);
SET binlog_row_image = 'MINIMAL';
INSERT INTO t (id) VALUES (1);

-- case: unknown_statement
-- only: MariaDB
-- error: column a, which an UPDATE keeps
CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT);
INSERT INTO t VALUES (1, 1, 1);
SET binlog_row_image = 'MINIMAL', binlog_annotate_row_events = OFF;
REPLACE INTO t (id, b) VALUES (1, 2);

-- case: old_temporal_format
-- only: MariaDB
-- error: column a in the temporal format
SET GLOBAL mysql56_temporal_format = OFF;
CREATE TABLE t (a TIME(2));
SET GLOBAL mysql56_temporal_format = ON;
INSERT INTO t VALUES ('1:2:3.45');

-- case: padded_cascade
-- only: MariaDB
-- error: CHAR column k with its padding to VARCHAR column k of copies_0.c
CREATE TABLE p (k CHAR(4) PRIMARY KEY);
CREATE TABLE c (id INT PRIMARY KEY, k VARCHAR(6), FOREIGN KEY (k) REFERENCES p (k) ON UPDATE CASCADE);
INSERT INTO p VALUES ('a');
INSERT INTO c VALUES (1, 'a');
UPDATE p SET k = 'b';
