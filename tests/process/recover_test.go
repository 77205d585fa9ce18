package process

import (
	"encoding/json"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestPlacementDriversLost permanently loses two of three placement drivers and recovers from the third. Data is preserved,
// timestamps and IDs keep increasing, and new members can join.
func TestPlacementDriversLost(t *testing.T) {
	parallel(t, light, 20)
	started := time.Now()
	m := startMembers(t)
	m.role("store", 0, "--pd", m.addrs())
	gateway := m.role("gateway", 0, "--pd", m.addrs())
	db := gateway.open(t)
	mustExec(t, db, "CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)")
	before := timestamp(t, gateway)

	_, stderr, code := scree(t, "ctl", "recover", "pd", m.dirOf(2))
	require.Equal(t, 1, code)
	require.Contains(t, stderr, "in use by process")
	m.drivers[2].kill(t)
	killed := time.Now()
	_, stderr, code = scree(t, "ctl", "recover", "pd", m.dirOf(2))
	require.Equal(t, 1, code)
	require.Contains(t, stderr, "still runs")
	m.drivers[0].kill(t)
	m.drivers[1].kill(t)
	lost := m.drivers[0].pd + "," + m.drivers[1].pd
	stdout, stderr, code := scree(t, "ctl", "recover", "pd", m.dirOf(2))
	require.Equal(t, 0, code, stderr)
	require.Contains(t, stdout, lost)
	_, text, _ := strings.Cut(stdout, lost)
	text, _, _ = strings.Cut(text, "\n")
	until, err := time.Parse(time.DateTime+" MST", strings.TrimSpace(text))
	require.NoError(t, err)
	require.WithinRange(t, until, started.Truncate(time.Second), killed, "records_until is a lower bound")

	m.start(2)
	require.Len(t, ctl(t, m.drivers[2], "members"), 1)
	mustExec(t, db, "INSERT INTO t VALUES (2)", "CREATE TABLE u (id INT PRIMARY KEY)")
	require.Equal(t, int64(2), askInt(t, connect(t, gateway), "SELECT COUNT(*) FROM t"))
	require.Greater(t, timestamp(t, gateway), before)

	m.drivers[0] = m.drivers[2] // add joins through drivers[0]
	m.add()
	require.Len(t, ctl(t, m.drivers[2], "members"), 2)
}

// timestamp returns the start timestamp of a new transaction.
func timestamp(t *testing.T, gateway *process) int64 {
	c := connect(t, gateway)
	_, err := c.ExecContext(t.Context(), "BEGIN")
	require.NoError(t, err)
	return askInt(t, c, "SELECT @@tidb_current_ts")
}

// TestStoresLost permanently loses two of three stores and runs unsafe recovery. The surviving store has all rows and accepts
// writes. The state before the loss can be backed up, and a new store receives replicas.
func TestStoresLost(t *testing.T) {
	parallel(t, light, 25)
	dir, offset := t.TempDir(), freeOffset(t)
	port, err := strconv.Atoi(offset)
	require.NoError(t, err)
	pd := startRole(t, "pd", filepath.Join(dir, "pd"), "--port-offset", offset)
	start := func(i int) *process {
		return startRole(t, "store", filepath.Join(dir, strconv.Itoa(i)), "--pd", pd.pd, "--port-offset", strconv.Itoa(port+i))
	}
	stores := []*process{start(0), start(1), start(2)}
	awaitReplicas(t, pd)
	gateway := startRole(t, "gateway", filepath.Join(dir, "gateway"), "--pd", pd.pd, "--port-offset", offset)
	db := gateway.open(t)
	mustExec(t, db, "CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1), (2), (3)")
	mustExec(t, db, "CREATE TABLE numbered (id INT PRIMARY KEY AUTO_INCREMENT)", "INSERT INTO numbered VALUES ()")
	mustExec(t, db, "CREATE MATERIALIZED VIEW counted AS SELECT COUNT(*) FROM numbered")
	lost := []string{storeAt(t, pd, port+20160), storeAt(t, pd, port+20161)}
	awaitSafeTS(t, port+20182, uint64(timestamp(t, gateway)))

	_, stderr, code := scree(t, "ctl", "recover", "stores", lost[0], lost[1], "--pd", pd.pd)
	require.Equal(t, 1, code)
	require.Contains(t, stderr, "may still run")
	stores[0].kill(t)
	stores[1].kill(t)
	var stdout string
	require.Eventually(t, func() bool { // the placement driver has to notice that they are gone
		stdout, stderr, code = scree(t, "ctl", "recover", "stores", lost[0], lost[1], "--pd", pd.pd)
		return !strings.Contains(stderr, "may still run")
	}, 2*patience, time.Second)
	require.Equal(t, 0, code, stderr)
	require.Contains(t, stdout, "kept")
	require.NotContains(t, stdout, "lost")
	_, at, found := strings.Cut(stderr, "--at '")
	require.True(t, found, stderr)
	require.Regexp(t, `FLASHBACK CLUSTER TO TSO \d{18}`, stderr)

	mustExec(t, db, "INSERT INTO t VALUES (4)", "CREATE TABLE u (id INT PRIMARY KEY)")
	require.Equal(t, int64(4), askInt(t, connect(t, gateway), "SELECT COUNT(*) FROM t"))
	awaitView(t, connect(t, gateway), "builds > 1") // the table may have lost rows
	// New columns and indexes get ids far beyond those that the lost stores may have allocated.
	mustExec(t, db, "ALTER TABLE t ADD COLUMN v INT", "UPDATE t SET v = id", "ALTER TABLE t ADD INDEX (v)", "ADMIN CHECK TABLE t")
	require.Equal(t, int64(7), askInt(t, connect(t, gateway), "SELECT SUM(v) FROM t WHERE v > 2"))
	mustExec(t, db, "INSERT INTO numbered VALUES ()")
	require.Greater(t, askInt(t, connect(t, gateway), "SELECT MAX(id) FROM numbered"), int64(100_000))
	at, _, _ = strings.Cut(at, "'")
	again, stderr, code := scree(t, "ctl", "recover", "stores", lost[0], lost[1], "--pd", pd.pd)
	require.Equal(t, 0, code, stderr)
	require.Contains(t, stderr, "before "+at)
	require.Contains(t, stderr, "test.t: new index v")
	require.Equal(t, stdout, again)
	_, stderr, code = scree(t, "backup", filepath.Join(dir, "backup"), "--at", at, "--pd", pd.pd)
	require.Equal(t, 0, code, stderr)

	start(3)
	require.Eventually(t, func() bool { return onTwoStores(t, pd) }, patience, commandTick)
	_, stderr, code = scree(t, "store", "--data-dir", filepath.Join(dir, "0"), "--pd", pd.pd, "--port-offset", offset)
	require.Equal(t, 1, code)
	require.Contains(t, stderr, "has been removed from the cluster")

	other := startRole(t, "pd", filepath.Join(dir, "other"), "--port-offset", freeOffset(t))
	_, stderr, code = scree(t, "store", "--data-dir", filepath.Join(dir, "0"), "--pd", other.pd, "--port-offset", offset)
	require.Equal(t, 1, code)
	require.Contains(t, stderr, "has been removed from the cluster", "the directory has recorded it")
}

// awaitSafeTS waits until the safe timestamp of every region on a store has reached ts.
func awaitSafeTS(t *testing.T, statusPort int, ts uint64) {
	require.Eventually(t, func() bool {
		resp, err := http.Get("http://127.0.0.1:" + strconv.Itoa(statusPort) + "/status")
		require.NoError(t, err)
		defer resp.Body.Close()
		var doc struct {
			Regions []struct{ SafeTS uint64 }
		}
		require.NoError(t, json.NewDecoder(resp.Body).Decode(&doc))
		behind := slices.ContainsFunc(doc.Regions, func(r struct{ SafeTS uint64 }) bool { return r.SafeTS < ts })
		return len(doc.Regions) > 0 && !behind
	}, patience, 100*time.Millisecond)
}

// onTwoStores reports whether every region has exactly two replicas.
func onTwoStores(t *testing.T, pd *process) bool {
	regions := ctl(t, pd, "regions")
	for _, r := range regions {
		if strings.Count(r["stores"].(string), ",") != 1 {
			return false
		}
	}
	return len(regions) > 0
}
