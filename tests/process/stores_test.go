package process

import (
	"net"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/leaks"
)

// TestStoresJoinAndLeave adds two stores to three, removes one, replaces the disk of one, and removes a dead one, while clients
// write. No statement may fail, and the stores must be balanced after each step. The test logs the longest pause of a client.
func TestStoresJoinAndLeave(t *testing.T) {
	parallel(t, heavy, 90)
	dir, offset := t.TempDir(), freeOffset(t)
	port, err := strconv.Atoi(offset)
	require.NoError(t, err)
	c := &faultCluster{pd: startRole(t, "pd", filepath.Join(dir, "pd"), "--port-offset", offset)}
	start := func(i int) *process {
		return startRole(t, "store", filepath.Join(dir, strconv.Itoa(i)), "--pd", c.pd.pd, "--port-offset", strconv.Itoa(port+i))
	}
	for i := range 3 {
		c.stores = append(c.stores, start(i))
	}
	c.gateway = startRole(t, "gateway", filepath.Join(dir, "gateway"), "--pd", c.pd.pd, "--port-offset", offset)
	awaitReplicas(t, c.pd)
	level := leaks.Measure(t, c.processes()...)
	db := c.gateway.open(t)
	load := startWriters(t, c, db)
	during := func(what string, stores int, change func()) {
		load.awaitAll(t)
		load.worstPause()
		begin := time.Now()
		change()
		if !assert.Eventually(t, func() bool { return evenStores(t, c.pd, stores) }, 3*time.Minute, 3*commandTick, what) {
			logScheduling(t, c.pd)
			t.FailNow()
		}
		load.awaitAll(t)
		t.Logf("%-30s even after %-6v no writes for %v", what,
			time.Since(begin).Round(100*time.Millisecond), load.worstPause().Round(10*time.Millisecond))
	}
	var joined []*process
	during("two stores join", 5, func() { joined = append(joined, start(3), start(4)) })
	during("a store is removed", 4, func() {
		ctl(t, c.pd, "remove-store", storeAt(t, c.pd, port+20160+3))
		require.Equal(t, 0, joined[0].wait(t), "a removed store exits by itself")
	})
	during("a lost disk is replaced", 4, func() {
		joined[1].kill(t)
		require.NoError(t, os.RemoveAll(filepath.Join(dir, "4")))
		joined[1] = start(4)
	})
	during("a dead store is removed", 3, func() {
		joined[1].kill(t)
		ctl(t, c.pd, "remove-store", storeAt(t, c.pd, port+20160+4))
	})
	load.stop()
	require.Empty(t, load.takeFailures())
	load.check(t, db)
	require.NoError(t, db.Close())
	level.Check(t, c.processes()...)
}

// logScheduling logs the state that the scheduler bases its decisions on.
func logScheduling(t *testing.T, pd *process) {
	t.Helper()
	for _, command := range []string{"stores", "regions", "operators"} {
		out, stderr, _ := scree(t, "ctl", "--pd", pd.pd, command)
		t.Logf("ctl %s:\n%s%s", command, out, stderr)
	}
}

// storeAt is the id of the store at a port.
func storeAt(t *testing.T, pd *process, port int) string {
	t.Helper()
	for _, s := range ctl(t, pd, "stores") {
		if _, p, _ := net.SplitHostPort(s["address"].(string)); p == strconv.Itoa(port) {
			return strconv.FormatFloat(s["id"].(float64), 'f', -1, 64)
		}
	}
	require.FailNow(t, "no store at the port", port)
	return ""
}

// evenStores reports whether the cluster has the given number of stores, all up, whose region counts differ by at most two or a
// fifth of the mean, and whether each region has three replicas.
func evenStores(t *testing.T, pd *process, stores int) bool {
	t.Helper()
	rows := ctl(t, pd, "stores")
	least, most, sum := 1e9, 0.0, 0.0
	for _, s := range rows {
		n := s["regions"].(float64)
		least, most, sum = min(least, n), max(most, n), sum+n
		if s["state"] != "Up" {
			return false
		}
	}
	return len(rows) == stores && most-least <= max(2, sum/float64(stores)/5) && int(sum) == 3*len(ctl(t, pd, "regions"))
}
