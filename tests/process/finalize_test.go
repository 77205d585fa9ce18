package process

import (
	"context"
	"database/sql"
	"errors"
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

// newSyntax is a program that 0.5.0 cannot parse.
const newSyntax = "CREATE PROCEDURE new_syntax() (SELECT v FROM account) FOR UPDATE"

// requireGated checks that a cluster of new processes still has the old version.
func (u *upgrade) requireGated() {
	state := ctl(u.t, u.pd, "upgrade")[0]
	require.Equal(u.t, u.version.String(), state["cluster_version"])
	u.pending = state["latest_version"] != u.version.String()
	require.Equal(u.t, !u.pending, state["finalized"])
	require.Zero(u.t, state["blockers"])
	var gated []string
	if u.version < feature.StoredSyntax.Version() {
		gated = append(gated, newSyntax, adoptCompatibility)
	}
	if u.version < feature.RangeLocks.Version() {
		gated = append(gated, "SET GLOBAL scree_range_locks = ON")
	}
	if u.version < feature.SpatialOperations.Version() {
		gated = append(gated, "SELECT ST_Union(POINT(1, 1), POINT(2, 2))")
	}
	if u.version < feature.AutoTLS.Version() {
		gated = append(gated, "SET GLOBAL scree_auto_tls = ON")
	}
	for _, text := range gated {
		_, err := u.gateways[0].open(u.t).Exec(text)
		require.ErrorContains(u.t, err, "Error 1235")
		require.ErrorContains(u.t, err, "scree ctl upgrade finalize")
	}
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

// finalize checks that the new features are active at once, and that processes of the old release are refused. Without a new
// cluster version, they must still work.
func (u *upgrade) finalize() {
	require.Equal(u.t, true, ctl(u.t, u.pd, "upgrade", "finalize")[0]["finalized"])
	u.finalized = true
	mustExec(u.t, u.gateways[1].open(u.t), newSyntax, "CALL new_syntax()")
	u.requireRangeLocks()
	if u.version < feature.AutoTLS.Version() && !u.first { // the gateways of the first release leave no trace
		requireTLSOffered(u.t, false, u.gateways[0], u.gateways[1])
		mustExec(u.t, u.gateways[0].open(u.t), "SET GLOBAL scree_auto_tls = ON")
		requireTLSOffered(u.t, true, u.gateways[0], u.gateways[1])
	}
	if !u.pending {
		u.replaceGateway(u.old, 0)
		u.replace(u.old, &u.pd, "pd", 0)
		mustExec(u.t, u.gateways[0].open(u.t), "CALL new_syntax()")
		return
	}
	u.requireRefused("store", 3, "--pd", u.pd.pd)
	if !u.first { // its gateways do not register
		u.requireRefused("gateway", 3, "--pd", u.pd.pd)
	}
	u.writer.pause(func() {
		require.Equal(u.t, 0, u.pd.stop(u.t))
		u.requireRefused("pd", 0)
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
		mustExec(u.t, conn, "SET scree_range_locks = ON", "BEGIN")
		if _, err = conn.ExecContext(u.t.Context(), "SELECT * FROM account WHERE id > 2 FOR UPDATE NOWAIT"); i == 0 {
			require.NoError(u.t, err)
		} else {
			require.ErrorContains(u.t, err, "Error 3572")
		}
	}
}

func (u *upgrade) requireRefused(role string, i int, flags ...string) {
	ctx, cancel := context.WithTimeout(u.t.Context(), patience)
	defer cancel()
	args := []string{role, "--data-dir", filepath.Join(u.dir, role+strconv.Itoa(i)), "--port-offset", strconv.Itoa(u.port + i)}
	out, err := launch.CommandContext(ctx, u.old, append(args, flags...)...).CombinedOutput()
	require.Error(u.t, err, role)
	require.Regexp(u.t, `Scree 0\.\d+\.0 or later`, string(out), role)
}

// steadyWriter is a client whose statements must not fail. It edits a value that is large enough to be stored as deltas. The
// methods of a nil steadyWriter do not write.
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
	if w != nil {
		w.mu.Lock()
		defer w.mu.Unlock()
		require.NoError(w.t, w.err)
	}
	f()
}

// use moves the client to another gateway.
func (w *steadyWriter) use(db *sql.DB) {
	if w != nil {
		w.pause(func() { w.db = db })
	}
}

// finish stops the client, and checks that each of its statements has had its effect once.
func (w *steadyWriter) finish() {
	if w == nil {
		return
	}
	w.stop()
	require.NoError(w.t, w.err)
	var n, added int
	require.NoError(w.t, w.db.QueryRow("SELECT n, LENGTH(REPLACE(body, 'x', '')) FROM steady").Scan(&n, &added))
	require.Positive(w.t, w.written)
	require.Equal(w.t, []int{w.written, w.written}, []int{n, added})
}
