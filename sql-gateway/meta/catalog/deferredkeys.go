package catalog

import (
	"context"
	"slices"
	"sync"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/internal/sqlquote"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// hasSpec reports whether an ALTER TABLE has a clause of the given type.
func hasSpec(stmt *ast.AlterTableStmt, kind ast.AlterTableType) bool {
	return slices.ContainsFunc(stmt.Specs, func(s *ast.AlterTableSpec) bool { return s.Tp == kind })
}

// enablesKeys reports whether stmt is an ENABLE KEYS and t has deferred indexes to build.
func enablesKeys(t *schema.Table, stmt *ast.AlterTableStmt) bool {
	return len(t.Deferred) > 0 && hasSpec(stmt, ast.AlterTableEnableKeys)
}

// disableKeys defers the indexes of t if stmt is a DISABLE KEYS. It does so only for an empty table that the connection has locked
// with LOCK TABLES ... WRITE. No other connection can miss the indexes then, and they are rebuilt after the lock is released, even
// if the connection has died. Other tables keep their indexes.
func (c *Catalog) disableKeys(ctx context.Context, t *schema.Table, stmt *ast.AlterTableStmt) error {
	by, _ := ctx.Value(lockWaitKey{}).(lockWait)
	defers := func(t *schema.Table) bool {
		lock := t.LockOf(by.conn)
		return lock != nil && lock.Write && t.DeferKeys() != nil
	}
	if !hasSpec(stmt, ast.AlterTableDisableKeys) || !defers(t) {
		return nil
	}
	t, held, err := c.lockTable(ctx, stmt)
	if err != nil {
		return err
	}
	defer held.release(ctx)
	if some, err := hasRows(ctx, c.store, t); err != nil || some || !defers(t) {
		return err
	}
	return c.change(ctx, held, func(e *edit) error {
		e.logged = nil // replicas keep their indexes
		return e.putTable(e.next.ByID(t.ID).DeferKeys())
	})
}

// buildDeferredIndexes builds, in the background, the deferred indexes of tables that were unlocked without ENABLE KEYS.
func (c *Catalog) buildDeferredIndexes(ctx context.Context, background *sync.WaitGroup) {
	left := slices.DeleteFunc(c.Current().TablesWith(schema.HasDeferredKeys), func(t *schema.Table) bool {
		return len(t.Locks) > 0 || t.JobID != 0
	})
	if len(left) == 0 || !c.enabling.CompareAndSwap(false, true) {
		return
	}
	background.Go(func() {
		defer c.enabling.Store(false)
		for _, t := range left {
			if err := c.enableKeys(ctx, t); err != nil && ctx.Err() == nil {
				c.log.Warn("cannot build indexes deferred by DISABLE KEYS; retrying", "table", t.Name, "err", err)
			}
		}
	})
}

func (c *Catalog) enableKeys(ctx context.Context, t *schema.Table) error {
	stmt := &ast.AlterTableStmt{
		Table: &ast.TableName{Schema: ast.NewCIStr(t.DB), Name: ast.NewCIStr(t.Name)},
		Specs: []*ast.AlterTableSpec{{Tp: ast.AlterTableEnableKeys}},
	}
	stmt.SetText(nil, "ALTER TABLE "+sqlquote.Identifier(t.DB)+"."+sqlquote.Identifier(t.Name)+" ENABLE KEYS")
	_, err := c.AlterTable(ctx, stmt, Settings{TimeZone: "UTC", Now: c.opts.Now().UnixMicro()})
	return err
}
