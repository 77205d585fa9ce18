package session_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// An ENUM that is compared with a number gives the results of its own number, with and without an index.
func TestEnumComparedWithNumber(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "set sql_mode = ''")
	defer do(t, c, "set sql_mode = default")
	for i, kind := range []string{
		"enum('z', '3', 'ä')", "enum('a', 'A', 'b') collate utf8mb4_bin", "enum('a', 'A', 'b')", "enum('x', '', 'y')",
		"enum('z', 'é', 'a') charset latin1", "enum('z', 'b', 'a') charset binary", "enum('z', 'ß', 's') collate utf8mb3_bin",
	} {
		table := fmt.Sprint("t", i)
		do(t, c, fmt.Sprintf("create table %s (id int primary key, e %s, key e (e))", table, kind),
			"insert into "+table+" values (0, 9), (1, 1), (2, 2), (3, 3), (4, null)")
		for _, op := range []string{"=", "<", "<=", ">", ">=", "<>"} {
			for _, n := range []string{"-1", "0", "cast('2' as unsigned)", "3", "4", "18446744073709551615"} {
				for _, query := range []string{
					"select id, e@ from %s order by id", "select id from %s force index (e) where e@ order by id",
					"select id from %s where not (e@) order by id",
				} {
					query = fmt.Sprintf(query, table)
					require.Equal(t, lines(t, c, strings.Replace(query, "@", " + 0 "+op+n, 1)),
						lines(t, c, strings.Replace(query, "@", op+n, 1)), "%s: %s %s %s", kind, query, op, n)
				}
			}
		}
		for _, list := range []string{
			"1, 3", "0, 2, 2", "-1, 4", "-1, 2, 18446744073709551615", "1, null", "9, null", "1, 2.0", "3, id",
		} {
			for _, query := range []string{
				"select id, e@ in (%s) from %s order by id", "select id from %[2]s force index (e) where e@ in (%[1]s) order by id",
				"select id from %[2]s where e@ not in (%[1]s) order by id",
			} {
				query = fmt.Sprintf(query, list, table)
				require.Equal(t, lines(t, c, strings.Replace(query, "@", " + 0", 1)), lines(t, c, strings.Replace(query, "@", "", 1)),
					"%s: %s", kind, query)
			}
		}
		for n := range 3 { // a cached plan must not keep the names
			require.Equal(t, []string{fmt.Sprint(n), "3"}, lines(t, c, "select id from "+table+" where e in (?, ?) order by id", n, 3))
			require.Equal(t, []string{fmt.Sprint(n), "3"},
				lines(t, c, fmt.Sprintf("select id from %s where e in (%d, 3) order by id", table, n)))
		}
		for n := range 4 {
			require.Equal(t, []string{fmt.Sprint(n)}, lines(t, c, "select id from "+table+" where e = ?", n))
		}
	}
}

// These are the forms in which pt-online-schema-change reads a primary key with an ENUM.
func TestEnumNumbersUseIndex(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table t (e enum('z', 'y', 'x') not null, id int, primary key (e, id))",
		"insert into t select 1 + i mod 3, i from generate_series(0, 299) s (i)")
	for where, want := range map[string]string{
		"e = 1 and id = 12":                     "|const|PRIMARY|PRIMARY|5|",
		"e = cast('1' as unsigned) and id >= 5": "|range|PRIMARY|PRIMARY|5|",
		"e in (1, 2)":                           "|range|PRIMARY|PRIMARY|1|",
		"e in (1, 3, 9) and id = 12":            "|range|PRIMARY|PRIMARY|5|",
		"e >= cast('2' as unsigned)":            "|range|PRIMARY|PRIMARY|1|",
		"(e > 1 or e = 1 and id >= 30) and (e < 2 or e = 2 and id <= 40)": "|range|PRIMARY|PRIMARY|5|",
	} {
		assert.Contains(t, lines(t, c, "explain format = traditional select * from t force index (primary) where "+where)[0], want)
	}
}
