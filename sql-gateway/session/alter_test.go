package session_test

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/sqltest"
)

// alterWriter modifies its own disjoint set of rows in t(id, a, b, c), and tracks their expected values.
type alterWriter struct {
	conn *sql.Conn
	rng  *rand.Rand
	step int
	next int
	ids  []int
	rows map[int]string
}

// write updates, deletes or inserts one row.
func (w *alterWriter) write(ctx context.Context) error {
	i := w.rng.IntN(len(w.ids))
	id, a, text := w.ids[i], w.rng.IntN(1000), ""
	switch _, exists := w.rows[id]; w.rng.IntN(4) {
	case 0:
		w.next += w.step
		w.ids, w.rows[w.next] = append(w.ids, w.next), fmt.Sprintf("%d n %d", a, w.next)
		text = fmt.Sprintf("insert into t (id, a, b, c) values (%d, %d, 'n', %d)", w.next, a, w.next)
	case 1:
		delete(w.rows, id)
		text = fmt.Sprintf("delete from t where id = %d", id)
	default:
		if exists {
			w.rows[id] = fmt.Sprintf("%d u %d", a, id)
		}
		text = fmt.Sprintf("update t set a = %d, b = 'u' where id = %d", a, id)
	}
	_, err := w.conn.ExecContext(ctx, text)
	return err
}

// TestAlterUnderWrites runs many kinds of ALTER TABLE on a table of several backfill batches, while clients of two gateways write
// to it. No write may fail, and no row may be lost or corrupted.
func TestAlterUnderWrites(t *testing.T) {
	if testing.Short() {
		t.Skip("fills large tables")
	}
	parallel(t)
	const writers, rows = 3, 20000
	db := open(t, "")
	mustExec(t, db, "create table t (id int primary key, a int, b varchar(30), c int, key (a))")
	schema := sqltest.Value[string](t, db, "select database()")
	gateways := []*Server{serverOf(t), secondGateway(t)}
	var list []*alterWriter
	for n := range writers {
		c := connect(t, gateways[n%2])
		c.exec(t, "use "+schema)
		list = append(list, &alterWriter{
			conn: c.Conn, rng: rand.New(rand.NewPCG(1, uint64(n))), step: writers, next: rows + n, rows: map[int]string{},
		})
	}
	for first := 0; first < rows; first += 5000 {
		values := make([]string, 5000)
		for i := range values {
			id := first + i
			w := list[id%writers]
			w.ids, w.rows[id] = append(w.ids, id), fmt.Sprintf("%d v %d", id%1000, id)
			values[i] = fmt.Sprintf("(%d, %d, 'v', %d)", id, id%1000, id)
		}
		mustExec(t, db, "insert into t values "+strings.Join(values, ","))
	}
	ctx, stop := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	for _, w := range list {
		writing.Go(func() {
			for ctx.Err() == nil {
				if err := w.write(t.Context()); !assert.NoError(t, err) {
					return
				}
			}
		})
	}
	for _, clause := range []string{
		"add unique key (c)",
		"modify a bigint, add d int not null default 5",
		"modify a varchar(20)",
		"drop primary key, add primary key (id, c)",
		"drop primary key, add n int auto_increment unique",
		"drop n, add primary key (id), add index ab (a, b)",
		"modify a int, drop d",
	} {
		_, err := db.Exec("alter table t " + clause)
		require.NoError(t, err, clause)
	}
	stop()
	writing.Wait()
	want := map[int]string{}
	for _, w := range list {
		for id, row := range w.rows {
			want[id] = row
		}
	}
	got := map[int]string{}
	for scan := range sqltest.Each(t, db, "select id, concat_ws(' ', a, b, c) from t") {
		var id int
		var row string
		scan(&id, &row)
		got[id] = row
	}
	require.Equal(t, want, got)
	var name, op, kind, text string
	require.NoError(t, db.QueryRow("check table t").Scan(&name, &op, &kind, &text))
	require.Equal(t, "OK", text)
}
