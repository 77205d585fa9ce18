package files

import (
	"database/sql"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/tests/lib/deployment"
)

// Three processes serve an account that has only FILE and SELECT. One of them is killed during a query, and then has the view.
func TestNodes(t *testing.T) {
	t.Parallel()
	s3 := objectstoretest.Start(t)
	c := deployment.Start(t, deployment.Recommended, "--config", s3.Config(t))
	b := &bucket{world: &world{t: t}, s3: s3, s: connect(t, c.Server(0).DB)}
	b.s.do("USE test", "CREATE USER analyst", "GRANT FILE, SELECT ON *.* TO analyst")
	b.fill()
	require.NoError(t, os.WriteFile(filepath.Join(c.Files, "a.csv"), []byte(numbers(1, 3)), 0o600))
	b.s.do("CREATE VIEW numbers AS SELECT * FROM read_csv('a.csv')")

	db, err := sql.Open("mysql", strings.Replace(c.Server(0).DSN(), "root", "analyst", 1)+"test")
	require.NoError(t, err)
	t.Cleanup(func() { db.Close() })
	b.s = connect(t, db)
	want := b.s.do(joinQuery)
	assert.Contains(t, b.analyze(joinQuery), "parts:{stores:3, gateway:0}")

	// Planning makes the requests of a query that skips everything. Those after them come from the stores, and wait for the kill.
	before := b.s3.Requests(http.MethodGet)
	b.s.do(b.overFiles("SELECT id FROM sales s WHERE year > 2020 AND id < 0"))
	planning, victim := int64(b.s3.Requests(http.MethodGet)-before), c.Server(2)
	var requests atomic.Int64
	kill := sync.OnceValue(victim.Kill)
	b.s3.Intercept(func(http.ResponseWriter, *http.Request) bool {
		if requests.Add(1) > planning {
			assert.NoError(t, kill())
		}
		return false
	})
	b.s.want(b.overFiles(joinQuery), want)
	require.Greater(t, requests.Load(), planning)

	victim.Restart(t)
	connect(t, victim.DB).want("SELECT SUM(n) FROM test.numbers", "6")
}
