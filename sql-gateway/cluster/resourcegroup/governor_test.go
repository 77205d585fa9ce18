package resourcegroup

import (
	"context"
	"log/slog"
	"testing"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
)

// fixture is a Governor whose clock advances when a statement waits.
type fixture struct {
	*Governor
	now time.Time
}

func newFixture() *fixture {
	f := &fixture{now: time.Unix(1000, 0)}
	f.Governor = New(Options{
		Now:    func() time.Time { return f.now },
		Sleep:  func(ctx context.Context, d time.Duration) error { f.now = f.now.Add(d); return ctx.Err() },
		Logger: slog.New(slog.DiscardHandler),
	})
	return f
}

// run executes a statement that changes rows, and returns how long it had to wait.
func (f *fixture) run(t *testing.T, group *schema.ResourceGroup, rows uint64) time.Duration {
	t.Helper()
	before := f.now
	s, err := f.Begin(context.Background(), group, Host{Stores: func() insight.Stores { return insight.Stores{} }})
	require.NoError(t, err)
	s.End(rows)
	return f.now.Sub(before)
}

func TestStatementsWaitForRequestUnits(t *testing.T) {
	f := newFixture()
	group := &schema.ResourceGroup{Name: "g", RUPerSec: 100, Priority: ast.MediumPriorityValue}
	require.Zero(t, f.run(t, group, 350), "the cost of the first statement is charged only when it ends")
	require.InDelta(t, 2.5, f.run(t, group, 0).Seconds(), 0.01)
	require.Zero(t, f.run(t, &schema.ResourceGroup{Name: "other", RUPerSec: 1}, 0))

	f.SetGateways(2)
	f.run(t, group, 100)
	require.InDelta(t, 2, f.run(t, group, 0).Seconds(), 0.01, "each gateway enforces half of the rate")

	f.run(t, group, 1_000_000)
	require.InDelta(t, debtMax.Seconds(), f.run(t, group, 0).Seconds(), 0.01)
}

func TestBurstableGroupUsesIdleCapacity(t *testing.T) {
	f := newFixture()
	group := &schema.ResourceGroup{Name: "g", RUPerSec: 100, Burstable: true}
	f.run(t, group, 1000)
	require.Zero(t, f.run(t, group, 0))
	host := Host{Stores: func() insight.Stores { return insight.Stores{} }}
	other, err := f.Begin(context.Background(), &schema.ResourceGroup{Name: "other"}, host)
	require.NoError(t, err)
	require.NotZero(t, f.run(t, group, 0))
	other.End(0)
}

func TestRunawayQueries(t *testing.T) {
	slow := &schema.ResourceGroup{Name: "slow", Priority: ast.LowPriorityValue}
	for _, c := range []struct {
		limit    schema.QueryLimit
		group    string
		priority uint64
		err      string
	}{
		{schema.QueryLimit{ProcessedKeys: 10, Action: schema.ActionDryRun}, "g", ast.HighPriorityValue, ""},
		{schema.QueryLimit{ProcessedKeys: 10, Action: schema.ActionCooldown}, "g", ast.LowPriorityValue, ""},
		{
			schema.QueryLimit{ProcessedKeys: 100, RU: 1, Action: schema.ActionSwitchGroup, SwitchGroup: "slow"},
			"slow", ast.LowPriorityValue, "",
		},
		{
			schema.QueryLimit{ProcessedKeys: 10, Action: schema.ActionKill}, "g", ast.HighPriorityValue,
			"Query execution was interrupted, identified as runaway query [PROCESSED_KEYS = 10]",
		},
	} {
		f := newFixture()
		var (
			done   insight.Stores
			killed error
		)
		group := &schema.ResourceGroup{Name: "g", Priority: ast.HighPriorityValue, QueryLimit: &c.limit}
		s, err := f.Begin(context.Background(), group, Host{
			Stores: func() insight.Stores { return done }, Interrupt: func(err error) { killed = err },
			Find: func(string) *schema.ResourceGroup { return slow }, Log: func() []any { return nil },
		})
		require.NoError(t, err)
		require.NoError(t, s.Admit(context.Background()))
		require.Equal(t, "g", s.Control().ResourceGroupName)
		require.EqualValues(t, ast.HighPriorityValue, s.Control().OverridePriority)
		done = insight.Stores{Tasks: 1, ProcessedKeys: 11, Process: time.Second}
		for range 2 {
			require.NoError(t, s.Admit(context.Background()))
		}
		require.Equal(t, c.group, s.Control().ResourceGroupName)
		require.Equal(t, c.priority, s.Control().OverridePriority)
		if c.err == "" {
			require.NoError(t, killed)
		} else {
			require.EqualError(t, killed, c.err)
		}
		s.End(0)
		require.Zero(t, f.running)
	}
}

// A statement that matches a runaway watch gets the watch's action and does not create another watch.
func TestWatchedStatements(t *testing.T) {
	slow := &schema.ResourceGroup{Name: "slow", Priority: ast.LowPriorityValue}
	group := &schema.ResourceGroup{
		Name: "g", Priority: ast.HighPriorityValue,
		QueryLimit: &schema.QueryLimit{ProcessedKeys: 10, Action: schema.ActionDryRun, Watch: schema.WatchExact},
	}
	for _, c := range []struct {
		watch    *schema.RunawayWatch
		group    string
		priority uint64
		rules    []string
	}{
		{nil, "g", ast.HighPriorityValue, []string{"PROCESSED_KEYS = 10"}},
		{&schema.RunawayWatch{Action: schema.ActionDryRun}, "g", ast.HighPriorityValue, nil},
		{&schema.RunawayWatch{Action: schema.ActionCooldown}, "g", ast.LowPriorityValue, nil},
		{&schema.RunawayWatch{Action: schema.ActionSwitchGroup, SwitchGroup: "slow"}, "slow", ast.LowPriorityValue, nil},
		{&schema.RunawayWatch{Action: schema.ActionKill}, "", 0, nil},
	} {
		for _, planned := range []bool{false, true} {
			f := newFixture()
			var rules []string
			host := Host{
				Stores: func() insight.Stores { return insight.Stores{ProcessedKeys: 11} },
				Find:   func(string) *schema.ResourceGroup { return slow }, Log: func() []any { return nil },
				Quarantine: func(rule string) { rules = append(rules, rule) },
			}
			if !planned {
				host.Watch = c.watch
			}
			s, err := f.Begin(context.Background(), group, host)
			if planned {
				require.NoError(t, err)
				err = s.Meet(c.watch)
			}
			if c.group == "" {
				require.EqualError(t, err, "Quarantined and interrupted because of being in runaway watch list")
			} else {
				require.NoError(t, err)
				require.NoError(t, s.Admit(context.Background()))
				require.Equal(t, c.group, s.Control().ResourceGroupName)
				require.Equal(t, c.priority, s.Control().OverridePriority)
				require.Equal(t, c.rules, rules)
			}
			s.End(0)
			require.Zero(t, f.running)
		}
	}
}

func TestTimeLimitDoesNotFireAfterEnd(t *testing.T) {
	f := newFixture()
	killed := make(chan error, 2)
	group := &schema.ResourceGroup{Name: "g", QueryLimit: &schema.QueryLimit{ExecElapsed: time.Millisecond, Action: schema.ActionKill}}
	host := Host{
		Stores:    func() insight.Stores { return insight.Stores{} },
		Interrupt: func(err error) { killed <- err },
		Log:       func() []any { return nil },
	}
	s, err := f.Begin(context.Background(), group, host)
	require.NoError(t, err)
	require.EqualError(t, <-killed, "Query execution was interrupted, identified as runaway query [EXEC_ELAPSED = 1ms]")
	s.End(0)

	group.QueryLimit.ExecElapsed = time.Hour
	s, err = f.Begin(context.Background(), group, host)
	require.NoError(t, err)
	s.End(0)
	s.markRunaway("a timer that fired just before the end")
	require.Empty(t, killed)
}
