package migration

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Runner runs the migrations of a cluster, one at a time. Each gateway has one, and an election decides which one acts. That only
// saves work: the catalog refuses a migration of a table that has changed.
type Runner struct {
	Catalog *catalog.Catalog
	// Leads reports whether this gateway runs the migrations.
	Leads func(context.Context) (bool, error)
	// CompareRows is dml.CompareRows, in a new transaction.
	CompareRows func(context.Context, *schema.Table) (differing []int, err error)
	Now         func() time.Time
	Log         *slog.Logger

	// idle is the last state in which no migration was due.
	idle state
	// retries has the tables whose migration has failed on this gateway, by ID, since the cluster version has been cluster.
	retries map[int64]retry
	cluster feature.Version
}

// state is all that decides which migrations a cluster needs.
type state struct {
	schema  int64
	cluster feature.Version
}

type retry struct {
	delay time.Duration
	at    time.Time
}

const (
	tick = 500 * time.Millisecond
	// The delay after a failure doubles from retryMin to retryMax. It is at least retryShare times as long as the attempt.
	retryMin, retryMax = 2 * time.Second, time.Hour
	retryShare         = 10
)

// Run migrates tables until ctx ends.
func (r *Runner) Run(ctx context.Context) {
	clock.Every(ctx, tick, func() {
		if err := r.Pass(ctx); err != nil && ctx.Err() == nil {
			r.Log.Warn("cannot run the migrations; retrying", "err", err)
		}
	})
}

// Pass runs all migrations that are due, if this gateway leads. It is not safe for concurrent use.
func (r *Runner) Pass(ctx context.Context) error {
	now := state{r.Catalog.Current().Version, r.Catalog.Features().Version()}
	if now.cluster != r.cluster { // a finalization allows other migrations
		r.cluster, r.retries = now.cluster, nil
	}
	waiting, isRetryDue := r.waiting()
	if now == r.idle && !isRetryDue {
		return nil
	}
	due := func() []*schema.Table {
		return slices.DeleteFunc(r.Catalog.Current().TablesWith(schema.MayNeedMigration), func(t *schema.Table) bool {
			return t.JobID != 0 || waiting[t.ID]
		})
	}
	if !slices.ContainsFunc(due(), r.needsMigration) {
		r.idle = now
		return nil
	}
	if leads, err := r.Leads(ctx); err != nil || !leads {
		return err
	}
	failed := make(map[int64]bool)
	for _, row := range table {
		if row.needs.Version() > now.cluster {
			continue
		}
		for _, t := range due() {
			began := r.Now()
			err := r.migrate(ctx, row, t)
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			if err == nil || errors.Is(err, catalog.ErrTableChanged) || failed[t.ID] {
				continue
			}
			failed[t.ID] = true
			if err := r.report(ctx, t, err, r.Now().Sub(began)); err != nil {
				return err
			}
		}
	}
	for _, t := range due() { // such as one whose outdated index has been dropped
		if !failed[t.ID] {
			if err := r.Catalog.SetMigrationError(ctx, t.ID, ""); err != nil {
				return err
			}
		}
	}
	return nil
}

// waiting returns the tables whose retry is not due yet, and reports whether that of another one is. ALTER TABLE, which clears
// the error, ends the wait.
func (r *Runner) waiting() (ids map[int64]bool, isRetryDue bool) {
	if len(r.retries) == 0 {
		return nil, false
	}
	s, now := r.Catalog.Current(), r.Now()
	maps.DeleteFunc(r.retries, func(id int64, _ retry) bool { return s.ByID(id) == nil || s.ByID(id).MigrationError == "" })
	ids = make(map[int64]bool)
	for id, next := range r.retries {
		ids[id] = now.Before(next.at)
		isRetryDue = isRetryDue || !ids[id]
	}
	return ids, isRetryDue
}

func (r *Runner) needsMigration(t *schema.Table) bool {
	return t.MigrationError != "" || slices.ContainsFunc(table, func(row migration) bool {
		if !r.Catalog.Features().Active(row.needs) {
			return false
		}
		m, err := row.plan(r.Catalog.Current(), t)
		return m != nil || err != nil
	})
}

// migrate applies one migration to a table, if that needs it.
func (r *Runner) migrate(ctx context.Context, row migration, t *schema.Table) error {
	s := r.Catalog.Current()
	if t = s.ByID(t.ID); t == nil || t.JobID != 0 { // earlier migrations may have taken hours
		return nil
	}
	m, err := row.plan(s, t)
	if err != nil || m == nil {
		return err
	}
	r.Log.Info("migrating a table", "table", t.DB+"."+t.Name, "action", m.Action)
	if row.comparesRows {
		differing, err := r.CompareRows(ctx, t)
		if err != nil {
			return err
		}
		for i, c := range m.Table.Columns {
			c.MarkOutdated(slices.Contains(differing, i))
		}
	}
	return r.Catalog.Migrate(ctx, t, m)
}

// report records the failure of a migration, and schedules the next attempt.
func (r *Runner) report(ctx context.Context, t *schema.Table, cause error, took time.Duration) error {
	if r.retries == nil {
		r.retries = make(map[int64]retry)
	}
	delay := min(max(2*r.retries[t.ID].delay, retryMin), retryMax)
	r.retries[t.ID] = retry{delay, r.Now().Add(max(delay, retryShare*took))}
	// The cause may quote a row.
	r.Log.Warn("cannot migrate a table, which stays as it is; scree ctl upgrade has the reason", "table", t.DB+"."+t.Name)
	return r.Catalog.SetMigrationError(ctx, t.ID, cause.Error())
}
