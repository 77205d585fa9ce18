package read

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/sql-gateway/exec/dml/dmltest"
	"github.com/scree-db/scree/sql-gateway/kv/distsql"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/storage/kvclient"
)

// A random snapshot, buffer and patch give the pairs of a map to which they are applied in that order. That holds in both
// directions, in the gateway and for the writes that are sent in pages of any size.
func TestOverlayIsTheSameEverywhere(t *testing.T) {
	ctx, db := t.Context(), dmltest.New(t)
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 0))
		stored, buffer, patch, ranges := randomLayer(rng, "s"), randomLayer(rng, "b"), randomLayer(rng, "p"), randomRanges(rng)
		maps.DeleteFunc(stored, func(_ string, val []byte) bool { return val == nil })
		db.Store.Data = stored
		o := overlay{txn: db.Begin(ctx), patch: newPatch(patch, ranges)}
		for key, val := range buffer {
			if val == nil {
				require.NoError(t, o.txn.Delete([]byte(key)))
			} else {
				require.NoError(t, o.txn.Set([]byte(key), val))
			}
		}
		model := maps.Clone(stored)
		maps.Copy(model, buffer)
		maps.Copy(model, patch)
		for _, desc := range []bool{false, true} {
			var got []string
			for rest := ranges; len(rest) > 0; {
				var page []kvclient.KeyRange
				page, rest = cutAfterWrites(o.txn, rest, rng.IntN(8*pageBytesPerWrite), desc)
				writes, ok := o.writes(page, dag.MaxWriteBytes)
				require.True(t, ok)
				got = append(got, drain(t, distsql.Merge(scanMap(stored, page, desc), writes, desc))...)
				_, ok = o.writes(page, 0)
				require.Equal(t, len(writes) == 0, ok, "only an empty overlay fits a budget of 0")
			}
			want := drain(t, scanMap(model, ranges, desc))
			require.Equal(t, want, got, "seed %d, descending %v, in the stores", seed, desc)
			req := &exec.ReadRequest{DAG: &tipb.DAGRequest{Executors: []*tipb.Executor{{TblScan: &tipb.TableScan{Desc: desc}}}}}
			require.Equal(t, want, drain(t, o.pairs(ctx, req, ranges)), "seed %d, descending %v, in the gateway", seed, desc)
		}
		o.txn.Rollback()
	}
}

// randomLayer returns some keys from a to z, each with the value val or nil.
func randomLayer(rng *rand.Rand, val string) map[string][]byte {
	layer := map[string][]byte{}
	for range rng.IntN(20) {
		layer[string('a'+rng.Int32N(26))] = [][]byte{nil, []byte(val), []byte(val)}[rng.IntN(3)]
	}
	return layer
}

func randomRanges(rng *rand.Rand) (ranges []kvclient.KeyRange) {
	for start := byte('a' + rng.IntN(3)); start <= 'z'; {
		end := start + byte(1+rng.IntN(10))
		ranges = append(ranges, kvclient.KeyRange{Start: []byte{start}, End: []byte{end}})
		start = end + byte(rng.IntN(3))
	}
	return ranges
}

// pairList is a kvclient.Iterator over pairs in memory.
type pairList []dag.Write

func scanMap(values map[string][]byte, ranges []kvclient.KeyRange, desc bool) *pairList {
	list := pairList(slices.DeleteFunc(newPatch(values, ranges), func(w dag.Write) bool { return w.Value == nil }))
	if desc {
		slices.Reverse(list)
	}
	return &list
}

func (l *pairList) Next() (key, val []byte, ok bool, err error) {
	if len(*l) == 0 {
		return nil, nil, false, nil
	}
	next := (*l)[0]
	*l = (*l)[1:]
	return next.Key, next.Value, true, nil
}

func (*pairList) Close() {}

func drain(t *testing.T, it kvclient.Iterator) (pairs []string) {
	defer it.Close()
	for {
		key, val, ok, err := it.Next()
		require.NoError(t, err)
		if !ok {
			return pairs
		}
		pairs = append(pairs, string(key)+"="+string(val))
	}
}
