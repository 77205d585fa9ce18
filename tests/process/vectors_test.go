package process

import (
	"bytes"
	"database/sql"
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestVectorIndexIsEncrypted searches a vector index before and after a restart, and its files for the vectors and for the header
// of the index. The plaintext run is the control: it shows that both can be found.
func TestVectorIndexIsEncrypted(t *testing.T) {
	parallel(t, light, 4)
	const rows, dimensions = 5000, 24
	random, vectors, values := rand.New(rand.NewPCG(1, 2)), make([][]byte, rows), make([]string, rows)
	for id := range vectors {
		for range dimensions {
			vectors[id] = binary.LittleEndian.AppendUint32(vectors[id], math.Float32bits(random.Float32()))
		}
		values[id] = fmt.Sprintf("(%d, x'%x')", id, vectors[id])
	}
	header := []byte{1, 0, 0, 0, 0, 0, 0, 0, dimensions, 0, 0, 0} // version, metric and dimensions
	for _, method := range []string{"plaintext", "aes256-gcm"} {
		t.Run(method, func(t *testing.T) {
			dir, flags := t.TempDir(), []string{"--config", encryptedConfig(t, method), "--port-offset", freeOffset(t)}
			p := start(t, dir, flags...)
			mustExec(t, p.open(t), fmt.Sprintf("CREATE TABLE t (id INT PRIMARY KEY, e VECTOR(%d), VECTOR INDEX (e))", dimensions),
				"INSERT INTO t VALUES "+strings.Join(values, ","))
			searchWithIndex(t, p.open(t), vectors, 17)
			require.Equal(t, 0, p.stop(t))
			files := columnarFiles(t, dir)
			for _, secret := range [][]byte{vectors[17], header} {
				found := slices.ContainsFunc(files, func(f []byte) bool { return bytes.Contains(f, secret) })
				require.Equal(t, method == "plaintext", found, "%x", secret)
			}

			db, indexed := start(t, dir, flags...).open(t), 0
			searchWithIndex(t, db, vectors, 4321)
			require.NoError(t, db.QueryRow("SELECT SUM(indexed_vectors) FROM information_schema.columnar_replicas").Scan(&indexed))
			require.Equal(t, rows, indexed)
		})
	}
}

// searchWithIndex waits until a search reads few rows, and checks that it finds the row whose vector is the query.
func searchWithIndex(t *testing.T, db *sql.DB, vectors [][]byte, id int) {
	t.Helper()
	query := fmt.Sprintf("SELECT id FROM t ORDER BY VEC_DISTANCE(e, x'%x') LIMIT 1", vectors[id])
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		var plan string
		require.NoError(c, db.QueryRow("EXPLAIN ANALYZE FORMAT = 'tidb_json' "+query).Scan(&plan))
		require.Regexp(c, `columns:\{rows:\d{1,3}, .*row_store:\{rows:0\}`, plan)
	}, patience, 20*time.Millisecond)
	var found int
	require.NoError(t, db.QueryRow(query).Scan(&found))
	require.Equal(t, id, found)
}

func columnarFiles(t *testing.T, dir string) (contents [][]byte) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "store-*", "columns", "*"))
	require.NoError(t, err)
	for _, path := range paths {
		data, err := os.ReadFile(path)
		require.NoError(t, err)
		contents = append(contents, data)
	}
	return contents
}
