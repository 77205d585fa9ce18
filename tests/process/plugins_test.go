package process

import (
	"encoding/base64"
	"regexp"
	"strings"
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
	testReinstall(t, p)

	require.Equal(t, 0, p.stop(t))
	p = start(t, data, "--port-offset", freeOffset(t), "--log-bin")
	require.Equal(t, "n\n24\n", queryShell(t, p, "SELECT SUM(shop.score(id)) AS n FROM shop.orders"))
}

// testReinstall checks that only machine-readable formats print a module, and that both forms create the function again.
func testReinstall(t *testing.T, p *process) {
	show := func(flags ...string) string {
		out, stderr, code := scree(t, shellArgs(t, p, append(flags, "-e", "SHOW CREATE FUNCTION shop.score")...)...)
		require.Equal(t, 0, code, stderr)
		return out
	}
	for _, format := range []string{"table", "vertical"} {
		out := show("--format", format)
		require.Less(t, len(out), 4000)
		queryShell(t, p, "USE shop; CREATE OR REPLACE "+regexp.MustCompile(`(?s)DEFINER.*\*/`).FindString(out))
	}
	_, body, _ := strings.Cut(show("-Br"), "\nAS '")
	body, _, _ = strings.Cut(body, "'")
	module, err := base64.StdEncoding.DecodeString(body)
	require.NoError(t, err)

	const signature = "score(x BIGINT) RETURNS BIGINT"
	file := tempFile(t, "score.wasm", string(module))
	_, port, _ := strings.Cut(p.mysql, ":")
	for want, args := range map[string][]string{
		"installed score":          {file, signature, "-D", "shop", "--replace"},
		"--replace replaces it":    {file, "shop." + signature},
		"name it with --database":  {file, signature},
		"UDF failed":               {file, "test." + signature, "--aggregate"},
		"want a signature":         {file, "shop.score"},
		"want a file and":          {file},
		"not a WebAssembly module": {tempFile(t, "main.go", "package main"), signature},
	} {
		out, stderr, code := scree(t, append([]string{"plugin", "install", "--port", port}, args...)...)
		require.Less(t, len(stderr), 1000, want)
		require.Contains(t, out+stderr, want)
		require.Equal(t, stderr == "", code == 0, want)
	}
}
