package process

import (
	"archive/tar"
	"database/sql"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/feature"
)

// TestUpgrade opens data directories that releases have left, killed while their last writes were in the log alone. Every
// released storage format has one: testdata/format-N.tar.zst, made by running format-N.sql on that release. All answers are
// those that the release gave (format.expected), and the data can be changed, and opened again. The directory keeps its
// format until the upgrade is finalized.
func TestUpgrade(t *testing.T) {
	parallel(t, light, 28)
	archives, err := filepath.Glob("testdata/format-*.tar.zst")
	require.NoError(t, err)
	require.NotEmpty(t, archives)
	want, err := os.ReadFile("testdata/format.expected")
	require.NoError(t, err)
	for _, archive := range archives {
		t.Run(filepath.Base(archive), func(t *testing.T) {
			dir := t.TempDir()
			unpack(t, archive, dir)
			flags := []string{"--port-offset", freeOffset(t)}
			format := storeIdent(t, dir).Format
			p := start(t, dir, flags...)
			db := p.open(t)
			db.SetMaxOpenConns(1)
			mustExec(t, db, "USE shop")
			require.Equal(t, string(want), answers(t, db, "testdata/format.queries"))
			mustExec(t, db, "ADMIN CHECK TABLE shop.kinds, shop.parts, shop.words, shop.loose") // what queries read of indexes alone

			mustExec(t, db, "INSERT INTO shop.kinds (small, v) VALUES (7, 'after')", "ALTER TABLE shop.parts ADD INDEX (sku, added)",
				"CREATE TABLE shop.later (id INT PRIMARY KEY)", "INSERT INTO shop.later VALUES (1)")
			const vectors = "CREATE TABLE shop.vectors (v VECTOR(2))"
			_, err := db.Exec(vectors)
			require.ErrorContains(t, err, "cluster version 0.5 is required for VECTOR columns")
			spatial := []string{"CREATE TABLE shop.places (p POINT)", "SELECT ST_X(POINT(id, 1)) FROM shop.later"}
			for _, statement := range spatial {
				_, err = db.Exec(statement)
				require.ErrorContains(t, err, "cluster version 0.6 is required for spatial types", statement)
			}
			require.Equal(t, 0, p.stop(t))
			require.Equal(t, format, storeIdent(t, dir).Format)

			p = start(t, dir, flags...)
			require.Eventually(t, func() bool { // the record of the killed gateway has to expire
				resp, err := http.Post("http://"+p.pd+"/pd/api/v1/upgrade/finalize", "", nil)
				return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
			}, patience, commandTick)
			db = p.open(t)
			mustExec(t, db, append(spatial, vectors)...)
			require.Eventually(t, func() bool { return storeIdent(t, dir).ClusterVersion == feature.Latest() }, patience, tick)
			require.Equal(t, 7, storeIdent(t, dir).Format)
			var ids string
			require.NoError(t, db.QueryRow("SELECT GROUP_CONCAT(id) FROM (SELECT id FROM shop.kinds WHERE v = 'after' UNION SELECT id FROM shop.later) x").Scan(&ids))
			require.Regexp(t, `^(1,90000000000\d+|90000000000\d+,1)$`, ids)
		})
	}
}

// storeIdent reads the identity of the only store in a data directory.
func storeIdent(t *testing.T, dir string) (id struct {
	Format         int             `json:"format"`
	ClusterVersion feature.Version `json:"cluster_version"`
}) {
	files, err := filepath.Glob(filepath.Join(dir, "store-*", "IDENT"))
	require.NoError(t, err)
	require.Len(t, files, 1)
	text, err := os.ReadFile(files[0])
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &id))
	return id
}

// answers runs the statements of a file, and prints each with its rows, one a line, cells separated by tabs.
func answers(t *testing.T, db *sql.DB, file string) string {
	t.Helper()
	queries, err := os.ReadFile(file)
	require.NoError(t, err)
	var out strings.Builder
	for query := range strings.Lines(string(queries)) {
		out.WriteString("> " + query)
		rows, err := db.Query(query)
		require.NoError(t, err, query)
		columns, err := rows.Columns()
		require.NoError(t, err)
		cells, dest := make([]sql.NullString, len(columns)), make([]any, len(columns))
		for i := range cells {
			dest[i] = &cells[i]
		}
		for rows.Next() {
			require.NoError(t, rows.Scan(dest...))
			for i, cell := range cells {
				if i > 0 {
					out.WriteByte('\t')
				}
				if !cell.Valid {
					cell.String = "NULL"
				}
				out.WriteString(escapeCell.Replace(nextID.ReplaceAllString(cell.String, "")))
			}
			out.WriteByte('\n')
		}
		require.NoError(t, rows.Err())
		require.NoError(t, rows.Close())
	}
	return out.String()
}

// nextID is part of SHOW CREATE TABLE: a start skips ids that the killed process may have given out.
var nextID = regexp.MustCompile(` AUTO_INCREMENT=\d+`)

var escapeCell = strings.NewReplacer("\\", `\\`, "\t", `\t`, "\n", `\n`, "\x00", `\0`)

func unpack(t *testing.T, archive, dir string) {
	t.Helper()
	f, err := os.Open(archive)
	require.NoError(t, err)
	defer f.Close()
	z, err := zstd.NewReader(f)
	require.NoError(t, err)
	defer z.Close()
	for files := tar.NewReader(z); ; {
		h, err := files.Next()
		if errors.Is(err, io.EOF) {
			return
		}
		require.NoError(t, err)
		path := filepath.Join(dir, h.Name)
		if h.Typeflag == tar.TypeDir {
			require.NoError(t, os.MkdirAll(path, 0o755))
			continue
		}
		content, err := io.ReadAll(files)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(path, content, 0o644))
	}
}
