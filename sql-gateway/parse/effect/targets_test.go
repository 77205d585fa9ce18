package effect

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/parse/dialect"
)

// The targets of a statement are what it changes, without what it only reads or refers to.
func TestTargets(t *testing.T) {
	for text, want := range map[string]string{
		"CREATE SCHEMA a":                                                       "a.",
		"ALTER DATABASE CHARACTER SET latin1":                                   ".",
		"/*!40000 DROP DATABASE IF EXISTS `a`*/":                                "a.",
		"FLASHBACK DATABASE a TO b":                                             "b.",
		"FLASHBACK CLUSTER TO TIMESTAMP '2026-01-01'":                           "*.",
		"RESTORE DATABASE a AS b FROM 'x'":                                      "b.",
		"RESTORE DATABASE * FROM 'x'":                                           "*.",
		"RESTORE TABLE a.t FROM 'x'":                                            "a.t",
		"BACKUP DATABASE a TO 'x'":                                              "",
		"CREATE TABLE t (n INT, FOREIGN KEY (n) REFERENCES a.u (n))":            ".t",
		"CREATE TABLE b.t SELECT * FROM a.u":                                    "b.t",
		"CREATE VIEW b.v AS SELECT * FROM a.u":                                  "b.v",
		"CREATE MATERIALIZED VIEW b.v AS SELECT COUNT(*) FROM a.u":              "b.v",
		"REFRESH MATERIALIZED VIEW b.v":                                         "b.v",
		"DROP MATERIALIZED VIEW b.v":                                            "b.v",
		"ALTER TABLE t RENAME TO a.u":                                           ".t a.u",
		"ALTER TABLE t EXCHANGE PARTITION p WITH TABLE a.u":                     ".t a.u",
		"RENAME TABLE a.t TO u":                                                 "a.t .u",
		"DROP TABLE t, a.u":                                                     ".t a.u",
		"TRUNCATE a.t":                                                          "a.t",
		"CREATE INDEX k ON a.t (n)":                                             "a.t",
		"DROP TRIGGER a.r":                                                      "a.r",
		"DROP PROCEDURE a.p":                                                    "a.p",
		"ALTER FUNCTION a.f COMMENT 'x'":                                        "a.f",
		"CREATE PROCEDURE a.p() DELETE FROM b.t":                                "a.p",
		"CREATE TRIGGER r BEFORE INSERT ON a.t FOR EACH ROW DO 1":               "a.t",
		"ALTER EVENT e RENAME TO a.e":                                           ".e a.e",
		"INSERT INTO t SELECT * FROM a.u":                                       ".t",
		"REPLACE INTO a.t VALUES (1) RETURNING n":                               "a.t",
		"LOAD DATA LOCAL INFILE 'x' INTO TABLE a.t":                             "a.t",
		"IMPORT INTO a.t FROM 'x'":                                              "a.t",
		"UPDATE t x JOIN a.t y USING (n) SET x.v = y.v":                         ".t",
		"UPDATE t JOIN (a.u JOIN (SELECT * FROM b.w) w USING (n)) ON 1 SET v=1": ".t a.u",
		"DELETE y FROM t x JOIN a.t y USING (n)":                                "a.t",
		"DELETE FROM t WHERE n IN (SELECT n FROM a.u)":                          ".t",
		"BATCH ON n LIMIT 5 DELETE FROM a.t":                                    "a.t",
		"EXPLAIN DELETE FROM a.t":                                               "",
		"EXPLAIN ANALYZE DELETE FROM a.t":                                       "a.t",
		"SELECT * FROM a.t":                                                     "",
	} {
		node, err := new(dialect.Parser).Parse(text)
		require.NoError(t, err, text)
		var got []string
		for _, name := range Targets(node) {
			got = append(got, name.DB+"."+name.Name)
		}
		require.Equal(t, want, strings.Join(got, " "), text)
	}
}
