package executor

import (
	"errors"
	"io"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/spill"
)

// appendAll makes a finished result of batches.
func appendAll(b *RowBuffer, batches []Batch) error {
	for _, in := range batches {
		if err := b.Append(in); err != nil {
			return err
		}
	}
	return b.Finish()
}

func formatAll(batches []Batch) (rows []string) {
	for _, b := range batches {
		for i := range b.Len() {
			rows = append(rows, formatRow(b, b.Row(i), spillFields))
		}
	}
	return rows
}

// TestRowBuffer: rows come back in their order, from memory and from a file, and nothing is left behind, also when a reader stops
// half-way.
func TestRowBuffer(t *testing.T) {
	if testing.Short() {
		t.Skip("large input")
	}
	for name, rows := range map[string]int{"empty": 0, "in memory": 300, "in a file": 80_000} {
		for _, stopAfter := range []int{0, 1, 1 << 30} {
			fs, memory := &spill.MemFS{}, NewMemory(0)
			b := NewRowBuffer(spillFields, memory, spill.NewDir(fs, "/spill", 0))
			in := randomTable(1, rows, 50)
			for i := range in { // only every third row counts
				for r := int32(0); r < int32(in[i].Rows); r += 3 {
					in[i].Sel = append(in[i].Sel, r)
				}
			}
			require.NoError(t, appendAll(b, in))
			require.Equal(t, rows > 300, fs.Len() > 0, name)
			require.LessOrEqual(t, memory.Used(), int64(bufferMemory))
			var out []Batch
			for range stopAfter {
				next, err := b.Next()
				if errors.Is(err, io.EOF) {
					break
				}
				require.NoError(t, err)
				out = append(out, next)
			}
			if stopAfter > 1 {
				require.Equal(t, formatAll(in), formatAll(out), name)
			}
			require.NoError(t, b.Close())
			require.NoError(t, b.Close())
			require.Zero(t, fs.Len())
			require.Zero(t, memory.Used())
		}
	}
}

// TestRowBufferFullDisk: rows that have no place anywhere are an error before anyone reads.
func TestRowBufferFullDisk(t *testing.T) {
	full := errors.New("no space left on device")
	fs, memory := &spill.MemFS{WriteErr: func(total int) error {
		if total > 100_000 {
			return full
		}
		return nil
	}}, NewMemory(0)
	b := NewRowBuffer(spillFields, memory, spill.NewDir(fs, "/spill", 0))
	require.ErrorIs(t, appendAll(b, randomTable(1, 40_000, 50)), full)
	require.NoError(t, b.Close())
	require.Zero(t, fs.Len())
	require.Zero(t, memory.Used())

	b = NewRowBuffer(spillFields, NewMemory(100_000), nil)
	var quota *value.Error
	require.ErrorAs(t, appendAll(b, randomTable(1, 40_000, 50)), &quota)
	require.EqualValues(t, value.CodeMemoryQuota, quota.Code)
	require.NoError(t, b.Close())
}
