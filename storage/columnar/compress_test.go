package columnar

import (
	"bytes"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/compress"
)

// storedBlock returns the stored form of a column, and the size of its expanded form.
func storedBlock(k column.Kind, a arrow.Array) (stored []byte, size int) {
	var e encoder
	var c compressor
	block, place := e.encode(k, a)
	return c.compress(block, new(compress.TextModel), true), int(place.size)
}

// expandBlock reads a stored block as a scan does. It expands into memory that is not zero.
func expandBlock(stored []byte, size int, k column.Kind, rows int) (arrow.Array, error) {
	block := bytes.Repeat([]byte{0xa5}, size+compress.Slack)[:size]
	if err := verifyAndExpand(block, stored); err != nil {
		return nil, err
	}
	a, err := decode(block, k, rows, new(column.Buffer))
	if err != nil {
		return nil, err
	}
	return column.Plain(a, new(column.Buffer), nil), nil
}

// repeated returns rows of a in runs, which makes any column worth compressing.
func repeated(k column.Kind, a arrow.Array, rows, run int) arrow.Array {
	b, sel := column.NewBuilder(kindTypes[k], 0), make([]int32, rows)
	for i := range sel {
		sel[i] = int32(i / run % a.Len())
	}
	b.AppendRows(a, sel)
	return b.Array()
}

func TestCompressedBlocksRoundTrip(t *testing.T) {
	encodings := map[byte]bool{}
	rapid.Check(t, func(t *rapid.T) {
		rows, run := rapid.IntRange(1, column.BatchSize).Draw(t, "repeated rows"), rapid.IntRange(1, 20).Draw(t, "run")
		for k := range column.Bytes + 1 {
			drawn := drawColumn(t, k)
			for _, a := range []arrow.Array{drawn, repeated(k, drawn, rows, run), repeated(k, drawn, run, run)} {
				stored, size := storedBlock(k, a)
				require.True(t, len(stored)%8 == 0 && len(stored) <= size)
				got, err := expandBlock(stored, size, k, a.Len())
				require.NoError(t, err)
				require.True(t, array.Equal(a, got), "column of kind %s", k)
				encodings[stored[5]] = true
			}
		}
	})
	require.Len(t, encodings, 8, "each encoding with and without compression")
}

// NULLs cost their bitmap, and do not widen the other values.
func TestNullsAreCompressed(t *testing.T) {
	b := column.NewBuilder(kindTypes[column.Int64], 0)
	for i := range column.BatchSize {
		if i%3 == 0 {
			b.AppendNull()
		} else {
			b.AppendInt64(1_000_100 + int64(i*7919%4))
		}
	}
	stored, _ := storedBlock(column.Int64, b.Array())
	require.Less(t, len(stored), column.BatchSize*3/8+64)
}

// Whatever a block with a valid checksum contains, expanding and decoding it gives a column or an error.
func FuzzExpand(f *testing.F) {
	for i := range samples {
		s := &samples[i]
		b := column.NewBuilder(kindTypes[s.kind], 0)
		b.AppendNull()
		b.AppendRows(s.array(), column.Ascending(199))
		stored, _ := storedBlock(s.kind, b.Array())
		f.Add(stored)
	}
	f.Fuzz(func(t *testing.T, input []byte) {
		if len(input) < headerBytes {
			return
		}
		stored := append(make([]byte, 0, len(input)+8), input...)
		sumBlock(stored)
		h := readHeader(stored)
		h.encoding &^= flagCompressed
		a, err := expandBlock(stored, min(max(h.blockBytes(), headerBytes), 1<<20), h.kind, h.rows)
		if err != nil {
			require.ErrorIs(t, err, ErrDamaged)
			return
		}
		require.Equal(t, h.rows, a.Len())
		require.NotEmpty(t, a.String(), "reads all values")
	})
}

// readCountingFS counts the reads of the files that it opens.
type readCountingFS struct {
	vfs.FS
	reads int
}

type readCountingFile struct {
	vfs.File
	fs *readCountingFS
}

func (f *readCountingFS) Open(name string, o ...vfs.OpenOption) (vfs.File, error) {
	file, err := f.FS.Open(name, o...)
	return readCountingFile{file, f}, err
}

func (f readCountingFile) ReadAt(b []byte, offset int64) (int, error) {
	f.fs.reads++
	return f.File.ReadAt(b, offset)
}

func TestSequentialReadsAreCombined(t *testing.T) {
	fs := &readCountingFS{FS: vfs.NewMem()}
	f := newTable(t, 1000, Options{FS: fs, BlockRows: 100})
	f.loadAll(testColumns...)
	scan := tableScan(f.clock, "value")
	scan.NoFillCache = true
	p := f.plan(scan)
	defer p.Close()
	rows, buffers := f.expectedRows(scan), make([]Buffer, 1)
	read := func(blocks ...int) int {
		fs.reads = 0
		for _, n := range blocks {
			f.checkBlock(p.Spans[0].Blocks[n], scan.Columns, rows[100*n:][:100], buffers)
		}
		return fs.reads
	}
	require.Equal(t, 4, read(9, 5, 7, 3))
	require.Equal(t, 2, read(0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 4))
}
