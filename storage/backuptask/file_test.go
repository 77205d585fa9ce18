package backuptask

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// writePairs writes a file of n pairs.
func writePairs(t testing.TB, n int) (File, []byte) {
	var out bytes.Buffer
	w, err := NewWriter(&out, "000001.kv.zst")
	require.NoError(t, err)
	for i := range n {
		require.NoError(t, w.Add(fmt.Appendf(nil, "key %04d", i), bytes.Repeat([]byte{byte(i)}, i%300)))
	}
	require.NoError(t, w.Flush())
	return w.File, out.Bytes()
}

func readPairs(r *Reader) (n int, err error) {
	for {
		_, _, ok, err := r.Next()
		if !ok || err != nil {
			return n, err
		}
		n++
	}
}

// Pairs round-trip through a data file. A truncated or corrupted file is rejected.
func TestReaderDetectsCorruption(t *testing.T) {
	file, whole := writePairs(t, 500)
	r, err := NewReader(asFile(whole), file)
	require.NoError(t, err)
	for i := range 500 {
		key, val, ok, err := r.Next()
		require.NoError(t, err)
		require.True(t, ok)
		require.Equal(t, fmt.Sprintf("key %04d", i), string(key))
		require.Len(t, val, i%300)
	}
	_, _, ok, err := r.Next()
	require.NoError(t, err)
	require.False(t, ok)
	require.NoError(t, r.Close())

	refused := func(text []byte, file File) {
		r, err := NewReader(asFile(text), file)
		if err == nil {
			_, err = readPairs(r)
			require.ErrorIs(t, err, ErrDamaged)
			require.NoError(t, r.Close())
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
		r, err := NewReader(asFile(text), File{Name: "f", Pairs: pairs, Bytes: size})
		if err != nil {
			return
		}
		n, err := readPairs(r)
		if err == nil {
			require.EqualValues(t, pairs, n)
		}
		require.NoError(t, r.Close())
	})
}

func asFile(data []byte) io.ReadCloser { return io.NopCloser(bytes.NewReader(data)) }

// Pairs may span frames. Digits, which only entropy coding can shrink, are still compressed, and a lost last frame is detected.
func TestLargeFile(t *testing.T) {
	var out bytes.Buffer
	w, err := NewWriter(&out, "f")
	require.NoError(t, err)
	random := rand.New(rand.NewPCG(1, 2))
	var values [][]byte
	for i := range 20000 {
		var val []byte
		for len(val) < 200 || i == 100 && len(val) < 2*frameBytes {
			val = fmt.Appendf(val, "%d-%d-%d, number ", random.Uint64(), random.Uint64(), random.Uint64())
		}
		values = append(values, val)
		require.NoError(t, w.Add(fmt.Appendf(nil, "key %05d", i), val))
	}
	wholeFrames := out.Len()
	require.NoError(t, w.Flush())
	require.Less(t, int64(out.Len()), w.File.Bytes*55/100)

	r, err := NewReader(asFile(out.Bytes()), w.File)
	require.NoError(t, err)
	for _, want := range values {
		_, val, _, err := r.Next()
		require.NoError(t, err)
		require.True(t, bytes.Equal(want, val))
	}
	n, err := readPairs(r)
	require.NoError(t, err)
	require.Zero(t, n)

	r, err = NewReader(asFile(out.Bytes()[:wholeFrames]), w.File)
	require.NoError(t, err)
	_, err = readPairs(r)
	require.ErrorIs(t, err, ErrDamaged)
}

// A valid file of the same size does not pass for the one in the manifest.
func TestExchangedFile(t *testing.T) {
	var files [2]File
	var out bytes.Buffer
	for i := range files {
		out.Reset()
		w, err := NewWriter(&out, "f")
		require.NoError(t, err)
		require.NoError(t, w.Add([]byte("key"), []byte{byte(i)}))
		require.NoError(t, w.Flush())
		files[i] = w.File
	}
	for i, want := range []error{ErrDamaged, nil} {
		r, err := NewReader(asFile(out.Bytes()), files[i])
		require.NoError(t, err)
		_, err = readPairs(r)
		require.ErrorIs(t, err, want)
		require.NoError(t, r.Close())
	}
}
