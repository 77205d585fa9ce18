package ddl

import (
	"context"
	"time"

	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// TemporaryTables are those of one session. They hide others of their names. One goroutine.
type TemporaryTables struct {
	Shared *catalog.Catalog   // of the tables that all sessions see
	Txn    *transaction.State // the session's transactions
	own    *catalog.Catalog   // nil: there are none
}

// Exist reports whether the session has had any.
func (t *TemporaryTables) Exist() bool { return t.own != nil }

// Find gives a table, nil if there is none of the name.
func (t *TemporaryTables) Find(db, name string) (*schema.Table, error) {
	if t.own == nil {
		return nil, nil
	}
	return t.Shared.Temporary(t.own, db, name)
}

// catalog is where the definitions are.
func (t *TemporaryTables) catalog() *catalog.Catalog {
	if t.own == nil {
		t.own = t.Shared.NewTemporary(func() bool { return t.Txn.Current() != nil })
	}
	return t.own
}

// cleanupTimeout bounds the removal of rows that no client waits for.
const cleanupTimeout = 3 * time.Second

// Drop ends all of them. Rows that it cannot remove are removed when the gateway has ended.
func (t *TemporaryTables) Drop() error {
	if t.own == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
	defer cancel()
	err := t.own.DropAll(ctx)
	t.own = nil
	return err
}
