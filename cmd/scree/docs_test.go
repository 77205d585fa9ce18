package main

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/BurntSushi/toml"
	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/process"
)

// pages returns the contents of the user documentation by path.
func pages(t *testing.T) map[string]string {
	t.Helper()
	out := map[string]string{}
	for _, pattern := range []string{"../../*.md", "../../docs/*.md", "../../docs/*/*.md"} {
		files, err := filepath.Glob(pattern)
		require.NoError(t, err)
		for _, file := range files {
			text, err := os.ReadFile(file)
			require.NoError(t, err)
			out[file] = string(text)
		}
	}
	require.Greater(t, len(out), 10)
	return out
}

var (
	link    = regexp.MustCompile(`\]\(([^)\s]*)\)`)
	heading = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notSlug = regexp.MustCompile("[^a-z0-9 _-]")
)

// anchors returns the anchors that GitHub generates for a page's headings.
func anchors(text string) map[string]bool {
	out := map[string]bool{"": true}
	for _, h := range heading.FindAllStringSubmatch(text, -1) {
		out[strings.ReplaceAll(notSlug.ReplaceAllString(strings.ToLower(h[1]), ""), " ", "-")] = true
	}
	return out
}

// Links between pages, and from them to files, resolve.
func TestDocsLinks(t *testing.T) {
	all := pages(t)
	for page, text := range all {
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			path, anchor, _ := strings.Cut(m[1], "#")
			target := page
			if path != "" {
				target = filepath.Join(filepath.Dir(page), path)
			}
			require.FileExists(t, target, "%s: %s", page, m[1])
			if to, ok := all[target]; ok {
				require.Contains(t, anchors(to), anchor, "%s: %s", page, m[1])
			}
		}
	}
}

var (
	code       = regexp.MustCompile("(?s)\n```[a-z]*\n.*?\n```|`[^`\n]+`")
	invocation = regexp.MustCompile(`(?m)(?:^|[\s/` + "`" + `])scree ([a-z][^|#>` + "`" + `\n]*)`)
	flagName   = regexp.MustCompile(`(?:^|\s)--([a-z][a-z-]*)`)
	configKey  = regexp.MustCompile("^`(log|security|pd|storage|raft|coprocessor|columnar)\\.([a-z0-9-]+)")
	target     = regexp.MustCompile(`(?m)(?:^|[` + "`" + `])make ([a-z][a-z-]*)`)
)

// Commands, flags, configuration keys and make targets that the pages name exist.
func TestDocsNames(t *testing.T) {
	template, err := os.ReadFile("../../etc/scree.toml")
	require.NoError(t, err)
	keys := map[string]map[string]any{}
	_, err = toml.Decode(uncommentKeys(template[bytes.Index(template, []byte("\n[")):]), &keys) // from the first section on
	require.NoError(t, err)
	makefile, err := os.ReadFile("../../Makefile")
	require.NoError(t, err)
	for page, text := range pages(t) {
		for _, span := range code.FindAllString(text, -1) {
			for _, call := range invocation.FindAllStringSubmatch(span, -1) {
				root := newRoot()
				root.InitDefaultCompletionCmd()
				cmd, _, err := root.Find(strings.Fields(call[1]))
				require.NoError(t, err, "%s: %s", page, call[0])
				for _, f := range flagName.FindAllStringSubmatch(call[1], -1) {
					require.True(t, hasFlag(cmd, f[1]), "%s: --%s in %s", page, f[1], call[0])
				}
			}
			if f := flagName.FindStringSubmatch(strings.Trim(span, "`")); f != nil && strings.HasPrefix(span, "`--") {
				require.True(t, anyHasFlag(newRoot(), f[1]), "%s: %s", page, span)
			}
			if k := configKey.FindStringSubmatch(span); k != nil && k[2] != "proto" {
				require.Contains(t, keys[k[1]], k[2], "%s: %s", page, span)
			}
			for _, m := range target.FindAllStringSubmatch(span, -1) {
				require.Contains(t, string(makefile), "\n"+m[1]+":", "%s: make %s", page, m[1])
			}
		}
	}
}

var arguments = regexp.MustCompile(`(?s)(?:args: |command: |test: |CMD )(\[.*?\])`)

// Containers of the image, of compose and of Kubernetes are started with commands and flags that exist.
func TestDeployedCommands(t *testing.T) {
	for file, n := range map[string]int{
		"Dockerfile": 1, "compose.yaml": 4, "kubernetes.yaml": 2, "compose-roles.yaml": 10, "kubernetes-roles.yaml": 5,
	} {
		text, err := os.ReadFile(filepath.Join("../../deploy", file))
		require.NoError(t, err)
		found := arguments.FindAllSubmatch(text, -1)
		require.Len(t, found, n, file)
		for _, m := range found {
			var args []string
			require.NoError(t, json.Unmarshal(m[1], &args), "%s: %s", file, m[1])
			cmd, rest, err := newRoot().Find(args[slices.Index(args, "/scree")+1:]) // hooks and health checks name the binary
			require.NoError(t, err, file)
			require.True(t, cmd.HasParent(), "%s: %s", file, m[1])
			require.NoError(t, cmd.ParseFlags(rest), "%s: %s", file, m[1])
		}
	}
}

func hasFlag(cmd *cobra.Command, name string) bool {
	return name == "help" || name == "version" || cmd.Flags().Lookup(name) != nil || cmd.InheritedFlags().Lookup(name) != nil
}

func anyHasFlag(cmd *cobra.Command, name string) bool {
	for _, c := range cmd.Commands() {
		if anyHasFlag(c, name) {
			return true
		}
	}
	return hasFlag(cmd, name)
}

// uncommentKeys returns the configuration template with all commented-out keys enabled.
func uncommentKeys(template []byte) string {
	var out []byte
	for line := range bytes.Lines(template) {
		if len(line) > 1 && line[0] == '#' && line[1] != ' ' {
			line = line[1:]
		}
		out = append(out, line...)
	}
	return string(out)
}

// With every key enabled, the template equals the default configuration.
func TestConfigTemplate(t *testing.T) {
	text, err := os.ReadFile("../../etc/scree.toml")
	require.NoError(t, err)
	c, err := process.LoadConfig(writeConfig(t, uncommentKeys(text)), process.Config{})
	require.NoError(t, err)
	want := process.DefaultConfig()
	require.Equal(t, want, c)
}

var releaseRow = regexp.MustCompile(`(?m)^\| (\d+\.\d+\.\d+) \| ([^|]+) \| (\d+) \|$`)

// The table of releases agrees with the commits and data of the upgrade tests, with nextVersion and with the changelog.
func TestDocsReleases(t *testing.T) {
	all := pages(t)
	listed, err := os.ReadFile("../../tests/process/testdata/releases")
	require.NoError(t, err)
	commits := strings.Fields(string(listed))
	rows := releaseRow.FindAllStringSubmatch(all["../../docs/operating/upgrade.md"], -1)
	require.Len(t, rows, len(commits)+1)
	for i, commit := range commits {
		require.True(t, strings.HasPrefix(commit, rows[i][2]), "release %s is commit %s", rows[i][1], commit)
		require.FileExists(t, "../../tests/process/testdata/format-"+rows[i][3]+".tar.zst")
	}
	require.Equal(t, nextVersion, rows[len(commits)][1])
	for _, row := range rows {
		require.Contains(t, all["../../CHANGELOG.md"], "\n## "+row[1])
	}
}
