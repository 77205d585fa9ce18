package catalog

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// Migration changes how a table is stored. Its rows stay the same, so replicas are not told.
type Migration struct {
	// Action describes the change for operators, as in "rebuild the index k".
	Action string
	// Table is a draft of the new definition.
	Table *schema.Table
	// Copies is set if all rows and index entries are written again. Otherwise, Rebuild has the indexes of Table to build again.
	Copies  bool
	Rebuild []*schema.Index
	// Compared, if not nil, has the offsets of the only columns whose keys may change, because they leave the superseded collation.
	// The rows are then read first, and nothing is written if all keys stay.
	Compared []int
}

// ErrKeysChange ends a job with Job.Compared.
var ErrKeysChange = errors.New("the keys of a row change, so a further job writes them again")

// migrationLockWait bounds the first wait for the table, so that an open transaction does not hold up other migrations.
const migrationLockWait = 5 * time.Second

// ErrTableChanged reports that a migration was derived from a definition that has since been changed or dropped.
var ErrTableChanged = errors.New("the table has changed")

// Migrate applies m, derived from old, as an online schema change. If it fails, the table stays as it was. If this gateway
// ends, another one completes it.
func (c *Catalog) Migrate(ctx context.Context, old *schema.Table, m *Migration) error {
	if invariants.Enabled && (m.Table == old || m.Table.ID != old.ID) {
		invariants.Failf("the migration of table %d is not a draft of it", old.ID)
	}
	if old.HasSupersededCollation() && !m.Table.HasSupersededCollation() {
		if err := c.checkSupersededKeys(ctx, old); err != nil {
			return err
		}
	}
	if m.Compared != nil {
		err := c.migrate(ctx, old, &Migration{Action: m.Action, Table: m.Table.Clone()}, m.Compared)
		if !errors.Is(err, ErrKeysChange) {
			return err
		}
		// The rollback has published the definition again.
		now := c.Current().ByID(old.ID)
		if now == nil || !sameRecord(old, now) {
			return ErrTableChanged
		}
		old = now
	}
	return c.migrate(ctx, old, m, nil)
}

func sameRecord(a, b *schema.Table) bool {
	x, errA := json.Marshal(a)
	y, errB := json.Marshal(b)
	return errA == nil && errB == nil && bytes.Equal(x, y)
}

// migrate is one attempt of Migrate. compared is that of its job.
func (c *Catalog) migrate(ctx context.Context, old *schema.Table, m *Migration, compared []int) error {
	held, err := c.excludeIdle(WithLockWait(ctx, 0, migrationLockWait), old.ID)
	if err != nil {
		return err
	}
	defer held.release(ctx)
	if c.Current().ByID(old.ID) != old {
		return ErrTableChanged
	}
	a := new(schema.Alteration)
	a.Table = m.Table
	a.Table.MigrationError = ""
	if !m.Copies && len(m.Rebuild) == 0 && compared == nil {
		return c.publish(ctx, held, old, a)
	}
	if !m.Copies {
		for _, ix := range m.Rebuild { // the old entries stay valid for older snapshots
			a.Removed, a.Added = append(a.Removed, &schema.Index{ID: ix.ID}), append(a.Added, ix)
			a.Table.MaxIndexID++
			ix.ID = a.Table.MaxIndexID
		}
	}
	job := jobOf(ctx, a, old, m.Copies)
	job.Physical = slices.Compact(job.Physical) // see Table.LacksPartitionIDs
	job.Scope, job.Query, job.Compared = held.request.ids, "migration: "+m.Action, compared
	job.Settings = Settings{TimeZone: "UTC", Now: c.opts.Now().UnixMicro(), SkipsChecks: true}
	_, err = c.rebuild(ctx, held, job) // no value is converted, so the warnings are those that reading the rows gives too
	return err
}

// SetMigrationError records why a table cannot be migrated; "" clears that. Rows are read and written as before, so the change
// needs no lock.
func (c *Catalog) SetMigrationError(ctx context.Context, id int64, text string) error {
	if t := c.Current().ByID(id); t == nil || t.MigrationError == text {
		return nil
	}
	return c.change(ctx, nil, func(e *edit) error {
		t := e.next.ByID(id)
		if t == nil {
			return nil
		}
		t = t.Clone()
		t.MigrationError = text
		return e.putTable(t)
	})
}

// ReadJobs returns the active DDL jobs of a cluster without being part of it.
func ReadJobs(ctx context.Context, store Store) (jobs []*Job, err error) {
	err = inTxn(ctx, store, func(txn Txn) error {
		jobs = nil
		return scanJSON(ctx, txn, jobPrefix, func(j *Job) { jobs = append(jobs, j) })
	})
	return jobs, err
}

// withRules returns a context in which new expressions get the rules that all gateways can compute.
func (c *Catalog) withRules(ctx context.Context) context.Context {
	if c.Features().Active(feature.CurrentRules) {
		return ctx
	}
	return schema.WithRules(ctx, schema.FrozenRules)
}
