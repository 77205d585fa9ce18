package process

import (
	"net"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/launch"
)

// tutorialPrelude defines scree for the tutorial's commands. It adds the test cluster's addresses, and shortens the benchmarks.
const tutorialPrelude = `set -e -o pipefail
scree() {
	case "$1 $2" in
	dag*) "$SCREE" "$@" --pd "$PD" ;;
	"bench tpch") "$SCREE" "$@" --port "$PORT" --runs 1 ;;
	bench*) "$SCREE" "$@" --port "$PORT" --time 200ms --warmup 0s ;;
	*) "$SCREE" "$@" --port "$PORT" ;;
	esac
}
`

var (
	tutorialStart = regexp.MustCompile(`(?m)^\./bin/scree playground (.*)$`)
	// tutorialStep matches a block of shell commands, and the block with a part of their output if one follows.
	tutorialStep = regexp.MustCompile("(?s)```sh\n(.*?)```\n(?:\n```text\n(.*?)```\n)?")
)

// The commands of docs/start/tutorial.md succeed in their order, and print what the page shows.
func TestTutorial(t *testing.T) {
	parallel(t, heavy, 5)
	text, err := os.ReadFile("../../docs/start/tutorial.md")
	require.NoError(t, err)
	flags, steps := tutorialStart.FindStringSubmatch(string(text)), tutorialStep.FindAllStringSubmatch(string(text), -1)
	require.NotNil(t, flags)
	require.NotEmpty(t, steps)
	p := start(t, t.TempDir(), append(strings.Fields(flags[1]), "--port-offset", freeOffset(t))...)
	_, port, err := net.SplitHostPort(p.mysql)
	require.NoError(t, err)
	dir := t.TempDir()
	for _, step := range steps {
		shell := exec.CommandContext(t.Context(), "bash", "-c", tutorialPrelude+step[1])
		shell.Dir, shell.Env = dir, append(os.Environ(), "SCREE="+launch.Scree(t), "PD="+p.pd, "PORT="+port)
		out, err := shell.CombinedOutput()
		require.NoError(t, err, "%s\n%s", step[1], out)
		require.Contains(t, string(out), step[2], step[1])
	}
}
