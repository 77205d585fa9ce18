-- MariaDB ignores NULL in the definition of a primary key's column.
-- only: MariaDB
CREATE TABLE t (id INT NULL, ts TIMESTAMP NULL, PRIMARY KEY (id));
ALTER TABLE t MODIFY id BIGINT NULL;
INSERT INTO t VALUES (1, NULL);
