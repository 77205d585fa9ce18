package objectstore

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBelow(t *testing.T) {
	all, err := Open(t.TempDir())
	require.NoError(t, err)
	require.Equal(t, all, Below(all, ""))
	part := Below(all, "full/1/")
	put(t, part, "a", []byte("1"))
	put(t, all, "b", nil)
	require.Equal(t, []string{"b", "full/1/a"}, names(t, all, ""))
	require.Equal(t, []string{"a"}, names(t, part, ""))
	require.Equal(t, "1", string(get(t, part, "a")))
	_, err = part.Get(t.Context(), "../../b")
	require.Error(t, err)
	require.NoError(t, part.Delete(t.Context(), "a"))
	require.Equal(t, []string{"b"}, names(t, all, ""))
}

// Objects of all sizes can be read with their key and with no other. Truncation, bit flips and missing blocks are detected.
func TestEncrypted(t *testing.T) {
	dir := t.TempDir()
	plain, err := Open(dir)
	require.NoError(t, err)
	key := bytes.Repeat([]byte{7}, KeyBytes)
	s, err := Encrypted(plain, key)
	require.NoError(t, err)
	other, err := Encrypted(plain, bytes.Repeat([]byte{8}, KeyBytes))
	require.NoError(t, err)
	read := func(s Store) error {
		r, err := s.Get(t.Context(), "o")
		if err != nil {
			return err
		}
		_, err = io.ReadAll(r)
		return errors.Join(err, r.Close())
	}
	for _, size := range []int{0, 1, blockBytes - 1, blockBytes, blockBytes + 1, 3 * blockBytes} {
		object := bytes.Repeat([]byte("secret!"), size/7+1)[:size]
		put(t, s, "o", object)
		require.True(t, bytes.Equal(object, get(t, s, "o")), size)
		require.ErrorIs(t, read(other), ErrKey)
		sealed := get(t, plain, "o")
		require.NotContains(t, string(sealed), "secret!secret!")
		for _, at := range []int{3, 30, len(sealed) - 1, len(sealed) / 2} {
			damaged := bytes.Clone(sealed)
			damaged[at] ^= 1
			require.NoError(t, os.WriteFile(filepath.Join(dir, "o"), damaged, fileMode))
			require.ErrorIs(t, read(s), ErrKey)
			require.NoError(t, os.WriteFile(filepath.Join(dir, "o"), sealed[:at], fileMode))
			require.ErrorIs(t, read(s), ErrKey)
		}
		if block := blockBytes + 16; size == 3*blockBytes { // whole blocks are missing
			head := len(sealed) - 3*block
			require.NoError(t, os.WriteFile(filepath.Join(dir, "o"), sealed[:head+2*block], fileMode))
			require.ErrorIs(t, read(s), ErrKey)
			require.NoError(t, os.WriteFile(filepath.Join(dir, "o"), append(bytes.Clone(sealed[:head]), sealed[head+block:]...), fileMode))
			require.ErrorIs(t, read(s), ErrKey)
		}
	}
	_, err = Encrypted(plain, key[1:])
	require.ErrorContains(t, err, "the key must be 32 bytes long, not 31")
}

// Rate limiting and pacing do not change the data, even for writes larger than one chunk.
func TestLimited(t *testing.T) {
	plain, err := Open(t.TempDir())
	require.NoError(t, err)
	s := Limited(plain, 1<<40)
	object := bytes.Repeat([]byte("0123456"), 100_000)
	put(t, s, "o", object)
	require.True(t, bytes.Equal(object, get(t, s, "o")))
	require.Equal(t, []string{"o"}, names(t, s, ""))

	pauses := 0
	paced := Paced(plain, func(ctx context.Context) error {
		pauses++
		return ctx.Err()
	})
	put(t, paced, "p", object)
	written := pauses
	require.GreaterOrEqual(t, written, len(object)/chunkBytes)
	require.True(t, bytes.Equal(object, get(t, paced, "p")))
	require.Greater(t, pauses, written)
}
