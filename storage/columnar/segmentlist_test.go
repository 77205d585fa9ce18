package columnar

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
)

func TestSegmentsSurviveRestartAndCrash(t *testing.T) {
	for name, reopen := range map[string]func(f *fixture){
		"restart": (*fixture).restart,
		"crash": func(f *fixture) {
			f.s.Save()
			require.NoError(t, f.crash(vfs.CrashCloneCfg{}).Close())
		},
	} {
		f := newTable(t, 20, Options{BlockRows: 5})
		f.loadAll("value")
		f.loadAll("key")
		f.put(6, 7, "second")
		before := f.s.Stats().DiskBytes
		reopen(f)
		require.Equal(t, before, f.s.Stats().DiskBytes, name)
		require.Equal(t, "r", f.shape("value"), name)
		f.loadAll("value")
		require.Equal(t, "BPBB", f.shape("key", "value"), name)
		require.Equal(t, [2]uint64{1, 0}, [2]uint64{f.s.Stats().Attached, f.s.Stats().Built}, name)
		require.NoError(t, f.merge(tableStart, tableEnd, f.clock))
		require.Len(t, f.files(), 3, "%s: a new file gets an unused name", name)
	}
}

func readFile(t require.TestingT, fs vfs.FS, path string) []byte {
	file, err := fs.Open(path)
	require.NoError(t, err)
	raw, err := io.ReadAll(file)
	require.NoError(t, err)
	require.NoError(t, file.Close())
	return raw
}

func writeFile(t require.TestingT, fs vfs.FS, path string, raw []byte) {
	file, err := fs.Create(path, vfs.WriteCategoryUnspecified)
	require.NoError(t, err)
	_, err = file.Write(append([]byte{}, raw...))
	require.NoError(t, err)
	require.NoError(t, file.Close())
}

// withHeader returns a list or a footer with a valid checksum.
func withHeader(format uint32, body []byte) []byte {
	raw := append(binary.LittleEndian.AppendUint32(make([]byte, 4), format), body...)
	binary.LittleEndian.PutUint32(raw, crc32.Checksum(raw[4:], castagnoli))
	return raw
}

func TestOpenDropsUnusableSegments(t *testing.T) {
	const list = testDir + "/" + listName
	for name, spoil := range map[string]func(f *fixture, file *segmentFile){
		"damaged list": func(f *fixture, _ *segmentFile) { f.damage(list, 20) },
		"missing list": func(f *fixture, _ *segmentFile) { require.NoError(t, f.opts.FS.Remove(list)) },
		"previous format": func(f *fixture, _ *segmentFile) {
			writeFile(t, f.opts.FS, list, withHeader(fileFormat-1, readFile(t, f.opts.FS, list)[metaHeaderSize:]))
		},
		"later format": func(f *fixture, _ *segmentFile) {
			writeFile(t, f.opts.FS, list, withHeader(fileFormat+1, readFile(t, f.opts.FS, list)[metaHeaderSize:]))
		},
		"Discard":        func(f *fixture, _ *segmentFile) { f.opts.Discard = true },
		"missing file":   func(f *fixture, file *segmentFile) { require.NoError(t, f.opts.FS.Remove(file.name)) },
		"damaged footer": func(f *fixture, file *segmentFile) { f.damage(file.name, file.bytes-1) },
		"truncated file": func(f *fixture, file *segmentFile) {
			writeFile(t, f.opts.FS, file.name, readFile(t, f.opts.FS, file.name)[:file.bytes-1])
		},
	} {
		f := newTable(t, 20, Options{BlockRows: 5})
		f.loadAll("value")
		f.loadAll("key")
		file := f.s.segments[0].files[1]
		f.close()
		writeFile(t, f.opts.FS, testDir+"/other", nil)
		writeFile(t, f.opts.FS, testDir+"/unlisted"+fileSuffix, nil)
		spoil(f, file)
		f.open()
		require.Empty(t, f.s.Segments(nil, nil), name)
		require.Equal(t, []string{"other"}, f.files(), name)
		f.loadAll("value")
		require.Equal(t, "BBBB", f.shape("value"), name)
	}
}

// Whatever a list and a footer with valid checksums contain, Open succeeds, and the segments that it accepts can be read or are
// reported as damaged.
func FuzzOpen(f *testing.F) {
	table := newTable(f, 20, Options{BlockRows: 5})
	table.loadAll(testColumns...)
	file := table.s.segments[0].files[0]
	table.close()
	content := readFile(f, table.opts.FS, file.name)
	f.Add(readFile(f, table.opts.FS, testDir+"/"+listName)[metaHeaderSize:], content[file.footer+metaHeaderSize:])
	f.Fuzz(func(t *testing.T, list, footer []byte) {
		memory := vfs.NewMem()
		require.NoError(t, memory.MkdirAll(testDir, 0o755))
		writeFile(t, memory, testDir+"/"+listName, withHeader(fileFormat, list))
		writeFile(t, memory, file.name, append(content[:file.footer:file.footer], withHeader(fileFormat, footer)...))
		s, err := Open(Options{FS: memory, Dir: testDir, NewDecoder: newTestDecoder})
		require.NoError(t, err)
		require.Len(t, s.Segments(nil, nil), len(s.segments))
		for _, g := range s.segments {
			for block := range g.blocks.Blocks {
				readStoredBlock(t, s, g, block)
			}
		}
		require.NoError(t, s.Close())
	})
}

func readStoredBlock(t *testing.T, s *Store, g *segment, block int) {
	if _, err := g.position(s.cache, block, intKey(7)); err != nil {
		require.ErrorIs(t, err, ErrDamaged)
	}
	for _, c := range g.columns {
		c.blocks[block].zone.public(c.kind)
		raw, err := c.load(s.cache, block, true, nil)
		if err == nil {
			_, err = c.decode(raw, c.kind, g.blocks.Blocks[block].Rows, new(column.Buffer))
		}
		if err != nil {
			require.ErrorIs(t, err, ErrDamaged)
		}
	}
}
