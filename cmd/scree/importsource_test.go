package main

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
)

// A pipe is copied to a file, so that the import can read it more than once.
func TestImportSourcesCopyPipes(t *testing.T) {
	path := filepath.Join(t.TempDir(), "pipe")
	require.NoError(t, syscall.Mkfifo(path, 0o600))
	written := make(chan error, 1)
	go func() { written <- os.WriteFile(path, []byte("n\n1\n"), 0o600) }()
	s, err := openSources(context.Background(), []string{path})
	require.NoError(t, err)
	require.NoError(t, <-written)
	for range 2 {
		in, err := s.files[0].Open()
		require.NoError(t, err)
		text, err := io.ReadAll(in)
		require.NoError(t, errors.Join(err, in.Close()))
		require.Equal(t, "n\n1\n", string(text))
	}
	require.NoError(t, s.close())
}

// A URL selects one object, or several with wildcards. close removes the copies. Error messages contain no credentials.
func TestImportSourcesFetchObjects(t *testing.T) {
	server := objectstoretest.Start(t)
	store, err := objectstore.Open(server.URL("data/year"))
	require.NoError(t, err)
	for name, text := range map[string]string{"a.csv": "n\n1\n", "b.csv": "n\n2\n", "c.txt": "no", "old/d.csv": "no"} {
		require.NoError(t, store.Put(context.Background(), name, func(w io.Writer) error {
			_, err := io.WriteString(w, text)
			return err
		}))
	}
	for name, want := range map[string][]string{
		"data/year/b.csv": {"s3://data/year/b.csv", "n\n2\n"},
		"data/year/*.csv": {"s3://data/year/a.csv", "n\n1\n", "s3://data/year/b.csv", "n\n2\n"},
	} {
		s, err := openSources(context.Background(), []string{server.URL(name)})
		require.NoError(t, err)
		var got []string
		for _, f := range s.files {
			in, err := f.Open()
			require.NoError(t, err)
			text, err := io.ReadAll(in)
			require.NoError(t, err)
			require.NoError(t, in.Close())
			got = append(got, f.Name, string(text))
		}
		require.Equal(t, want, got)
		require.NoError(t, s.close())
		_, err = os.Stat(s.dir)
		require.ErrorIs(t, err, fs.ErrNotExist)
	}
	_, err = openSources(context.Background(), []string{server.URL("data/year/x.csv")})
	require.ErrorIs(t, err, fs.ErrNotExist)
	require.ErrorContains(t, err, "s3://data/year/x.csv")
	require.NotContains(t, err.Error(), objectstoretest.AccessKey)
	_, err = openSources(context.Background(), []string{server.URL("data/")})
	require.ErrorContains(t, err, "names no object")
}
