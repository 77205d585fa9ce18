package txn

import (
	"bytes"
	"slices"
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/storage/mvcc"
	_ "github.com/scree-db/scree/tests/lib/seeded"
)

// Readers find just the locks in memory that are in their way, whether they ask for keys or for ranges.
func TestCheckSpan(t *testing.T) {
	key := rapid.SliceOfN(rapid.ByteRange('a', 'c'), 1, 3)
	rapid.Check(t, func(t *rapid.T) {
		c := NewConcurrency()
		var guards []*guard
		for range rapid.IntRange(1, 30).Draw(t, "steps") {
			switch rapid.IntRange(0, 3).Draw(t, "step") {
			case 0:
				if len(guards) > 0 {
					c.withdraw(guards[0])
					guards = guards[1:]
				}
			case 1:
				keys := rapid.SliceOfNDistinct(key, 1, 4, func(k []byte) string { return string(k) }).Draw(t, "keys")
				slices.SortFunc(keys, bytes.Compare)
				start := uint64(rapid.IntRange(1, 20).Draw(t, "start"))
				guards = append(guards, c.publish(keys, mvcc.Lock{Type: mvcc.LockPut, StartTS: start, Primary: keys[0]}, start))
			default:
				span := &Span{Keys: rapid.SliceOfN(key, 0, 3).Draw(t, "read")}
				if rapid.Bool().Draw(t, "range") {
					span.Ranges = []*kvrpcpb.KeyRange{{StartKey: key.Draw(t, "from"), EndKey: key.Draw(t, "to")}}
				}
				ts := uint64(rapid.IntRange(1, 60).Draw(t, "ts"))
				o, blocked := mvcc.ReadOptions{TS: ts}, false
				for _, g := range guards {
					for _, k := range g.keys {
						read := slices.ContainsFunc(span.Keys, func(r []byte) bool { return bytes.Equal(r, k) }) ||
							slices.ContainsFunc(span.Ranges, func(r *kvrpcpb.KeyRange) bool {
								return bytes.Compare(r.StartKey, k) <= 0 && bytes.Compare(k, r.EndKey) < 0
							})
						blocked = blocked || read && o.Check(&g.lock, k) != nil
					}
				}
				require.Equal(t, blocked, c.CheckSpan(ts, span, nil) != nil)
			}
		}
	})
}

// A region that gets the keys of another one must not rely on what it knew of its own former leaders.
func TestExtend(t *testing.T) {
	c := NewConcurrency()
	c.SetSynced(1, 6, 100)
	c.SetSynced(2, 6, 200) // the other one's former leaders have written up to 200
	ts, ok := c.syncedTS(1, 6)
	require.True(t, ok)
	require.EqualValues(t, 100, ts)
	c.Extend(1)
	ts, ok = c.syncedTS(1, 6)
	require.True(t, ok)
	require.EqualValues(t, 200, ts)
	c.Extend(3)
	require.False(t, c.Synced(3, 6))
}
