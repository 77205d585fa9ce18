package txn

import (
	"context"
	"fmt"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
	"github.com/scree-db/scree/storage/storagetest"
)

// A barrier never lets a follower serve a read that the in-memory locks would block, whether it lists their keys or their range.
func TestBarrierCoversPendingWrites(t *testing.T) {
	key := func(n int) []byte { return fmt.Appendf(nil, "%04d", n) }
	for _, count := range []int{1, 3, pendingKeysMax + 1} {
		var keys [][]byte
		for i := range count {
			keys = append(keys, key(10+4*i))
		}
		c := NewConcurrency()
		c.publish(keys, mvcc.Lock{Type: mvcc.LockPut, StartTS: 5, OnePC: true}, 9)
		require.Empty(t, c.pending(9), "the write commits at 10")
		b := &storage.ReadBarrier{TS: 10, Pending: c.pending(10), Positions: []storage.LogPosition{{Region: 1}}}
		require.LessOrEqual(t, len(b.Pending[0].Keys), pendingKeysMax)
		for n := range 20 + 4*count {
			between := count > pendingKeysMax && n > 10 && n < 6+4*count
			for _, span := range []*Span{
				{Keys: [][]byte{key(n)}}, {Ranges: []*kvrpcpb.KeyRange{{StartKey: key(n), EndKey: key(n + 2)}}},
				{Ranges: []*kvrpcpb.KeyRange{{StartKey: key(n)}}},
			} {
				blocked := c.CheckSpan(10, span, nil) != nil
				require.Equal(t, blocked || between, barrierPosition(b, 1, 10, span) == nil, "%d keys, %v", count, span)
				require.Nil(t, barrierPosition(b, 1, 11, span))
				require.Nil(t, barrierPosition(b, 2, 10, span))
			}
		}
	}
}

// oddLeader is a store that leads the regions with odd IDs.
type oddLeader struct{ *storagetest.Store }

func (oddLeader) CommitPosition(region uint64) (storage.LogPosition, bool) {
	return storage.LogPosition{Region: region, Index: 7}, region%2 == 1
}

func (oddLeader) AwaitAcknowledged(context.Context, storage.LogPosition) error { return nil }

// A barrier has the positions of the regions that the store leads. Later writes commit above it.
func TestBarrierHasPositionsOfLeaders(t *testing.T) {
	m := newManagerOn(oddLeader{storagetest.New(t)})
	b := m.ReadBarrier(10, []uint64{1, 2, 3})
	require.Equal(t, []storage.LogPosition{{Region: 1, Index: 7}, {Region: 3, Index: 7}}, b.Positions)
	require.EqualValues(t, 10, m.conc.MaxTS())
}
