package process

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Of three nodes in three zones, one is restarted and another is killed. Only the second is a fault in the findings, and the
// cluster then depends on both remaining zones.
func TestRestartAndLossOfZone(t *testing.T) {
	parallel(t, light, 25)
	c := newNodeCluster(t)
	c.flags = []string{"--join", strings.Join([]string{c.addr(2379, 0), c.addr(2379, 1), c.addr(2379, 2)}, ",")}
	c.prepare = func(i int, cmd *exec.Cmd) { cmd.Args = append(cmd.Args, "--labels", fmt.Sprint("zone=", i)) }
	nodes := []*process{c.launch(0), c.launch(1), c.launch(2)}
	c.await(nodes...)
	awaitZones := func(want string) {
		require.Eventually(t, func() bool {
			got := ""
			for _, z := range ctl(t, nodes[0], "zones") {
				got += fmt.Sprint(z["zone"], " ", z["survives_loss"], ";")
			}
			return got == want
		}, patience, commandTick, want)
	}
	awaitZones("zone=0 yes;zone=1 yes;zone=2 yes;")

	require.Equal(t, 0, nodes[1].stop(t))
	awaitZones("zone=0 no;zone=1 yes;zone=2 no;")
	require.Eventually(t, func() bool {
		log, err := os.ReadFile(filepath.Join(c.dirOf(0), "scree.log"))
		return err == nil && strings.Contains(string(log), "a store replicates much more slowly")
	}, patience, tick)
	nodes[1] = c.launch(1)
	c.await(nodes[1])
	awaitZones("zone=0 yes;zone=1 yes;zone=2 yes;")

	nodes[2].kill(t)
	var findings string
	require.Eventually(t, func() bool {
		findings, _, _ = scree(t, "ctl", "diagnose", "--pd", nodes[0].pd, "--cpu-profile", "0", "--log-mib", "0",
			"--output", filepath.Join(t.TempDir(), "diagnosis.tar.gz"))
		return strings.Contains(findings, c.addr(20160, 2)+" replicates much more slowly") &&
			strings.Contains(findings, c.addr(20160, 2)+" is down or unreachable")
	}, patience, 4*commandTick)
	require.NotContains(t, findings, c.addr(20160, 1)+" replicates much more slowly")
	require.NotContains(t, findings, c.addr(20160, 1)+" is down or unreachable")
	awaitZones("zone=0 no;zone=1 no;zone=2 yes;")
}
