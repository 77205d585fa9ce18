package judge

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
)

// TestVariablesOfLoadData shows that the variables of LOAD DATA are user variables with the database's collation, also in a file
// that is loaded in parts. With -judge, MySQL gives the same answers.
func TestVariablesOfLoadData(t *testing.T) {
	servers := []*server{openMySQLMode(t)}
	if *judgeDSN != "" {
		servers = append(servers, openOracle(t))
	}
	for _, s := range servers {
		o := &observer{t, s}
		o.run("SET NAMES utf8mb4 COLLATE utf8mb4_bin", "DROP DATABASE IF EXISTS judge_load",
			"CREATE DATABASE judge_load COLLATE utf8mb4_unicode_ci", "USE judge_load", "CREATE TABLE t (id INT PRIMARY KEY, active INT)")
		for _, c := range []struct {
			rows    int
			set     string
			matches int
		}{{3, "SET active = @v LIKE 'éé%'", 3}, {5000, "SET active = @v LIKE 'éé%'", 5000}, {70_000, "", 0}} {
			var file strings.Builder
			for i := range c.rows {
				fmt.Fprintf(&file, "%d\tEÉ%d\n", i, i)
			}
			mysql.RegisterReaderHandler("variables", func() io.Reader { return strings.NewReader(file.String()) })
			o.run("TRUNCATE TABLE t", "LOAD DATA LOCAL INFILE 'Reader::variables' INTO TABLE t (id, @v) "+c.set)
			want := evaluation{Value: fmt.Sprintf(`"E\u00c9%d"`, c.rows-1), Type: "text", Collation: "utf8mb4_unicode_ci", Coercibility: 2}
			require.Equal(t, want, o.query("SELECT "+observed("@v")), s.name)
			require.Equal(t, fmt.Sprintf(`"%d"`, c.matches), o.query("SELECT COUNT(*), '', 0 FROM t WHERE active").Value, s.name)
		}
	}
}
