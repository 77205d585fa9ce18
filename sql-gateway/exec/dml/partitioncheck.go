package dml

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// CheckPartition validates EXCHANGE PARTITION. It fails with error 1737 if a row of the table rows does not belong to the given
// partition of t. Both tables must have the same columns.
func CheckPartition(ctx context.Context, env *Env, t *schema.Table, partition int, rows *schema.Table) error {
	tg, err := newTarget(env, t)
	if err != nil {
		return err
	}
	from, err := newTarget(env, rows)
	if err != nil {
		return err
	}
	it := env.Txn.Snapshot().Scan(ctx, kvclient.KeyRange(tablekey.RecordRange(rows.ID)), false)
	return kvutil.Each(it, func(key, val []byte) error {
		handle, err := tablekey.RecordHandle(key)
		if err != nil {
			return err
		}
		r, err := from.read(handle, val)
		if err != nil {
			return err
		}
		if at, err := tg.partitions.locate(r); err != nil && noPartitionError(err) == nil {
			return err
		} else if err != nil || at != partition {
			return errorf(mysql.ErrRowDoesNotMatchPartition)
		}
		return nil
	})
}
