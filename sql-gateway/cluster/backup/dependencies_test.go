package backup_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// RESTORE creates, and so logs, each view after the functions and views that it uses, and events last. IDs show the order.
func TestRestoreCreatesDependenciesFirst(t *testing.T) {
	t.Parallel()
	r := newFixture(t)
	r.exec("CREATE DATABASE a", "CREATE DATABASE b", "CREATE VIEW a.top AS SELECT 1 n",
		"CREATE EVENT a.e ON SCHEDULE AT '2037-01-01' DO SELECT 1",
		"CREATE FUNCTION b.f () RETURNS INT DETERMINISTIC RETURN 1", "CREATE VIEW b.z AS SELECT b.f() top",
		"CREATE VIEW b.m AS SELECT (SELECT top FROM b.z) n", "ALTER VIEW a.top AS SELECT n FROM b.m")
	r.row("BACKUP DATABASE a, b TO 'both'")
	r.exec("DROP DATABASE a", "DROP DATABASE b")
	r.row("RESTORE DATABASE a, b FROM 'both'")
	ts, err := r.client.TS(t.Context())
	require.NoError(t, err)
	s, err := catalog.ReadAt(t.Context(), catalog.FromClient(r.client), ts)
	require.NoError(t, err)
	view := func(db, name string) int64 {
		v, err := s.Table(db, name)
		require.NoError(t, err)
		return v.ID
	}
	require.IsIncreasing(t, []int64{
		s.Routines("b")[0].ID, view("b", "z"), view("b", "m"), view("a", "top"), s.Routine(schema.EventKind, "a", "e").ID,
	})
}
