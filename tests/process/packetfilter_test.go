package process

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
)

const ownNetworkVariable = "SCREE_TEST_OWN_NETWORK"

// inOwnNetwork reports whether the test has a network namespace of its own, with only a loopback interface. Otherwise it runs the
// test in a process that has one, and passes on the named flags.
func inOwnNetwork(t *testing.T, flags ...string) bool {
	if os.Getenv(ownNetworkVariable) != "" {
		return true
	}
	const script = `ip link set lo up && nft list ruleset && exec "$@"`
	unshare := []string{"--net", "sh", "-c", script, "sh"}
	if out, err := exec.Command("unshare", append(unshare, "true")...).CombinedOutput(); err != nil {
		t.Skipf("needs root, iproute2 and nftables: %v %s", err, out)
	}
	cmd := exec.Command("unshare", append(unshare, os.Args[0], "-test.v", "-test.run", "^"+t.Name()+"$")...)
	for _, name := range flags {
		cmd.Args = append(cmd.Args, "-"+name+"="+flag.Lookup(name).Value.String())
	}
	cmd.Env = append(os.Environ(), ownNetworkVariable+"=1", "SCREE_BIN="+launch.Scree(t))
	cmd.Stdout = t.Output()
	p := launch.Run(t, cmd)
	<-p.Exited()
	require.NoError(t, p.Wait())
	return false
}

// packetFilter drops packets between nodes, and never those of the test's clients. Each node runs in a group of its own, by which
// nftables marks the connections that it opens.
type packetFilter struct{ c *nodeCluster }

const firstNodeGroup = 61000

// newPacketFilter must precede the start of the nodes.
func newPacketFilter(t *testing.T, c *nodeCluster, nodes int) packetFilter {
	require.NotEmpty(t, os.Getenv(ownNetworkVariable), "the rules must not reach the host's network")
	c.prepare = func(i int, cmd *exec.Cmd) {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Gid: uint32(firstNodeGroup + i)}}
	}
	commands := []string{
		"add table inet scree",
		"add chain inet scree origins { type filter hook output priority 0; }",
		"add chain inet scree faults { type filter hook input priority 0; }",
	}
	for i := range nodes {
		const mark = "add rule inet scree origins ct state new skgid %d ct mark set %d"
		commands = append(commands, fmt.Sprintf(mark, firstNodeGroup+i, i+1))
	}
	require.NoError(t, nft(commands...))
	return packetFilter{c}
}

// drop drops the packets between a node and the others that match a condition of nftables.
func (f packetFilter) drop(node int, condition string) error {
	var own []string
	for _, standard := range []int{2379, 2380, 4000, 10080, 20160, 20180} {
		own = append(own, fmt.Sprint(f.c.port(standard, node)))
	}
	const rule = "add rule inet scree faults meta l4proto tcp "
	ports := strings.Join(own, ", ")
	return nft(
		fmt.Sprintf(rule+"ct mark %d ct original proto-dst != { %s } %s drop", node+1, ports, condition),
		fmt.Sprintf(rule+"ct mark != { 0, %d } ct original proto-dst { %s } %s drop", node+1, ports, condition))
}

func (packetFilter) heal() error { return nft("flush chain inet scree faults") }

func nft(commands ...string) error {
	cmd := exec.Command("nft", "-f", "-")
	cmd.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("nft: %w: %s", err, out)
	}
	return nil
}
