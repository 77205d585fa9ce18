package process

import (
	"context"
	"database/sql"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/ports"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// nodeCluster starts nodes on one port offset.
type nodeCluster struct {
	t      *testing.T
	dir    string
	offset int
	flags  []string // of each node
	// prepare, if not nil, may change the command of a node.
	prepare func(i int, cmd *exec.Cmd)
}

func newNodeCluster(t *testing.T) *nodeCluster {
	return &nodeCluster{t: t, dir: t.TempDir(), offset: ports.Offset(t)}
}

// port returns a port of the i-th node. Nodes are two ports apart, because a placement driver has two.
func (c *nodeCluster) port(standard, i int) int { return standard + c.offset + 2*i }

func (c *nodeCluster) addr(standard, i int) string {
	return fmt.Sprint("127.0.0.1:", c.port(standard, i))
}

func (c *nodeCluster) dirOf(i int) string { return filepath.Join(c.dir, fmt.Sprint("node", i)) }

// launch starts a node without waiting for it.
func (c *nodeCluster) launch(i int) *process { return c.launchRelease(launch.Scree(c.t), i) }

// launchRelease is launch with the binary of any release.
func (c *nodeCluster) launchRelease(release string, i int) *process {
	args := []string{"node", "--data-dir", c.dirOf(i), "--port-offset", strconv.Itoa(c.port(0, i))}
	args = append(args, "--graceful-wait-before-shutdown=0s")
	cmd := launch.Command(release, append(args, c.flags...)...)
	if c.prepare != nil {
		c.prepare(i, cmd)
	}
	return &process{Process: launch.Run(c.t, cmd)}
}

func (c *nodeCluster) await(nodes ...*process) {
	c.t.Helper()
	for _, p := range nodes {
		at, err := p.Ready()
		require.NoError(c.t, err)
		p.mysql, p.pd = at.MySQL, at.PD
	}
}

func (c *nodeCluster) awaitNotice(p *process, text string) {
	c.t.Helper()
	require.Eventually(c.t, func() bool { return strings.Contains(p.Stderr(), text) }, patience, tick, text)
}

// secure enables mutual TLS, and returns the flags that scree ctl then needs.
func (c *nodeCluster) secure() (ctlFlags []string) {
	ca, _, err := certificate.OpenAuthority(c.dir, time.Hour, time.Now())
	require.NoError(c.t, err)
	_, _, err = ca.Make(c.dir, "node", []string{"127.0.0.1"}, time.Hour, time.Now())
	require.NoError(c.t, err)
	file := filepath.Join(c.dir, "scree.toml")
	config, _, _ := strings.Cut(securityConfig, "[[")
	require.NoError(c.t, os.WriteFile(file, fmt.Appendf(nil, config, c.dir), 0o600))
	c.flags = append(c.flags, "--config", file)
	return []string{"--ca-path", c.dir + "/ca.pem", "--cert-path", c.dir + "/node.pem", "--key-path", c.dir + "/node-key.pem"}
}

// TestNodes forms a cluster of three nodes with TLS, restarts them one by one, and kills one. A node that has lost its disk must
// not found a second cluster while the others are down, and then needs no command to return.
func TestNodes(t *testing.T) {
	parallel(t, light, 35)
	c := newNodeCluster(t)
	c.flags = []string{"--join", strings.Join([]string{c.addr(2379, 2), c.addr(2379, 0), c.addr(2379, 1)}, ",")}
	tls := c.secure()
	awaitReady := func(i int) {
		require.Eventually(t, func() bool {
			_, _, code := scree(t, slices.Concat([]string{"ctl", "ready", "tidb", c.addr(10080, i)}, tls)...)
			return code == 0
		}, patience, commandTick)
	}
	nodes := []*process{c.launch(0), c.launch(1), nil}
	c.awaitNotice(nodes[0], "waiting for "+c.addr(2379, 2))
	nodes[2] = c.launch(2)
	c.await(nodes...)
	require.Len(t, ctl(t, nodes[0], append([]string{"members"}, tls...)...), 3)
	require.Eventually(t, func() bool {
		return ctl(t, nodes[0], append([]string{"regions"}, tls...)...)[0]["epoch"] == "1.5" // three voters
	}, patience, commandTick)

	mustExec(t, nodes[0].open(t), "CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY)")
	rows := 0
	insertAt := func(i int) {
		db, n := nodes[i].open(t), 0
		mustExec(t, db, "INSERT INTO t VALUES ()")
		require.NoError(t, db.QueryRow("SELECT COUNT(*) FROM t").Scan(&n))
		rows++
		require.Equal(t, rows, n)
	}
	for i := range nodes {
		require.Equal(t, 0, nodes[i].stop(t))
		insertAt((i + 1) % 3)
		nodes[i] = c.launch(i)
		c.await(nodes[i])
		awaitReady(i)
		insertAt(i)
	}
	last := sqltest.Value[int](t, nodes[0].open(t), "SELECT MAX(id) FROM t")
	require.Equal(t, rows, last, "planned stops skip no AUTO_INCREMENT values")
	nodes[0].kill(t)
	insertAt(1)

	require.NoError(t, os.RemoveAll(c.dirOf(0)))
	nodes[1].kill(t)
	nodes[2].kill(t)
	nodes[0] = c.launch(0)
	c.awaitNotice(nodes[0], "waiting for "+c.addr(2379, 1))
	nodes[1], nodes[2] = c.launch(1), c.launch(2)
	c.await(nodes...)
	require.Len(t, ctl(t, nodes[0], append([]string{"members"}, tls...)...), 3)
	insertAt(0)
	for _, p := range nodes {
		require.NoError(t, p.Signal(syscall.SIGTERM))
	}
	for _, p := range nodes {
		require.Equal(t, 0, p.wait(t), "nodes that stop together")
	}
}

// A node joins a cluster of separate roles. The leaders of its sessions' regions and of the placement drivers move to it, and it
// leaves again, while no statement fails.
func TestNodeBesideSeparateRoles(t *testing.T) {
	parallel(t, light, 50)
	c := newNodeCluster(t)
	role := func(name string, offset int, flags ...string) *process {
		flags = append(flags, "--port-offset", strconv.Itoa(c.offset+offset))
		return startRole(t, name, filepath.Join(c.dir, fmt.Sprint(name, offset)), flags...)
	}
	pd := role("pd", 0)
	for i := range 3 {
		role("store", i, "--pd", pd.pd)
	}
	const self = 2
	c.flags = []string{"--join", pd.pd + "," + c.addr(2379, self)}
	node := c.launch(self)
	c.await(node)
	db := node.open(t)
	mustExec(t, db, "CREATE TABLE t (id INT PRIMARY KEY, v INT)", "INSERT INTO t VALUES (1, 0)")
	store, updates := storeAt(t, pd, c.port(20160, self)), 0
	leads := func(m map[string]any) bool { return m["address"] == c.addr(2379, self) && m["leads"] == true }
	stopReaders := startReaders(t, db, "SELECT v FROM t WHERE id = 1")
	for deadline := time.Now().Add(patience); ; {
		for pace, end := time.Tick(5*time.Millisecond), time.Now().Add(3*commandTick); (<-pace).Before(end); updates++ {
			mustExec(t, db, "UPDATE t SET v = v + 1 WHERE id = 1")
		}
		leader := fmt.Sprint(column(ctl(t, pd, "regions", "table:test.t"), "leader_store")...) // empty until a split is reported
		if leader == store && slices.ContainsFunc(ctl(t, pd, "members"), leads) {
			break
		}
		require.True(t, time.Now().Before(deadline), "store %s leads the table; members: %v", leader, ctl(t, pd, "members"))
	}
	stopReaders()
	gateway := role("gateway", 0, "--pd", pd.pd).open(t)
	ctl(t, pd, "remove-member", c.addr(2379, self))
	mustExec(t, db, "UPDATE t SET v = v + 1 WHERE id = 1") // the node goes on without its placement driver
	updates++
	ctl(t, pd, "remove-store", store)
	require.Len(t, ctl(t, pd, "members"), 1)
	require.Equal(t, 0, node.wait(t), "a node whose store was removed exits by itself")
	require.Equal(t, updates, sqltest.Value[int](t, gateway, "SELECT v FROM t"))
}

// startReaders repeats a query on several connections, until stop is called. The leading placement driver follows a node only from
// 100 requests a second, which one connection does not reach on a busy machine.
func startReaders(t *testing.T, db *sql.DB, query string) (stop func()) {
	const readers = 8
	db.SetMaxIdleConns(readers + 1)
	ctx, cancel := context.WithCancel(t.Context())
	var group errgroup.Group
	for range readers {
		group.Go(func() error {
			for pace := time.Tick(loadInterval); ctx.Err() == nil; <-pace {
				if _, err := db.Exec(query); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return func() {
		cancel()
		require.NoError(t, group.Wait())
	}
}

// A node does not serve if its --join leads to another cluster, and its data stays usable.
func TestNodesOfTwoClusters(t *testing.T) {
	parallel(t, light, 8)
	c := newNodeCluster(t)
	launch := func(i int, join ...int) *process {
		c.flags = nil
		for _, other := range join {
			c.flags = append(c.flags, "--join", c.addr(2379, other))
		}
		return c.launch(i)
	}
	first, second := launch(0, 0), launch(1, 1)
	c.await(first, second)
	mustExec(t, second.open(t), "CREATE TABLE t (v INT)")
	empty := launch(2, 0, 1)
	require.Equal(t, 1, empty.wait(t))
	require.Contains(t, empty.Stderr(), "belong to different clusters")

	require.Zero(t, second.stop(t))
	second = launch(1, 0, 1)
	require.Equal(t, 1, second.wait(t))
	require.Contains(t, second.Stderr(), c.addr(2379, 0)+" in --join belongs to another cluster")

	require.Zero(t, first.stop(t))
	second = launch(1, 0, 1)
	c.await(second)
	mustExec(t, second.open(t), "INSERT INTO t VALUES (1)")
	c.await(launch(0, 0))
	require.Equal(t, 1, second.wait(t), "it finds the other cluster while it runs")
	require.Contains(t, second.Stderr(), "belongs to another cluster")
}

// All nodes list only the first one in --join. When that loses its disk, it returns to their cluster and founds none. After it is
// removed, a node, a store and a gateway restart although they were given no other address.
func TestOnlyAddressIsLost(t *testing.T) {
	parallel(t, light, 40)
	c := newNodeCluster(t)
	c.flags = []string{"--join", c.addr(2379, 0)}
	nodes := []*process{c.launch(0), c.launch(1), c.launch(2)}
	c.await(nodes...)
	role := func(name string) *process {
		return startRole(t, name, filepath.Join(c.dir, name), "--pd", c.addr(2379, 0), "--port-offset", strconv.Itoa(c.port(0, 3)))
	}
	store, gateway := role("store"), role("gateway")
	mustExec(t, gateway.open(t), "CREATE TABLE t (v INT)")
	_, stderr, code := scree(t, "ctl", "can-stop", "--wait", c.addr(10080, 0))
	require.Zero(t, code, stderr)

	nodes[0].kill(t)
	require.NoError(t, os.RemoveAll(c.dirOf(0)))
	nodes[0] = c.launch(0)
	c.await(nodes[0])
	mustExec(t, nodes[0].open(t), "INSERT INTO t VALUES (1)")

	_, stderr, code = scree(t, "ctl", "remove-node", c.addr(2379, 0), "--pd", nodes[1].pd)
	require.Zero(t, code, stderr)
	require.Contains(t, stderr, "the cluster has 2 of three placement drivers")
	require.Zero(t, nodes[0].wait(t))
	for _, p := range []*process{gateway, store, nodes[2]} {
		require.Zero(t, p.stop(t))
	}
	nodes[2] = c.launch(2)
	c.await(nodes[2])
	role("store")
	mustExec(t, role("gateway").open(t), "INSERT INTO t VALUES (2)")
}

func TestNodeRefusals(t *testing.T) {
	parallel(t, light, 1)
	for want, flags := range map[string][]string{"--join": nil, "advertise-host": {"--host", "0.0.0.0", "--join", "127.0.0.1:1"}} {
		_, stderr, code := scree(t, append([]string{"node", "--data-dir", t.TempDir()}, flags...)...)
		require.Equal(t, 1, code)
		require.Contains(t, stderr, want)
	}
}

// A node whose certificate lacks its host says so, instead of waiting for others that refuse it.
func TestNodeChecksItsCertificate(t *testing.T) {
	parallel(t, light, 1)
	c := newNodeCluster(t)
	c.flags = []string{"--join", c.addr(2379, 0), "--advertise-host", "localhost"}
	c.secure()
	node := c.launch(0)
	require.Equal(t, 1, node.wait(t))
	require.Contains(t, node.Stderr(), "scree cert NAME --host localhost")
}

// A node that cannot start must not become a member.
func TestNodeChecksPortsBeforeJoining(t *testing.T) {
	parallel(t, light, 1)
	c := newNodeCluster(t)
	taken, err := net.Listen("tcp", c.addr(20180, 0))
	require.NoError(t, err)
	defer taken.Close()
	c.flags = []string{"--join", c.addr(2379, 0)}
	node := c.launch(0)
	require.Equal(t, 1, node.wait(t))
	require.Contains(t, node.Stderr(), "address already in use")
	require.NoDirExists(t, filepath.Join(c.dirOf(0), "pd"))
}

// The manual's way to restore a cluster of nodes.
func TestNodesFromBackup(t *testing.T) {
	parallel(t, light, 2)
	c, backup := newNodeCluster(t), t.TempDir()
	source := start(t, t.TempDir(), "--port-offset", freeOffset(t))
	mustExec(t, source.open(t), "CREATE TABLE t (v INT)", "INSERT INTO t VALUES (7)")
	_, stderr, code := scree(t, "backup", backup, "--pd", source.pd)
	require.Zero(t, code, stderr)
	require.Zero(t, source.stop(t))
	restored := startCommand(t, "playground", "--data-dir", c.dirOf(0), "--port-offset", strconv.Itoa(c.offset), "--restore", backup)
	c.await(restored)
	require.Zero(t, restored.stop(t))

	c.flags = []string{"--join", strings.Join([]string{c.addr(2379, 0), c.addr(2379, 1), c.addr(2379, 2)}, ",")}
	nodes := []*process{c.launch(2), c.launch(1), c.launch(0)}
	c.await(nodes...)
	for _, node := range nodes {
		require.Equal(t, 7, sqltest.Value[int](t, node.open(t), "SELECT v FROM t"))
	}
}
