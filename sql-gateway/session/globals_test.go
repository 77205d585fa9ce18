package session_test

import (
	"context"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

// resetLater brings global variables back to their defaults at the end of a test.
func resetLater(t *testing.T, names ...string) {
	c := connect(t, serverOf(t))
	cleanup(t, func() {
		for _, name := range names {
			_, err := c.ExecContext(context.Background(), "set global "+name+" = default")
			require.NoError(t, err)
		}
	})
}

// SET GLOBAL holds for new sessions of all gateways, also of those that start later, until it is set back.
func TestSetGlobal(t *testing.T) {
	parallel(t)
	other := secondGateway(t)
	a := connect(t, serverOf(t))
	before := connect(t, other)
	follows := func(name string, want int64) {
		t.Helper()
		require.Equal(t, want, a.ask(t, "select @@global."+name))
		require.Equal(t, want, connect(t, serverOf(t)).ask(t, "select @@"+name))
		require.Eventually(t, func() bool { return before.ask(t, "select @@global."+name) == want }, time.Minute, time.Millisecond)
		require.Equal(t, want, connect(t, other).ask(t, "select @@"+name))
	}
	a.exec(t, "set global lock_wait_timeout = 77")
	resetLater(t, "lock_wait_timeout", "wait_timeout", "transaction_isolation")
	follows("lock_wait_timeout", 77)
	require.Equal(t, int64(31_536_000), before.ask(t, "select @@lock_wait_timeout"), "a session keeps its value")
	cfg := other.cfg
	cfg.GatewayID = "later"
	require.Equal(t, int64(77), connect(t, startGateway(t, cfg)).ask(t, "select @@lock_wait_timeout"))

	a.exec(t, "SET PERSIST lock_wait_timeout = 78, @@persist.wait_timeout = 79")
	follows("lock_wait_timeout", 78)
	follows("wait_timeout", 79)
	a.exec(t, "set global lock_wait_timeout = default")
	a.exec(t, "reset persist if exists of_the_future")
	a.exec(t, "reset persist wait_timeout")
	follows("lock_wait_timeout", 31_536_000)
	follows("wait_timeout", 28_800)

	a.exec(t, "set global tx_isolation = 'READ-COMMITTED'")
	require.Equal(t, int64(1), connect(t, serverOf(t)).ask(t, "select @@transaction_isolation = 'READ-COMMITTED'"), "another name of it")

	before.exec(t, "set instance wait_timeout = 80")
	require.Equal(t, int64(80), connect(t, other).ask(t, "select @@wait_timeout"))
	require.Equal(t, int64(28_800), connect(t, serverOf(t)).ask(t, "select @@wait_timeout"))
	for _, text := range []string{"set persist_only wait_timeout = 5", "reset persist"} {
		_, err := a.ExecContext(t.Context(), text)
		requireCode(t, mysql.ErrNotSupportedYet, err)
	}
}

// The slow log's threshold follows SET GLOBAL in all gateways, under both of its names, and returns to the configuration's.
func TestSetGlobalThreshold(t *testing.T) {
	parallel(t)
	other := secondGateway(t)
	configured := other.gw.Insight.SlowAfter()
	resetLater(t, "long_query_time")
	a := connect(t, serverOf(t))
	for text, want := range map[string]time.Duration{
		"set global long_query_time = 0.0025": 2500 * time.Microsecond, "set global tidb_slow_log_threshold = 7000": 7 * time.Second,
	} {
		a.exec(t, text)
		require.Eventually(t, func() bool { return other.gw.Insight.SlowAfter() == want }, time.Minute, time.Millisecond, text)
	}
	a.exec(t, "set global long_query_time = default")
	require.Eventually(t, func() bool { return other.gw.Insight.SlowAfter() == configured }, time.Minute, time.Millisecond)
}
