package catalog

import (
	"context"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// Store is the cluster as the catalog uses it.
type Store interface {
	Begin(ctx context.Context) (Txn, error)
	// BeginAt gives a transaction that reads what was committed at or before ts.
	BeginAt(ts uint64) Txn
	TS(ctx context.Context) (uint64, error)
	Split(ctx context.Context, keys [][]byte) error
	DeleteRange(ctx context.Context, r kvclient.KeyRange) error
	// ResolvePrimariesIn must precede the deletion of ranges that may hold the commit record of a transaction with other keys.
	ResolvePrimariesIn(ctx context.Context, ranges []kvclient.KeyRange) error
	Flashback(ctx context.Context, f kvclient.Flashback) error
}

// Txn is a transaction on meta keys.
type Txn interface {
	// StartTS is the timestamp of its snapshot, or 0 if it does not read from the cluster.
	StartTS() uint64
	Get(ctx context.Context, key []byte) ([]byte, error)
	Scan(ctx context.Context, r kvclient.KeyRange, reverse bool) kvclient.Iterator
	Set(key, val []byte) error
	Delete(key []byte) error
	SetFence(kvclient.Fence)
	Commit(ctx context.Context) error
	Rollback()
}

// FromClient gives a transaction client as a Store.
func FromClient(c *kvclient.Client) Store { return clientStore{c} }

type clientStore struct{ *kvclient.Client }

func (s clientStore) Begin(ctx context.Context) (Txn, error) {
	txn, err := s.Client.Begin(ctx)
	if err != nil {
		return nil, err
	}
	// Metadata is small, and without it nothing can be dropped, nor gateways stay members.
	txn.SetDiskFullOpt(kvrpcpb.DiskFullOpt_AllowedOnAlreadyFull)
	txn.SetPriority(kvrpcpb.CommandPri_High)
	return txn.Internal(), nil
}

func (s clientStore) BeginAt(ts uint64) Txn { return s.Client.BeginAt(ts).Internal() }

// inTxn runs do in a transaction; of two that write the same, the other one counts.
func inTxn(ctx context.Context, store Store, do func(Txn) error) error {
	return kvutil.InTxn(ctx, store.Begin, do)
}
