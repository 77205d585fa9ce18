package kvclient

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/kvbatch"
)

func TestPairsInRegion(t *testing.T) {
	var pairs kvbatch.Pairs
	for _, k := range []string{"a", "b", "c", "d"} {
		pairs.Append([]byte(k), []byte("value of "+k))
	}
	for end, want := range map[string]string{"": "bcd", "z": "bcd", "d": "bc", "cc": "bc", "c": "b"} {
		part, to := pairsInRegion(&Region{Range: KeyRange{End: []byte(end)}}, &pairs, 1)
		got := ""
		for i := range part.Len() {
			got += string(part.Keys.At(i))
			require.Equal(t, "value of "+string(part.Keys.At(i)), string(part.Values.At(i)))
		}
		require.Equal(t, want, got, "end %q", end)
		require.Equal(t, 1+len(want), to)
	}
}

// Batches finish in any order. Progress ends before the first that has not.
func TestIngestionWritten(t *testing.T) {
	a, b, c := &sentBatch{last: []byte("a")}, &sentBatch{last: []byte("b")}, &sentBatch{last: []byte("c")}
	in := Ingestion{sent: []*sentBatch{a, b, c}}
	c.done.Store(true)
	require.Nil(t, in.Written())
	a.done.Store(true)
	require.Equal(t, "a", string(in.Written()))
	b.done.Store(true)
	require.Equal(t, "c", string(in.Written()))
	require.Equal(t, "c", string(in.Written()))
}
