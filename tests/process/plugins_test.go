package process

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/launch"
)

// TestPluginsPage runs the first example of docs/guides/plugins.md, and calls its function again after a restart.
func TestPluginsPage(t *testing.T) {
	parallel(t, light, 1)
	text, err := os.ReadFile("../../docs/guides/plugins.md")
	require.NoError(t, err)
	data, work := t.TempDir(), t.TempDir()
	p := start(t, data, "--port-offset", freeOffset(t), "--log-bin")
	_, port, err := net.SplitHostPort(p.mysql)
	require.NoError(t, err)
	source := filepath.Join(work, "main.go")
	require.NoError(t, os.WriteFile(source, []byte(codeBlock(t, string(text), "go")), 0o600))
	script := strings.NewReplacer("main.go", source, "score.wasm", filepath.Join(work, "score.wasm"),
		"scree sql", launch.Scree(t)+" sql --port "+port).Replace(codeBlock(t, string(text), "sh"))
	out, err := exec.CommandContext(t.Context(), "sh", "-ec", script).CombinedOutput()
	require.NoError(t, err, "%.1000s", out)
	require.Equal(t, "44\n", string(out))

	require.Equal(t, 0, p.stop(t))
	p = start(t, data, "--port-offset", freeOffset(t), "--log-bin")
	require.Equal(t, "n\n44\n", queryShell(t, p, "SELECT SUM(test.score(x)) AS n FROM test.points"))
}
