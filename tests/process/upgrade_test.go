package process

import (
	"archive/tar"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// TestUpgrade opens data directories that releases have left, killed while their last writes were in the log alone. Every
// released storage format has one: testdata/format-N.tar.zst, made by testdata/record-format.sh. All answers are
// those that the release gave (format*.expected), and the data can be changed, and opened again. The cluster version rises
// to the floor by itself, and further only with the finalization.
func TestUpgrade(t *testing.T) {
	parallel(t, light, 55)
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
			if format >= 6 {
				checkLaterFormats(t, p, format)
			}

			mustExec(t, db, "INSERT INTO shop.kinds (small, v) VALUES (7, 'after')", "ALTER TABLE shop.parts ADD INDEX (sku, added)",
				"CREATE TABLE shop.later (id INT PRIMARY KEY)", "INSERT INTO shop.later VALUES (1)")
			mustExec(t, db, "CREATE TABLE shop.places (p POINT, v VECTOR(2))")
			require.Equal(t, 0, p.stop(t))
			require.Equal(t, ident{8, feature.Floor}, storeIdent(t, dir))

			p = start(t, dir, flags...)
			finalizeRecorded(t, p)
			if failed := awaitMigrations(t, p); format < 8 {
				require.Empty(t, failed)
			} else {
				require.Equal(t, unmigratable, failed)
			}
			db = p.open(t)
			require.Eventually(t, func() bool { return storeIdent(t, dir).ClusterVersion == feature.Latest() }, patience, tick)
			var ids string
			require.NoError(t, db.QueryRow("SELECT GROUP_CONCAT(id) FROM (SELECT id FROM shop.kinds WHERE v = 'after' UNION SELECT id FROM shop.later) x").Scan(&ids))
			require.Regexp(t, `^(1,90000000000\d+|90000000000\d+,1)$`, ids)
		})
	}
}

// TestUpgradeMySQLMode opens a directory that 0.8.0 has created with --compatibility mysql.
func TestUpgradeMySQLMode(t *testing.T) {
	parallel(t, light, 3)
	p, _ := startRecorded(t, "mysql-8")
	want, err := os.ReadFile("testdata/mysql-8.expected")
	require.NoError(t, err)
	require.Equal(t, string(want), answers(t, p.open(t), "testdata/format-8.queries"))
}

// startRecorded starts a playground on a copy of a recorded directory.
func startRecorded(t *testing.T, name string) (_ *process, dir string) {
	t.Helper()
	dir = t.TempDir()
	unpack(t, "testdata/"+name+".tar.zst", dir)
	return start(t, dir, "--port-offset", freeOffset(t)), dir
}

// finalizeRecorded finalizes the upgrade of a recorded directory, as soon as the record of its killed gateway has expired.
func finalizeRecorded(t *testing.T, p *process) {
	t.Helper()
	require.Eventually(t, func() bool {
		resp, err := http.Post("http://"+p.pd+"/pd/api/v1/upgrade/finalize", "", nil)
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	}, patience, commandTick)
}

// TestUpgradeColumnar opens a directory with the columnar files of release 0.7.0, made by testdata/record-columnar.sh. The files
// are used as they are, and give the answers of that release.
func TestUpgradeColumnar(t *testing.T) {
	parallel(t, light, 3)
	dir := t.TempDir()
	unpack(t, "testdata/columnar-6.tar.zst", dir)
	want, err := os.ReadFile("testdata/columnar-6.expected")
	require.NoError(t, err)
	offset, err := strconv.Atoi(freeOffset(t))
	require.NoError(t, err)
	db := start(t, dir, "--port-offset", strconv.Itoa(offset)).open(t)
	const covered = "SELECT COUNT(*) FROM information_schema.columnar_replicas WHERE table_name = 'events' AND coverage = 1"
	require.Eventually(t, func() bool { return queryString(t, db, covered) == "1" }, patience, tick)
	require.Equal(t, string(want), answers(t, db, "testdata/columnar-6.queries"))
	resp, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d/metrics", 20180+offset))
	require.NoError(t, err)
	metrics, err := io.ReadAll(resp.Body)
	require.NoError(t, errors.Join(err, resp.Body.Close()))
	require.Regexp(t, `scree_columnar_scan_rows_total\{from="columns"\} [1-9]`, string(metrics))
	require.Contains(t, string(metrics), `scree_columnar_event_total{type="built"} 0`)
	mustExec(t, db, "UPDATE events SET n = 1 WHERE id = 0")
	require.Equal(t, "8572", queryString(t, db, "SELECT COUNT(n) FROM events"))
}

// checkLaterFormats reads and changes what format-6.sql and its successors have stored.
func checkLaterFormats(t *testing.T, p *process, format int) {
	db := p.open(t)
	for n := 6; n <= format; n++ {
		want, err := os.ReadFile(fmt.Sprintf("testdata/format-%d.expected", n))
		require.NoError(t, err)
		require.Equal(t, string(want), answers(t, db, fmt.Sprintf("testdata/format-%d.queries", n)))
	}
	mustExec(t, db, "GRANT TRIGGER ON six.fired TO app", "INSERT INTO six.fired VALUES (1, 0)",
		"UPDATE six.large SET n = 2 WHERE id = 1000", "UPDATE six.edited SET body = CONCAT(body, '!')",
		"ADMIN CHECK TABLE six.shapes, six.large")
}

type ident struct {
	Format         int             `json:"format"`
	ClusterVersion feature.Version `json:"cluster_version"`
}

// storeIdent reads the identity of the first store in a data directory.
func storeIdent(t *testing.T, dir string) (id ident) {
	files, err := filepath.Glob(filepath.Join(dir, "store-*", "IDENT"))
	require.NoError(t, err)
	require.NotEmpty(t, files)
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
		for _, cells := range sqltest.Query(t, db, query).Texts("NULL") {
			for i, cell := range cells {
				cells[i] = escapeCell.Replace(nextID.ReplaceAllString(cell, ""))
			}
			out.WriteString(strings.Join(cells, "\t") + "\n")
		}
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
