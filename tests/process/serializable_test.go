package process

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/leaks"
	"github.com/scree-db/scree/tests/lib/listappend"
)

// TestSerializableThroughFaults has clients read sets of rows by predicates and insert into them, while regions split and each
// store is killed in turn. The dependencies of the history have no cycle at SERIALIZABLE. At REPEATABLE READ they have write skew.
func TestSerializableThroughFaults(t *testing.T) {
	parallel(t, heavy, 15)
	c := startFaultCluster(t)
	level := leaks.Measure(t, c.processes()...)
	db := c.gateway.open(t)
	create := []string{"DROP TABLE IF EXISTS members", "CREATE TABLE members (id INT PRIMARY KEY, s INT, KEY (s))"}

	mustExec(t, db, create...)
	h := &setHistory{db: db, level: sql.LevelSerializable}
	for i := range c.stores {
		h.run(t, func() { mustExec(t, db, fmt.Sprintf("SPLIT TABLE members BY (%d)", h.clock.Load())) })
		h.run(t, func() { c.stores[i].kill(t) })
		c.stores[i] = c.restarts[i]()
	}
	require.NoError(t, listappend.CheckSerializable(h.txns))
	checkBlockedCommitYields(t, db)

	mustExec(t, db, create...)
	h = &setHistory{db: db, level: sql.LevelRepeatableRead}
	var found *listappend.Anomaly
	for round := 0; round < 50 && found == nil; round++ {
		h.run(t, func() {})
		errors.As(listappend.CheckSerializable(h.txns), &found)
	}
	require.NotNil(t, found)
	require.Equal(t, "write skew", found.Kind, found.Detail)
	require.NoError(t, db.Close())
	level.Check(t, c.processes()...)
}

// checkBlockedCommitYields has an optimistic commit prewrite one region and meet a lock in another. It must not wait for the
// holder, which may need the keys that it has prewritten.
func checkBlockedCommitYields(t *testing.T, db *sql.DB) {
	mustExec(t, db, "CREATE TABLE pair (id INT PRIMARY KEY, n INT)", "INSERT INTO pair VALUES (1, 0), (2, 0)")
	mustExec(t, db, "SPLIT TABLE pair BY (2)")
	holder, err := db.Begin()
	require.NoError(t, err)
	mustExec(t, holder, "UPDATE pair SET n = 1 WHERE id = 2")
	optimistic, err := db.Conn(t.Context())
	require.NoError(t, err)
	defer optimistic.Close()
	mustExec(t, optimistic, "BEGIN OPTIMISTIC", "UPDATE pair SET n = 2")
	_, err = optimistic.ExecContext(t.Context(), "COMMIT")
	require.ErrorContains(t, err, "9007")
	mustExec(t, holder, "UPDATE pair SET n = 1 WHERE id = 1")
	require.NoError(t, holder.Commit())
}

// setReads are ways to read a set: by an index, by a scan, by an aggregate and by a join.
var setReads = []string{
	"SELECT id FROM members WHERE s = %d",
	"SELECT id FROM members WHERE s + 0 = %d",
	"SELECT COALESCE(GROUP_CONCAT(id), '') FROM members WHERE s = %d",
	"SELECT b.id FROM members a JOIN members b ON b.id = a.id WHERE a.s = %d",
}

type setHistory struct {
	db    *sql.DB
	level sql.IsolationLevel
	clock atomic.Int64 // also makes unique values

	mu   sync.Mutex
	txns []listappend.Txn
}

// run injects a fault once each client has committed some transactions, and returns when each has committed as many again.
func (h *setHistory) run(t *testing.T, fault func()) {
	const clients, commits = 4, 5
	var before, all sync.WaitGroup
	var injected atomic.Bool
	before.Add(clients)
	for range clients {
		all.Go(func() {
			for done, after := 0, 0; after < commits && t.Context().Err() == nil; {
				late := injected.Load()
				if h.transact(t.Context()) != listappend.Committed {
					continue
				}
				if done++; done == commits {
					before.Done()
				}
				if late {
					after++
				}
			}
		})
	}
	before.Wait()
	fault()
	injected.Store(true)
	all.Wait()
}

func (h *setHistory) transact(ctx context.Context) listappend.Status {
	out := listappend.Txn{Begin: int(h.clock.Add(1)), Status: listappend.Aborted}
	defer func() {
		out.End = int(h.clock.Add(1))
		h.mu.Lock()
		defer h.mu.Unlock()
		h.txns = append(h.txns, out)
	}()
	tx, err := h.db.BeginTx(ctx, &sql.TxOptions{Isolation: h.level})
	if err != nil {
		return out.Status
	}
	defer func() { _ = tx.Rollback() }() // fails after the commit
	for range 1 + rand.IntN(3) {
		set := rand.IntN(8)
		op := listappend.Op{Key: strconv.Itoa(set)}
		if rand.IntN(2) == 0 {
			op.Append = int(h.clock.Add(1))
			_, err = tx.ExecContext(ctx, fmt.Sprintf("INSERT INTO members VALUES (%d, %d)", op.Append, set))
		} else {
			op.Read, err = readSet(ctx, tx, fmt.Sprintf(setReads[rand.IntN(len(setReads))], set))
		}
		if out.Ops = append(out.Ops, op); err != nil {
			return out.Status
		}
	}
	var refused *mysql.MySQLError
	switch err := tx.Commit(); {
	case err == nil:
		out.Status = listappend.Committed
	case !errors.As(err, &refused) || refused.Number != 1213:
		out.Status = listappend.Unknown
	}
	return out.Status
}

func readSet(ctx context.Context, tx *sql.Tx, query string) (values []int, err error) {
	rows, err := tx.QueryContext(ctx, query)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var list string
		if err := rows.Scan(&list); err != nil {
			return nil, err
		}
		for text := range strings.FieldsFuncSeq(list, func(r rune) bool { return r == ',' }) {
			n, err := strconv.Atoi(text)
			if err != nil {
				return nil, err
			}
			values = append(values, n)
		}
	}
	return values, rows.Err()
}
