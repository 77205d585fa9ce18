package objectstore

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
)

func put(t *testing.T, s Store, name string, object []byte) {
	require.NoError(t, s.Put(t.Context(), name, func(w io.Writer) error {
		_, err := w.Write(object)
		return err
	}))
}

func get(t *testing.T, s Store, name string) []byte {
	r, err := s.Get(t.Context(), name)
	require.NoError(t, err)
	all, err := io.ReadAll(r)
	require.NoError(t, errors.Join(err, r.Close()))
	return all
}

func names(t *testing.T, s Store, prefix string) (all []string) {
	for o, err := range s.List(t.Context(), prefix) {
		require.NoError(t, err)
		all = append(all, o.Name)
	}
	return all
}

// A directory and a bucket behave alike: objects appear atomically and are listed in order, and a store sees only the objects at
// its location.
func TestDirAndBucketBehaveAlike(t *testing.T) {
	server := objectstoretest.Start(t)
	for _, place := range []string{t.TempDir(), server.URL("bucket/some/where")} {
		s, err := Open(place)
		require.NoError(t, err)
		other, err := Open(Join(place, "b"))
		require.NoError(t, err)
		require.Empty(t, names(t, s, ""))

		for _, name := range []string{"b/2", "b/10", "a", "b-1", "x y+z%20", "c/d/e"} {
			put(t, s, name, []byte("object "+name))
			require.Equal(t, "object "+name, string(get(t, s, name)))
		}
		require.Equal(t, []string{"a", "b-1", "b/10", "b/2", "c/d/e", "x y+z%20"}, names(t, s, ""))
		require.Equal(t, []string{"b/10", "b/2"}, names(t, s, "b/"))
		require.Equal(t, []string{"c/d/e"}, names(t, s, "c/d"))
		require.Equal(t, []string{"10", "2"}, names(t, other, ""))

		broken := errors.New("broken")
		require.ErrorIs(t, s.Put(t.Context(), "a", func(w io.Writer) error {
			_, err := w.Write([]byte("half"))
			return errors.Join(err, broken)
		}), broken)
		require.Equal(t, "object a", string(get(t, s, "a")))

		require.NoError(t, s.Delete(t.Context(), "c/d/e"))
		require.NoError(t, s.Delete(t.Context(), "c/d/e"))
		_, err = s.Get(t.Context(), "c/d/e")
		require.ErrorIs(t, err, fs.ErrNotExist)
		require.NotContains(t, names(t, s, ""), "c/d/e")
		for _, name := range []string{"../a", "/a", "", "."} {
			_, err = s.Get(t.Context(), name)
			require.ErrorIs(t, err, fs.ErrInvalid, name)
		}
		for i := range 25 { // more than one page of an S3 listing
			put(t, s, "many/"+string(rune('a'+i)), nil)
		}
		require.Len(t, names(t, s, "many/"), 25)
		require.Empty(t, get(t, s, "many/a"))
	}
}

// Objects larger than one part use a multipart upload, and downloads resume after a broken connection. A failed upload leaves
// nothing behind.
func TestLargeObjects(t *testing.T) {
	server := objectstoretest.Start(t)
	s, err := Open(server.URL("bucket"))
	require.NoError(t, err)
	object := bytes.Repeat([]byte("0123456789abcde\n"), partBytes/16+1000)
	put(t, s, "large", object)
	server.BreakDownloads(partBytes / 3)
	require.True(t, bytes.Equal(object, get(t, s, "large")))

	broken := errors.New("broken")
	require.ErrorIs(t, s.Put(t.Context(), "none", func(w io.Writer) error {
		_, err := w.Write(object)
		return errors.Join(err, broken)
	}), broken)
	require.Equal(t, []string{"bucket/large"}, server.Objects())
	require.Zero(t, server.Uploads())

	ctx, cancel := context.WithCancelCause(t.Context())
	require.ErrorIs(t, s.Put(ctx, "none", func(w io.Writer) error {
		cancel(broken)
		_, err := w.Write(object)
		return err
	}), context.Canceled)
	require.Equal(t, []string{"bucket/large"}, server.Objects())
}

// Credentials come from the URL, the environment or the shared file. Missing or wrong credentials produce a permission error.
func TestCredentials(t *testing.T) {
	server := objectstoretest.Start(t)
	server.Isolate(t)
	home := os.Getenv("HOME")
	place := "s3://bucket?endpoint=" + server.Endpoint()
	read := func(place string) error {
		s, err := Open(place)
		require.NoError(t, err)
		for _, err := range s.List(t.Context(), "") {
			return err
		}
		return nil
	}
	require.ErrorContains(t, read(place), "no credentials were found: set AWS_ACCESS_KEY_ID")
	require.ErrorIs(t, read(place), fs.ErrPermission)
	require.ErrorIs(t, read(place+"&access-key=other&secret-access-key=x"), fs.ErrPermission)

	file := filepath.Join(home, ".aws", "credentials")
	require.NoError(t, os.Mkdir(filepath.Dir(file), 0o700))
	require.NoError(t, os.WriteFile(file,
		[]byte("[backup]\naws_access_key_id = "+objectstoretest.AccessKey+"\naws_secret_access_key = x\n"), 0o600))
	require.ErrorIs(t, read(place), fs.ErrPermission)
	t.Setenv("AWS_PROFILE", "backup")
	require.NoError(t, read(place))

	t.Setenv("AWS_PROFILE", "")
	t.Setenv("AWS_ACCESS_KEY_ID", objectstoretest.AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", "x")
	require.NoError(t, read(place))
	require.NoError(t, read("s3://bucket"))
}

// Open rejects an invalid URL before it sends any request, and the error does not reveal secrets.
func TestOpenRejectsInvalidURLs(t *testing.T) {
	objectstoretest.Start(t).Isolate(t)
	for place, want := range map[string]string{
		"":                                   "the storage location is empty",
		"gs://bucket":                        "unknown storage gs://: want a directory or s3://BUCKET/PREFIX",
		"file://backups":                     "want file:///DIRECTORY",
		"s3://":                              "without a bucket",
		"s3://b?access-key=k":                "need both access-key and secret-access-key",
		"s3://b?colour=red":                  `unknown parameter "colour"`,
		"s3://b?region=a&region=b":           "duplicate storage parameter region",
		"s3://b?secret-access-key=hidden%zz": "invalid parameters",
		"s3://b?sse=ROT13":                   "want AES256",
		"s3://b?endpoint=ftp://x":            "want a URL such as https://s3.example.com",
		"s3://b?force-path-style=maybe":      "want true or false",
		"s3://b?access-key=k&secret-access-key=hidden&endpoint=http://": "endpoint",
	} {
		_, err := Open(place)
		require.ErrorContains(t, err, want, place)
		require.NotContains(t, err.Error(), "hidden")
	}
	s, err := Open("s3://b/dir?access_key=k&secret_access_key=hidden")
	require.NoError(t, err)
	require.Equal(t, "s3://b/dir/", s.String())
}

func TestSplit(t *testing.T) {
	for object, want := range map[string][2]string{
		"/data/x.csv":             {"/data/", "x.csv"},
		"x.csv":                   {"", "x.csv"},
		"s3://b/d/x.csv?region=r": {"s3://b/d/?region=r", "x.csv"},
		"s3://b/x.csv":            {"s3://b/", "x.csv"},
	} {
		place, name := Split(object)
		require.Equal(t, want, [2]string{place, name}, object)
	}
	require.Equal(t, "s3://b/d/x?region=r", Join("s3://b/d?region=r", "x"))
	require.Equal(t, "/d/x/y", Join("/d", "x/y"))
	require.False(t, strings.Contains(Join("s3://b/d/", "x"), "//x"))
}
