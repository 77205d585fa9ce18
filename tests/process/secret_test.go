//go:build linux

package process

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// In the network of isolate, the servers have the addresses of the manual. A client with the address elsewhere counts as another
// machine: packets to it are delivered locally, but no interface has it.
const (
	firstHost = "10.0.0.1"
	elsewhere = "10.0.1.9"
	allNodes  = "10.0.0.1:2379,10.0.0.2:2379,10.0.0.3:2379"

	isolatedVariable = "SCREE_TEST_ISOLATED"
	releaseVariable  = "SCREE_TEST_RELEASE"
)

// isolate repeats a test in a process with a network namespace of its own, and reports whether this is that process. prepare runs
// in the first process, and returns additions to the environment.
func isolate(t *testing.T, prepare func() []string) bool {
	if os.Getenv(isolatedVariable) != "" {
		cmd := exec.Command("ip", "-batch", "-")
		cmd.Stdin = strings.NewReader("link set lo up\naddr add 10.0.0.1/32 dev lo\naddr add 10.0.0.2/32 dev lo\n" +
			"addr add 10.0.0.3/32 dev lo\nroute add local 10.0.1.0/24 dev lo\n")
		text, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s", text)
		return true
	}
	if _, err := exec.LookPath("ip"); err != nil || os.Geteuid() != 0 {
		t.Skip("needs root and iproute2")
	}
	env := prepare()
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	cmd.Env = slices.Concat(os.Environ(), env, []string{isolatedVariable + "=1", "SCREE_BIN=" + launch.Scree(t)})
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	text, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", text)
	require.Contains(t, string(text), "--- PASS: "+t.Name())
	return false
}

// machine is the working directory and the environment of commands.
type machine struct {
	t      *testing.T
	dir    string
	binary string
	env    []string
}

func newMachine(t *testing.T, env ...string) *machine {
	return &machine{t: t, dir: t.TempDir(), binary: launch.Scree(t), env: env}
}

func (m *machine) command(args ...string) *exec.Cmd {
	cmd := launch.CommandContext(m.t.Context(), m.binary, args...)
	cmd.Dir, cmd.Env = m.dir, append(cmd.Env, m.env...)
	return cmd
}

func (m *machine) launch(args ...string) *process {
	return &process{Process: launch.Run(m.t, m.command(append(args, "--graceful-wait-before-shutdown=0s")...))}
}

func (m *machine) serve(args ...string) *process {
	p := m.launch(args...)
	(&nodeCluster{t: m.t}).await(p)
	return p
}

func (m *machine) succeeds(args ...string) string {
	m.t.Helper()
	text, err := m.command(args...).CombinedOutput()
	require.NoError(m.t, err, "%s", text)
	return string(text)
}

func (m *machine) fails(message string, args ...string) {
	m.t.Helper()
	text, err := m.command(args...).CombinedOutput()
	require.Error(m.t, err, "%s", text)
	require.Contains(m.t, string(text), message)
}

func remoteLogin(t *testing.T, account string) error {
	_, err := askOnce(t, elsewhere, account+"@tcp("+firstHost+":4000)/", "SELECT 1")
	return err
}

// TestSecret forms the cluster of the README, and tries it as strangers do.
func TestSecret(t *testing.T) {
	parallel(t, light, 20)
	if !isolate(t, func() []string { return nil }) {
		return
	}
	node := func(i int) []string { return []string{"node", "--host", fmt.Sprint("10.0.0.", i), "--join", allNodes} }
	notices, pd := &nodeCluster{t: t}, "--pd="+firstHost+":2379"
	first, stranger := newMachine(t), newMachine(t)
	stranger.fails("needs the secret", node(2)...)
	stranger.fails("needs the secret", "gateway", "--skip-grant-tables", pd)
	newMachine(t, "SCREE_SECRET=hunter2").fails("at least 32", node(2)...)

	const rules = "[[security.clients]]\nname = 'watcher'\n"
	require.NoError(t, os.WriteFile(filepath.Join(first.dir, "scree.toml"), []byte(rules), 0o600))
	config := "--config=" + filepath.Join(first.dir, "scree.toml")
	nodes := []*process{first.launch(append(node(1), config)...)}
	path := filepath.Join(first.dir, "scree-node", "cluster-secret")
	notices.awaitNotice(nodes[0], "secret in "+path)
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	secret := strings.TrimSpace(string(text))

	second := newMachine(t, "SCREE_SECRET="+strings.Repeat("x", 64))
	mistaken := second.launch(node(2)...)
	notices.awaitNotice(mistaken, "cannot connect to 10.0.0.1:2379: it has another secret")
	mistaken.kill(t)
	second.env = []string{"SCREE_SECRET=" + secret}
	nodes = append(nodes, second.launch(append(node(2), config)...), newMachine(t, second.env...).launch(append(node(3), config)...))
	notices.await(nodes...)
	ports := []string{"2379", "2380", "4000", "8815", "10080", "12321", "20160", "20180"}
	require.ElementsMatch(t, ports, listeningPorts(t, nodes[0]), "a new listener needs a guard, and a place in these tests")

	root := nodes[0].open(t)
	mustExec(t, root, "CREATE USER shop IDENTIFIED BY 'its own'", "CREATE USER guest")
	const gateways = "SELECT COUNT(DISTINCT instance) FROM information_schema.cluster_processlist WHERE user = 'root'"
	for _, n := range nodes[1:] {
		require.NoError(t, n.open(t).Ping())
	}
	require.Equal(t, 3, sqltest.Value[int](t, root, gateways))
	require.ErrorContains(t, remoteLogin(t, "root"), "ALTER USER 'root'@'%' IDENTIFIED BY")
	require.ErrorContains(t, remoteLogin(t, "shop:its own"), "'root'@'%' has no password")
	require.Equal(t, http.StatusUnauthorized, remotePage(t, first, "12321/api/load", nil))
	mustExec(t, root, "ALTER USER root IDENTIFIED BY 'a long one'")
	require.NoError(t, remoteLogin(t, "root:a long one"))
	require.NoError(t, remoteLogin(t, "shop:its own"))
	require.ErrorContains(t, remoteLogin(t, "guest"), "'guest'@'%' has no password")
	require.Equal(t, http.StatusOK, remotePage(t, first, "12321/api/load", []string{"shop", "its own"}))
	for page, want := range map[string]int{
		"10080/metrics": 200, "10080/status": 200, "2379/metrics": 200, "20180/metrics": 200, "12321/": 200,
		"10080/scree/mysql": 401, "10080/debug/log": 401, "10080/config": 401, "12321/debug/pprof/": 401, "2379/pd/api/v1/stores": 401,
	} {
		require.Equal(t, want, remotePage(t, first, page, nil), page)
	}

	require.Contains(t, first.succeeds("ctl", "nodes", pd), "10.0.0.3", "the secret is found in the local directory")
	first.succeeds("backup", filepath.Join(first.dir, "backup"), pd)
	stranger.fails("requires the cluster's secret", "ctl", "nodes", pd)
	first.succeeds("cert", "watcher")
	asWatcher := []string{
		pd, "--ca-path=scree-certs/ca.pem", "--cert-path=scree-certs/watcher.pem", "--key-path=scree-certs/watcher-key.pem",
	}
	first.succeeds(append([]string{"ctl", "stores"}, asWatcher...)...)
	first.fails("permission denied", append([]string{"ctl", "config", "set", "pd.max-replicas", "1"}, asWatcher...)...)
	first.fails("permission denied", append([]string{"ctl", "split", "hex:61"}, asWatcher...)...)
	first.fails("reserved", "cert", "scree-member")

	require.Equal(t, 0, nodes[1].stop(t))
	second.env = nil
	second.fails("delete that file", append(node(2), "--insecure")...)
	second.serve(append(node(2), config)...) // its directory has the secret
	nodes[0].kill(t)
	stranger.fails("needs the secret", node(1)...) // without its disk, the first node creates no second one
	log, err := os.ReadFile(filepath.Join(second.dir, "scree-node", "scree.log"))
	require.NoError(t, err)
	require.NotContains(t, string(log)+nodes[0].Stderr(), secret)
}

// listeningPorts returns the TCP ports of a process.
func listeningPorts(t *testing.T, p *process) (ports []string) {
	text, err := exec.Command("ss", "--listening", "--tcp", "--numeric", "--processes", "--no-header").Output()
	require.NoError(t, err)
	for line := range bytes.Lines(text) {
		if bytes.Contains(line, fmt.Appendf(nil, "pid=%d,", p.Pid())) {
			_, port, err := net.SplitHostPort(string(bytes.Fields(line)[3]))
			require.NoError(t, err)
			ports = append(ports, port)
		}
	}
	return ports
}

// remotePage gets "port/path" of the first node from another machine, which knows only the authority. login is a user and password.
func remotePage(t *testing.T, first *machine, page string, login []string) int {
	ca, err := os.ReadFile(filepath.Join(first.dir, "scree-node", "tls", "ca.pem"))
	require.NoError(t, err)
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	require.True(t, config.RootCAs.AppendCertsFromPEM(ca))
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+firstHost+":"+page, nil)
	require.NoError(t, err)
	if req.Header.Set("X-Scree-Console", "1"); login != nil {
		req.SetBasicAuth(login[0], login[1])
	}
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(elsewhere)}}
	resp, err := (&http.Transport{TLSClientConfig: config, DialContext: dialer.DialContext, DisableKeepAlives: true}).RoundTrip(req)
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	return resp.StatusCode
}

// TestOpenClusterUpgrades upgrades an open cluster of the last release. It stays open until the operator decides.
func TestOpenClusterUpgrades(t *testing.T) {
	parallel(t, light, 30)
	if !isolate(t, func() []string { return []string{releaseVariable + "=" + buildLastRelease(t)} }) {
		return
	}
	m, pd := newMachine(t), "--pd="+firstHost+":2379"
	playground, gateway := []string{"playground", "--host", firstHost}, []string{"gateway", "--host", "10.0.0.2", pd}
	m.binary = os.Getenv(releaseVariable)
	p := m.serve(playground...)
	mustExec(t, p.open(t), "CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (7)")
	require.Equal(t, 0, p.stop(t))

	m.binary = launch.Scree(t)
	p = m.serve(playground...)
	require.Contains(t, p.Stderr(), "WARNING")
	require.NoError(t, remoteLogin(t, "root"))
	joined := newMachine(t)
	g := joined.serve(gateway...) // a new directory, as that of a replaced container
	m.fails("SCREE_SECRET", "ctl", "upgrade", "finalize", pd)
	require.Equal(t, 0, p.stop(t))
	p = m.serve(append(playground, "--insecure")...)
	require.Eventually(t, func() bool { return strings.Contains(m.succeeds("ctl", "upgrade", pd), joined.dir) }, patience, commandTick)
	require.Equal(t, 0, g.stop(t))
	require.Eventually(t, func() bool { return m.command("ctl", "upgrade", "finalize", pd).Run() == nil }, patience, commandTick)
	require.NoError(t, remoteLogin(t, "root"))
	joined.fails("--insecure", gateway...)
	newMachine(t).fails("needs the secret", gateway...)

	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(m.dir, "scree-data", "closed-by-default"))
		return err == nil
	}, patience, tick)
	require.Equal(t, 0, p.stop(t))
	p = m.serve(playground...)
	require.Contains(t, p.Stderr(), "created the cluster's secret")
	require.Error(t, remoteLogin(t, "root"))
	require.Contains(t, m.succeeds("sql", "--host", firstHost, "-e", "SELECT id FROM test.t"), "7")
}

// TestPasswordClosesLoopback checks that other users of the machine lose the ports with the password of root, at once.
func TestPasswordClosesLoopback(t *testing.T) {
	parallel(t, light, 8)
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	p := start(t, t.TempDir(), "--port-offset", freeOffset(t))
	binary, err := os.Open(launch.Scree(t)) // its directory may be closed to the other user
	require.NoError(t, err)
	defer binary.Close()
	read := func(uid uint32) (string, error) {
		cmd := launch.CommandContext(t.Context(), "/proc/self/fd/3", "dag", "-f", "-", "--pd", p.pd)
		cmd.Dir, cmd.Stdin, cmd.ExtraFiles = "/", strings.NewReader(`{"from": "test.card"}`), []*os.File{binary}
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uid, Gid: uid}}
		text, err := cmd.CombinedOutput()
		return string(text), err
	}
	requireReads := func(uid uint32) {
		text, err := read(uid)
		require.NoError(t, err, text)
		require.Contains(t, text, "card-4711")
	}
	const otherUser = 65534
	conn, err := p.open(t).Conn(t.Context())
	require.NoError(t, err)
	defer conn.Close()
	mustExec(t, conn, "CREATE TABLE card (number VARCHAR(20))", "INSERT INTO card VALUES ('card-4711')", "CREATE USER rooty")
	requireReads(otherUser)
	mustExec(t, conn, "ALTER USER root IDENTIFIED BY 'a long one'")
	text, err := read(otherUser)
	require.Error(t, err)
	require.Contains(t, text, "root has a password")
	requireReads(0)
	mustExec(t, conn, "ALTER USER root IDENTIFIED BY ''")
	requireReads(otherUser)
}
