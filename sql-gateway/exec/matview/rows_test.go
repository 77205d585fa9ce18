package matview

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/storage/kvclient"
)

// Every version of some rows equals a map that has had the same writes, also after later versions were derived from it.
func TestRowsMatchModel(t *testing.T) {
	key := rapid.StringMatching("[a-d]{1,2}")
	val := rapid.SampledFrom([][]byte{nil, []byte("1"), []byte("22")})
	rapid.Check(t, func(t *rapid.T) {
		versions, models := []*Rows{{}}, []map[string][]byte{{}}
		for i, writes := range rapid.SliceOfN(rapid.MapOf(key, val), 1, 5).Draw(t, "patches") {
			model := maps.Clone(models[i])
			maps.Copy(model, writes)
			maps.DeleteFunc(model, func(_ string, v []byte) bool { return v == nil })
			versions, models = append(versions, versions[i].patched(uint64(i+1), writes)), append(models, model)
		}
		bounds := slices.Sorted(slices.Values(rapid.SliceOfN(key, 4, 4).Draw(t, "bounds")))
		for i, rows := range versions {
			checkRows(t, rows, models[i], bounds)
		}
	})
}

// checkRows compares rows with their model, as a whole and in the ranges from bounds[0] to bounds[1], and bounds[2] to bounds[3].
func checkRows(t *rapid.T, rows *Rows, model map[string][]byte, bounds []string) {
	keys, size := [][]byte{[]byte("absent")}, 0
	var want []string
	for _, k := range slices.Sorted(maps.Keys(model)) {
		keys, size = append(keys, []byte(k)), size+len(k)+len(model[k])+pairBytes
		if bounds[0] <= k && k < bounds[1] || bounds[2] <= k && k < bounds[3] {
			want = append(want, k+string(model[k]))
		}
	}
	found, err := rows.BatchGet(t.Context(), keys)
	require.NoError(t, err)
	require.Equal(t, model, found)
	require.Equal(t, size, rows.size())
	ranges := []kvclient.KeyRange{
		{Start: []byte(bounds[0]), End: []byte(bounds[1])},
		{Start: []byte(bounds[2]), End: []byte(bounds[3])},
	}
	for _, desc := range []bool{false, true} {
		var got []string
		for it := rows.Scan(ranges, desc); ; {
			k, v, ok, err := it.Next()
			if require.NoError(t, err); !ok {
				break
			}
			got = append(got, string(k)+string(v))
		}
		require.Equal(t, want, got)
		slices.Reverse(want)
	}
}
