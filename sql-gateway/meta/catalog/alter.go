package catalog

import (
	"context"
	"errors"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// AlterTable runs ALTER TABLE, and CREATE INDEX and DROP INDEX put in its form. All clauses are one change. If rows have to be read for it
// a Job does that (rebuild.go); else the table is held exclusively for a moment.
func (c *Catalog) AlterTable(ctx context.Context, stmt *ast.AlterTableStmt, settings Settings) ([]schema.Warning, error) {
	if len(stmt.Specs) == 1 && stmt.Specs[0].Tp == ast.AlterTableExchangePartition {
		return c.exchangePartition(ctx, stmt.Table, stmt.Specs[0])
	}
	if !slices.ContainsFunc(stmt.Specs, func(s *ast.AlterTableSpec) bool { return !schema.IsIdle(s) }) { // dumps have it around the rows of each table
		t, err := c.Current().BaseTable(stmt.Table.Schema.O, stmt.Table.Name.O)
		if err != nil {
			return nil, err
		}
		if !enablesKeys(t, stmt) {
			return nil, c.disableKeys(ctx, t, stmt)
		}
	}
	old, held, err := c.lockTable(ctx, stmt)
	if err != nil {
		return nil, err
	}
	defer held.release(ctx)
	a, err := schema.Alter(c.withRules(ctx), old, stmt.Specs, c.opts.TypeExpr)
	if err != nil {
		return nil, err
	}
	if err := a.FinishForeignKeys(ctx, c.Current(), old); err != nil {
		return nil, err
	}
	if err := c.Current().CheckNames(old, a.Table); err != nil {
		return nil, err
	}
	repeated, err := schema.CheckElements(ctx, old, a.Table)
	if err != nil {
		return nil, err
	}
	a.Warnings = append(a.Warnings, repeated...)
	repetition, _ := ctx.Value(repetitionKey{}).(Repetition)
	if err := c.checkViews(ctx, a.Table); err != nil {
		return nil, err
	}
	if repetition.Check != nil {
		if err := repetition.Check(old, a.Table); err != nil {
			return nil, err
		}
	}
	if ctx, err = c.withAlteration(ctx, stmt, old, a, settings.Now); err != nil {
		return nil, err
	}
	renumbered := rebasesAutoInc(old, a.Table, stmt.Specs)
	rewrites, err := a.Rewrites(old)
	if err != nil {
		return nil, err
	}
	zeros, err := hasZeroKey(ctx, c.store, old, a.Table, settings)
	if err != nil {
		return nil, err
	}
	rewrites = rewrites || zeros || a.Moves || a.MovesKey(old)
	if rewrites || len(a.Added) > 0 || len(a.Reorganized) > 0 || a.NewChecks() {
		if slices.ContainsFunc(stmt.Specs, func(s *ast.AlterTableSpec) bool { return s.Algorithm == ast.AlgorithmTypeInstant }) {
			return nil, errNotInstant
		}
	}
	reads := len(a.Reorganized) > 0
	if !rewrites && !reads {
		if reads, err = c.readsRows(ctx, old, a); err != nil {
			return nil, err
		}
	}
	if rewrites || reads {
		job := jobOf(ctx, a, old, rewrites)
		job.Scope = held.request.ids
		settings.TruncatesFractions, settings.RoundsLikeMySQL = repetition.TruncatesFractions, repetition.RoundsLikeMySQL
		settings.KeepsGenerated, settings.ValidatesExpressions = repetition.KeepsGenerated, ctx.Value(repetitionKey{}) == nil
		job.Renumber, job.Query, job.Settings = renumbered, stmt.Text(), settings
		warnings, err := c.rebuild(ctx, held, job)
		return append(a.Warnings, warnings...), err
	}
	if err := c.checkRows(ctx, a.Table, a.NewForeignKeys(old)); err != nil {
		return nil, err
	}
	if renumbered {
		if err := rebaseAutoInc(ctx, c.store, a.Table); err != nil {
			return nil, err
		}
	}
	if a.Table.AutoColumn() != nil && len(a.Emptied) == len(old.PhysicalIDs()) { // as for TRUNCATE TABLE
		a.Table.AutoIncStart = 1
		a.Table.AutoIncEra++
	}
	if len(a.Emptied) > 0 {
		if err := c.fenceOlderSnapshots(ctx, a.Table); err != nil {
			return nil, err
		}
	}
	if err := c.publish(ctx, held, old, a); err != nil {
		return nil, err
	}
	c.subtractPartitionRows(old.ID, a.Emptied)
	return a.Warnings, nil
}

// readsRows reports whether new indexes and checks are for rows that there are already. Where there are none, nothing has to be built.
func (c *Catalog) readsRows(ctx context.Context, old *schema.Table, a *schema.Alteration) (bool, error) {
	if len(a.Added) == 0 && !a.NewChecks() {
		return false, nil
	}
	some, err := hasRows(ctx, c.store, old)
	if err == nil && !some { // earlier there may have been some, which a read of the past would look for in the new index
		a.Table.SchemaTS, err = c.store.TS(ctx)
	}
	return some, err
}

// errNotInstant is MySQL's error where ALGORITHM=INSTANT was asked for.
var errNotInstant = &mysql.SQLError{Code: 1846, State: "0A000",
	Message: "ALGORITHM=INSTANT is not supported. Reason: Need to read the rows of the table. Try ALGORITHM=INPLACE."}

// jobOf is what is to be done with the rows.
func jobOf(ctx context.Context, a *schema.Alteration, old *schema.Table, rewrites bool) *Job {
	job := &Job{OldID: old.ID, Table: a.Table, Physical: old.PhysicalIDs(), Reorganized: a.Reorganized}
	if wait, ok := ctx.Value(lockWaitKey{}).(lockWait); ok {
		job.Conn = wait.conn
	}
	if rewrites {
		a.Table.ID = 0 // it gets one of its own
		for _, c := range a.Table.Columns {
			c.OrigDefault = nil // all rows have the column
		}
	}
	for _, ix := range a.Added {
		job.Build = append(job.Build, ix.ID)
	}
	for _, ix := range a.Removed {
		job.Dropped = append(job.Dropped, ix.ID)
	}
	if schema.ChecksForeignKeys(ctx) {
		for _, f := range a.NewForeignKeys(old) {
			job.CheckKeys = append(job.CheckKeys, f.Name)
		}
	}
	if a.Renames(old) {
		job.Rename = &Name{a.Rename.Schema.O, a.Rename.Name.O}
	}
	return job
}

// publish changes a table whose rows and entries stay as they are.
func (c *Catalog) publish(ctx context.Context, held *exclusive, old *schema.Table, a *schema.Alteration) error {
	return c.change(ctx, held, func(e *edit) error {
		if e.next.ByID(old.ID) == nil {
			return schema.NoSuchTable(old.DB, old.Name)
		}
		if a.Table.AutoIncEra != old.AutoIncEra {
			if err := e.txn.Delete(metaKey(autoIncPrefix, a.Table.ID)); err != nil {
				return err
			}
		}
		if err := errors.Join(e.assignNewPartitionIDs(a.Table, old.PhysicalIDs()), e.deletePartitionStats(a.Emptied)); err != nil {
			return err
		}
		if err := c.leaveReplaced(e, old, a); err != nil {
			return err
		}
		e.next.PutTable(a.Table)
		e.next.FollowAltered(old, a.Table)
		if a.Renames(old) {
			if _, err := e.next.Rename(old.DB, old.Name, a.Rename.Schema.O, a.Rename.Name.O); err != nil {
				return err
			}
		}
		return e.putTable(e.next.ByID(old.ID))
	})
}

// leaveReplaced notes the rows and entries that the old form of a table has alone.
func (c *Catalog) leaveReplaced(e *edit, old *schema.Table, a *schema.Alteration) error {
	g := deleteRange{Tables: a.Emptied}
	for _, ix := range a.Removed {
		g.IndexesOf, g.Indexes = old.PhysicalIDs(), append(g.Indexes, ix.ID)
	}
	if len(g.Tables)+len(g.Indexes) == 0 {
		return nil
	}
	id, err := e.newID()
	if err != nil {
		return err
	}
	return c.scheduleDelete(e.ctx, e.txn, id, g)
}
