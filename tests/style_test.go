package tests

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// TestStyle checks the line length of .editorconfig and the words to avoid of docs/reference/glossary.md. A file that is older than
// the linter may keep the number of violations that testdata/exempt.txt gives for it.
func TestStyle(t *testing.T) {
	rules, exempt := loadStyleRules(t), loadExemptions(t)
	walkSource(t, func(path string, entry fs.DirEntry) {
		if entry.IsDir() || !strings.HasSuffix(path, ".go") {
			return
		}
		if found := rules.violations(readFile(t, path)); len(found) > exempt[path] {
			t.Errorf("%s has %d violations, %d allowed:\n%s", path, len(found), exempt[path], strings.Join(found, "\n"))
		}
		delete(exempt, path)
	})
	assert.Empty(t, exempt, "exempt files that do not exist")
}

func TestStyleRulesFindViolations(t *testing.T) {
	rules := loadStyleRules(t)
	for _, line := range []string{strings.Repeat("x", 133), "// No" + "body waits.", "func (s *slot) ta" + "ke() {}"} {
		assert.Len(t, rules.violations(line), 1, line)
	}
	assert.Empty(t, rules.violations(strings.Repeat("é", 132)+"\n// We recommend it.\nfunc takeSnapshot() {}"))
}

type styleRules struct {
	lineLength int // in characters; a tab counts as one
	avoid      *regexp.Regexp
}

func loadStyleRules(t *testing.T) styleRules {
	setting := regexp.MustCompile(`max_line_length = (\d+)`).FindStringSubmatch(readFile(t, ".editorconfig"))
	require.NotNil(t, setting)
	length, err := strconv.Atoi(setting[1])
	require.NoError(t, err)
	glossary := readFile(t, "docs/reference/glossary.md")
	// alternatives joins the quoted words of the glossary's list item that begins with label.
	alternatives := func(label string) string {
		item := regexp.MustCompile("(?m)^- " + label + ": `(.*)`$").FindStringSubmatch(glossary)
		require.NotNil(t, item, label)
		return strings.ReplaceAll(item[1], "`, `", "|")
	}
	phrases, names := alternatives("Phrases"), alternatives("Function names")
	return styleRules{length, regexp.MustCompile(`(?i)\b(` + phrases + `)\b|^func (\([^)]*\) )?(` + names + `)[(\[]`)}
}

func (r styleRules) violations(source string) (found []string) {
	for i, line := range strings.Split(source, "\n") {
		if n := utf8.RuneCountInString(line); n > r.lineLength {
			found = append(found, fmt.Sprintf("line %d: %d characters, at most %d", i+1, n, r.lineLength))
		}
		if words := r.avoid.FindString(line); words != "" {
			found = append(found, fmt.Sprintf("line %d: avoid %q", i+1, words))
		}
	}
	return found
}

func loadExemptions(t *testing.T) map[string]int {
	exempt := map[string]int{}
	for line := range strings.Lines(readFile(t, "tests/testdata/exempt.txt")) {
		if !strings.HasPrefix(line, "#") {
			var path string
			var count int
			_, err := fmt.Sscan(line, &path, &count)
			require.NoError(t, err, line)
			exempt[path] = count
		}
	}
	return exempt
}

// walkSource visits the files and directories of the repository, except hidden ones, build output and test data. Paths are
// relative to its root.
func walkSource(t *testing.T, visit func(path string, entry fs.DirEntry)) {
	require.NoError(t, fs.WalkDir(os.DirFS(".."), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == "." {
			return err
		}
		if name := entry.Name(); entry.IsDir() && (name[0] == '.' || name == "testdata" || path == "bin" || path == "dist") {
			return fs.SkipDir
		}
		visit(path, entry)
		return nil
	}))
}

func readFile(t *testing.T, path string) string {
	data, err := os.ReadFile(filepath.Join("..", path))
	require.NoError(t, err)
	return string(data)
}
