package session

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

const (
	// analyzeTick is how often the server looks for tables with stale statistics.
	analyzeTick = time.Second
	// analyzeQuiet is how long a table must have been left alone: its load is over then, probably.
	analyzeQuiet = 3 * time.Second
)

var errAnalyzeTime = errors.New("it took longer than tidb_max_auto_analyze_time")

// autoAnalyzer refreshes the statistics of tables in the background.
type autoAnalyzer struct {
	catalog    *catalog.Catalog
	globals    *sysvar.Globals
	log        *slog.Logger
	newSession func() *Session
}

// run analyzes tables that changed much, one after another, until ctx ends. A table for which it fails waits for
// its next write.
func (a *autoAnalyzer) run(ctx context.Context) {
	tick := time.NewTicker(analyzeTick)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		a.analyzeStale(ctx, time.Now())
	}
}

// analyzeStale analyzes the tables whose statistics are stale, if the variables allow it at this time of day.
func (a *autoAnalyzer) analyzeStale(ctx context.Context, now time.Time) {
	vars := a.globals.Values()
	if !vars.On("tidb_enable_auto_analyze") || !vars.InWindow(now, "tidb_auto_analyze_start_time", "tidb_auto_analyze_end_time") {
		return
	}
	for _, t := range a.catalog.Stale(analyzeQuiet, vars.Decimal("tidb_auto_analyze_ratio")) {
		if err := a.analyzeQuietly(ctx, t); err != nil && ctx.Err() == nil {
			a.log.Warn("cannot analyze table", "db", t.DB, "table", t.Name, "err", err)
		}
	}
}

// analyzeQuietly analyzes a table in a session of the server's own, with one request to the stores at a time, so that
// most of the machine is left to the clients.
func (a *autoAnalyzer) analyzeQuietly(ctx context.Context, t *schema.Table) error {
	ses := a.newSession()
	defer ses.Close()
	ses.beginBackground(schema.TaskStats)
	defer ses.endBackground()
	ses.vars.Set("tidb_distsql_scan_concurrency", "1")
	if most := ses.vars.Seconds("tidb_max_auto_analyze_time"); most > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, most, errAnalyzeTime)
		defer cancel()
	}
	start := time.Now()
	if err := (tableMaintenance{ses.internalExecution(ctx)}).Analyze(ctx, t); err != nil {
		return errors.Join(context.Cause(ctx), err)
	}
	st, _ := a.catalog.Stats(t.ID)
	a.log.Info("table analyzed", "db", t.DB, "table", t.Name, "rows", st.Rows, "took", time.Since(start))
	return nil
}
