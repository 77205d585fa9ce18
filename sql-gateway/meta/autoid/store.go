package autoid

import (
	"context"
	"errors"
	"fmt"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage/autoinc"
	"github.com/scree-db/scree/storage/kvclient"
)

// The key of a counter is one of these prefixes followed by the table id in memcomparable form. The value is a big-endian uint64.
const (
	AutoIncPrefix = autoinc.KeyPrefix
	RowIDPrefix   = "m_r"
)

// Txn is an optimistic transaction on the counters.
type Txn interface {
	Get(ctx context.Context, key []byte) ([]byte, error)
	Scan(ctx context.Context, r kvclient.KeyRange, reverse bool) kvclient.Iterator
	Set(key, val []byte) error
	Commit(ctx context.Context) error
	Rollback()
}

func counterKey(prefix string, table int64) []byte { return memcmp.AppendInt64([]byte(prefix), table) }

// readCounter returns a counter, or 0 if it is missing.
func readCounter(ctx context.Context, txn Txn, key []byte) (uint64, error) {
	val, err := txn.Get(ctx, key)
	if err != nil {
		return 0, err
	}
	return autoinc.DecodeCounter(key, val)
}

// StoredAutoInc returns a value above all that a table has been given, as txn sees its counter, or 0 if there is none.
func StoredAutoInc(ctx context.Context, txn Txn, table int64) (uint64, error) {
	return readCounter(ctx, txn, autoinc.Key(table))
}

// storedAutoIncs adds the stored counters of some tables to counters.
func (a *Allocator) storedAutoIncs(ctx context.Context, ids []int64, counters map[int64]uint64) error {
	if len(ids) == 0 {
		return nil
	}
	txn, err := a.begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	keys := make([][]byte, len(ids))
	for i, id := range ids {
		keys[i] = autoinc.Key(id)
	}
	var malformed error
	scan := func(r kvclient.KeyRange) kvclient.Iterator { return txn.Scan(ctx, r, false) }
	err = kvclient.ScanPrefixes(scan, keys, func(_, key, val []byte) bool {
		id, _, err := memcmp.DecodeInt64(key[len(AutoIncPrefix):])
		if err == nil {
			counters[id], err = autoinc.DecodeCounter(key, val)
		}
		if err != nil {
			malformed = fmt.Errorf("meta key %q: not a counter of a table", key)
		}
		return false
	})
	return errors.Join(err, malformed)
}
