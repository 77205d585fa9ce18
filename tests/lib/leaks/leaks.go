// Package leaks checks that the connections, goroutines and descriptors of scree processes return to their level after a workload.
//
// The totals of an idle process vary by dozens, with the roles that it leads and the links that it has needed. So resources are
// counted by kind: goroutines by the function in which they began, and descriptors by what they refer to. The tolerance of a kind
// depends on the size of the cluster and never on the workload.
package leaks

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
)

const pollInterval = 250 * time.Millisecond

// Level has the resources of each process of a cluster, by the name of the process.
type Level map[string]usage

// Measure returns the level before a workload.
func Measure(t testing.TB, processes ...*launch.Process) Level {
	t.Helper()
	level := Level{}
	for _, p := range processes {
		u, err := measure(p)
		require.NoError(t, err)
		level[p.Name()] = u
	}
	return level
}

// Check waits until the processes are back at the level, and otherwise fails the test. They may have restarted since Measure. The
// caller must have closed the connections that it has opened since then.
func (l Level) Check(t testing.TB, processes ...*launch.Process) {
	t.Helper()
	deadline := time.Now().Add(launch.Patience)
	for _, p := range processes {
		before, measured := l[p.Name()]
		require.True(t, measured, "%s has no level", p.Name())
		for poll := time.Tick(pollInterval); ; <-poll {
			now, err := measure(p)
			require.NoError(t, err)
			leaked := now.excess(before, len(l))
			if len(leaked) == 0 {
				break
			}
			require.True(t, time.Now().Before(deadline), "%s has not released:\n%s", p.Name(), strings.Join(leaked, "\n"))
			if now[pipes] > before[pipes]+tolerance(pipes, len(l)) {
				require.NoError(t, p.CollectGarbage())
			}
		}
	}
}

// excess describes the kinds that have grown by more than their tolerance.
func (u usage) excess(before usage, processes int) (leaked []string) {
	for _, kind := range slices.Sorted(maps.Keys(u)) {
		if u[kind] > before[kind]+tolerance(kind, processes) {
			leaked = append(leaked, fmt.Sprintf("%s: %d, before the workload %d", kind, u[kind], before[kind]))
		}
	}
	return leaked
}

// linkTolerances has the resources of the links between processes, with their tolerance for each process of the cluster. Links open
// on first use, and most lead to the placement driver that is the leader at the time. The first match counts.
var linkTolerances = []struct {
	kind       *regexp.Regexp
	perProcess int
}{
	{regexp.MustCompile(`grpcsync`), 30}, // three for each gRPC client
	{regexp.MustCompile(`socket:`), 20},
	{regexp.MustCompile(`google\.golang\.org/grpc|pipe:`), 10},
	{regexp.MustCompile(`/internal/net/|/server/transport\.|net/http\.|go\.etcd\.io/`), 6},
}

func tolerance(kind string, processes int) int {
	if kind == sqlConnections {
		return 0
	}
	for _, link := range linkTolerances {
		if link.kind.MatchString(kind) {
			return link.perProcess * processes
		}
	}
	return 2 + 2*processes
}
