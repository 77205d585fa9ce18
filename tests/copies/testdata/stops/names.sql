-- case: dropped_table
-- error: distinguishes copies_0.T from copies_0.t
CREATE TABLE t (a INT);
DROP TABLE IF EXISTS T;

-- case: merged_table
-- error: distinguishes copies_0.T from copies_0.t
CREATE TABLE t (a INT);
CREATE TABLE IF NOT EXISTS T (a INT);

-- case: dropped_database
-- error: distinguishes COPIES_0 from copies_0
DROP DATABASE IF EXISTS COPIES_0;
