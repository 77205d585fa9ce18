package judge

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// TestRulesKeepTheirResults fails when something that stored data depends on changes without a new version of the rules: a function
// or operator of generated columns, indexes and checks, a collation, the placement of rows in partitions, the words of full-text
// indexes, or what Go decides. It compares digests of their results with testdata/rules/VERSION.txt. To add entries to that file,
// or to create it for a new version:
//
//	go test ./tests/judge -run TestRulesKeepTheirResults -record
//
// Recording never changes or removes an entry.
func TestRulesKeepTheirResults(t *testing.T) {
	if testing.Short() {
		t.Skip("evaluates every function, and the sort keys of all characters")
	}
	now := digests{}
	for _, add := range []func(*testing.T, digests){
		digestFunctions, digestPartitions, digestCollations, digestWords, digestUnicode, digestCompression,
	} {
		add(t, now)
	}
	path := fmt.Sprintf("testdata/rules/%d.txt", schema.CurrentRules)
	recorded := readDigests(t, path)
	if was, ok := recorded[argumentsEntry]; ok && was != now[argumentsEntry] {
		t.Fatalf("The table or the generator of package corner has changed, and %s depends on them. Put new values elsewhere.", path)
	}
	for _, name := range slices.Sorted(maps.Keys(recorded)) {
		switch sum, ok := now[name]; {
		case !ok:
			t.Errorf("%s is no longer computed, although stored definitions may use it. Restore it or its template.", name)
		case sum != recorded[name]:
			t.Errorf("The results of %s have changed, and stored data depends on them. "+
				"Undo that, or add a version after %d to the rules (schema.CurrentRules) and record it.", name, schema.CurrentRules)
		}
	}
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if _, ok := recorded[name]; !ok && !*record {
			t.Errorf("%s is not in %s: add it with -record", name, path)
		}
		fmt.Fprintf(&text, "%s %s\n", now[name], name)
	}
	if *record && !t.Failed() {
		require.NoError(t, os.WriteFile(path, []byte(text.String()), 0o644))
	}
}

// digests maps the name of a rule to the digest of its results.
type digests map[string]string

func (d digests) add(name string, results []byte) {
	sum := sha256.Sum256(results)
	d[name] = fmt.Sprintf("%x", sum[:4])
}

func readDigests(t *testing.T, path string) digests {
	text, err := os.ReadFile(path)
	if !*record || !errors.Is(err, fs.ErrNotExist) {
		require.NoError(t, err, "record a new version with -record")
	}
	d := digests{}
	for line := range strings.Lines(string(text)) {
		sum, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		d[name] = sum
	}
	return d
}
