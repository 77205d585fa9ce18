package session

import (
	"context"
	"strconv"
	"time"

	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
)

// runGC moves the cluster's safe points until ctx ends.
func (s *Server) runGC(ctx context.Context) {
	if s.cfg.SafePoints == nil {
		return
	}
	gcworker.New(gcworker.Options{
		ID: s.cfg.GatewayID, Client: s.client, SafePoints: s.cfg.SafePoints,
		OldestTS: s.oldestTS, Apply: s.applyGC, Purge: s.catalog.Purge, Logger: s.log, Tick: s.cfg.GCTick,
	}).Run(ctx)
}

// oldestTS is the least start timestamp at or above from of all transactions under way, 0 if there is none.
func (s *Server) oldestTS(from uint64) (oldest uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for ses := range s.working {
		if ts := ses.txn.StartTS(); ts != 0 && ts >= from && (oldest == 0 || ts < oldest) {
			oldest = ts
		}
	}
	return oldest
}

// applyGC shows the cluster's settings as variables.
func (s *Server) applyGC(set gcworker.Settings) {
	s.globals.Show(map[string]string{
		"tidb_gc_enable": onIf(set.Enable), "tidb_gc_life_time": set.LifeTime.String(), "tidb_gc_run_interval": set.RunInterval.String(),
		"tidb_gc_max_wait_time": strconv.Itoa(int(set.MaxWait.Seconds())),
	})
}

// setGC changes one of the cluster's settings to a checked value.
func (s *Server) setGC(ctx context.Context, name, val string) error {
	set, err := gcworker.ChangeSettings(ctx, s.client, func(set *gcworker.Settings) {
		d, _ := time.ParseDuration(val) // of those that are times
		switch name {
		case "tidb_gc_enable":
			set.Enable = val == "ON"
		case "tidb_gc_life_time":
			set.LifeTime = d
		case "tidb_gc_run_interval":
			set.RunInterval = d
		case "tidb_gc_max_wait_time":
			seconds, _ := strconv.Atoi(val)
			set.MaxWait = time.Duration(seconds) * time.Second
		}
	})
	if err == nil {
		s.applyGC(set)
	}
	return err
}
