package process

import (
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/sqlclient"
	"github.com/scree-db/scree/tests/lib/listappend"
)

// The kinds of statement that TestNodeFaults runs at the healthy nodes.
const (
	ownRows      = "own rows"      // transactions on rows that no other client uses; their rate is measured
	sharedRows   = "shared rows"   // transactions on rows that the faulty node changes too
	plainReads   = "reads"         // of those rows
	alteredTable = "altered table" // updates of a table that the faulty node alters again and again
	ddl          = "DDL"
	heldLocks    = "held locks" // requests for the locks that the faulty node holds
)

var statementKinds = []string{ownRows, sharedRows, plainReads, alteredTable, ddl, heldLocks}

const sharedLists = 8

var faultLoadSchema = []string{
	"CREATE TABLE own (id INT PRIMARY KEY, note TEXT)", "SPLIT TABLE own BY (0), (100)",
	"CREATE TABLE lists (id INT PRIMARY KEY, list TEXT)", "SPLIT TABLE lists BY (0), (4)",
	"INSERT INTO lists VALUES (0, ''), (1, ''), (2, ''), (3, ''), (4, ''), (5, ''), (6, ''), (7, '')",
	"CREATE TABLE theirs (id INT PRIMARY KEY, v INT)", "INSERT INTO theirs VALUES (1, 0)",
	"CREATE TABLE ours (id INT PRIMARY KEY, v INT)",
	"CREATE TABLE held (id INT PRIMARY KEY, v INT)", "INSERT INTO held VALUES (1, 0), (2, 0)",
	"CREATE TABLE whole (id INT PRIMARY KEY, v INT)",
	"CREATE DATABASE revoked", "CREATE TABLE revoked.t (id INT)", "CREATE FUNCTION revoked.f() RETURNS INT NO SQL RETURN 1",
	"CREATE USER app IDENTIFIED BY 'secret'", "GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, ALTER, LOCK TABLES ON test.* TO app",
	"GRANT SELECT, DROP, EXECUTE ON revoked.* TO app WITH GRANT OPTION",
	"GRANT SYSTEM_VARIABLES_ADMIN ON *.* TO app WITH GRANT OPTION",
}

// lockKinds are the locks and privileges that a silent node loses. The statements of resume must fail; most would write -1.
var lockKinds = []struct{ take, request, resume string }{
	{"BEGIN; UPDATE held SET v = -1 WHERE id = 1", "BEGIN; SELECT * FROM held WHERE id = 1 FOR UPDATE; COMMIT", "COMMIT"},
	{"BEGIN; DELETE FROM held WHERE id > 9", "REPLACE INTO held VALUES (10, 0)", "INSERT INTO held VALUES (11, -1); COMMIT"},
	{"DO GET_LOCK('Schloß', -1)", "DO GET_LOCK('Schloß', -1)", "UPDATE held SET v = -1 WHERE id = 2"},
	{"LOCK TABLES whole WRITE", "REPLACE INTO whole VALUES (1, 0)", "REPLACE INTO whole VALUES (1, -1)"},
	{"TABLE revoked.t", "REVOKE SELECT ON revoked.* FROM app", "TABLE revoked.t"},
	{"DO 1", "REVOKE DROP ON revoked.* FROM app", "TRUNCATE revoked.t"},
	{"DO 1", "REVOKE EXECUTE ON revoked.* FROM app", "SELECT revoked.f()"},
	{"DO 1", "REVOKE SYSTEM_VARIABLES_ADMIN ON *.* FROM app", "SET GLOBAL net_retry_count = 7"},
	{"DO 1", "DO 1", "SET sql_log_bin = 0; REPLACE INTO held VALUES (3, -1)"},
}

// faultLoad runs clients at three nodes, and records how long those of the two healthy ones wait.
type faultLoad struct {
	t       *testing.T
	victim  *sql.DB
	healthy []*sql.DB
	holders []*sql.Conn // by lockKinds
	ctx     context.Context
	stop    func()
	running sync.WaitGroup
	events  atomic.Int64 // orders the history, and makes unique values
	commits atomic.Int64 // of ownRows

	mu      sync.Mutex
	clients []*faultClient
	errors  map[string]int
	history []listappend.Txn
}

// faultClient is the state of a client at a healthy node, under faultLoad.mu.
type faultClient struct {
	kind      string
	longest   time.Duration // from a first attempt to the next success
	succeeded time.Time     // when the last successful attempt began
	failure   error
}

func startFaultLoad(t *testing.T, nodes []*sql.DB, victim int) *faultLoad {
	l := &faultLoad{t: t, victim: nodes[victim], healthy: slices.Delete(slices.Clone(nodes), victim, victim+1)}
	l.errors = map[string]int{}
	ctx, cancel := context.WithCancel(t.Context())
	l.ctx, l.stop = ctx, func() { cancel(); l.running.Wait() }
	t.Cleanup(l.stop)
	const often, rarely = 100 * time.Millisecond, 500 * time.Millisecond
	for i := range 4 {
		l.start(ownRows, l.healthy[i%2], often, func(c *sql.Conn) error { return l.writeOwnRows(c, i) })
	}
	for _, db := range nodes {
		l.start(sharedRows, db, often, l.appendToLists)
		l.start(plainReads, db, often, l.readLists)
	}
	l.start(alteredTable, l.healthy[0], often, l.script("UPDATE theirs SET v = v + 1"))
	l.start(ddl, l.healthy[1], rarely, l.script("ALTER TABLE ours ALTER v SET DEFAULT #"))
	l.start(ddl, l.victim, often, l.script("ALTER TABLE theirs ADD INDEX i# (v); ALTER TABLE theirs DROP INDEX i#"))
	return l
}

// script returns a function that runs statements, in which # stands for a new number.
func (l *faultLoad) script(statements string) func(*sql.Conn) error {
	return func(c *sql.Conn) error {
		numbered := strings.ReplaceAll(statements, "#", fmt.Sprint(l.events.Add(1)))
		return sqlclient.Exec(l.ctx, c, strings.Split(numbered, "; ")...)
	}
}

// start runs a client that repeats step after each pause. One of heldLocks ends with its first success.
func (l *faultLoad) start(kind string, db *sql.DB, pause time.Duration, step func(*sql.Conn) error) {
	client := &faultClient{kind: kind}
	if db != l.victim {
		l.mu.Lock()
		l.clients = append(l.clients, client)
		l.mu.Unlock()
	}
	l.running.Go(func() {
		for first := time.Now(); ; {
			began, err := time.Now(), l.attempt(db, step)
			if db != l.victim {
				l.record(client, first, began, err)
			}
			if err == nil && kind == heldLocks || clock.Sleep(l.ctx, pause) != nil {
				return
			}
			if err == nil {
				first = time.Now()
			}
		}
	})
}

func (l *faultLoad) attempt(db *sql.DB, step func(*sql.Conn) error) error {
	c, err := db.Conn(l.ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := step(c); err != nil {
		return errors.Join(err, l.script("ROLLBACK")(c))
	}
	return nil
}

func (l *faultLoad) record(client *faultClient, first, began time.Time, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if client.failure = err; err == nil {
		client.longest, client.succeeded = max(client.longest, time.Since(first)), began
	} else if refused, ok := errors.AsType[*mysql.MySQLError](err); ok {
		l.errors[fmt.Sprint(refused.Number)]++
	} else {
		l.errors["disconnected"]++
	}
}

// writeOwnRows commits to two regions, in messages that exceed a packet and cannot be compressed.
func (l *faultLoad) writeOwnRows(c *sql.Conn, id int) error {
	note := make([]byte, 1000)
	_, _ = rand.Read(note) // it never fails
	err := l.script(fmt.Sprintf("BEGIN; REPLACE INTO own VALUES (%d, 'Ελλάδα %x'), (%d, '東京 #'); COMMIT", id, note, id+100))(c)
	if err == nil {
		l.commits.Add(1)
	}
	return err
}

// appendToLists reads two lists in different regions, and writes them back with another element.
func (l *faultLoad) appendToLists(c *sql.Conn) error {
	txn := listappend.Txn{Begin: int(l.events.Add(1)), Status: listappend.Aborted}
	defer l.addToHistory(&txn)
	if _, err := c.ExecContext(l.ctx, "BEGIN"); err != nil {
		return err
	}
	const half = sharedLists / 2
	for _, id := range []int{txn.Begin % half, half + txn.Begin/half%half} {
		var list []byte
		if err := c.QueryRowContext(l.ctx, "SELECT list FROM lists WHERE id = ? FOR UPDATE", id).Scan(&list); err != nil {
			return err
		}
		txn.Ops, list = append(txn.Ops, listappend.Op{Key: fmt.Sprint(id), Append: txn.Begin}), listappend.Appended(list, txn.Begin)
		if _, err := c.ExecContext(l.ctx, "UPDATE lists SET list = ? WHERE id = ?", string(list), id); err != nil {
			return err
		}
	}
	_, err := c.ExecContext(l.ctx, "COMMIT")
	if err == nil {
		txn.Status = listappend.Committed
	} else if !errors.As(err, new(*mysql.MySQLError)) {
		txn.Status = listappend.Unknown
	}
	return err
}

func (l *faultLoad) readLists(c *sql.Conn) error {
	txn := listappend.Txn{Begin: int(l.events.Add(1))}
	rows, err := c.QueryContext(l.ctx, "SELECT id, list FROM lists")
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var op listappend.Op
		var list []byte
		if err := rows.Scan(&op.Key, &list); err != nil {
			return err
		}
		op.Read, err = listappend.Decode(list)
		assert.NoError(l.t, err)
		txn.Ops = append(txn.Ops, op)
	}
	if rows.Err() == nil && assert.Len(l.t, txn.Ops, sharedLists) {
		l.addToHistory(&txn)
	}
	return rows.Err()
}

func (l *faultLoad) addToHistory(txn *listappend.Txn) {
	txn.End = int(l.events.Add(1))
	l.mu.Lock()
	defer l.mu.Unlock()
	l.history = append(l.history, *txn)
}

// takeLocks has the victim take one lock of each kind.
func (l *faultLoad) takeLocks() {
	for _, kind := range lockKinds {
		c, err := l.victim.Conn(l.ctx)
		require.NoError(l.t, err)
		require.NoError(l.t, l.script(kind.take)(c))
		l.holders = append(l.holders, c)
	}
}

// requestLocks has the healthy nodes wait for the locks that the victim has taken, if any.
func (l *faultLoad) requestLocks() {
	for i := range l.holders {
		l.start(heldLocks, l.healthy[i%2], loadInterval, l.script(lockKinds[i].request))
	}
}

// checkFenced has the former holders of locks go on. Their statements are under way when repair ends the fault.
func (l *faultLoad) checkFenced(repair func()) {
	var all sync.WaitGroup
	for i, c := range l.holders {
		all.Go(func() { assert.Error(l.t, l.script(lockKinds[i].resume)(c), lockKinds[i].resume) })
	}
	l.awaitProgress()
	repair()
	all.Wait()
}

// awaitProgress waits until each client has succeeded with an attempt that begins from now on, or has got its lock.
func (l *faultLoad) awaitProgress() {
	now := time.Now()
	require.EventuallyWithT(l.t, func(t *assert.CollectT) {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, c := range l.clients {
			assert.True(t, c.succeeded.After(now) || c.kind == heldLocks && !c.succeeded.IsZero(), "%s: %v", c.kind, c.failure)
		}
	}, patience, tick)
}

// rate returns the number of transactions on own rows during the next period.
func (l *faultLoad) rate(period time.Duration) float64 {
	before := l.commits.Load()
	require.NoError(l.t, clock.Sleep(l.ctx, period))
	return float64(l.commits.Load() - before)
}

func (l *faultLoad) resetWaits() {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.errors)
	for _, c := range l.clients {
		c.longest = 0
	}
}

// longestWaits returns the seconds for each of statementKinds.
func (l *faultLoad) longestWaits() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	cells, longest := make([]string, len(statementKinds)), map[string]time.Duration{}
	for _, c := range l.clients {
		longest[c.kind] = max(longest[c.kind], c.longest)
		cells[slices.Index(statementKinds, c.kind)] = fmt.Sprintf("%.1f", longest[c.kind].Seconds())
	}
	return cells
}

func (l *faultLoad) errorCounts() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var counts []string
	for _, code := range slices.Sorted(maps.Keys(l.errors)) {
		counts = append(counts, fmt.Sprintf("%d × %s", l.errors[code], code))
	}
	return strings.Join(counts, ", ")
}

// check ends the load once the victim commits again, and checks the history and the tables.
func (l *faultLoad) check() {
	require.EventuallyWithT(l.t, func(t *assert.CollectT) { assert.NoError(t, l.attempt(l.victim, l.appendToLists)) }, patience, tick)
	l.stop()
	l.ctx = l.t.Context()
	for _, db := range append(l.healthy, l.victim) {
		require.NoError(l.t, l.attempt(db, l.readLists))
	}
	require.NoError(l.t, listappend.Check(l.history))
	var unfenced int
	const count = "SELECT COUNT(*) FROM (SELECT v FROM held UNION ALL SELECT v FROM whole) t WHERE v = -1"
	require.NoError(l.t, l.victim.QueryRow(count).Scan(&unfenced))
	require.Zero(l.t, unfenced, "rows were written under a lost lock")
	var ignored, result string
	require.NoError(l.t, l.victim.QueryRow("CHECK TABLE theirs").Scan(&ignored, &ignored, &ignored, &result))
	require.Equal(l.t, "OK", result)
}
