package operator

import (
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// groupRows is the number of rows with the same value in the column g, which begins the composite primary key.
const groupRows = 7000

// fill creates a table of -rows rows with a history of updates and deletes. All have v = 0.
func (c *cluster) fill(t *testing.T, table, key string) {
	c.exec(t, fmt.Sprintf(`CREATE TABLE %s (g INT NOT NULL, id INT NOT NULL, v INT NOT NULL, at TIMESTAMP NOT NULL, pad CHAR(32),
		PRIMARY KEY (%s), KEY (v))`, table, key))
	const batch = 50_000
	for from := 0; from < *tableRows; from += batch {
		c.exec(t, fmt.Sprintf(`INSERT INTO %s SELECT i DIV %d, i, i %% 50 = 0, '2020-07-01', MD5(i) FROM generate_series(%d, %d) s (i)`,
			table, groupRows, from, min(from+batch, *tableRows)-1))
	}
	c.exec(t, "UPDATE "+table+" SET v = 0 WHERE v = 1", "INSERT INTO "+table+" VALUES (-1, -1, 0, NOW(), '')",
		"DELETE FROM "+table+" WHERE g = -1 AND id = -1")
}

// writer changes random rows of a table at one gateway, and keeps what they must contain. Writers own disjoint rows.
type writer struct {
	db      *sql.DB
	table   string
	parity  int
	rows    map[int]int // v by id; deleted for a row that is gone
	writes  int
	longest time.Duration
	err     error
}

const deleted = -1

func (w *writer) run(stop <-chan struct{}) {
	random, next := rand.New(rand.NewPCG(1, uint64(w.parity))), *tableRows/2*2+2+w.parity
	for tick := time.Tick(2 * pollInterval); w.err == nil; {
		select {
		case <-stop:
			return
		case <-tick:
		}
		id := random.IntN(*tableRows/2)*2 + w.parity
		switch v := w.rows[id]; {
		case v == deleted || random.IntN(4) == 0:
			id, next = next, next+2
			w.write(id, 1, "INSERT INTO "+w.table+" (g, id, v, at) VALUES (?, ?, 1, '2020-07-01')")
		case random.IntN(4) == 0:
			w.write(id, deleted, "DELETE FROM "+w.table+" WHERE g = ? AND id = ?")
		default:
			w.write(id, v+1, "UPDATE "+w.table+" SET v = v + 1 WHERE g = ? AND id = ?")
		}
	}
}

// write runs a statement that changes one row to v. Like an application, it repeats the statement after a deadlock.
func (w *writer) write(id, v int, statement string) {
	const deadlock = 1213
	begin := time.Now()
	_, w.err = w.db.Exec(statement, id/groupRows, id)
	for errors.Is(w.err, &mysql.MySQLError{Number: deadlock}) {
		_, w.err = w.db.Exec(statement, id/groupRows, id)
	}
	w.rows[id], w.writes, w.longest = v, w.writes+1, max(w.longest, time.Since(begin))
}

// besideWriters calls change, which adds the column added to a table, while a writer runs at each gateway. It then compares every
// row with what the writers expect.
func (c *cluster) besideWriters(t *testing.T, table string, change func()) {
	var writers []*writer
	var running sync.WaitGroup
	stop, begin := make(chan struct{}), time.Now()
	func() {
		defer running.Wait()
		defer close(stop)
		for i, db := range c.gateways {
			w := &writer{db: db, table: table, parity: i, rows: make(map[int]int)}
			writers = append(writers, w)
			running.Go(func() { w.run(stop) })
		}
		change()
	}()
	want := make(map[int]int, *tableRows)
	for id := range *tableRows {
		want[id] = 0
	}
	for i, w := range writers {
		require.NoError(t, w.err)
		require.NotZero(t, w.writes)
		t.Logf("gateway %d: %d writes in %.1f s, the longest took %d ms", i, w.writes, time.Since(begin).Seconds(),
			w.longest.Milliseconds())
		for id, v := range w.rows {
			if want[id] = v; v == deleted {
				delete(want, id)
			}
		}
	}
	for scan := range sqltest.Each(t, c.gateways[1], "SELECT id, v FROM "+table+" WHERE added IS NULL AND at = '2020-07-01'") {
		var id, v int
		scan(&id, &v)
		if expected, ok := want[id]; !ok || v != expected {
			t.Fatalf("row %d has v = %d: want %d, and to exist: %t", id, v, expected, ok)
		}
		delete(want, id)
	}
	require.Zero(t, len(want), "missing rows")
}
