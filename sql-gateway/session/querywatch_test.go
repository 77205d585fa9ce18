package session_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// codeQuarantined is TiDB's error code for a statement that matches a runaway watch.
const codeQuarantined = 8254

// A watch applies on all gateways, including those that start later, until it is removed.
func TestQueryWatch(t *testing.T) {
	parallel(t)
	a, b := connect(t, serverOf(t)), connect(t, secondGateway(t))
	a.exec(t, "create database pasture")
	defer a.exec(t, "drop database pasture")
	a.exec(t, "create table pasture.cow (id int primary key, milk int)")
	a.exec(t, "insert into pasture.cow values (1, 42), (7, 0)")
	a.exec(t, "create resource group pasture ru_per_sec = unlimited")
	defer a.exec(t, "drop resource group pasture")
	for _, x := range []*client{a, b} {
		x.exec(t, "use pasture")
		x.exec(t, "set resource group pasture")
	}
	const query = "select milk from cow where id = 1"
	for _, text := range []string{
		"exact to '" + query + "'", "similar to 'select milk from cow where id = 3'", "plan to 'select milk from cow where id = 5'",
	} {
		id := b.ask(t, "query watch add resource group pasture action kill sql text "+text)
		for _, x := range []*client{a, b} {
			refused(t, x.Conn, codeQuarantined, "Quarantined and interrupted because of being in runaway watch list", query)
			require.Equal(t, int64(2), x.ask(t, "select count(*) from cow"))
		}
		t.Run("later", func(t *testing.T) {
			c := connect(t, secondGateway(t))
			c.exec(t, "use pasture")
			require.Equal(t, int64(42), c.ask(t, query), "in another group")
			c.exec(t, "set resource group pasture")
			refused(t, c.Conn, codeQuarantined, "Quarantined", query)
		})
		a.exec(t, fmt.Sprint("query watch remove ", id))
		for _, x := range []*client{a, b} {
			require.Equal(t, int64(42), x.ask(t, query))
		}
	}
}

// Watches also match a prepared statement that has a cached plan.
func TestPreparedQueryWatch(t *testing.T) {
	parallel(t)
	a := connect(t, serverOf(t))
	a.exec(t, "create database barn")
	defer a.exec(t, "drop database barn")
	a.exec(t, "use barn")
	a.exec(t, "create table cow (id int primary key, milk int)")
	a.exec(t, "insert into cow values (1, 42)")
	a.exec(t, "create resource group barn ru_per_sec = unlimited")
	defer a.exec(t, "drop resource group barn")
	a.exec(t, "set resource group barn")
	st, err := a.PrepareContext(t.Context(), "select milk from cow where id = ?")
	require.NoError(t, err)
	defer st.Close()
	var milk int
	for range 3 {
		require.NoError(t, st.QueryRowContext(t.Context(), 1).Scan(&milk))
	}
	for _, by := range []string{"similar", "plan"} {
		id := a.ask(t, "query watch add resource group barn action kill sql text "+by+" to 'select milk from cow where id = 5'")
		requireCode(t, codeQuarantined, st.QueryRowContext(t.Context(), 1).Scan(&milk))
		a.exec(t, fmt.Sprint("query watch remove ", id))
		require.NoError(t, st.QueryRowContext(t.Context(), 1).Scan(&milk))
	}
}

// A watch expires after its duration.
func TestQueryWatchExpires(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for timers")
	}
	parallel(t)
	a := connect(t, serverOf(t))
	a.exec(t, "create database meadow")
	defer a.exec(t, "drop database meadow")
	a.exec(t, "use meadow")
	a.exec(t, "create table cow (id int primary key)")
	a.exec(t, "insert into cow with recursive s(i) as (select 1 union all select i + 1 from s where i < 500) select i from s")
	a.exec(t, "create resource group meadow query_limit = (processed_keys = 10, action = kill, watch = exact duration = '1s')")
	defer a.exec(t, "drop resource group meadow")
	a.exec(t, "set resource group meadow")
	const query = "select count(*) from cow m join cow n on m.id = n.id"
	requireCode(t, 8253, a.QueryRowContext(t.Context(), query).Scan(new(int)))
	a.exec(t, "alter resource group meadow query_limit = null")
	require.Eventually(t, func() bool {
		var n int
		return a.QueryRowContext(t.Context(), query).Scan(&n) == nil && n == 500
	}, time.Minute, 10*time.Millisecond)
	require.Eventually(t, func() bool { return !serverOf(t).catalog.Current().HasRunawayWatches() }, time.Minute, 10*time.Millisecond)
}
