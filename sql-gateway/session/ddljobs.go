package session

import (
	"context"
	"time"

	"github.com/scree-db/scree/sql-gateway/exec/backfill"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// copier gives rows their new form for a DDL job, in a session of the server's own. The session's transaction keeps the versions that
// the job reads.
type copier struct {
	*backfill.Copier
	ses *Session
	e   *execution
	job *catalog.Job
}

// ddlRunner does the work on rows that the catalog's DDL jobs need, in internal sessions.
type ddlRunner struct{ newSession func() *Session }

// newCopier is catalog.Options.Copier.
func (r *ddlRunner) newCopier(ctx context.Context, job *catalog.Job) (catalog.Copier, error) {
	ses := r.newSession()
	ses.vars.Set("sql_mode", job.Settings.SQLMode)
	ses.setMode(job.Settings.SQLMode)
	ses.vars.Set("time_zone", job.Settings.TimeZone)
	ses.location = zoneOf(job.Settings.TimeZone)
	ses.inBackground(schema.TaskDDL)
	c := &copier{ses: ses, e: ses.background(ctx), job: job}
	c.e.now = time.UnixMicro(job.Settings.Now).In(ses.location)
	err := c.keepVersions(ctx)
	if err == nil {
		c.e.txn = ses.txn.Current()
		space := dml.SortSpace{Memory: c.e.env.Memory, Spill: c.e.env.Spill}
		c.Copier, err = backfill.NewCopier(newEnv(c.e), ses.srv.client, ses.srv.catalog.Current().ByID(job.OldID), job, space)
		c.Yield = ses.groups.running.Load().Yield
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// keepVersions keeps garbage collection from what the job reads.
func (c *copier) keepVersions(ctx context.Context) error {
	c.ses.txn.Rollback()
	_, err := c.ses.txn.OpenAt(ctx, c.job.AsOf)
	return err
}

// Apply implements catalog.Copier.
func (c *copier) Apply(ctx context.Context, segment int64, to uint64) error {
	if err := c.Copier.Apply(ctx, segment, to); err != nil {
		return err
	}
	return c.keepVersions(ctx)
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

// checkForeignKeys is catalog.Options.CheckRows.
func (r *ddlRunner) checkForeignKeys(ctx context.Context, t *schema.Table, keys []*schema.ForeignKey, parents []*schema.Table) error {
	return r.checkRows(ctx, func(env *dml.Env) error { return dml.CheckForeignKeys(ctx, env, t, keys, parents) })
}

// checkPartitionRows is catalog.Options.CheckPartition.
func (r *ddlRunner) checkPartitionRows(ctx context.Context, t *schema.Table, partition int, rows *schema.Table) error {
	return r.checkRows(ctx, func(env *dml.Env) error { return dml.CheckPartition(ctx, env, t, partition, rows) })
}

// checkRows looks at rows in a session of the server's own.
func (r *ddlRunner) checkRows(ctx context.Context, check func(*dml.Env) error) error {
	ses := r.newSession()
	defer ses.Close()
	e := ses.background(ctx)
	if err := e.open(); err != nil {
		return err
	}
	return check(newEnv(e))
}
