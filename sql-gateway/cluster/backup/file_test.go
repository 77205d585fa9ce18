package backup

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// writePairs writes a file of n pairs.
func writePairs(t testing.TB, n int) (File, []byte) {
	var out bytes.Buffer
	w, err := newWriter(&out, "000001.kv.zst")
	require.NoError(t, err)
	for i := range n {
		require.NoError(t, w.add(fmt.Appendf(nil, "key %04d", i), bytes.Repeat([]byte{byte(i)}, i%300)))
	}
	require.NoError(t, w.close())
	return w.file, out.Bytes()
}

func readPairs(r *reader) (n int, err error) {
	for {
		_, _, ok, err := r.next()
		if !ok || err != nil {
			return n, err
		}
		n++
	}
}

// Pairs round-trip through a data file. A truncated or corrupted file is rejected.
func TestReaderDetectsCorruption(t *testing.T) {
	file, whole := writePairs(t, 500)
	r, err := newReader(bytes.NewReader(whole), file)
	require.NoError(t, err)
	for i := range 500 {
		key, val, ok, err := r.next()
		require.NoError(t, err)
		require.True(t, ok)
		require.Equal(t, fmt.Sprintf("key %04d", i), string(key))
		require.Len(t, val, i%300)
	}
	_, _, ok, err := r.next()
	require.NoError(t, err)
	require.False(t, ok)
	require.NoError(t, r.close())

	refused := func(text []byte, file File) {
		r, err := newReader(bytes.NewReader(text), file)
		if err == nil {
			_, err = readPairs(r)
			require.ErrorIs(t, err, errDamaged)
			require.NoError(t, r.close())
		}
		require.Error(t, err)
	}
	refused(whole[:len(whole)/2], file)
	refused(nil, file)
	fewer := file
	fewer.Pairs--
	refused(whole, fewer)
	for i := 6; i < len(whole); i += 1 + len(whole)/50 { // skip the zstd frame header, where some changes are harmless
		damaged := bytes.Clone(whole)
		damaged[i] ^= 0x41
		refused(damaged, file)
	}
}

// On any input, the reader returns an error or exactly the expected number of pairs.
func FuzzReader(f *testing.F) {
	file, whole := writePairs(f, 20)
	f.Add(whole, file.Pairs, file.Bytes)
	f.Add([]byte{}, int64(0), int64(0))
	f.Fuzz(func(t *testing.T, text []byte, pairs, size int64) {
		r, err := newReader(bytes.NewReader(text), File{Name: "f", Pairs: pairs, Bytes: size})
		if err != nil {
			return
		}
		n, err := readPairs(r)
		if err == nil {
			require.EqualValues(t, pairs, n)
		}
		require.NoError(t, r.close())
	})
}

// A manifest round-trips. Read rejects a backup that has no manifest or has the format of a later release.
func TestReadValidatesManifest(t *testing.T) {
	dir := t.TempDir()
	location, err := objectstore.Open(dir)
	require.NoError(t, err)
	_, err = Read(t.Context(), location)
	require.ErrorContains(t, err, "has no finished backup")
	m := &Manifest{
		TS:        470655682011463682,
		Variables: map[string]string{"max_connections": "7"},
		Files:     []File{{Name: "1", Pairs: 2, Bytes: 3}},
	}
	require.NoError(t, m.write(t.Context(), location))
	got, err := Read(t.Context(), location)
	require.NoError(t, err)
	require.Equal(t, m, got)
	file := filepath.Join(dir, manifestName)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	later := bytes.Replace(text, []byte(`"format": 1`), []byte(`"format": 2`), 1)
	require.NoError(t, os.WriteFile(file, later, 0o600))
	_, err = Read(t.Context(), location)
	require.ErrorContains(t, err, "has format 2; this release reads formats up to 1")
}
