package differential

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/directplan"
	"github.com/scree-db/scree/storage/columnar"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqlgen"
)

// The segments of a load answer like its rows, and no damage to their files changes a result. The store also samples the loaded
// table, and scans plain pairs.
func TestLoadedData(t *testing.T) {
	if testing.Short() {
		t.Skip("it loads several megabytes")
	}
	forEachSeed(t, func(t *testing.T, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 10))
		w := &templates{r: r, table: newTable("loaded", "kind INT", "at TIMESTAMP NULL", "body VARCHAR(1000)", "attributes JSON")}
		h := newHistory(t, w, r)
		h.start(t, columnar.Options{SegmentBlocks: 2, CacheMax: 1 << 20})
		h.exec(t, "CREATE DATABASE differential")
		h.use(t)
		t.Run("table", h.loadTable)
		t.Run("pairs", h.scanPairs)
	})
}

func (h *history) loadTable(t *testing.T) {
	const rows = 9000 // LOAD DATA ingests a file from 7 MiB on
	var file strings.Builder
	var sum int
	for id := range rows {
		kind := oneOf(h.random, `\N`, "1", "2")
		fmt.Fprintf(&file, "%d\t%s\t2024-10-27 0%d:30:00\t%s\t[%d]\n", id, kind, 3+id%5, letters(h.random, 980), id)
		sum += id
	}
	mysql.RegisterReaderHandler(t.Name(), func() io.Reader { return strings.NewReader(file.String()) })
	defer mysql.DeregisterReaderHandler(t.Name())
	h.exec(t, h.Tables()[0].Create(), "LOAD DATA LOCAL INFILE 'Reader::"+t.Name()+"' INTO TABLE loaded")
	require.NotZero(t, h.cluster.Columns().Segments, "the load has made no segments")
	h.requireRows(t, []string{fmt.Sprint(rows, "|", sum)}, "SELECT COUNT(*), SUM(id) FROM loaded")
	h.compareSample(t, 0.1)
	s := sqlgen.Statement{Query: "SELECT kind, at, COUNT(*), SUM(CRC32(body)), SUM(attributes->'$[0]') FROM loaded GROUP BY 1, 2"}
	h.compareChanges(t, func() { h.exec(t, "UPDATE loaded SET kind = 3 WHERE id % 7 = 0") }) // of more than one page
	h.compareChecksum(t)
	h.check(t, s)

	h.damageSegments(t)
	require.ErrorContains(t, h.execute(t, settings{on: h.local}, s).err, columnar.ErrDamaged.Error())
	h.damageSegments(t)
	require.NotZero(t, h.dropFaultySegments(t))
	h.check(t, s)
}

// damageSegments changes the middle of the large files. It holds texts that do not fit in the cache.
func (h *history) damageSegments(t *testing.T) {
	h.maintain(t)
	for _, name := range h.segmentFiles(t) {
		f, err := os.OpenFile(name, os.O_WRONLY, 0)
		if errors.Is(err, fs.ErrNotExist) {
			continue // its segment was dropped
		}
		require.NoError(t, err)
		size, err := f.Seek(0, io.SeekEnd)
		if err == nil && size > 2<<20 {
			_, err = f.WriteAt([]byte("damaged!"), size/2)
		}
		require.NoError(t, errors.Join(err, f.Close()))
	}
}

// scanPairs runs plans over transactional and raw pairs, and computes their results itself.
func (h *history) scanPairs(t *testing.T) {
	client := h.cluster.Client
	var list []kvclient.Pair
	var want []string
	for i := range 300 {
		key, value := fmt.Sprintf("pair/%03d", i), oneOf(h.random, "é", "a")+letters(h.random, oneOf(h.random, 0, 7, 300))
		if list = append(list, kvclient.Pair{Key: []byte(key), Value: []byte(value)}); !strings.HasSuffix(key, "7") {
			want = append(want, fmt.Sprint(key, "|", value, "|", len(value)))
		}
	}
	require.NoError(t, client.Raw(kvclient.RawOptions{}).BatchPut(t.Context(), list))
	require.NoError(t, client.Update(t.Context(), func(txn *kvclient.Txn) error {
		for _, p := range list {
			require.NoError(t, txn.Set(p.Key, p.Value))
		}
		return nil
	}))
	require.NoError(t, client.Split(t.Context(), [][]byte{oneOf(h.random, list...).Key}))
	for _, raw := range []bool{false, true} {
		from := map[string]any{"prefix": "pair/", "raw": raw}
		h.requirePlan(t, want, map[string]any{"from": from, "where": "`key` NOT LIKE '%7'", "select": []string{"*", "LENGTH(value)"}})
		h.requirePlan(t, []string{fmt.Sprint(len(list))}, map[string]any{"from": from, "select": []string{"COUNT(*)"}})
	}
}

func (h *history) requirePlan(t *testing.T, want []string, plan map[string]any) {
	text, err := json.Marshal(plan)
	require.NoError(t, err)
	q, err := directplan.Compile(t.Context(), h.cluster.Client, text, directplan.Options{})
	require.NoError(t, err)
	op, err := q.Open(t.Context())
	require.NoError(t, err)
	require.ElementsMatch(t, want, drain(t, op), "%s", text)
}
