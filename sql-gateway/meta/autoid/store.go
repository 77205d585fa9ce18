package autoid

import (
	"context"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/storage/kvclient"
)

// The key of a counter is one of these prefixes followed by the table id in memcomparable form. The value is a big-endian uint64.
const (
	AutoIncPrefix = "m_a"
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
