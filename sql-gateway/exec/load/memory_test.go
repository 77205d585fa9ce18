package load

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor"
)

func scannerWithin(t *testing.T, text string, bytes int64) *loadScanner {
	format, err := loadFormatOf(nil, nil, 2)
	require.NoError(t, err)
	process := executor.NewMemory(0)
	process.SetCeiling(executor.Ceiling{Bytes: bytes})
	s := newLoadScanner(strings.NewReader(text), format)
	s.held.Account, s.fieldsMax = process.Query(0).Values(), 4
	return s
}

// A long record is charged before its buffer grows, and any number of fields takes the same memory.
func TestLongRecordsAreCharged(t *testing.T) {
	const size = 4 << 20
	for _, unit := range []string{"\t", "\\n\t"} {
		text := "first\t" + strings.Repeat(unit, size/len(unit)) + "last\n"
		s := scannerWithin(t, text, size)
		_, err := s.next()
		require.ErrorContains(t, err, "memory-limit")
		require.LessOrEqual(t, cap(s.buf), size/2)

		fields, err := scannerWithin(t, text, 2*recordCopies*size).next()
		require.NoError(t, err)
		require.Len(t, fields, 4)
		require.Equal(t, "first last", string(fields[0].text)+" "+string(fields[3].text))
	}
}

func TestPartsOfWideRowsHaveFewRecords(t *testing.T) {
	row := strings.Repeat("x", chunkBytes/10) + "\n"
	s, total := scannerWithin(t, strings.Repeat(row, 25), 1<<30), 0
	for err := error(nil); err == nil; {
		var text []byte
		var records int
		if text, records, err = s.cut(nil, 1000); err != nil {
			require.ErrorIs(t, err, io.EOF)
		}
		require.Len(t, text, records*len(row))
		require.LessOrEqual(t, records, 10)
		total += records
	}
	require.Equal(t, 25, total)
}
