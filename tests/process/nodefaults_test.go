package process

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/clock"
)

var (
	faultCases = flag.String("node-faults", "paused/leader|wrong MTU/leader", "regexp for the fault/role cases of TestNodeFaults")
	faultTime  = flag.Duration("fault-time", 0, "how long TestNodeFaults measures the rate before and during each fault")
)

// recoveryTime is how long after the beginning of a fault the rate is measured.
const recoveryTime = 10 * time.Second

type nodeFault struct {
	name string
	// silent is set if the others hear nothing of the node, so that it loses its locks.
	silent bool
	inject func(c *faultyNodes, node int) (repair func())
}

var nodeFaults = []nodeFault{
	{"killed", true, func(c *faultyNodes, node int) func() {
		c.nodes[node].kill(c.t)
		return func() { c.nodes[node] = c.launch(node); c.await(c.nodes[node]) }
	}},
	{"cut off", true, func(c *faultyNodes, node int) func() { return c.hold(c.dropping(node, "")) }},
	{"paused", true, func(c *faultyNodes, node int) func() { return c.hold(c.pausing(node)) }},
	{"wrong MTU", false, func(c *faultyNodes, node int) func() { return c.hold(c.dropping(node, "meta length > 1400")) }},
	{"lossy", false, func(c *faultyNodes, node int) func() { return c.hold(c.dropping(node, "numgen random mod 100 < 15")) }},
	{"flapping", false, func(c *faultyNodes, node int) func() {
		return c.alternate(c.dropping(node, ""), 900*time.Millisecond, 600*time.Millisecond)
	}},
	{"slow process", false, func(c *faultyNodes, node int) func() {
		return c.alternate(c.pausing(node), 400*time.Millisecond, 50*time.Millisecond)
	}},
	{"slow disk", false, func(c *faultyNodes, node int) func() {
		return c.alternate(c.freezing(node), 400*time.Millisecond, 20*time.Millisecond)
	}},
	{"full disk", false, (*faultyNodes).fillDisk},
	{"full disk, with the log", false, (*faultyNodes).fillDisk},
}

// TestNodeFaults gives one of three nodes a fault, while a restricted account runs several kinds of statement at all
// of them. The node leads either the placement drivers and all regions, or nothing. Each kind must go on at the other nodes, the
// history must be valid, and a node that has lost its locks must not commit.
//
// It prints the table of faults in performance.md, and asserts no times. `make faults` runs all cases.
func TestNodeFaults(t *testing.T) {
	parallel(t, heavy, 60)
	if !inOwnNetwork(t, "node-faults", "fault-time") {
		return
	}
	selected := regexp.MustCompile(*faultCases)
	table := []string{"| fault | role | " + strings.Join(statementKinds, " | ") + " | rate | errors |"}
	for _, f := range nodeFaults {
		for _, role := range []string{"leader", "follower"} {
			if name := f.name + "/" + role; selected.MatchString(name) {
				t.Run(name, func(t *testing.T) {
					row := append([]string{f.name, role}, runNodeFault(t, f, role == "leader")...)
					table = append(table, "| "+strings.Join(row, " | ")+" |")
					t.Log(table[len(table)-1])
				})
			}
		}
	}
	require.Greater(t, len(table), 1, "no case has run to its end")
	t.Log("\n" + strings.Join(table, "\n"))
}

// runNodeFault returns the longest wait of each kind of statement, the share of the rate that remains, and the errors.
func runNodeFault(t *testing.T, f nodeFault, leads bool) (cells []string) {
	var flags []string
	if strings.HasSuffix(f.name, "with the log") {
		flags = []string{"--log-bin"}
	}
	c := startFaultyNodes(t, strings.Contains(f.name, "disk"), flags...)
	victim := c.gatherLeaders()
	if !leads {
		victim = (victim + 1) % len(c.nodes)
	}
	load := startFaultLoad(t, c.clients, victim)
	load.awaitProgress()
	before := load.rate(*faultTime)
	if f.silent {
		load.takeLocks()
	}

	load.resetWaits()
	measureFrom := time.After(min(recoveryTime, *faultTime*10))
	repair := f.inject(c, victim)
	load.requestLocks()
	<-measureFrom
	during := load.rate(*faultTime)
	load.awaitProgress()
	cells = append(load.longestWaits(), fmt.Sprintf("%.2f", during/max(before, 1)), load.errorCounts())

	load.checkFenced(repair)
	c.awaitReady()
	load.check()
	return cells
}

// faultyNodes is a cluster whose nodes can be given faults.
type faultyNodes struct {
	*nodeCluster
	filter  packetFilter
	nodes   []*process
	clients []*sql.DB
}

func startFaultyNodes(t *testing.T, ownDisks bool, flags ...string) *faultyNodes {
	const nodes = 3
	c := &faultyNodes{nodeCluster: newNodeCluster(t)}
	c.filter = newPacketFilter(t, c.nodeCluster, nodes)
	t.Cleanup(func() { require.NoError(t, nft("delete table inet scree")) })
	c.flags = []string{"--join", c.addr(2379, 0) + "," + c.addr(2379, 1) + "," + c.addr(2379, 2)}
	c.flags = append(c.flags, flags...)
	for i := range nodes {
		if ownDisks {
			require.NotNil(t, mountDisk(t, c.dirOf(i)))
		}
		c.nodes = append(c.nodes, c.launch(i))
	}
	c.await(c.nodes...)
	root := c.nodes[0].open(t)
	mustExec(t, root, faultLoadSchema...)
	require.NoError(t, root.Close())
	for _, p := range c.nodes {
		db, err := sql.Open("mysql", "app:secret@tcp("+p.mysql+")/test?interpolateParams=true&time_zone=%27Europe%2FBerlin%27")
		require.NoError(t, err)
		db.SetMaxIdleConns(16)
		t.Cleanup(func() { _ = db.Close() }) // the fault has broken some connections
		c.clients = append(c.clients, db)
	}
	awaitReplicas(t, c.nodes[0])
	c.awaitReady()
	return c
}

func (c *faultyNodes) awaitReady() {
	for i := range c.nodes {
		require.Eventually(c.t, func() bool { return c.get(c.addr(10080, i)+"/ready", nil) == nil }, patience, commandTick, "node %d", i)
	}
}

// get requests a page, and decodes its JSON unless into is nil.
func (c *faultyNodes) get(url string, into any) error {
	resp, err := (&http.Client{Timeout: patience}).Get("http://" + url)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	switch {
	case resp.StatusCode != http.StatusOK:
		return errors.New(resp.Status)
	case into == nil:
		return nil
	}
	return json.NewDecoder(resp.Body).Decode(into)
}

// gatherLeaders moves the leaders of all regions to the node of the leading placement driver, and returns that node.
func (c *faultyNodes) gatherLeaders() int {
	command := func(args ...string) {
		_, stderr, code := scree(c.t, slices.Concat([]string{"ctl"}, args, []string{"--pd", c.addr(2379, 0)})...)
		require.Zero(c.t, code, stderr)
	}
	command("scheduler", "pause", "balance-leader-scheduler")
	command("scheduler", "pause", "follow-workload-scheduler")
	var members struct{ Leader struct{ Name string } }
	require.NoError(c.t, c.get(c.addr(2379, 0)+"/pd/api/v1/members", &members))
	leader := slices.Index([]string{c.addr(2379, 0), c.addr(2379, 1), c.addr(2379, 2)}, members.Leader.Name)
	require.GreaterOrEqual(c.t, leader, 0, members.Leader.Name)
	for _, store := range ctl(c.t, c.nodes[0], "stores") {
		if id := fmt.Sprint(store["id"]); store["address"] != c.addr(20160, leader) {
			command("evict-leaders", id)
			defer command("evict-leaders", id, "--cancel")
		}
	}
	return leader
}

// faultSwitch begins and ends a fault.
type faultSwitch struct{ on, off func() error }

func (c *faultyNodes) dropping(node int, condition string) faultSwitch {
	return faultSwitch{func() error { return c.filter.drop(node, condition) }, c.filter.heal}
}

func (c *faultyNodes) pausing(node int) faultSwitch {
	p := c.nodes[node]
	return faultSwitch{func() error { return p.Signal(syscall.SIGSTOP) }, func() error { return p.Signal(syscall.SIGCONT) }}
}

func (c *faultyNodes) freezing(node int) faultSwitch {
	run := func(option string) error { return exec.Command("fsfreeze", option, c.dirOf(node)).Run() }
	return faultSwitch{func() error { return run("--freeze") }, func() error { return run("--unfreeze") }}
}

// fillDisk has another program take all space of a node's disk.
func (c *faultyNodes) fillDisk(node int) (repair func()) { return (&disk{c.dirOf(node)}).fill(c.t) }

func (c *faultyNodes) hold(s faultSwitch) (repair func()) {
	require.NoError(c.t, s.on())
	return func() { require.NoError(c.t, s.off()) }
}

// alternate switches a fault on and off until it is repaired or the test ends.
func (c *faultyNodes) alternate(s faultSwitch, on, off time.Duration) (repair func()) {
	ctx, stop := context.WithCancel(c.t.Context())
	failed := make(chan error, 1)
	go func() {
		defer close(failed)
		for pause := time.Duration(0); clock.Sleep(ctx, pause) == nil; pause = off {
			if err := errors.Join(s.on(), clock.Sleep(context.Background(), on), s.off()); err != nil {
				failed <- err
				return
			}
		}
	}()
	repair = func() {
		stop()
		require.NoError(c.t, <-failed)
	}
	c.t.Cleanup(repair)
	return repair
}
