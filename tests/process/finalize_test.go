package process

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/tests/lib/launch"
)

// This file has the steps of TestReleases that concern the cluster version.

// requireGated checks that a cluster of new processes still has the old version.
func (u *upgrade) requireGated() {
	state := ctl(u.t, u.pd, "upgrade")[0]
	require.Equal(u.t, feature.Floor.String(), state["cluster_version"])
	u.pending = state["latest_version"] != feature.Floor.String()
	require.Equal(u.t, !u.pending, state["finalized"])
	require.Zero(u.t, state["blockers"])
	_, err := u.gateways[0].open(u.t).Exec("SET GLOBAL scree_default_collations = 'mysql'")
	require.ErrorContains(u.t, err, "Error 1235")
	require.ErrorContains(u.t, err, feature.FinalizeHint)
}

// undo returns all processes to the old release, which must then read everything.
func (u *upgrade) undo() {
	u.t.Log("undoing the upgrade")
	for i := range u.gateways {
		u.replaceGateway(u.old, i)
	}
	u.replaceStores(u.old)
	u.replace(u.old, &u.pd, "pd", 0)
	u.verify(u.gateways[0])
	u.verifyBackups(u.old)
}

// redo upgrades again. A finalization on the way names the processes that are still old, unless it has nothing to do.
func (u *upgrade) redo() {
	current := launch.Scree(u.t)
	u.replace(current, &u.pd, "pd", 0)
	_, stderr, code := scree(u.t, "ctl", "--pd", u.pd.pd, "upgrade", "finalize")
	if u.pending {
		require.NotZero(u.t, code)
		require.Regexp(u.t, `(store \d+ at \S+ runs an earlier release; ){3}gateway at \S+ runs an earlier release; gateway at`, stderr)
	} else {
		require.Zero(u.t, code, stderr)
	}
	u.replaceStores(current)
	for i := range u.gateways {
		u.replaceGateway(current, i)
	}
}

// finalize checks that processes of the old release are refused. Without a new cluster version, they must still work.
func (u *upgrade) finalize() {
	require.Equal(u.t, true, ctl(u.t, u.pd, "upgrade", "finalize")[0]["finalized"])
	u.requireRangeLocks()
	if !u.pending {
		u.replaceGateway(u.old, 0)
		u.replace(u.old, &u.pd, "pd", 0)
		u.transfer()
		return
	}
	refusal := fmt.Sprintf("Scree %s.0 or later", feature.Latest())
	u.requireRefused(u.old, refusal, "store", 3, "--pd", u.pd.pd)
	u.requireRefused(u.old, refusal, "gateway", 3, "--pd", u.pd.pd)
	u.writer.pause(func() {
		require.Equal(u.t, 0, u.pd.stop(u.t))
		u.requireRefused(u.old, refusal, "pd", 0)
		u.pd = u.start(launch.Scree(u.t), "pd", 0)
	})
}

// requireRangeLocks checks that an empty range that is locked at one gateway is locked at the other.
func (u *upgrade) requireRangeLocks() {
	for i, g := range u.gateways {
		conn, err := g.open(u.t).Conn(u.t.Context())
		require.NoError(u.t, err)
		defer func() {
			_, err := conn.ExecContext(u.t.Context(), "ROLLBACK")
			require.NoError(u.t, errors.Join(err, conn.Close()))
		}()
		mustExec(u.t, conn, "BEGIN")
		if _, err = conn.ExecContext(u.t.Context(), "SELECT * FROM account WHERE id > 2 FOR UPDATE NOWAIT"); i == 0 {
			require.NoError(u.t, err)
		} else {
			require.ErrorContains(u.t, err, "Error 3572")
		}
	}
}

func (u *upgrade) requireRefused(release, refusal, role string, i int, flags ...string) {
	ctx, cancel := context.WithTimeout(u.t.Context(), patience)
	defer cancel()
	args := []string{role, "--data-dir", filepath.Join(u.dir, role+strconv.Itoa(i)), "--port-offset", strconv.Itoa(u.port + i)}
	out, err := launch.CommandContext(ctx, release, append(args, flags...)...).CombinedOutput()
	require.Error(u.t, err, role)
	require.Contains(u.t, string(out), refusal, role)
}

// steadyWriter is a client whose statements must not fail. It edits a value that is large enough to be stored as deltas.
type steadyWriter struct {
	t    *testing.T
	stop func()

	mu      sync.Mutex // held during a statement
	db      *sql.DB
	written int
	err     error
}

func startSteadyWriter(t *testing.T, db *sql.DB) *steadyWriter {
	mustExec(t, db, "CREATE TABLE steady (id INT PRIMARY KEY, n INT, body TEXT)",
		"INSERT INTO steady VALUES (1, 0, REPEAT('x', 20000))")
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	w := &steadyWriter{t: t, db: db, stop: func() { cancel(); running.Wait() }}
	running.Go(func() { clock.Every(ctx, 5*tick, w.write) })
	t.Cleanup(w.stop)
	return w
}

func (w *steadyWriter) write() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.err == nil {
		_, w.err = w.db.Exec("UPDATE steady SET n = n + 1, body = CONCAT(body, 'y') WHERE id = 1")
		w.written++
	}
}

// pause runs f between two statements.
func (w *steadyWriter) pause(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	require.NoError(w.t, w.err)
	f()
}

// use moves the client to another gateway.
func (w *steadyWriter) use(db *sql.DB) {
	w.pause(func() { w.db = db })
}

// finish stops the client, and checks that each of its statements has had its effect once.
func (w *steadyWriter) finish() {
	w.stop()
	require.NoError(w.t, w.err)
	var n, added int
	require.NoError(w.t, w.db.QueryRow("SELECT n, LENGTH(REPLACE(body, 'x', '')) FROM steady").Scan(&n, &added))
	require.Positive(w.t, w.written)
	require.Equal(w.t, []int{w.written, w.written}, []int{n, added})
}
