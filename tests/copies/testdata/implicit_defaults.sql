-- A minimal row image omits the columns that have their implicit default.
SET sql_mode = '', binlog_row_image = 'MINIMAL', explicit_defaults_for_timestamp = ON;
CREATE TABLE t (id INT PRIMARY KEY, n DECIMAL(4,1) NOT NULL, f FLOAT NOT NULL, s CHAR(2) NOT NULL, b BINARY(2) NOT NULL, x TEXT NOT NULL,
  e ENUM('2', '1') NOT NULL, m SET('a') NOT NULL, d DATE NOT NULL, ti TIME NOT NULL, ts TIMESTAMP NOT NULL, y YEAR NOT NULL,
  bits BIT(9) NOT NULL);
INSERT INTO t (id) VALUES (1), (2);
