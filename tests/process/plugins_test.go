package process

import (
	"testing"

	"github.com/stretchr/testify/require"
)

const pluginsPage = "guides/plugins.md"

// TestPluginsPage runs the examples of docs/guides/plugins.md, and calls their function again after a restart.
func TestPluginsPage(t *testing.T) {
	parallel(t, light, 1)
	data := t.TempDir()
	p := start(t, data, "--port-offset", freeOffset(t), "--log-bin")
	queryShell(t, p, shopFixture)
	runExamples(t, p, pluginsPage, "")

	require.Equal(t, 0, p.stop(t))
	p = start(t, data, "--port-offset", freeOffset(t), "--log-bin")
	require.Equal(t, "n\n24\n", queryShell(t, p, "SELECT SUM(shop.score(id)) AS n FROM shop.orders"))
}
