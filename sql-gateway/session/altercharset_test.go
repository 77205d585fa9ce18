package session_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The character set of an ALTER TABLE applies to all its column definitions, in any order of the clauses.
func TestAlterCharsetAppliesToAllClauses(t *testing.T) {
	parallel(t)
	db := open(t, "")
	for _, c := range [][3]string{
		{"add z char(3) default 'ł'", "charset utf8mb4 collate utf8mb4_bin", "char utf8mb4_bin"},
		{"change a z varchar(9)", "collate latin1_general_ci", "varchar latin1_general_ci"},
		{"add z char(3), collate utf8mb4_unicode_ci", "charset utf8mb4", "char utf8mb4_unicode_ci"},
		{"add z char(3) collate ascii_bin", "charset utf8mb4", "char ascii_bin"},
		{"add z char(3) collate ascii_bin", "convert to charset utf8mb4 collate utf8mb4_bin", "char utf8mb4_bin"},
		{"add z text", "convert to charset utf8mb4 collate utf8mb4_bin", "text utf8mb4_bin"},
		{"change a z text", "convert to charset utf8mb4 collate utf8mb4_bin", "mediumtext utf8mb4_bin"},
	} {
		for _, clauses := range []string{c[0] + ", " + c[1], c[1] + ", " + c[0]} {
			mustExec(t, db, "create table t (a text) charset latin1")
			mustExec(t, db, "alter table t "+clauses)
			var got string
			require.NoError(t, db.QueryRow("select concat(data_type, ' ', collation_name) from information_schema.columns "+
				"where table_schema = database() and column_name = 'z'").Scan(&got))
			assert.Equal(t, c[2], got, clauses)
			mustExec(t, db, "drop table t")
		}
	}
}
