// Package jobs has the work that a gateway does in the background. Jobs that run SQL use internal sessions.
//
//	analyze.go     refreshes stale statistics
//	announce.go    sends the columns of large tables to the stores
//	backup.go      runs the backup schedules
//	ddl.go         copies and validates rows for the catalog's DDL jobs
//	events.go      runs the events of CREATE EVENT
//	gc.go          takes part in garbage collection
//	migration.go   brings the tables of earlier releases up to date
//	tablesplit.go  gives large tables their own regions
//	ttl.go         deletes expired rows
//
// Every gateway runs all of them. Where only one may act at a time, they hold an election or claim the work in the catalog.
//
// A gateway whose clock is an outlier runs no scheduled job. Ages come from timestamps or from the cluster's clock, never from the
// wall clock, so a job that is running when the clock steps does no harm.
package jobs

import (
	"context"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/clusterclock"
	"github.com/scree-db/scree/sql-gateway/cluster/backup"
	"github.com/scree-db/scree/sql-gateway/cluster/gcworker"
	"github.com/scree-db/scree/sql-gateway/cluster/ttlworker"
	"github.com/scree-db/scree/sql-gateway/exec/matview"
	"github.com/scree-db/scree/sql-gateway/session"
)

// The names of the locks that elect the gateway that runs a job. They cannot collide with user-level locks, whose names are lower
// case.
const (
	ttlLock       = "TTL"
	viewLock      = "MATERIALIZED VIEWS"
	migrationLock = "MIGRATIONS"
)

// Jobs are the periodic jobs of a gateway.
type Jobs struct {
	g         *session.Gateway
	gc        gcworker.Options
	announcer *Announcer
	splitter  *TableSplitter
	backups   *backup.Scheduler
}

// New creates the jobs of a gateway that has joined the cluster, and sets the fields of g through which statements reach them. If
// safePoints is nil, the gateway takes no part in garbage collection and backup schedules. gcTick is gcworker.Options.Tick.
func New(g *session.Gateway, safePoints gcworker.SafePoints, gcTick time.Duration) *Jobs {
	j := &Jobs{g: g, announcer: NewAnnouncer(g), splitter: NewTableSplitter(g.Client, g.Log), gc: gcworker.Options{
		ID: g.Peers.Self.ID, Client: g.Client, SafePoints: safePoints, OldestTS: g.Connections.OldestTS, Purge: g.Catalog.Purge,
		Apply: func(set gcworker.Settings) { showGC(g, set) }, Logger: g.Log, Tick: gcTick, IsGone: g.Peers.Member.IsGone,
		Abstains: func() bool { return abstains(g) }, Jumps: g.Jumps,
	}}
	j.backups = newBackupScheduler(g)
	g.Reads.NoteScan = j.splitter.note
	g.ViewCache = matview.NewCache(g.Etcd, g.OpenViewSource, g.Log)
	g.ViewMaintainer = &matview.Maintainer{
		Client: g.Client, Etcd: g.Etcd, Views: g.CurrentViews, Open: g.OpenViewSource, Log: g.Log, Leads: campaign(g, viewLock),
	}
	return j
}

// Start runs each job in its own goroutine, until the gateway's tasks stop.
func (j *Jobs) Start() {
	g := j.g
	g.Tasks.Start(j.analyze, j.announcer.run, j.runEvents, j.checkPlacement, j.shareResourceGroups, j.splitter.run, j.noteClock)
	g.Tasks.Start(ttlworker.New(TTLOptions(g, g.Clock.Reached)).Run, g.ViewMaintainer.Run, g.ViewCache.Run, NewMigrationRunner(g).Run)
	if j.gc.SafePoints != nil {
		gc := gcworker.New(j.gc)
		g.Tasks.Start(gc.Run, func(ctx context.Context) { g.Peers.Member.AnswerGCQueries(ctx, gc.Answer) })
		g.Tasks.Start(j.backups.Run)
	}
}

// abstains reports whether this gateway leaves the scheduled jobs to others.
func abstains(g *session.Gateway) bool { return g.Clock.State() == clusterclock.Outlier }

// campaign returns a function that reports whether this gateway holds a lock. It takes the lock if it is free, and releases it
// if the gateway abstains.
func campaign(g *session.Gateway, lock string) func(context.Context) (bool, error) {
	election := g.Peers.Member.NewLockElection()
	return func(ctx context.Context) (bool, error) {
		if abstains(g) {
			election.Resign(lock)
			return false, nil
		}
		return election.Campaign(ctx, lock)
	}
}

// clockInterval is how often a gateway looks for a jump of the clock.
const clockInterval = 10 * time.Second

func (j *Jobs) noteClock(ctx context.Context) {
	note := func() {
		if err := j.g.Jumps.Note(ctx); err != nil && ctx.Err() == nil {
			j.g.Log.Debug("cannot check the clock for jumps", "err", err)
		}
	}
	note()
	clock.Every(ctx, clockInterval, note)
}

// placementCheckInterval is how often a gateway compares the placement driver's rules with the schema. They can differ if a gateway
// crashed after it changed the schema but before it sent the rules.
const placementCheckInterval = 30 * time.Second

// checkPlacement keeps the placement driver's rules consistent with the schema.
func (j *Jobs) checkPlacement(ctx context.Context) {
	g := j.g
	if g.Placement.Driver == nil {
		return
	}
	check := func() {
		if err := g.Placement.Check(ctx, g.Catalog.Current()); err != nil && ctx.Err() == nil {
			g.Log.Debug("cannot check placement rules", "err", err)
		}
	}
	check()
	clock.Every(ctx, placementCheckInterval, check)
}

// shareInterval is how often a gateway counts the gateways among which the limits of resource groups are divided.
const shareInterval = 5 * time.Second

// shareResourceGroups keeps the governor informed of how many gateways share the resource groups, and removes expired runaway
// watches.
func (j *Jobs) shareResourceGroups(ctx context.Context) {
	g := j.g
	update := func() {
		if g.Catalog.Current().HasResourceGroups() {
			if n, err := g.Catalog.Gateways(ctx); err == nil {
				g.Governor.SetGateways(n)
			} else if ctx.Err() == nil {
				g.Log.Warn("cannot count the gateways that share resource groups", "err", err)
			}
		}
		g.Watches.RemoveEnded(ctx)
	}
	update()
	clock.Every(ctx, shareInterval, update)
}
