package tests

import (
	"io/fs"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// walkPages visits the Markdown files below a directory.
func walkPages(t *testing.T, dir string, visit func(name, text string)) {
	walkSource(t, func(name string, _ fs.DirEntry) {
		if within(name, dir) && strings.HasSuffix(name, ".md") {
			visit(name, readFile(t, name))
		}
	})
}

// A guide stays short enough to read at once. Words are counted as by wc -w.
func TestGuideLength(t *testing.T) {
	guides := 0
	walkPages(t, "docs/guides", func(name, text string) {
		guides++
		assert.LessOrEqual(t, len(strings.Fields(text)), 1500, name)
	})
	require.Positive(t, guides)
}

// Each of the first three sections of a guide has an example that a test runs. tests/process runs sh and sql blocks. A block of Go
// must be an excerpt of the Example functions that the guide links to.
func TestGuidesBeginWithExamples(t *testing.T) {
	excerpt, source := regexp.MustCompile("(?s)```go\n(.*?)```"), regexp.MustCompile(`\]\((\S+/example_test\.go)\)`)
	walkPages(t, "docs/guides", func(name, text string) {
		sections := strings.Split(text, "\n## ")[1:]
		require.GreaterOrEqual(t, len(sections), 3, name)
		for _, section := range sections[:3] {
			if strings.Contains(section, "```sh\n") || strings.Contains(section, "```sql\n") {
				continue
			}
			code, link := excerpt.FindStringSubmatch(section), source.FindStringSubmatch(text)
			require.True(t, code != nil && link != nil, "%s: no tested example in %.40q", name, section)
			examples := readFile(t, path.Join(path.Dir(name), link[1]))
			for line := range strings.Lines(code[1]) {
				assert.True(t, strings.Contains(examples, strings.TrimLeft(line, "\t")), "%s: %s lacks %q", name, link[1], line)
			}
		}
	})
}
