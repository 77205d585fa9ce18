package executor

import (
	"math"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// The words of collated strings are the prefixes of their keys, or lie beyond the limit if these do.
func TestCollatedPrefixesMatchCollator(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		ft := &tipb.FieldType{Tp: column.TypeVarchar, Collate: rapid.SampledFrom([]int32{-255, -45, -224, -278, -8}).Draw(t, "collation")}
		specs, err := newSortSpecs([]*tipb.ByItem{{Desc: rapid.Bool().Draw(t, "desc")}}, types(ft))
		require.NoError(t, err)
		form := rapid.SampledFrom([]string{`[aÁbяЁ ]{0,12}`, `[sßий\x{306}\x00的 ]{0,5}`}).Draw(t, "form")
		values, want := column.NewBuilder(ft, 0), make([]uint64, 30)
		for i, s := range rapid.SliceOfN(rapid.StringMatching(form), len(want), len(want)).Draw(t, "texts") {
			values.AppendBytes([]byte(s))
			if want[i] = value.KeyPrefix(specs[0].coll, []byte(s), 0, math.MaxUint64, new([]byte)); specs[0].desc {
				want[i] = ^want[i]
			}
		}
		for _, limit := range []uint64{allWords, want[0], want[1]} {
			got := make([]uint64, len(want))
			specs[0].putPrefixes(got, values.Array(), limit)
			for i := range got {
				require.True(t, got[i] == want[i] || min(got[i], want[i]) > limit, "row %d", i)
			}
		}
	})
}
