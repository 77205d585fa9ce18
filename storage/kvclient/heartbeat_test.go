package kvclient

import (
	"context"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
)

// heartbeatStore is a store that counts heartbeats by transaction. It answers TxnNotFound for the transactions in gone.
type heartbeatStore struct {
	*stubCluster
	mu    sync.Mutex
	beats map[uint64]int
	gone  map[uint64]bool
}

func (p *heartbeatStore) Dial(context.Context, string) (Store, error) { return p, nil }

func (p *heartbeatStore) KvTxnHeartBeat(
	_ context.Context, req *kvrpcpb.TxnHeartBeatRequest,
) (*kvrpcpb.TxnHeartBeatResponse, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.beats[req.StartVersion]++
	if p.gone[req.StartVersion] {
		return &kvrpcpb.TxnHeartBeatResponse{Error: &kvrpcpb.KeyError{TxnNotFound: &kvrpcpb.TxnNotFound{}}}, nil
	}
	return &kvrpcpb.TxnHeartBeatResponse{LockTtl: req.AdviseLockTtl}, nil
}

// after sleeps for d and returns the heartbeat counts so far.
func (p *heartbeatStore) after(d time.Duration) map[uint64]int {
	time.Sleep(d)
	synctest.Wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.beats)
}

// Locks receive timely heartbeats until their transaction ends, exceeds its maximum lifetime or is not found. After that no
// goroutine is left running.
func TestHeartbeatsStopWithTransaction(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := &heartbeatStore{stubCluster: newStub(1), beats: map[uint64]int{}, gone: map[uint64]bool{3: true}}
		c := New(stubPlacement{p.stubCluster}, p, Options{})
		stop := c.keepAlive(1, stubKey(0), 0, lockTTLMin, txnLifeMax)
		c.keepAlive(2, stubKey(0), time.Second, lockTTLMax, 35*time.Second)
		c.keepAlive(3, stubKey(0), 0, lockTTLMax, txnLifeMax)
		require.Equal(t, map[uint64]int{1: 1}, p.after(lockTTLMin-heartbeatEvery))
		require.Equal(t, map[uint64]int{1: 3, 2: 2, 3: 1}, p.after(lockTTLMax))
		stop()
		require.Equal(t, map[uint64]int{1: 3, 2: 3, 3: 1}, p.after(time.Minute))
		c.heartbeats.mu.Lock()
		require.Empty(t, c.heartbeats.of)
		require.False(t, c.heartbeats.running)
		c.heartbeats.mu.Unlock()
		c.keepAlive(4, stubKey(0), 0, lockTTLMax, txnLifeMax)
		require.Equal(t, 1, p.after(lockTTLMax)[4])
		require.NoError(t, c.Close())
	})
}
