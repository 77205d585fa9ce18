package process

import (
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/leaks"
)

// TestPlacementDriversFail kills, suspends and stops the leader of three placement drivers while clients write to three stores. No
// statement may fail. A removed member cannot rejoin with its old data.
func TestPlacementDriversFail(t *testing.T) {
	parallel(t, heavy, 25)
	m := startMembers(t)
	c := &faultCluster{pd: m.drivers[0]}
	for i := range 3 {
		c.stores = append(c.stores, m.role("store", i, "--pd", m.addrs()))
	}
	c.gateway = m.role("gateway", 0, "--pd", m.addrs())
	all := func() []*launch.Process {
		return slices.Concat(launched(m.drivers...), launched(c.stores...), launched(c.gateway))
	}
	level := leaks.Measure(t, all()...)
	db := c.gateway.open(t)
	load := startWriters(t, c, db)
	for _, fault := range []struct {
		name   string
		inject func(i int) (heal func())
	}{
		{"is killed", func(i int) func() { m.drivers[i].kill(t); return func() { m.start(i) } }},
		{"hangs", func(i int) func() {
			require.NoError(t, m.drivers[i].Signal(syscall.SIGSTOP))
			return func() { require.NoError(t, m.drivers[i].Signal(syscall.SIGCONT)) }
		}},
		{"is stopped", func(i int) func() { require.Equal(t, 0, m.drivers[i].stop(t)); return func() { m.start(i) } }},
	} {
		load.awaitAll(t)
		load.worstPause()
		heal := fault.inject(m.leader(t))
		load.awaitAll(t)
		t.Logf("the leading placement driver %s: no writes for %v", fault.name, load.worstPause().Round(10*time.Millisecond))
		heal()
	}
	load.awaitAll(t)
	load.stop()
	require.Empty(t, load.takeFailures())
	load.check(t, db)
	require.NoError(t, db.Close())
	level.Check(t, all()...)

	m.remove(t, m.leader(t))
}

// memberCluster is a group of placement drivers, each in its own process.
type memberCluster struct {
	t       *testing.T
	dir     string
	offsets []int
	drivers []*process
}

func startMembers(t *testing.T) *memberCluster {
	m := &memberCluster{t: t, dir: t.TempDir()}
	for range 3 {
		m.add()
	}
	return m
}

// add starts an additional member.
func (m *memberCluster) add() {
	offset, err := strconv.Atoi(freeOffset(m.t))
	require.NoError(m.t, err)
	m.offsets, m.drivers = append(m.offsets, offset), append(m.drivers, nil)
	m.start(len(m.drivers) - 1)
}

// start starts or restarts member i.
func (m *memberCluster) start(i int) {
	var join []string
	if i > 0 {
		join = []string{"--join", m.drivers[0].pd}
	}
	m.drivers[i] = startRole(m.t, "pd", m.dirOf(i), append(join, "--port-offset", strconv.Itoa(m.offsets[i]))...)
}

func (m *memberCluster) dirOf(i int) string { return filepath.Join(m.dir, "pd"+strconv.Itoa(i)) }

// role starts a store or a gateway.
func (m *memberCluster) role(name string, i int, flags ...string) *process {
	return startRole(m.t, name, filepath.Join(m.dir, name+strconv.Itoa(i)),
		append(flags, "--port-offset", strconv.Itoa(m.offsets[0]+i))...)
}

// addrs returns the addresses of the three members in the format of --pd.
func (m *memberCluster) addrs() string {
	return m.drivers[0].pd + "," + m.drivers[1].pd + "," + m.drivers[2].pd
}

// leader waits until a member is the leader and returns its index.
func (m *memberCluster) leader(t *testing.T) (leader int) {
	require.Eventually(t, func() bool {
		for _, row := range ctl(t, &process{pd: m.addrs()}, "members") {
			for i, d := range m.drivers {
				if row["leads"] == true && row["address"] == d.pd {
					leader = i
					return true
				}
			}
		}
		return false
	}, patience, commandTick)
	return leader
}

// remove removes a running member. It must exit, and must fail to restart with its old data.
func (m *memberCluster) remove(t *testing.T, i int) {
	removed := m.drivers[i]
	require.Eventually(t, func() bool { // removal requires the other members to have been healthy for some seconds
		_, _, code := scree(t, "ctl", "remove-member", removed.pd, "--pd", m.addrs())
		return code == 0
	}, patience, commandTick)
	require.Equal(t, 1, removed.wait(t))
	m.leader(t)
	require.Len(t, ctl(t, m.drivers[(i+1)%3], "members"), 2)
	require.Contains(t, removed.Stderr(), "removed from the cluster")
	_, stderr, code := scree(t, "pd", "--data-dir", m.dirOf(i), "--port-offset", strconv.Itoa(m.offsets[i]))
	require.Equal(t, 1, code)
	require.Contains(t, stderr, "removed from the cluster")
}

// TestFirstPlacementDriverStops configures gateways with a single placement driver, adds two more members, and stops the first.
// State shared between gateways (user-level locks, global variables, connection IDs) must stay available.
func TestFirstPlacementDriverStops(t *testing.T) {
	parallel(t, light, 15)
	m := &memberCluster{t: t, dir: t.TempDir()}
	m.add()
	m.role("store", 0, "--pd", m.drivers[0].pd)
	first, second := m.role("gateway", 0, "--pd", m.drivers[0].pd), m.role("gateway", 1, "--pd", m.drivers[0].pd)
	held := connect(t, first)
	require.Equal(t, int64(1), askInt(t, held, "SELECT GET_LOCK('before', 0)"))
	m.add()
	m.add()
	for _, gateway := range []*process{first, second} { // the query also makes the gateway discover the new members
		const members = "SELECT COUNT(*) FROM information_schema.cluster_info WHERE type = 'pd'"
		require.Equal(t, int64(3), askInt(t, connect(t, gateway), members))
	}

	require.Equal(t, 0, m.drivers[0].stop(t))
	a, b := connect(t, first), connect(t, second)
	require.Equal(t, int64(0), askInt(t, b, "SELECT GET_LOCK('before', 0)"))
	require.Equal(t, int64(1), askInt(t, a, "SELECT GET_LOCK('after', 10)"))
	require.Equal(t, int64(0), askInt(t, b, "SELECT GET_LOCK('after', 0)"))
	mustExec(t, a, "SET GLOBAL wait_timeout = 4321")
	require.Eventually(t, func() bool { return askInt(t, connect(t, second), "SELECT @@wait_timeout") == 4321 },
		patience, 10*time.Millisecond)
	mustExec(t, b, "CREATE TABLE t (id INT PRIMARY KEY)")
	require.Equal(t, int64(1), askInt(t, held, "SELECT RELEASE_LOCK('before')"))
}
