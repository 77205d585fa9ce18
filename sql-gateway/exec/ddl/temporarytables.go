package ddl

import (
	"context"
	"time"

	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// TemporaryTables holds the temporary tables of one session. They shadow permanent tables of the same name. It is not safe for
// concurrent use.
type TemporaryTables struct {
	Shared *catalog.Catalog   // the catalog of permanent tables
	Txn    *transaction.State // the session's transactions
	own    *catalog.Catalog   // the session's private catalog; nil until first used
}

// Exist reports whether the session may have temporary tables. It stays true after DROP TABLE has removed the last one.
func (t *TemporaryTables) Exist() bool { return t.own != nil }

// Find returns the named temporary table, or nil if there is none.
func (t *TemporaryTables) Find(db, name string) (*schema.Table, error) {
	if t.own == nil {
		return nil, nil
	}
	return t.Shared.Temporary(t.own, db, name)
}

// catalog returns the session's private catalog, creating it on first use.
func (t *TemporaryTables) catalog() *catalog.Catalog {
	if t.own == nil {
		t.own = t.Shared.NewTemporary(func() bool { return t.Txn.Current() != nil }, t.Txn.HasTemporaryPrimaries)
	}
	return t.own
}

// cleanupTimeout bounds the deletion of rows when no client is waiting for it.
const cleanupTimeout = 3 * time.Second

// Drop drops all temporary tables. Rows that it fails to delete are deleted after the gateway has exited.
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
