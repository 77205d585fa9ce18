package columnar

import (
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// prefetchingFS counts the bytes that are prefetched, and those that are read without having been.
type prefetchingFS struct {
	vfs.FS
	prefetched   map[fileByte]bool
	unprefetched int
}

type fileByte struct {
	name   string
	offset int64
}

type prefetchingFile struct {
	vfs.File
	fs   *prefetchingFS
	name string
}

func (f *prefetchingFS) Open(name string, o ...vfs.OpenOption) (vfs.File, error) {
	file, err := f.FS.Open(name, o...)
	return prefetchingFile{file, f, name}, err
}

func (f prefetchingFile) Prefetch(offset, length int64) error {
	for i := range length {
		f.fs.prefetched[fileByte{f.name, offset + i}] = true
	}
	return nil
}

func (f prefetchingFile) ReadAt(b []byte, offset int64) (int, error) {
	if !f.fs.prefetched[fileByte{f.name, offset}] {
		f.fs.unprefetched++
	}
	return f.File.ReadAt(b, offset)
}

// A scan finds its blocks prefetched, across segments. One that stops early or skips most blocks prefetches few.
func TestReadAhead(t *testing.T) {
	const blocks, blockRows = 400, 5
	fs := &prefetchingFS{FS: vfs.NewMem()}
	f := newTable(t, blocks*blockRows, Options{FS: fs, BlockRows: blockRows, SegmentBlocks: 10})
	f.loadAll(testColumns...)
	scan := tableScan(f.clock, "value")
	scan.NoFillCache = true
	prefetchedBy := func(end, step int) int {
		p := f.plan(scan)
		defer p.Close()
		var all []*Block
		for _, span := range p.Spans {
			all = append(all, span.Blocks...)
		}
		ReadAhead(all)
		fs.prefetched, fs.unprefetched = map[fileByte]bool{}, 0
		var buf Buffer
		for i := 0; i < end; i += step {
			_, err := all[i].Column(0, &buf)
			require.NoError(t, err)
		}
		return len(fs.prefetched)
	}
	whole := prefetchedBy(blocks, 1)
	require.Zero(t, fs.unprefetched)
	require.Less(t, prefetchedBy(2, 1), whole/10)
	require.Less(t, prefetchedBy(blocks, 10), whole/10)
}
