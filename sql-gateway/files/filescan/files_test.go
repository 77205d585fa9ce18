package filescan

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore"
	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
)

func TestPatterns(t *testing.T) {
	f := files{"d/SUCCESS": "", "d/a.csv.part": "x", "d/_metadata": "x", "d/.a.csv.crc": "x", "d/_temporary/a.csv": "n\n1\n"}
	for name := range strings.FieldsSeq("p/q/k=x.part/c p/q/_k=1/c a.csv b.csv ab.txt d/a.csv d/e/a.csv d/e/f/b.csv [x].csv x.csv") {
		f[name] = "n\n1\n"
	}
	for pattern, want := range map[string]string{
		"?.csv": "a.csv b.csv x.csv", "[ab]*": "a.csv ab.txt b.csv", "[!a].csv": "b.csv x.csv", "*/*": "d/a.csv", "[x].csv": "[x].csv",
		"**/a.csv": "a.csv d/a.csv d/e/a.csv", "d/**": "d/a.csv d/e/a.csv d/e/f/b.csv", "**/e/**/**/b.csv": "d/e/f/b.csv",
		"b.csv a.csv b.csv": "b.csv a.csv b.csv", "p/**": "p/q/_k=1/c p/q/k=x.part/c", "d/_t*/*": "d/_temporary/a.csv",
	} {
		for _, prefix := range []string{"", "/data/", "s3://b/"} {
			prefixed := func(names string) string { return prefix + strings.ReplaceAll(names, " ", " "+prefix) }
			out, err := query{columns: []string{"filename"}}.run(t.Context(), describe(t, f, CSV, prefixed(pattern)))
			require.NoError(t, err)
			require.Equal(t, prefixed(want), strings.Join(out.rows, " "))
		}
	}
	for pattern, want := range map[string]error{
		"z*": fs.ErrNotExist, "s3://b/z?.csv?secret-access-key=hidden": fs.ErrNotExist, "no/such": fs.ErrNotExist,
		"../a.csv": ErrOutside, "/other/a.csv": ErrOutside, "d/../../*": ErrOutside, "file:///other/*": ErrOutside,
	} {
		_, err := new(Typing).Describe(t.Context(), f.access(), CSV, []string{pattern}, nil)
		require.ErrorIs(t, err, want, pattern)
		require.NotContains(t, err.Error(), "hidden")
	}
	_, err := new(Typing).Describe(t.Context(), Access{}, CSV, []string{"a.csv"}, nil)
	require.ErrorIs(t, err, ErrNoLocalFiles)
}

// Wildcards follow links to directories, and find each file once, by its own path if that matches.
func TestLinkedDirectories(t *testing.T) {
	root := t.TempDir()
	for _, name := range []string{"data/2026/jan", "old/2025/jan"} {
		require.NoError(t, os.MkdirAll(filepath.Join(root, name), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(root, name, "a.csv"), []byte("n\n1\n"), 0o600))
	}
	for link, target := range map[string]string{"data/2025": "../old/2025", "data/0-latest": "2026", "data/2026/jan/up": "../.."} {
		require.NoError(t, os.Symlink(target, filepath.Join(root, link)))
	}
	for _, pattern := range []string{"data/*/*/*.csv", "data/*/**/*.csv", "data/**"} {
		table, err := new(Typing).Describe(t.Context(), Access{Local: os.DirFS(root), Dir: root}, CSV, []string{pattern}, nil)
		require.NoError(t, err)
		out, err := query{columns: []string{"filename"}}.run(t.Context(), table)
		require.NoError(t, err)
		require.Equal(t, []string{"data/2025/jan/a.csv", "data/2026/jan/a.csv"}, out.rows, pattern)
	}
}

// NULL is a text like any other, except among numbers and dates.
func TestDirectoryNamedNull(t *testing.T) {
	f := files{"s=MEIER/k=1/f": "n\n1\n", "s=NULL/k=NULL/f": "n\n2\n", "s=__HIVE_DEFAULT_PARTITION__/k=3/f": "n\n3\n"}
	require.Equal(t, []string{"1|1|MEIER", "2|∅|NULL", "3|3|∅"}, rowsOf(t, describe(t, f, CSV, "**")))
}

func TestLimits(t *testing.T) {
	many := make(files)
	for i := range filesMax + 1 {
		many[fmt.Sprint(i)] = "x"
	}
	_, err := new(Typing).Describe(t.Context(), Access{Open: func(string) (objectstore.Store, error) {
		return memoryBucket{files: many}, nil
	}}, CSV, []string{"s3://b/*"}, nil)
	require.ErrorIs(t, err, ErrLimit)
	_, err = new(Typing).Describe(t.Context(), files{"f": strings.Repeat("a,", columnsMax) + "a\n"}.access(), CSV, []string{"f"}, nil)
	require.ErrorIs(t, err, ErrLimit)
	keys := lines(columnsMax, func(i int) string { return fmt.Sprintf(`{"a%d": 1, "b%[1]d": 1}`, i) })
	_, err = new(Typing).Describe(t.Context(), files{"f": keys + "malformed"}.access(), JSON, []string{"f"}, nil)
	require.ErrorIs(t, err, ErrLimit)
}

func TestDirectories(t *testing.T) {
	f := files{
		"y=2025/m=01/d=2025-01-31/c=a%2Fb%20c/f":            "n\n1\n",
		"y=2026/m=12/d=NULL/c=__HIVE_DEFAULT_PARTITION__/f": "n\n2\n",
		"y=2026/m=12/d=2026-12-01/c=100%/f":                 "n\n3\n",
		"other/y=7/f":                                       "n,y\n4,x\n",
	}
	table := describe(t, f, CSV, "s3://b/y=*/**", "filename=true")
	require.Equal(t, "n INT, c VARCHAR(4096), d DATE, m VARCHAR(4096), y BIGINT, filename VARCHAR(4096)", schemaOf(table))
	table = describe(t, f, CSV, "y=*/**", "hive_types={m:int")
	require.Equal(t, []string{"1|a/b c|2025-01-31|1|2025", "3|100%|2026-12-01|12|2026", "2|∅|∅|12|2026"}, rowsOf(t, table))

	doubled := call(tipb.ScalarFuncSig_PlusInt, ref(1, bigint), ref(1, bigint))
	out, err := query{columns: []string{"n", "y"},
		where: []*tipb.Expr{call(tipb.ScalarFuncSig_EQInt, doubled, integer(4050))}}.run(t.Context(), table)
	require.NoError(t, err)
	require.Equal(t, []string{"1|2025"}, out.rows)
	require.Equal(t, [2]int64{3, 2}, [2]int64{out.counts.Files, out.counts.SkippedFiles})

	require.Equal(t, []string{"4|7"}, rowsOf(t, describe(t, f, CSV, "other/**")))
	require.Equal(t, []string{"4|x"}, rowsOf(t, describe(t, f, CSV, "other/**", "hive_partitioning=false")))
	require.Equal(t, "n INT", schemaOf(describe(t, f, CSV, "y=*/** other/**")))
	require.Contains(t, errorOf(t, f, CSV, "**", "hive_partitioning=true"), "different key=value directories")
	require.Equal(t, "4|7|∅|∅|∅", rowsOf(t, describe(t, f, CSV, "**", "hive_partitioning=true", "union_by_name=true"))[0])
}

func TestTextsWithDifferentColumns(t *testing.T) {
	f := files{"1": "a,b\n1,x\n", "2": "B;A;c\ny;-2,5;9\n", "3": "a\n3\n"}
	require.Equal(t, "a DECIMAL(18,1), b VARCHAR(255)", schemaOf(describe(t, f, CSV, "1 2")))
	require.Equal(t, []string{"1.0|x", "-2.5|y"}, rowsOf(t, describe(t, f, CSV, "1 2")))
	require.Equal(t, "3 has no column b, which the first file has; union_by_name=true makes it NULL", errorOf(t, f, CSV, "*"))
	require.Equal(t, []string{"1.0|x|∅", "-2.5|y|9", "3.0|∅|∅"}, rowsOf(t, describe(t, f, CSV, "*", "union_by_name=true")))
}

func TestChangedLocalFile(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "f")
	require.NoError(t, os.WriteFile(path, []byte("a\n1\n"), 0o600))
	table, err := new(Typing).Describe(t.Context(), Access{Local: os.DirFS(dir), Dir: dir}, CSV, []string{"f"}, nil)
	require.NoError(t, err)
	require.Equal(t, []string{"1"}, rowsOf(t, table))
	require.NoError(t, os.Chtimes(path, epoch, epoch))
	_, err = query{}.run(t.Context(), table)
	require.ErrorIs(t, err, objectstore.ErrChanged)
}

func TestS3(t *testing.T) {
	server := objectstoretest.Start(t)
	store, err := objectstore.Open(server.URL("bucket"))
	require.NoError(t, err)
	content := writeParquet(t, sales(3000), 1000)
	require.NoError(t, store.Put(t.Context(), "a/f.parquet",
		func(w io.Writer) error { _, err := io.WriteString(w, content); return err }))
	describeS3 := func(pattern string) *Table {
		table, err := new(Typing).Describe(t.Context(), Access{Open: objectstore.Open}, Parquet, []string{server.URL(pattern)}, nil)
		require.NoError(t, err)
		return table
	}
	table, want := describeS3("bucket/?/*.parquet"), rowsOf(t, describe(t, files{"f": content}, Parquet, "f"))
	server.BreakDownloads(20_000)
	requireSameRows(t, want, rowsOf(t, table))

	t.Run("cancelled while it waits", func(t *testing.T) {
		ctx, cancel := context.WithCancelCause(t.Context())
		defer cancel(nil)
		killed := errors.New("killed")
		server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
			cancel(killed)
			<-r.Context().Done()
			return true
		})
		defer server.Intercept(nil)
		_, err := query{workers: 2}.run(ctx, table)
		require.ErrorIs(t, err, killed)
	})

	server.Change("bucket/a/f.parquet", func(data []byte) []byte { data[100]++; return data })
	for _, honoursIfMatch := range []bool{true, false} {
		server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
			if !honoursIfMatch {
				r.Header.Del("If-Match")
			}
			return false
		})
		_, err = query{}.run(t.Context(), table)
		require.ErrorIs(t, err, objectstore.ErrChanged)
		require.NotContains(t, err.Error(), objectstoretest.AccessKey)
	}
	table = describeS3("bucket/a/f.parquet")
	server.Remove("bucket/a/f.parquet")
	_, err = query{}.run(t.Context(), table)
	require.ErrorIs(t, err, objectstore.ErrChanged)
}

// swappingFS calls swap after the first directory has been listed.
type swappingFS struct {
	fs.FS
	swap func()
}

func (f swappingFS) ReadDir(name string) ([]fs.DirEntry, error) {
	defer f.swap()
	return fs.ReadDir(f.FS, name)
}

// An export replaces a directory at once. The old names of its partitions would select only some of the new files.
func TestDirectoryIsReplacedWhileListed(t *testing.T) {
	root := t.TempDir()
	for _, name := range []string{"out/p=1", "new/p=1", "new/p=2"} {
		require.NoError(t, os.MkdirAll(filepath.Join(root, name), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(root, name, "a.csv"), []byte("n\n1\n"), 0o600))
	}
	a := Access{Dir: root, Local: swappingFS{os.DirFS(root), sync.OnceFunc(func() {
		require.NoError(t, os.Rename(filepath.Join(root, "out"), filepath.Join(root, "old")))
		require.NoError(t, os.Rename(filepath.Join(root, "new"), filepath.Join(root, "out")))
	})}}
	_, err := new(Typing).Describe(t.Context(), a, CSV, []string{"out/*/*.csv"}, nil)
	require.ErrorIs(t, err, objectstore.ErrChanged)
	table, err := new(Typing).Describe(t.Context(), a, CSV, []string{"out/*/*.csv"}, nil)
	require.NoError(t, err)
	require.Len(t, table.Files, 2)
}

// While an export publishes a directory in S3, its partitions have old and new files. No pattern may return those.
func TestIncompleteExportIsRefused(t *testing.T) {
	f := files{"out/p=1/data_0.csv": "n\n1\n", "out/p=1/data_1.csv": "n\n1\n", "other/p=1/data_0.csv": "n\n2\n"}
	f["out/_INCOMPLETE"] = "x"
	for _, pattern := range []string{"out/*/*.csv", "out/p=1/*", "**/data_*.csv"} {
		require.Contains(t, errorOf(t, f, CSV, "s3://b/"+pattern), "an export is writing s3://b/out/")
	}
	require.Equal(t, []string{"2|1"}, rowsOf(t, describe(t, f, CSV, "s3://b/o*r/*/*")))
}

func TestWildcardsSkipStagedExports(t *testing.T) {
	f := files{"lake/sales/p=1/data_0.csv": "n\n1\n", "lake/.export-A.part/new/p=1/data_0.csv": "n\n2\n"}
	for _, pattern := range []string{"lake/**/*.csv", "**", "s3://b/lake/**/*.csv"} {
		require.Equal(t, []string{"1|1"}, rowsOf(t, describe(t, f, CSV, pattern)), pattern)
	}
	require.Contains(t, errorOf(t, f, CSV, "lake/*/*/*/*.csv"), "no file matches")
	require.Equal(t, []string{"2|1"}, rowsOf(t, describe(t, f, CSV, "lake/.export-A.part/**")))
}
