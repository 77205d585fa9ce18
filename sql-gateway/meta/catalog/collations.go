package catalog

import (
	"context"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// chooseCollations records which default collations a new cluster uses, and returns the default collation of utf8mb4.
func (e *edit) chooseCollations(likeMySQL bool) (collate string, err error) {
	if e.next.Version == 0 && likeMySQL {
		e.next.MySQLCollations = true
		err = e.txn.Set(collateKey, []byte(schema.LikeMySQL))
	}
	if e.next.MySQLCollations {
		return schema.MySQLCollations()[schema.UTF8MB4Collation], err
	}
	return schema.DefaultCollate, err
}

func readCollations(ctx context.Context, txn Txn) (likeMySQL bool, err error) {
	b, err := txn.Get(ctx, collateKey)
	return string(b) == schema.LikeMySQL, err
}
