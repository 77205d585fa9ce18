package jobs

import (
	"context"
	"errors"
	"time"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/backfill"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/session"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// copier converts rows to a table's new definition for a DDL job, in an internal session. The session's transaction protects the
// versions that the job reads from garbage collection.
type copier struct {
	*backfill.Copier
	ses      *session.Internal
	warnings *expr.Warnings
	job      *catalog.Job
}

// DDLRunner copies and validates rows for the catalog's DDL jobs, in internal sessions.
type DDLRunner struct {
	Gateway *session.Gateway
	// Stores lets the stores build indexes and table copies. If it is nil, the gateway does it.
	Stores *backfill.Stores
}

// NewCopier implements catalog.Options.Copier.
func (r *DDLRunner) NewCopier(ctx context.Context, job *catalog.Job) (catalog.Copier, error) {
	c := &copier{ses: r.Gateway.NewInternal(), job: job}
	c.ses.Configure(map[string]string{"sql_mode": job.Settings.SQLMode, "time_zone": job.Settings.TimeZone}, nil)
	background := c.ses.Background(schema.TaskDDL)
	err := c.pinSnapshot(ctx)
	if err == nil {
		env, space := c.ses.CopyEnv(ctx, time.UnixMicro(job.Settings.Now))
		c.warnings = env.Plan.Expr.Warnings
		c.Copier, err = backfill.NewCopier(env, r.Gateway.Client, r.Gateway.Catalog.Current().ByID(job.OldID), job, space)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	if c.Yield = background.Yield; background == nil { // only the gateway knows the statements that a background job yields to
		c.Stores = r.Stores
	}
	return c, nil
}

// pinSnapshot reopens the session's transaction at the job's read timestamp, which holds back garbage collection.
func (c *copier) pinSnapshot(ctx context.Context) error {
	c.ses.Txn().Rollback()
	_, err := c.ses.Txn().OpenAt(ctx, c.job.AsOf)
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
		return sqlerr.Errorf(sqlerr.CodeInconsistent,
			"data inconsistency: %s. The table is unchanged: run the statement again", mismatch)
	}
	return err
}

// Warnings implements catalog.Copier.
func (c *copier) Warnings() []schema.Warning {
	list := c.warnings.List
	out := make([]schema.Warning, len(list))
	for i, w := range list {
		out[i] = schema.Warning{Code: uint16(w.Code), Message: w.Msg}
	}
	return out
}

// Close implements catalog.Copier.
func (c *copier) Close() { c.ses.Close() }

// CheckForeignKeys implements catalog.Options.CheckRows.
func (r *DDLRunner) CheckForeignKeys(
	ctx context.Context, t *schema.Table, keys []*schema.ForeignKey, parents []*schema.Table,
) error {
	return r.checkRows(ctx, func(env *dml.Env) error { return dml.CheckForeignKeys(ctx, env, t, keys, parents) })
}

// CheckPartition implements catalog.Options.CheckPartition.
func (r *DDLRunner) CheckPartition(ctx context.Context, t *schema.Table, partition int, rows *schema.Table) error {
	return r.checkRows(ctx, func(env *dml.Env) error { return dml.CheckPartition(ctx, env, t, partition, rows) })
}

// checkRows runs check in a transaction of a new internal session.
func (r *DDLRunner) checkRows(ctx context.Context, check func(*dml.Env) error) error {
	ses := r.Gateway.NewInternal()
	defer ses.Close()
	env, err := ses.BeginDML(ctx)
	if err != nil {
		return err
	}
	return check(env)
}
