package objectstore

import (
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
)

// place is a directory or a bucket that has outputs.
type place struct {
	*testing.T
	store Store
	open  func(name string, o OutputOptions) (Output, error)
	// leftovers returns the number of staging directories or unfinished uploads.
	leftovers func() int
}

func bucketPlace(t *testing.T) (*objectstoretest.Server, place) {
	server, b := startBucket(t)
	return server, place{t, b, func(name string, o OutputOptions) (Output, error) {
		out, err := Policy{}.OpenOutput(t.Context(), server.URL("bucket/dir/"+name), o)
		if err == nil {
			out.(*bucketOutput).b.backoff = b.backoff
		}
		return out, err
	}, server.Uploads}
}

func eachPlace(t *testing.T, test func(place)) {
	t.Run("directory", func(t *testing.T) {
		root := t.TempDir()
		test(place{t, &dir{root}, func(name string, o OutputOptions) (Output, error) { return OpenDirOutput(root, name, o) }, func() int {
			found, err := filepath.Glob(root + "/.export-*")
			require.NoError(t, err)
			return len(found)
		}})
	})
	t.Run("S3", func(t *testing.T) {
		_, p := bucketPlace(t)
		test(p)
	})
}

// stage opens an output and writes text to a file in each of dirs, or to a single one.
func (p place) stage(name string, overwrite bool, text string, dirs ...string) Output {
	out, err := p.open(name, OutputOptions{Divided: dirs != nil, Suffix: ".csv", Overwrite: overwrite})
	require.NoError(p, err)
	if dirs == nil {
		dirs = []string{""}
	}
	for _, dir := range dirs {
		f, err := out.Create(p.Context(), dir)
		require.NoError(p, err)
		_, err = io.WriteString(f, text)
		require.NoError(p, err)
		require.NoError(p, f.Close())
	}
	return out
}

func (p place) publish(out Output) error {
	err := out.Publish(p.Context())
	require.NoError(p, out.Close(p.Context()))
	return err
}

// contents lists the directory and the text of each visible file.
func (p place) contents() []string {
	found := make(map[string]bool)
	for o, err := range p.store.List(p.Context(), "") {
		require.NoError(p, err)
		in, err := p.store.Get(p.Context(), o.Name)
		require.NoError(p, err)
		text, err := io.ReadAll(in)
		require.NoError(p, err)
		require.NoError(p, in.Close())
		entry := path.Dir(o.Name) + ":" + string(text)
		require.False(p, found[entry])
		found[entry] = true
	}
	return slices.Sorted(maps.Keys(found))
}

// Of two exports to one target, the first to publish wins. Until then nothing is visible, and only Overwrite replaces it.
func TestOutputIsExclusive(t *testing.T) {
	for name, dirs := range map[string][]string{"file": nil, "divided": {"k=1", "k=2"}} {
		t.Run(name, func(t *testing.T) {
			eachPlace(t, func(p place) {
				want := func(text string) []string {
					if dirs == nil {
						return []string{"a:" + text}
					}
					return []string{"a/b/k=1:" + text, "a/b/k=2:" + text}
				}
				first, second := p.stage("a/b", false, "first", dirs...), p.stage("a/b", false, "second", dirs...)
				require.Empty(p, p.contents())
				require.NoError(p, p.publish(second))
				require.ErrorIs(p, p.publish(first), fs.ErrExist)
				_, err := p.open("a/b", OutputOptions{Divided: dirs != nil})
				require.ErrorIs(p, err, fs.ErrExist)

				require.NoError(p, p.stage("a/b", true, "abandoned", dirs...).Close(p.Context()))
				third := p.stage("a/b", true, "third", dirs...)
				require.Equal(p, want("second"), p.contents())
				require.NoError(p, p.publish(third))
				require.Equal(p, want("third"), p.contents())
				require.Zero(p, p.leftovers())
			})
		})
	}
}

// Overwrite removes all partitions of an earlier export, and never a directory that has other files, such as a backup.
func TestOutputReplacesOnlyExports(t *testing.T) {
	eachPlace(t, func(p place) {
		require.NoError(p, p.publish(p.stage("a", false, "old", "k=1", "k=2")))
		require.NoError(p, p.publish(p.stage("a", true, "new", "k=3")))
		late := p.stage("a", true, "late", "k=4")
		require.NoError(p, p.store.Put(p.Context(), "a/backup.json", func(io.Writer) error { return nil }))
		require.ErrorContains(p, p.publish(late), "files that no export has written")
		require.Equal(p, []string{"a/k=3:new", "a:"}, p.contents())
	})
}

func TestOutputStaysInItsDirectory(t *testing.T) {
	root, outside := t.TempDir(), t.TempDir()
	require.NoError(t, os.Symlink(outside, root+"/link"))
	for _, name := range []string{"link/a.csv", "link/b/a.csv", "link", "../a.csv", "."} {
		_, err := OpenDirOutput(root, name, OutputOptions{Overwrite: true})
		require.Error(t, err, name)
	}
	out, err := OpenDirOutput(root, "a", OutputOptions{Divided: true, Suffix: ".csv"})
	require.NoError(t, err)
	for _, dir := range []string{"..", "k=1/..", "k=1/../k=2", "/k=1", ""} {
		_, err := out.Create(t.Context(), dir)
		require.ErrorIs(t, err, fs.ErrInvalid, dir)
	}
	require.NoError(t, out.Close(t.Context()))
	entries, err := os.ReadDir(outside)
	require.NoError(t, err)
	require.Empty(t, entries)
}

func isCompletion(r *http.Request) bool {
	return r.Method == http.MethodPost && r.URL.Query().Has("uploadId")
}

// While S3 has only some files of an export, it also has the markers. If one file fails, the others disappear again.
func TestOutputIsMarkedUntilComplete(t *testing.T) {
	server, p := bucketPlace(t)
	require.NoError(t, p.publish(p.stage("a", false, "old", "k=0", "k=1")))
	out := p.stage("a", true, "new", "k=1", "k=2", "k=3")
	var during []string
	server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if !isCompletion(r) || !strings.Contains(r.URL.Path, "k=3") {
			return false
		}
		during = server.Objects()
		objectstoretest.WriteError(w, http.StatusForbidden, "AccessDenied")
		return true
	})
	require.ErrorIs(t, p.publish(out), fs.ErrPermission)
	require.Contains(t, during, "bucket/dir/a/_INCOMPLETE")
	for _, partition := range []string{"k=0", "k=1", "k=2", "k=3"} { // a reader may select any one
		require.Contains(t, during, "bucket/dir/a/"+partition+"/incomplete-export.csv")
	}
	require.Equal(t, []string{"a/k=0:old", "a/k=1:old"}, p.contents())
	require.Zero(t, p.leftovers())

	waiting := p.stage("a", true, "new", "k=1")
	server.Change("bucket/dir/a/_INCOMPLETE", func([]byte) []byte { return nil })
	require.ErrorContains(t, p.publish(waiting), "was interrupted")
	require.Equal(t, []string{"a/k=0:old", "a/k=1:old", "a:"}, p.contents())
}

// A conditional request whose response is lost fails when it is repeated. The export has succeeded nevertheless.
func TestOutputSurvivesLostResponses(t *testing.T) {
	server, p := bucketPlace(t)
	var inner atomic.Bool
	server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Header.Get("If-None-Match") == "" || slices.Contains(server.Objects(), r.URL.Path[1:]) ||
			!inner.CompareAndSwap(false, true) {
			return false
		}
		defer inner.Store(false)
		again := r.Clone(r.Context())
		again.Header.Del("X-Amz-Content-Sha256") // the body has been read
		again.Header.Set("Content-Md5", "1B2M2Y8AsgTpgAmY7PhCfg==")
		again.Body = io.NopCloser(strings.NewReader(""))
		server.ServeHTTP(httptest.NewRecorder(), again)
		objectstoretest.WriteError(w, http.StatusServiceUnavailable, "SlowDown")
		return true
	})
	require.NoError(t, p.publish(p.stage("a.csv", false, "")))
	require.NoError(t, p.publish(p.stage("b", false, "x", "k=1")))
	require.Equal(t, []string{".:", "b/k=1:x"}, p.contents())
}

// A service without conditional writes still publishes, and still keeps an existing target.
func TestOutputWithoutConditionalWrites(t *testing.T) {
	server, p := bucketPlace(t)
	server.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Header.Get("If-None-Match") == "" {
			return false
		}
		objectstoretest.WriteError(w, http.StatusNotImplemented, "NotImplemented")
		return true
	})
	late := p.stage("a.csv", false, "late")
	require.NoError(t, p.publish(p.stage("a.csv", false, "first")))
	require.ErrorIs(t, p.publish(late), fs.ErrExist)
	require.NoError(t, p.publish(p.stage("b", false, "x", "k=1")))
	require.Equal(t, []string{".:first", "b/k=1:x"}, p.contents())
}
