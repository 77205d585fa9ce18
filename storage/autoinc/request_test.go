package autoinc

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The protocol itself is tested in tests/sim.

// Any message is refused or decoded without loss, and no request lowers a counter or takes it beyond Limit.
func FuzzRequests(f *testing.F) {
	f.Add(encodeRequests([]Request{{Table: 100, Least: 7, Count: 2}, {Least: 1 << 63}, {Least: 1, Count: 1<<64 - 1}}), uint64(5))
	f.Add([]byte{1}, uint64(Limit))
	f.Fuzz(func(t *testing.T, message []byte, next uint64) {
		requests, err := decodeRequests(message)
		if len(message)%requestBytes != 0 {
			require.Error(t, err)
			return
		}
		require.Equal(t, string(message), string(encodeRequests(requests)))
		next = min(next, Limit)
		for _, r := range requests {
			first, after, ok := r.apply(next)
			require.True(t, next <= after && after <= Limit)
			require.True(t, !ok || first >= next && after-first == r.Count)
		}
	})
}

// Spare values follow the demand up to SpareMax. Only a series of large requests gets more, and never in a narrow column.
func TestSpareValuesFollowDemand(t *testing.T) {
	for _, test := range []struct {
		steps          []uint64
		spareMax, want uint64
	}{
		{nil, BulkSpareMax, 0},
		{[]uint64{3, 4}, BulkSpareMax, 7},
		{[]uint64{1_000_000}, BulkSpareMax, SpareMax},
		{[]uint64{1024, 1024}, BulkSpareMax, 2048},
		{[]uint64{50_000, 50_000}, BulkSpareMax, BulkSpareMax},
		{[]uint64{1024, 1024, 1}, BulkSpareMax, SpareMax},
		{[]uint64{1024, 1024}, 8, 8},
	} {
		c := &counter{spareMax: test.spareMax}
		for _, n := range test.steps {
			c.end += n
			_, err := c.serve(Request{Count: n})
			require.NoError(t, err)
		}
		require.Equal(t, test.want, c.endAfter(c.next, c.spareLimit())-c.next, test)
	}
}
