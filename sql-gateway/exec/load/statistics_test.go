package load

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/statistics"
)

// The sample stays within its limits, and has as many runs from the first half of the records as from the second.
func TestRecordSampleIsBoundedAndUniform(t *testing.T) {
	const records, recordBytes = 8 * statistics.ScanRowsMax, 4
	for _, bytesMax := range []int{sampleBytesMax, recordBytes * statistics.ScanRowsMax / 2} {
		s := newRecordSample(bytesMax)
		var key [recordBytes]byte
		for i := range uint32(records) {
			binary.BigEndian.PutUint32(key[:], i)
			s.add(key[:], nil)
		}
		rows, early := 0, 0
		for _, r := range s.runs {
			require.Equal(t, runRows, r.Len())
			require.Less(t, r.priority, s.bound)
			if rows += r.Len(); binary.BigEndian.Uint32(r.Keys.At(0)) < records/2 {
				early += r.Len()
			}
		}
		most := min(statistics.ScanRowsMax, bytesMax/recordBytes)
		require.Equal(t, rows, s.rows)
		require.LessOrEqual(t, rows, most)
		require.GreaterOrEqual(t, rows, most-runRows)
		require.InEpsilon(t, rows/2, early, 0.25)
	}
}
