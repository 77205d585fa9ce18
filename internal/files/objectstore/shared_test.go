package objectstore

import (
	"bytes"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
)

// The URL of a shared location names its endpoint. It has the keys of the original URL if asked to, but never those of the
// environment.
func TestSharedURL(t *testing.T) {
	t.Setenv("AWS_ACCESS_KEY_ID", "ambient")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "ambient")
	t.Setenv("AWS_ENDPOINT_URL", "http://127.0.0.1:1")
	t.Setenv("AWS_REGION", "north")
	share := func(location string) *Shared {
		s, err := Open(location)
		require.NoError(t, err)
		return Share(Below(Limited(Below(s, "a/"), 1), "b/"))
	}
	const public = "endpoint=http%3A%2F%2F127.0.0.1%3A1&region=north"
	require.Equal(t, "s3://bucket/p/a/b/?"+public, share("s3://bucket/p").URL(true))
	keyed := share("s3://bucket?access_key=k&secret-access-key=x+y%20z&sse=AES256")
	require.Equal(t, "s3://bucket/a/b/?"+public+"&sse=AES256", keyed.URL(false))
	again, err := Open(keyed.URL(true))
	require.NoError(t, err)
	require.Equal(t, "x+y z", again.(*bucket).parameters["secret-access-key"])
	require.Equal(t, "/backups/a/b", share("/backups").URL(true))
}

// An object key reads and writes its object, and no other.
func TestObjectKeys(t *testing.T) {
	ctx, master := t.Context(), bytes.Repeat([]byte{7}, KeyBytes)
	plain, err := Open(t.TempDir())
	require.NoError(t, err)
	location, err := Encrypted(plain, master)
	require.NoError(t, err)
	read := func(s Store, name string) (string, error) {
		in, err := s.Get(ctx, name)
		require.NoError(t, err)
		defer in.Close()
		text, err := io.ReadAll(in)
		return string(text), err
	}
	write := func(w io.Writer) error { _, err := io.WriteString(w, "text"); return err }
	key, err := Share(location).NewKey()
	require.NoError(t, err)
	require.NotEqual(t, master, key.Key)
	single, err := WithObjectKey(plain, key)
	require.NoError(t, err)
	require.NoError(t, single.Put(ctx, "one", write))
	require.NoError(t, location.Put(ctx, "other", write))

	text, err := read(location, "one")
	require.NoError(t, err)
	require.Equal(t, "text", text)
	found, err := Share(location).KeyOf(ctx, "one")
	require.NoError(t, err)
	require.Equal(t, key, found)
	_, err = read(single, "other")
	require.ErrorIs(t, err, ErrKey)
}
