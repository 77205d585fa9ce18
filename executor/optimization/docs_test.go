package optimization

import (
	"bytes"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestManualListsEveryOptimization(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/optimizations.md")
	require.NoError(t, err)
	page, _, _ = bytes.Cut(page, []byte("## Storage fast paths")) // those belong to storage/engine
	var listed, names []string
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\|").FindAllSubmatch(page, -1) {
		listed = append(listed, string(row[1]))
	}
	for _, id := range All() {
		names = append(names, id.String())
	}
	require.ElementsMatch(t, names, listed)
}
