package session

import (
	"context"
	"errors"
	"time"

	"github.com/scree-db/scree/sql-gateway/exec/backfill"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// copier converts rows to a table's new definition for a DDL job, in an internal session. The session's transaction protects the
// versions that the job reads from garbage collection.
type copier struct {
	*backfill.Copier
	ses *Session
	e   *execution
	job *catalog.Job
}

// ddlRunner copies and validates rows for the catalog's DDL jobs, in internal sessions.
type ddlRunner struct{ newSession func() *Session }

// newCopier implements catalog.Options.Copier.
func (r *ddlRunner) newCopier(ctx context.Context, job *catalog.Job) (catalog.Copier, error) {
	ses := r.newSession()
	ses.vars.Set("sql_mode", job.Settings.SQLMode)
	ses.setMode(job.Settings.SQLMode)
	ses.vars.Set("time_zone", job.Settings.TimeZone)
	ses.location = zoneOf(job.Settings.TimeZone)
	ses.beginBackground(schema.TaskDDL)
	c := &copier{ses: ses, e: ses.internalExecution(ctx), job: job}
	c.e.now = time.UnixMicro(job.Settings.Now).In(ses.location)
	err := c.pinSnapshot(ctx)
	if err == nil {
		c.e.txn = ses.txn.Current()
		space := dml.SortSpace{Memory: c.e.env.Memory, Spill: c.e.env.Spill}
		c.Copier, err = backfill.NewCopier(newEnv(c.e), ses.srv.client, ses.srv.catalog.Current().ByID(job.OldID), job, space)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	background := ses.groups.running.Load()
	if c.Yield = background.Yield; background == nil { // only the gateway knows the statements that a background job yields to
		c.Stores = ses.srv.cfg.Backfill
	}
	return c, nil
}

// pinSnapshot reopens the session's transaction at the job's read timestamp, which holds back garbage collection.
func (c *copier) pinSnapshot(ctx context.Context) error {
	c.ses.txn.Rollback()
	_, err := c.ses.txn.OpenAt(ctx, c.job.AsOf)
	return err
}

// Apply implements catalog.Copier.
func (c *copier) Apply(ctx context.Context, segment int64, to uint64) error {
	if err := c.Copier.Apply(ctx, segment, to); err != nil {
		return asInconsistency(err)
	}
	return c.pinSnapshot(ctx)
}

// Verify implements catalog.Copier.
func (c *copier) Verify(ctx context.Context) error { return asInconsistency(c.Copier.Verify(ctx)) }

// asInconsistency gives a failed verification the code of a failed ADMIN CHECK TABLE.
func asInconsistency(err error) error {
	if mismatch := new(backfill.MismatchError); errors.As(err, &mismatch) {
		return sqlError(sqlerr.CodeInconsistent, "data inconsistency: %s. The table is unchanged: run the statement again", mismatch)
	}
	return err
}

// Warnings implements catalog.Copier.
func (c *copier) Warnings() []schema.Warning {
	list := c.e.warnings.List
	out := make([]schema.Warning, len(list))
	for i, w := range list {
		out[i] = schema.Warning{Code: uint16(w.Code), Message: w.Msg}
	}
	return out
}

// Close implements catalog.Copier.
func (c *copier) Close() {
	c.ses.endBackground()
	c.ses.Close()
}

// checkForeignKeys implements catalog.Options.CheckRows.
func (r *ddlRunner) checkForeignKeys(
	ctx context.Context, t *schema.Table, keys []*schema.ForeignKey, parents []*schema.Table,
) error {
	return r.checkRows(ctx, func(env *dml.Env) error { return dml.CheckForeignKeys(ctx, env, t, keys, parents) })
}

// checkPartitionRows implements catalog.Options.CheckPartition.
func (r *ddlRunner) checkPartitionRows(ctx context.Context, t *schema.Table, partition int, rows *schema.Table) error {
	return r.checkRows(ctx, func(env *dml.Env) error { return dml.CheckPartition(ctx, env, t, partition, rows) })
}

// checkRows runs check in a transaction of a new internal session.
func (r *ddlRunner) checkRows(ctx context.Context, check func(*dml.Env) error) error {
	ses := r.newSession()
	defer ses.Close()
	e := ses.internalExecution(ctx)
	if err := e.open(); err != nil {
		return err
	}
	return check(newEnv(e))
}
