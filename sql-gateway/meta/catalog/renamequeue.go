package catalog

import (
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// RENAME TABLE waits for the table locks of other connections before it checks its names, and then runs before the statements that
// wait for the same tables. Online schema change tools depend on both. gh-ost locks the original table and a placeholder with the
// name that the original will get, starts the RENAME on another connection, drops the placeholder and unlocks. A write that ran
// between UNLOCK TABLES and the RENAME would stay in the original table and be lost.
//
// The RENAME therefore adds a pending lock (schema.TableLock.Pending) to each table that is locked for writing, and removes it in
// the transaction that renames the table. All gateways see the pending lock before they see the unlock. A READ lock gets no pending
// lock, because other transactions may already use its table and must be able to end.

// namedTables returns the existing tables that have one of the old or new names of a RENAME TABLE.
func namedTables(s *schema.Snapshot, pairs []*ast.TableToTable) (tables []*schema.Table) {
	for _, p := range pairs {
		for _, name := range []*ast.TableName{p.OldTable, p.NewTable} {
			t, err := s.Table(name.Schema.O, name.Name.O)
			if err == nil && !slices.ContainsFunc(tables, func(other *schema.Table) bool { return other.ID == t.ID }) {
				tables = append(tables, t)
			}
		}
	}
	return tables
}

// queueRename adds the pending locks of a RENAME TABLE, and waits for the table locks of other connections. If queued is true, the
// caller must call leaveQueue, also after an error.
func (c *Catalog) queueRename(ctx context.Context, pairs []*ast.TableToTable) (queued bool, err error) {
	wait, bounded := ctx.Value(lockWaitKey{}).(lockWait)
	if bounded {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, wait.max)
		defer cancel()
	}
	writeLocked := func(t *schema.Table) bool { return t.HeldAgainst(wait.conn, false) != nil }
	if queued = slices.ContainsFunc(namedTables(c.Current(), pairs), writeLocked); queued {
		err = c.change(changes.WithChange(ctx, nil), nil, func(e *edit) error {
			for _, t := range namedTables(e.next, pairs) {
				if !writeLocked(t) {
					continue
				}
				next := t.Clone()
				next.Locks = append(slices.Clip(t.Locks), schema.TableLock{Conn: wait.conn, Gateway: c.opts.ID, Write: true, Pending: true})
				if err := e.putTable(next); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err != nil && ctx.Err() != nil {
		err = waitError(ctx)
	}
	if err != nil {
		return queued, err
	}
	return queued, c.awaitTableLocks(ctx, schema.IDsOf(namedTables(c.Current(), pairs)))
}

// pendingLocks selects the pending locks of the statement that runs under ctx.
func pendingLocks(ctx context.Context) func(schema.TableLock) bool {
	wait, _ := ctx.Value(lockWaitKey{}).(lockWait)
	return func(l schema.TableLock) bool { return l.Pending && l.Conn == wait.conn }
}

// leaveQueue removes the pending locks of a RENAME TABLE that has failed. They block their tables, so it retries until the gateway
// stops. Other gateways remove them once this gateway's lease has expired.
func (c *Catalog) leaveQueue(ctx context.Context) {
	stopping := c.opts.Stopping
	if stopping == nil {
		stopping = ctx
	}
	for {
		bounded, cancel := afterwards(ctx)
		err := c.load(bounded) // the commit that added them may have had an unknown outcome
		if err == nil {
			err = c.UnlockTables(bounded, pendingLocks(ctx))
		}
		cancel()
		if err == nil {
			return
		}
		c.log.Warn("cannot remove the pending locks of RENAME TABLE; retrying", "err", err)
		if pause(stopping, membersTick) != nil {
			return
		}
	}
}
