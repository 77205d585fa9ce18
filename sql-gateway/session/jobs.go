package session

import (
	"github.com/scree-db/scree/internal/taskgroup"
	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
	"github.com/scree-db/scree/sql-gateway/exec/matview"
	"github.com/scree-db/scree/sql-gateway/meta/placement"
)

// backgroundJobs are the periodic jobs of a gateway. Each runs in its own goroutine, from Server.Serve until Server.Close.
type backgroundJobs struct {
	analyze        autoAnalyzer
	announce       announcer
	events         eventScheduler
	gc             gcJob
	placement      placementJob
	resourceGroups resourceGroupJob
	split          *tableSplitter
	ttl            ttlJob
	views          *matview.Maintainer
	viewCache      *matview.Cache
}

// newBackgroundJobs creates the jobs from the parts of s that each one needs. The gateway must have joined the cluster.
func newBackgroundJobs(s *Server) *backgroundJobs {
	return &backgroundJobs{
		analyze: autoAnalyzer{catalog: s.catalog, globals: s.globals, log: s.log, newSession: s.newInternalSession},
		announce: announcer{
			catalog: s.catalog, client: s.client, globals: s.globals, log: s.log,
			schema: s.catalog.Current(), tables: make(map[int64]*growth),
		},
		events: eventScheduler{
			catalog: s.catalog, globals: s.globals, log: s.log, tasks: s.tasks,
			newSession: s.newInternalSession, skipGrantTables: s.cfg.SkipGrantTables,
		},
		gc: gcJob{globals: s.globals, options: gcworker.Options{
			ID: s.cfg.GatewayID, Client: s.client, SafePoints: s.cfg.SafePoints,
			OldestTS: s.conns.oldestTS, Purge: s.catalog.Purge, Logger: s.log, Tick: s.cfg.GCTick,
		}},
		placement:      placementJob{rules: placement.Sync{Driver: s.cfg.Placement}, catalog: s.catalog, log: s.log},
		resourceGroups: resourceGroupJob{governor: s.governor, watches: s.watches, catalog: s.catalog, log: s.log},
		split:          s.splitter,
		views:          newViewMaintainer(s),
		viewCache:      matview.NewCache(s.cfg.Etcd, s.openViewSource, s.log),
		ttl: ttlJob{
			gatewayID: s.cfg.GatewayID, client: s.client, catalog: s.catalog, globals: s.globals, log: s.log,
			election: s.cluster.member.NewLockElection(), newSession: s.newInternalSession,
		},
	}
}

// start starts all jobs.
func (j *backgroundJobs) start(tasks *taskgroup.Group) {
	tasks.Start(j.analyze.run, j.announce.run, j.gc.run, j.events.run, j.ttl.run, j.placement.run, j.resourceGroups.run, j.split.run)
	tasks.Start(j.views.Run, j.viewCache.Run)
}
