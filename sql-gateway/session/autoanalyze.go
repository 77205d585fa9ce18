package session

import (
	"context"
	"errors"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

const (
	// analyzeTick is how often the server looks for tables with stale statistics.
	analyzeTick = time.Second
	// analyzeQuiet is how long a table must have been left alone: its load is over then, probably.
	analyzeQuiet = 3 * time.Second
)

var errAnalyzeTime = errors.New("it took longer than tidb_max_auto_analyze_time")

// autoAnalyze analyzes tables that changed much, one after another, until ctx ends. A table for which it fails waits for
// its next write.
func (s *Server) autoAnalyze(ctx context.Context) {
	tick := time.NewTicker(analyzeTick)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		s.analyzeStale(ctx, time.Now())
	}
}

// analyzeStale analyzes the tables whose statistics are stale, if the variables allow it at this time of day.
func (s *Server) analyzeStale(ctx context.Context, now time.Time) {
	vars := s.globals.Values()
	if !vars.On("tidb_enable_auto_analyze") || !vars.InWindow(now, "tidb_auto_analyze_start_time", "tidb_auto_analyze_end_time") {
		return
	}
	for _, t := range s.catalog.Stale(analyzeQuiet, vars.Decimal("tidb_auto_analyze_ratio")) {
		if err := s.analyzeQuietly(ctx, t); err != nil && ctx.Err() == nil {
			s.log.Warn("cannot analyze table", "db", t.DB, "table", t.Name, "err", err)
		}
	}
}

// analyzeQuietly analyzes a table in a session of the server's own, with one request to the stores at a time, so that
// most of the machine is left to the clients.
func (s *Server) analyzeQuietly(ctx context.Context, t *schema.Table) error {
	ses := newSession(s, nil)
	defer ses.Close()
	ses.inBackground(schema.TaskStats)
	defer ses.endBackground()
	ses.vars.Set("tidb_distsql_scan_concurrency", "1")
	if most := ses.vars.Seconds("tidb_max_auto_analyze_time"); most > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, most, errAnalyzeTime)
		defer cancel()
	}
	start := time.Now()
	if err := ses.background(ctx).analyzeTable(t); err != nil {
		return errors.Join(context.Cause(ctx), err)
	}
	st, _ := s.catalog.Stats(t.ID)
	s.log.Info("table analyzed", "db", t.DB, "table", t.Name, "rows", st.Rows, "took", time.Since(start))
	return nil
}
