package main

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/bench/report"
)

// publish replaces the marked part of performance.md, and refuses a run that has failed or had binary default collations.
func TestPublish(t *testing.T) {
	dir := t.TempDir()
	page, o := filepath.Join(dir, "page.md"), &options{topology: nodes, analytics: analyticsOptions{reports: dir}}
	text, err := os.ReadFile("../../docs/reference/performance.md")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(page, text, 0o600))
	run := func(collations string, answer report.Verdict) error {
		results := []report.Result{{Times: []report.Millis{3000, 1000}}, {Times: []report.Millis{2000, 4000}}}
		require.NoError(t, saveReport(o, &report.Report{
			Format: report.Format, Set: "ssb", Scale: 1, Runs: 2, Queries: []report.Query{{Answer: answer, Results: results}},
			Engines: []report.Engine{{Load: 8000, Settings: map[string]string{"scree_default_collations": collations}}, {Load: 4000}},
		}))
		return publish(dir, page)
	}
	require.ErrorContains(t, run("binary", report.Same), "MySQL's collations")
	require.ErrorContains(t, run("mysql", report.Different), "different")
	require.NoError(t, errors.Join(run("mysql", report.Same), publish(dir, page)))
	text, err = os.ReadFile(page)
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(string(text), "| ssb, three nodes | 1 | 1.00 | 0.25 | 3.00 | 1.50 | 8.00 | 2.00 |"))
	require.Contains(t, string(text), "## Transactions")
	text, err = os.ReadFile(filepath.Join(dir, chartFile))
	require.NoError(t, err)
	require.Contains(t, string(text), `<rect width="100" `)
	require.NotContains(t, string(text), "%!")
}

// Each section that the Makefile names is in performance.md, and gets as many tables of a benchmark as it has, and nothing else.
func TestPublishTable(t *testing.T) {
	makefile, err := os.ReadFile("../../Makefile")
	require.NoError(t, err)
	text, err := os.ReadFile("../../docs/reference/performance.md")
	require.NoError(t, err)
	page := filepath.Join(t.TempDir(), "page.md")
	require.NoError(t, os.WriteFile(page, text, 0o600))
	sections := regexp.MustCompile(`\$\(PUBLISH\) (\S+)`).FindAllStringSubmatch(string(makefile), -1)
	require.NotEmpty(t, sections)
	for _, s := range sections {
		require.NoError(t, publishTable(page, s[1], "a preamble\n\n| first |\n| --- |\n\n| second |\n\n| third |\n"))
	}
	text, err = os.ReadFile(page)
	require.NoError(t, err)
	require.Equal(t, len(sections)-1, strings.Count(string(text), " -->\n\n| first |\n| --- |\n\n"+sectionEnd))
	require.Contains(t, string(text), "beyond-memory -->\n\n| first |\n| --- |\n\n| second |\n\n"+sectionEnd)
	require.ErrorContains(t, publishTable(page, "unknown", "| first |\n"), "lacks")
	require.ErrorContains(t, publishTable(page, "beyond-memory", "| first |\n"), "1 of the 2 tables")
}
