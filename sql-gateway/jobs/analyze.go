package jobs

import (
	"context"
	"errors"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/sql-gateway/session"
)

const (
	// analyzeTick is how often the server looks for tables with stale statistics.
	analyzeTick = time.Second
	// AnalyzeQuiet is how long a table must have been left alone: its load is over then, probably.
	AnalyzeQuiet = 3 * time.Second
)

var errAnalyzeTime = errors.New("it took longer than tidb_max_auto_analyze_time")

// analyze analyzes tables that changed much, one after another, until ctx ends. A table for which it fails waits for its next
// write.
func (j *Jobs) analyze(ctx context.Context) {
	clock.Every(ctx, analyzeTick, func() {
		if !abstains(j.g) {
			AnalyzeStale(ctx, j.g, j.g.Clock.Now())
		}
	})
}

// AnalyzeStale analyzes the tables whose statistics are stale, if the variables allow it at this time of day.
func AnalyzeStale(ctx context.Context, g *session.Gateway, now time.Time) {
	vars := g.Globals.Values()
	if !vars.On("tidb_enable_auto_analyze") || !vars.InWindow(now, "tidb_auto_analyze_start_time", "tidb_auto_analyze_end_time") {
		return
	}
	for _, t := range g.Catalog.Stale(AnalyzeQuiet, vars.Decimal("tidb_auto_analyze_ratio")) {
		if err := AnalyzeQuietly(ctx, g, t); err != nil && ctx.Err() == nil {
			g.Log.Warn("cannot analyze table", "db", t.DB, "table", t.Name, "err", err)
		}
	}
}

// AnalyzeQuietly analyzes a table in an internal session, with one request to the stores at a time, so that most of the machine
// is left to the clients.
func AnalyzeQuietly(ctx context.Context, g *session.Gateway, t *schema.Table) error {
	ses := g.NewInternal()
	defer ses.Close()
	ses.Background(schema.TaskStats)
	ses.Configure(map[string]string{"tidb_distsql_scan_concurrency": "1"}, nil)
	if most := g.Globals.Values().Seconds("tidb_max_auto_analyze_time"); most > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, most, errAnalyzeTime)
		defer cancel()
	}
	start := time.Now()
	if err := ses.Analyze(ctx, t); err != nil {
		return errors.Join(context.Cause(ctx), err)
	}
	st, _ := g.Catalog.Stats(t.ID)
	g.History.Local.Event(history.Admin, "The statistics of %s.%s were refreshed automatically.", t.DB, t.Name)
	g.Log.Info("table analyzed", "db", t.DB, "table", t.Name, "rows", st.Rows, "took", time.Since(start))
	return nil
}
