package process

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/clock"
)

var (
	nodeTaskCount = flag.Int("node-tasks", 2, "how many tasks TestNodeTasks runs")
	nodeTaskSeed  = flag.Uint64("node-seed", 1, "seed of the order of TestNodeTasks")
)

// nodeTasks are the operator's tasks of docs/operating/cluster.md and security.md.
var nodeTasks = []struct {
	name string
	run  func(*fleet)
}{
	{"add a node", (*fleet).grow},
	{"remove a node", func(f *fleet) { f.ensureSpare(); f.remove(f.any()) }},
	{"replace a running machine", func(f *fleet) { old := f.anyDriver(); f.add(); f.remove(old) }},
	{"replace a dead machine", func(f *fleet) { old := f.anyDriver(); f.kill(old); f.add(); f.remove(old) }},
	{"replace a disk", (*fleet).replaceDisk},
	{"restart all nodes in turn", (*fleet).restartInTurn},
	{"switch TLS", (*fleet).switchTLS},
	{"remove a placement driver", (*fleet).removeDriver},
	{"return from a long outage", (*fleet).longOutage},
}

// TestNodeTasks runs the manual's tasks for nodes in random order, under writers, beginning with TLS. After each task the cluster
// must have three placement drivers and allow any one node to stop. One is then killed, and the others must accept writes and have
// every acknowledged row.
func TestNodeTasks(t *testing.T) {
	parallel(t, heavy, 40**nodeTaskCount)
	f := startFleet(t, *nodeTaskSeed)
	order := rand.New(rand.NewPCG(*nodeTaskSeed, 0)) // separate, because the other choices depend on the cluster's
	var due []int
	for step := range *nodeTaskCount {
		if len(due) == 0 {
			due = order.Perm(len(nodeTasks))
		}
		task, begin := nodeTasks[due[0]], time.Now()
		due = due[1:]
		t.Logf("seed %d, task %d: %s; nodes %v, TLS %v", *nodeTaskSeed, step+1, task.name, f.running(), f.tls != nil)
		task.run(f)
		f.awaitRedundancy()
		victim := f.any()
		f.kill(victim)
		f.checkRows()
		f.start(victim)
		f.awaitRedundancy()
		t.Logf("done in %v, including the kill of node %d", time.Since(begin).Round(time.Second), victim)
	}
	f.checkRows()
}

// fleetSlots is the number of addresses for nodes. Those of removed nodes are used again.
const fleetSlots = 7

// fleet is a cluster of nodes that changes, with clients that insert rows.
type fleet struct {
	*nodeCluster
	rng      *rand.Rand
	nodes    map[int]*process // the running ones, by slot
	joins    map[int]string   // --join of each node; it is never corrected
	config   string           // path
	tls      []string         // flags of scree ctl; nil while TLS is off
	otherTLS []string         // the same after the next switch
	dbs      []*sql.DB        // by slot

	mu           sync.Mutex
	acknowledged []int
}

func startFleet(t *testing.T, seed uint64) *fleet {
	f := &fleet{nodeCluster: newNodeCluster(t), nodes: map[int]*process{}, joins: map[int]string{}}
	f.rng = rand.New(rand.NewPCG(seed, 1))
	f.tls, f.config = f.secure(), filepath.Join(f.dir, "fleet.toml")
	f.writeConfig()
	for i := range 3 {
		f.joins[i] = strings.Join([]string{f.addr(2379, 0), f.addr(2379, 1), f.addr(2379, 2)}, ",")
	}
	f.start(0, 1, 2)
	for i := range fleetSlots {
		db, err := sql.Open("mysql", "root@tcp("+f.addr(4000, i)+")/test?tls=preferred")
		require.NoError(t, err)
		t.Cleanup(func() { _ = db.Close() }) // its node may be gone
		f.dbs = append(f.dbs, db)
	}
	mustExec(t, f.dbs[0], "CREATE TABLE t (part INT, id INT, PRIMARY KEY (part, id), KEY (id))",
		"SPLIT TABLE t BY (1, 0), (2, 0), (3, 0), (4, 0), (5, 0)")
	ctx, stop := context.WithCancel(context.Background())
	var writers sync.WaitGroup
	t.Cleanup(func() { stop(); writers.Wait() })
	for w := range fleetWriters {
		writers.Go(func() { f.write(ctx, w) })
	}
	f.awaitRedundancy()
	return f
}

const fleetWriters = 2

// write inserts rows until ctx is done. After an error it takes the next node, like a client behind a load balancer.
func (f *fleet) write(ctx context.Context, writer int) {
	for id, slot := writer, writer; clock.Sleep(ctx, 5*loadInterval) == nil; id += fleetWriters {
		if _, err := f.dbs[slot].ExecContext(ctx, fmt.Sprintf("INSERT INTO t VALUES (%d, %d)", id/fleetWriters%6, id)); err != nil {
			slot = (slot + 1) % fleetSlots
			continue
		}
		f.mu.Lock()
		f.acknowledged = append(f.acknowledged, id)
		f.mu.Unlock()
	}
}

func (f *fleet) rows() []int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.acknowledged)
}

// checkRows waits for further writes to all regions, and reads every acknowledged row at each running node.
func (f *fleet) checkRows() {
	before := len(f.rows())
	require.Eventually(f.t, func() bool { return len(f.rows()) >= before+6*fleetWriters }, patience, tick, "writes must go on")
	for _, i := range f.running() {
		want, found := f.rows(), map[int]bool{}
		rows, err := f.nodes[i].open(f.t).Query("SELECT id FROM t USE INDEX (PRIMARY)")
		require.NoError(f.t, err, "node %d", i)
		for rows.Next() {
			var id int
			require.NoError(f.t, rows.Scan(&id))
			found[id] = true
		}
		require.NoError(f.t, rows.Err(), "node %d", i)
		require.Empty(f.t, slices.DeleteFunc(want, func(id int) bool { return found[id] }), "rows that node %d lacks", i)
	}
}

func (f *fleet) writeConfig() {
	// The longer lease keeps the leader on a machine that is busy with other tests.
	config := []byte("[pd]\nmax-store-down-time = \"30s\"\nelection-timeout = \"2s\"\nlease = \"8s\"\n")
	if f.tls != nil {
		security, err := os.ReadFile(filepath.Join(f.dir, "scree.toml"))
		require.NoError(f.t, err)
		config = append(config, security...)
	}
	require.NoError(f.t, os.WriteFile(f.config, config, 0o600))
}

func (f *fleet) running() []int { return slices.Sorted(maps.Keys(f.nodes)) }

func (f *fleet) any() int { return f.running()[f.rng.IntN(len(f.nodes))] }

// ctl runs a command through the addresses of the running nodes, whether or not they have placement drivers.
func (f *fleet) ctl(args ...string) []map[string]any {
	f.t.Helper()
	var addrs []string
	for _, i := range f.running() {
		addrs = append(addrs, f.addr(2379, i))
	}
	return ctl(f.t, &process{pd: strings.Join(addrs, ",")}, append(args, f.tls...)...)
}

// drivers returns the nodes that have a voting placement driver, by slot.
func (f *fleet) drivers() (slots []int) {
	for _, row := range f.ctl("nodes") {
		for i := range fleetSlots {
			if role := row["placement_driver"]; row["address"] == f.addr(2379, i) && (role == "leader" || role == "follower") {
				slots = append(slots, i)
			}
		}
	}
	slices.Sort(slots)
	return slots
}

func (f *fleet) anyDriver() int {
	slots := f.drivers()
	return slots[f.rng.IntN(len(slots))]
}

// awaitRedundancy waits until exactly the running nodes are listed, three have placement drivers, and each may be stopped.
func (f *fleet) awaitRedundancy() {
	f.t.Helper()
	for deadline := time.Now().Add(patience); ; time.Sleep(commandTick) {
		nodes := f.ctl("nodes")
		roles := column(nodes, "placement_driver")
		voters := slices.DeleteFunc(roles, func(role any) bool { return role != "leader" && role != "follower" })
		if len(nodes) == len(f.nodes) && len(voters) == 3 {
			break
		}
		require.True(f.t, time.Now().Before(deadline), "running: %v, listed: %v", f.running(), nodes)
	}
	for _, i := range f.running() {
		f.awaitMayStop(i)
	}
}

func (f *fleet) awaitMayStop(i int) {
	f.t.Helper()
	_, stderr, code := scree(f.t, append([]string{"ctl", "can-stop", "--wait", f.addr(10080, i)}, f.tls...)...)
	require.Zero(f.t, code, "node %d may not stop: %s", i, stderr)
}

func (f *fleet) start(slots ...int) {
	f.t.Helper()
	for _, i := range slots {
		f.flags = []string{"--config", f.config, "--join", f.joins[i]}
		f.nodes[i] = f.launch(i)
	}
	for _, i := range slots {
		f.await(f.nodes[i])
	}
}

func (f *fleet) kill(i int) {
	f.nodes[i].kill(f.t)
	delete(f.nodes, i)
}

// add starts a node that knows the address of one other node, if possible of one without a placement driver.
func (f *fleet) add() {
	i := f.rng.IntN(fleetSlots)
	for f.joins[i] != "" {
		i = (i + 1) % fleetSlots
	}
	via, drivers := f.any(), f.drivers()
	if spare := slices.DeleteFunc(f.running(), func(j int) bool { return slices.Contains(drivers, j) }); len(spare) > 0 {
		via = spare[0]
	}
	f.joins[i] = f.addr(2379, via)
	f.start(i)
}

// grow adds a node, and keeps the cluster at five or fewer.
func (f *fleet) grow() {
	if len(f.nodes) == 5 {
		f.remove(f.any())
	}
	f.add()
}

func (f *fleet) ensureSpare() {
	if len(f.nodes) == 3 {
		f.add()
		f.awaitRedundancy()
	}
}

// remove removes a running or dead node. Its placement driver must have moved when the command returns.
func (f *fleet) remove(i int) {
	p := f.nodes[i]
	delete(f.nodes, i)
	f.ctl("remove-node", f.addr(2379, i))
	require.NotContains(f.t, column(f.ctl("members"), "address"), f.addr(2379, i))
	if p != nil {
		require.Zero(f.t, p.wait(f.t), "a removed node exits by itself")
	}
	f.ctl("remove-member", f.addr(2379, i)) // the second step of release 0.5 still succeeds
	delete(f.joins, i)
	require.NoError(f.t, os.RemoveAll(f.dirOf(i)))
}

func (f *fleet) replaceDisk() {
	i := f.anyDriver()
	f.kill(i)
	require.NoError(f.t, os.RemoveAll(f.dirOf(i)))
	f.start(i)
}

func (f *fleet) restartInTurn() {
	for _, i := range f.running() {
		f.awaitMayStop(i)
		require.Zero(f.t, f.nodes[i].stop(f.t))
		f.start(i)
	}
}

func (f *fleet) switchTLS() {
	for _, p := range f.nodes {
		require.NoError(f.t, p.Signal(syscall.SIGTERM))
	}
	for _, p := range f.nodes {
		require.Zero(f.t, p.wait(f.t))
	}
	f.tls, f.otherTLS = f.otherTLS, f.tls
	f.writeConfig()
	f.start(f.running()...)
}

// removeDriver removes the member of a running node, which stays. The cluster starts another one.
func (f *fleet) removeDriver() {
	addr := f.addr(2379, f.anyDriver())
	require.Eventually(f.t, func() bool { // etcd wants the other members to have been connected for some seconds
		_, _, code := scree(f.t, append([]string{"ctl", "remove-member", addr, "--pd", addr}, f.tls...)...)
		return code == 0
	}, patience, commandTick)
}

// longOutage keeps a node down until another one has its placement driver.
func (f *fleet) longOutage() {
	f.ensureSpare()
	i := f.anyDriver()
	f.kill(i)
	for deadline := time.Now().Add(patience); ; time.Sleep(commandTick) {
		slots := f.drivers()
		if len(slots) == 3 && !slices.Contains(slots, i) {
			break
		}
		require.True(f.t, time.Now().Before(deadline), "node %d is down; placement drivers: %v", i, slots)
	}
	f.start(i)
}
