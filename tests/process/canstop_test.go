package process

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Three nodes with TLS say which of them may stop, on all their HTTP ports. Two are then lost nevertheless. The recovery finds
// the time up to which the survivor is complete, although that has crashed too, and the runbook's backup at that time works.
func TestNodesStopAndRecover(t *testing.T) {
	parallel(t, light, 60)
	c := newNodeCluster(t)
	c.flags = []string{"--join", strings.Join([]string{c.addr(2379, 0), c.addr(2379, 1), c.addr(2379, 2)}, ",")}
	tls := c.secure()
	run := func(args ...string) (output string, ok bool) {
		stdout, stderr, code := scree(t, slices.Concat(args, tls)...)
		return stdout + stderr, code == 0
	}
	must := func(args ...string) string {
		output, ok := run(args...)
		require.True(t, ok, output)
		return output
	}
	nodes := []*process{c.launch(0), c.launch(1), c.launch(2)}
	c.await(nodes...)
	mustExec(t, nodes[0].open(t), "CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)")
	for i, port := range []int{2379, 20180, 10080} {
		must("ctl", "can-stop", c.addr(port, i), "--wait")
	}
	requireRefusal := func(reason string) {
		output, ok := run("ctl", "can-stop", c.addr(10080, 1))
		require.False(t, ok, output)
		require.Contains(t, output, reason)
	}
	must("ctl", "can-stop", c.addr(10080, 0), "--wait", "--reserve")
	requireRefusal("is about to stop")
	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(c.dirOf(2), "store-1", "COMPLETE"))
		return err == nil
	}, patience, tick)
	var lost []string
	for _, store := range ctl(t, nodes[2], append([]string{"stores"}, tls...)...) {
		if store["address"] != c.addr(20160, 2) {
			lost = append(lost, fmt.Sprint(store["id"]))
		}
	}
	nodes[0].kill(t)
	requireRefusal(c.addr(2379, 0) + " is not ready")
	nodes[1].kill(t)
	nodes[2].kill(t)

	_, stderr, code := scree(t, "ctl", "recover", "pd", c.dirOf(2))
	require.Zero(t, code, stderr)
	nodes[2] = c.launch(2)
	var report string
	require.Eventually(t, func() (ok bool) { // refused until the lost stores have been silent for 20 seconds
		report, ok = run(slices.Concat([]string{"ctl", "recover", "stores", "--pd", c.addr(2379, 2)}, lost)...)
		return ok
	}, patience, time.Second)
	at := regexp.MustCompile(`--at '(.*)'`).FindStringSubmatch(report)
	require.NotNil(t, at, report)
	c.await(nodes[2])
	require.Contains(t, must("ctl", "can-stop", c.addr(10080, 2), "--wait"), "warning: the placement drivers and ", "sole survivor")
	must("backup", t.TempDir(), "--client-only", "--at", at[1], "--pd", c.addr(2379, 2))
}
