-- case: unknown_method
-- error: copies_0.t differs from the source's after DDL: values differ in column h
SET time_zone = '+09:00';
CREATE TABLE t (k INT, ts TIMESTAMP NULL, h DATETIME AS (ts) STORED);
INSERT INTO t (k, ts) VALUES (1, '2020-01-01');
SET time_zone = '+00:00';
ALTER TABLE t ADD CHECK (k > 0);

-- case: invalid_dates
-- equal: MariaDB
-- error: copies_0.t differs from the source's after DDL: values differ in column d
SET sql_mode = 'ALLOW_INVALID_DATES';
CREATE TABLE t (s VARCHAR(9), d DATE);
INSERT INTO t VALUES ('', '2021-02-30');
SET sql_mode = '';
ALTER TABLE t MODIFY s VARCHAR(300);

-- case: garbled_members
-- error: Schema drift in table copies_0.t: column e is
CREATE TABLE t (e ENUM('a', 'é')) CHARACTER SET latin1;
ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4;

-- case: kept_digits
-- error: copies_0.t differs from the source's after DDL: values differ in column d
CREATE TABLE t (d FLOAT(10,4));
INSERT INTO t VALUES (1.2345);
ALTER TABLE t MODIFY d FLOAT(10,2);

-- case: float_as_text
-- error: copies_0.t differs from the source's after DDL: values differ in column f
CREATE TABLE t (f FLOAT);
INSERT INTO t VALUES (1.2345678);
ALTER TABLE t MODIFY f VARCHAR(20);

-- case: json_as_text
-- only: MySQL
-- error: copies_0.t differs from the source's after DDL: values differ in column j
CREATE TABLE t (j JSON);
INSERT INTO t VALUES ('{"bb": 1, "c": 2}');
ALTER TABLE t MODIFY j TEXT;

-- case: number_as_member
-- only: MariaDB
-- error: copies_0.t differs from the source's after DDL: values differ in column n
CREATE TABLE t (n INT);
INSERT INTO t VALUES (2);
ALTER TABLE t MODIFY n ENUM('2', '1');

-- case: padded_text
-- error: copies_0.t differs from the source's after DDL: values differ in column c
CREATE TABLE t (c CHAR(5));
INSERT INTO t VALUES ('b');
SET sql_mode = 'PAD_CHAR_TO_FULL_LENGTH';
ALTER TABLE t MODIFY c VARCHAR(7);

-- case: numbered_rows
-- error: copies_0.t differs from the source's after DDL: the same values belong to other rows
CREATE TABLE t (k INT NOT NULL UNIQUE);
INSERT INTO t VALUES (3), (1);
ALTER TABLE t ADD id INT AUTO_INCREMENT PRIMARY KEY;

-- case: month_names
-- error: copies_0.t differs from the source's after DDL: values differ in column m
CREATE TABLE t (d DATE);
INSERT INTO t VALUES ('2020-03-01');
SET lc_time_names = 'de_DE';
ALTER TABLE t ADD m VARCHAR(30) DEFAULT (MONTHNAME(d));

-- case: quotient
-- only: MySQL
-- equal: MySQL
CREATE TABLE t (a INT);
INSERT INTO t VALUES (7);
ALTER TABLE t ADD q DECIMAL(20,10) AS (a / 3) STORED;

-- case: hash_of_document
-- only: MySQL
-- error: copies_0.t differs from the source's after DDL: values differ in column h
CREATE TABLE t (j JSON);
INSERT INTO t VALUES ('{"bb": 1, "c": 2}');
ALTER TABLE t ADD h CHAR(64) AS (SHA2(j, 256)) STORED;

-- case: blackhole
-- only: MySQL
-- error: copies_0.t differs from the source's after DDL: 0 rows at the source, 1 in the cluster
CREATE TABLE t (a INT);
INSERT INTO t VALUES (1);
ALTER TABLE t ENGINE = BLACKHOLE;

-- case: binary_default
-- error: Column b in the character set binary
CREATE TABLE t (a INT);
SET NAMES latin1;
ALTER TABLE t ADD b VARBINARY(5) DEFAULT 'é';

-- case: old_key_hash
-- error: KEY partition of copies_0.t
CREATE TABLE t (a INT NOT NULL) PARTITION BY KEY ALGORITHM = 1 (a) PARTITIONS 3;
ALTER TABLE t TRUNCATE PARTITION p1;

-- case: null_in_hash_partition
-- error: copies_0.t differs from the source's after DDL: 1 rows at the source, 0 in the cluster
CREATE TABLE t (a INT) PARTITION BY HASH (a) PARTITIONS 3;
INSERT INTO t VALUES (NULL);
ALTER TABLE t TRUNCATE PARTITION p0;

-- case: oracle_date
-- only: MariaDB
-- error: sql_mode ORACLE
SET sql_mode = 'ORACLE';
CREATE TABLE t (d DATE);

-- case: empty_string
-- only: MariaDB
-- error: sql_mode EMPTY_STRING_IS_NULL
SET sql_mode = 'EMPTY_STRING_IS_NULL';
CREATE TABLE t (s VARCHAR(5) DEFAULT '');

-- case: time_with_zone
-- equal: MySQL
-- error: copies_0.t differs from the source's after DDL: values differ in column c
SET sql_mode = '';
CREATE TABLE t (c VARCHAR(30));
INSERT INTO t VALUES ('2020-01-02T03:04:05Z');
ALTER TABLE t MODIFY c DATETIME;

-- case: fraction_as_integer
-- only: MariaDB
-- error: copies_0.t differs from the source's after DDL: values differ in column c
SET sql_mode = '';
CREATE TABLE t (c VARCHAR(9));
INSERT INTO t VALUES ('1.50');
ALTER TABLE t MODIFY c INT;

-- case: invalid_bytes
-- equal: MySQL
-- error: copies_0.t differs from the source's after DDL: values differ in column c
SET sql_mode = '';
CREATE TABLE t (c BLOB);
INSERT INTO t VALUES (x'61FF62');
ALTER TABLE t MODIFY c TEXT CHARACTER SET utf8mb4;

-- case: cut_text
-- equal: MariaDB, MySQL
SET sql_mode = '';
CREATE TABLE t (c TINYTEXT CHARACTER SET latin1);
INSERT INTO t VALUES (REPEAT('é', 255));
ALTER TABLE t MODIFY c TINYTEXT CHARACTER SET utf8mb4;

-- case: date_as_year
-- equal: MariaDB
-- error: copies_0.t differs from the source's after DDL: values differ in column c
SET sql_mode = '';
CREATE TABLE t (c DATE);
INSERT INTO t VALUES ('2020-01-02');
ALTER TABLE t MODIFY c YEAR;

-- case: null_timestamp
-- error: copies_0.t differs from the source's after DDL: values differ in column c
SET sql_mode = '';
CREATE TABLE t (c TIMESTAMP NULL);
INSERT INTO t VALUES (NULL);
ALTER TABLE t MODIFY c TIMESTAMP NOT NULL;

-- case: temporary_table
-- only: MariaDB
-- error: temporary table
CREATE TABLE t (a INT);
SET binlog_format = MIXED;
CREATE TEMPORARY TABLE t (a INT);
TRUNCATE t;
DROP TEMPORARY TABLE t;

-- case: replaced_counter
-- error: copies_0.t differs from the source's after DDL: values differ in column n
CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY);
INSERT INTO t VALUES (), ();
ALTER TABLE t MODIFY id INT NOT NULL, ADD n BIGINT AUTO_INCREMENT UNIQUE;

-- case: numbered_zero
-- error: copies_0.t differs from the source's after DDL: values differ in column id
CREATE TABLE t (id INT PRIMARY KEY);
INSERT INTO t VALUES (0), (5);
ALTER TABLE t MODIFY id INT NOT NULL AUTO_INCREMENT, AUTO_INCREMENT = 6;

-- case: counter_option
-- error: copies_0.t differs from the source's after DDL: values differ in column id
CREATE TABLE t (k INT PRIMARY KEY, p DECIMAL(6,2), f FLOAT, s VARCHAR(9));
INSERT INTO t VALUES (2, NULL, 1.2345678, 'a');
ALTER TABLE t ADD id INT AUTO_INCREMENT UNIQUE, AUTO_INCREMENT = 7;

-- case: numbered_by_text
-- error: copies_0.t differs from the source's after DDL: the same values belong to other rows
CREATE TABLE t (k VARCHAR(5) COLLATE utf8mb4_bin PRIMARY KEY);
INSERT INTO t VALUES ('a'), ('a\t');
ALTER TABLE t ADD id INT AUTO_INCREMENT UNIQUE;

-- case: text_bound
-- error: copies_0.t differs from the source's after DDL: 1 rows at the source, 3 in the cluster
CREATE TABLE t (s VARCHAR(5) COLLATE latin1_bin NOT NULL) PARTITION BY RANGE COLUMNS (s)
  (PARTITION a VALUES LESS THAN ('é'), PARTITION b VALUES LESS THAN (MAXVALUE));
INSERT INTO t VALUES ('a'), ('€'), ('ü'), ('Š');
ALTER TABLE t TRUNCATE PARTITION a;

-- case: text_in_partition
-- error: copies_0.t differs from the source's after DDL: 1 rows at the source, 2 in the cluster
CREATE TABLE t (s VARCHAR(5) COLLATE utf8mb4_bin NOT NULL) PARTITION BY RANGE COLUMNS (s)
  (PARTITION a VALUES LESS THAN ('m'), PARTITION b VALUES LESS THAN (MAXVALUE));
INSERT INTO t VALUES ('a'), ('m\t'), ('z');
ALTER TABLE t DROP PARTITION a;

-- case: decimal_as_text
-- error: copies_0.t differs from the source's after DDL: values differ in column a
CREATE TABLE t (k INT PRIMARY KEY, p DECIMAL(6,2), f FLOAT, s VARCHAR(9));
INSERT INTO t VALUES (2, NULL, 1.2345678, 'a');
ALTER TABLE t ADD a VARCHAR(30) AS (COALESCE(p, 0)) STORED;

-- case: unlisted_function
-- equal: MySQL
-- error: copies_0.t differs from the source's after DDL: values differ in column a
CREATE TABLE t (k INT PRIMARY KEY, p DECIMAL(6,2), f FLOAT, s VARCHAR(9));
INSERT INTO t VALUES (2, NULL, 1.2345678, 'a');
ALTER TABLE t ADD a VARCHAR(30) AS (LPAD(s, 5, '')) STORED;

-- case: compared_literals
-- equal: MariaDB, MySQL
CREATE TABLE t (k INT PRIMARY KEY, p DECIMAL(6,2), f FLOAT, s VARCHAR(9));
INSERT INTO t VALUES (2, NULL, 1.2345678, 'a');
ALTER TABLE t ADD a INT AS ('a' = 'A') STORED;

-- case: retyped_operand
-- error: copies_0.t differs from the source's after DDL: values differ in column a
CREATE TABLE t (k INT, a VARCHAR(30) AS (CONCAT(k)) STORED);
INSERT INTO t (k) VALUES (12345678);
ALTER TABLE t MODIFY k FLOAT;

-- case: inexact_quotient
-- only: MySQL
-- equal: MySQL
CREATE TABLE t (k INT PRIMARY KEY, p DECIMAL(6,2), f FLOAT, s VARCHAR(9));
INSERT INTO t VALUES (2, NULL, 1.2345678, 'a');
SET div_precision_increment = 1;
ALTER TABLE t ADD a DECIMAL(10,4) AS (k / 3) STORED;

-- case: json_fraction
-- only: MySQL
-- error: copies_0.t differs from the source's after DDL: values differ in column a
CREATE TABLE t (j JSON);
INSERT INTO t VALUES ('{"n": 2.5}');
ALTER TABLE t ADD a INT AS (j->'$.n') STORED;

-- case: double_as_integer_default
-- error: Schema drift in table copies_0.t: the default of column a is
CREATE TABLE t (k INT PRIMARY KEY, p DECIMAL(6,2), f FLOAT, s VARCHAR(9));
INSERT INTO t VALUES (2, NULL, 1.2345678, 'a');
ALTER TABLE t ADD a INT DEFAULT 2.5e0;

-- case: unlisted_conversion
-- equal: MariaDB, MySQL
CREATE TABLE t (k INT);
INSERT INTO t VALUES (200102);
ALTER TABLE t MODIFY k DATE;

-- case: hexadecimal_default
-- equal: MariaDB, MySQL
CREATE TABLE t (a VARCHAR(4) CHARACTER SET latin1 DEFAULT 0xc3a9);

-- case: introduced_default
-- equal: MariaDB, MySQL
CREATE TABLE t (a VARCHAR(4) CHARACTER SET utf8mb4 DEFAULT _latin1'é');

-- case: negative_zero_default
-- equal: MySQL
-- error: default of column a
CREATE TABLE t (a DOUBLE DEFAULT -0e0);

-- case: padded_binary_member
-- error: Schema drift in table copies_0.t: column e is
CREATE TABLE t (e ENUM('a ', 'b') CHARACTER SET binary);

-- case: new_blackhole
-- only: MySQL
-- error: BLACKHOLE table t
CREATE TABLE t (a INT) ENGINE = BLACKHOLE;

-- case: turkish_letters
-- error: copies_0.t differs from the source's after DDL: values differ in column g
CREATE TABLE t (s VARCHAR(9)) COLLATE utf8mb4_turkish_ci;
INSERT INTO t VALUES ('izmir');
ALTER TABLE t ADD g VARCHAR(9) AS (UPPER(s)) STORED;

-- case: uncommon_letters
-- error: copies_0.t differs from the source's after DDL: values differ in column g
CREATE TABLE t (s VARCHAR(9)) COLLATE utf8mb4_general_ci;
INSERT INTO t VALUES ('STRAẞE');
ALTER TABLE t ADD g VARCHAR(9) AS (LOWER(s)) STORED;

-- case: renamed_member
-- error: copies_0.t differs from the source's after DDL: values differ in column g
CREATE TABLE t (s ENUM('a', 'b') COLLATE utf8mb4_general_ci, g VARCHAR(9) AS (CONCAT(s, '|')) STORED);
INSERT INTO t (s) VALUES ('a');
ALTER TABLE t MODIFY s ENUM('A', 'b') COLLATE utf8mb4_general_ci;

-- case: equal_members
-- equal: MySQL
-- error: copies_0.t differs from the source's after DDL: values differ in column e
CREATE TABLE t (e ENUM('a', 'A') COLLATE utf8mb4_bin);
INSERT INTO t VALUES ('A');
SET sql_mode = '';
ALTER TABLE t MODIFY e ENUM('a', 'A', 'b') COLLATE utf8mb4_general_ci;

-- case: renamed_and_copied
-- only: MariaDB
-- error: Schema drift in table copies_0.c: it has [foreign key
CREATE TABLE p (id INT PRIMARY KEY, x INT);
CREATE TABLE c (p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE);
ALTER TABLE p RENAME TO o, MODIFY x BIGINT;

-- case: engine_of_session
-- error: table copies_0.c in the engine myisam
CREATE TABLE p (id INT PRIMARY KEY);
SET default_storage_engine = MyISAM;
CREATE TABLE c (p INT, FOREIGN KEY (p) REFERENCES p (id) ON DELETE CASCADE);

-- case: char_to_binary
-- only: MySQL
-- error: copies_0.t differs from the source's after DDL: values differ in column b
CREATE TABLE t (b CHAR(9)) CHARACTER SET latin1;
INSERT INTO t VALUES ('x');
ALTER TABLE t MODIFY b BINARY(9);

-- case: null_to_default
-- only: MariaDB
-- error: copies_0.t differs from the source's after DDL: values differ in column a
SET sql_mode = '';
CREATE TABLE t (id INT PRIMARY KEY, a INT DEFAULT 5);
INSERT INTO t VALUES (1, NULL);
ALTER TABLE t MODIFY a INT NOT NULL DEFAULT 6;

-- case: doubled_backslash
-- only: MySQL
-- error: copies_0.t differs from the source's after DDL: values differ in column b
CREATE TABLE t (id INT PRIMARY KEY);
INSERT INTO t VALUES (1);
SET sql_mode = 'NO_BACKSLASH_ESCAPES';
ALTER TABLE t ADD b VARCHAR(20) DEFAULT ('C:\x');

-- case: kept_double_digits
-- error: copies_0.t differs from the source's after DDL: values differ in column d
CREATE TABLE t (d DOUBLE(10,4));
INSERT INTO t VALUES (1.2345);
ALTER TABLE t MODIFY d DOUBLE(10,2);

-- case: hexadecimal_member
-- equal: MariaDB, MySQL
CREATE TABLE t (e ENUM(0xc3a9) CHARACTER SET latin1);

-- case: member_that_is_not_utf8
-- equal: MariaDB, MySQL
CREATE TABLE t (e ENUM(0xe9) CHARACTER SET latin1);

-- case: escaped_member
-- only: MariaDB
-- error: Schema drift in table copies_0.t: column e is
SET STATEMENT sql_mode = 'NO_BACKSLASH_ESCAPES' FOR CREATE TABLE t (e ENUM('a\\b'));

-- case: misplaced_rows
-- only: MariaDB
-- error: copies_0.t differs from the source's after DDL
CREATE TABLE t (s VARCHAR(5)) COLLATE utf8mb4_bin PARTITION BY RANGE COLUMNS (s)
  (PARTITION a VALUES LESS THAN ('M'), PARTITION b VALUES LESS THAN (MAXVALUE));
INSERT INTO t VALUES ('a');
ALTER TABLE t MODIFY s VARCHAR(5) COLLATE utf8mb4_general_ci;
ALTER TABLE t TRUNCATE PARTITION a;
