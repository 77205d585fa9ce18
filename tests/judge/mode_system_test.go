package judge

import (
	"fmt"
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// testSystemText compares each text column of each system table with a column of the default collation, which MySQL allows.
func testSystemText(s *site) {
	s.admin.must("CREATE TABLE names (name VARCHAR(64))", "SET group_concat_max_len = 100000")
	tables := s.admin.try(`SELECT CONCAT(table_schema, '.', table_name) t, GROUP_CONCAT(column_name) FROM information_schema.columns
		WHERE table_schema IN ('information_schema', 'mysql', 'performance_schema', 'sys') AND collation_name IS NOT NULL GROUP BY t`)
	require.Contains(s.t, tables, "mysql.user|")
	for line := range strings.FieldsSeq(strings.Trim(tables, "[]")) {
		table, columns, _ := strings.Cut(line, "|")
		matches := "n.name = s.`" + strings.ReplaceAll(columns, ",", "` OR n.name = s.`") + "`"
		assert.Equal(s.t, "[]", s.admin.try(fmt.Sprintf("SELECT 1 FROM names n JOIN %s s ON %s", table, matches)), table)
	}
}
