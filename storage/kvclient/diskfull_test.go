package kvclient

import (
	"context"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/errorpb"
	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
)

// fullStore refuses prewrites as a store does whose disk is almost full.
type fullStore struct{ *stubCluster }

func (s fullStore) Dial(context.Context, string) (Store, error) { return s, nil }

func (fullStore) KvPrewrite(_ context.Context, req *kvrpcpb.PrewriteRequest) (*kvrpcpb.PrewriteResponse, error) {
	if req.Context.DiskFullOpt < kvrpcpb.DiskFullOpt_AllowedOnAlmostFull {
		return &kvrpcpb.PrewriteResponse{RegionError: &errorpb.Error{DiskFull: &errorpb.DiskFull{StoreId: []uint64{1}}}}, nil
	}
	return &kvrpcpb.PrewriteResponse{OnePcCommitTs: req.MinCommitTs}, nil
}

func (fullStore) KvBatchRollback(context.Context, *kvrpcpb.BatchRollbackRequest) (*kvrpcpb.BatchRollbackResponse, error) {
	return &kvrpcpb.BatchRollbackResponse{}, nil
}

// On a full disk deletions go on, and so does new data of transactions that say so; others fail at once.
func TestWritesOnFullDisk(t *testing.T) {
	stub := newStub(1)
	c := New(stubPlacement{stub}, fullStore{stub}, Options{Sleep: func(context.Context, time.Duration) error {
		t.Error("nothing to wait for")
		return nil
	}})
	defer func() { require.NoError(t, c.Close()) }()
	commit := func(write func(*Txn)) error {
		txn, err := c.Begin(context.Background())
		require.NoError(t, err)
		write(txn)
		return txn.Commit(context.Background())
	}
	remove := func(txn *Txn) { require.NoError(t, txn.Delete(stubKey(1))) }
	insert := func(txn *Txn) { require.NoError(t, txn.Insert(stubKey(2), []byte("v"))) }
	require.NoError(t, commit(remove))
	var full *DiskFullError
	require.ErrorAs(t, commit(insert), &full)
	require.Equal(t, []uint64{1}, full.Stores)
	require.Error(t, commit(func(txn *Txn) { remove(txn); insert(txn) }))
	require.NoError(t, commit(func(txn *Txn) {
		txn.SetDiskFullOpt(kvrpcpb.DiskFullOpt_AllowedOnAlmostFull)
		insert(txn)
	}))
}
