package histories

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/dumptest"
)

// catalogQueries describe the current database in terms that do not depend on the server.
var catalogQueries = []string{
	"SELECT table_name, table_type, table_collation FROM information_schema.tables WHERE table_schema = DATABASE()",
	"SELECT table_name, column_name, ordinal_position FROM information_schema.columns WHERE table_schema = DATABASE()",
	`SELECT table_name, column_name, data_type, character_maximum_length, numeric_scale, is_nullable,
		REPLACE(collation_name, 'utf8mb3', 'utf8'), extra
		FROM information_schema.columns WHERE table_schema = DATABASE() AND table_name NOT LIKE 'v%'`,
	`SELECT table_name, index_name, seq_in_index, column_name, non_unique, sub_part, index_type
		FROM information_schema.statistics WHERE table_schema = DATABASE()`,
	`SELECT table_name, constraint_name, column_name, referenced_table_name, referenced_column_name
		FROM information_schema.key_column_usage WHERE table_schema = DATABASE() AND referenced_table_name IS NOT NULL`,
	`SELECT constraint_name, update_rule, delete_rule
		FROM information_schema.referential_constraints WHERE constraint_schema = DATABASE()`,
	`SELECT table_name, partition_name, partition_method, partition_description
		FROM information_schema.partitions WHERE table_schema = DATABASE() AND partition_name IS NOT NULL`,
	"SELECT table_name, check_option, security_type FROM information_schema.views WHERE table_schema = DATABASE()",
	"SELECT view_name, table_name FROM information_schema.view_table_usage WHERE view_schema = DATABASE()",
	`SELECT trigger_name, event_object_table, action_timing, event_manipulation, action_order, action_statement, sql_mode
		FROM information_schema.triggers WHERE trigger_schema = DATABASE()`,
	`SELECT routine_name, routine_type, data_type, routine_definition, is_deterministic, sql_data_access, sql_mode
		FROM information_schema.routines WHERE routine_schema = DATABASE()`,
}

// testDump loads a dump of the subject into the cluster, and into the judge if there is one. The copies must have the same
// definitions, and the same rows in tables and views.
func testDump(t *testing.T, c *cluster, subject *database, relations []*relation) {
	dump := dumptest.Dump(t, c.dsn, subject.name)
	require.NoError(t, os.WriteFile(filepath.Join(t.ArtifactDir(), "dump.sql"), []byte(dump), 0o644))
	load := func(t *testing.T, dsn, dump string, copied *database) {
		t.Cleanup(func() { require.NoError(t, copied.drop()) })
		dumptest.Load(t, dsn, copied.name, dump)
		for _, text := range catalogQueries {
			requireSameRows(t, subject, copied, step{sql: text})
		}
		for _, r := range relations {
			requireSameRows(t, subject, copied, step{sql: "SELECT * FROM " + r.name, folded: r.folded})
		}
	}
	t.Run("Scree", func(t *testing.T) {
		copied, err := c.newDatabase("", c.gateways[auditor])
		require.NoError(t, err)
		load(t, c.dsn, dump, copied)
		lines := func(dump string) rows { // without those of rows, whose order is not defined
			return slices.DeleteFunc(strings.Split(dump, "\n"), func(line string) bool {
				return strings.HasPrefix(line, "INSERT INTO ") || strings.HasPrefix(line, "(")
			})
		}
		first, second := lines(dump), lines(dumptest.Dump(t, c.dsn, copied.name))
		require.Equal(t, subtract(first, second), subtract(second, first), "the dump of the copy")
	})
	if c.judge != nil {
		t.Run("MySQL", func(t *testing.T) {
			copied, err := c.newReference()
			require.NoError(t, err)
			load(t, *judgeDSN, dumptest.WithoutDefiners(dump), copied)
		})
	}
}

func requireSameRows(t *testing.T, original, copied *database, s step) {
	t.Helper()
	read := func(d *database) rows {
		o := d.connections[auditor].query(s.sql)
		require.NoError(t, o.err, s.sql)
		return normalize(o.results[0], s)
	}
	if want, got := read(original), read(copied); !slices.Equal(want, got) {
		t.Errorf("%s\nonly in the original: %q\nonly in the copy:     %q", s.sql, subtract(want, got), subtract(got, want))
	}
}
