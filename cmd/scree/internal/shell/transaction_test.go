package shell

import (
	"context"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/testcluster"
)

func TestPromptShowsTransaction(t *testing.T) {
	s, out := interactive(t, testcluster.Start(t, testcluster.Options{}))
	for _, step := range []struct {
		text, prompt string
		fails        bool
	}{
		{text: "CREATE TABLE test.t (a INT PRIMARY KEY)", prompt: "scree> "},
		{text: "BEGIN", prompt: "scree*> "},
		{text: "SELECT missing", prompt: "scree*> ", fails: true},
		{text: "COMMIT", prompt: "scree> "},
		{text: "SET autocommit = 0", prompt: "scree> "},
		{text: "SELECT * FROM test.t", prompt: "scree*> "},
		{text: "CREATE TABLE test.t (a INT)", prompt: "scree> ", fails: true}, // commits before it fails
		{text: "INSERT INTO test.t VALUES (1), (2)", prompt: "scree*> "},
		{text: "SELECT ROW_COUNT()", prompt: "scree*> "},
		{text: "ROLLBACK", prompt: "scree> "},
	} {
		err := s.runInteractive(context.Background(), statement{first: strings.Fields(step.text)[0], text: step.text})
		require.Equal(t, step.fails, err != nil, "%s: %v", step.text, err)
		require.Equal(t, step.prompt, s.prompt(), step.text)
	}
	require.Equal(t, "2\n", out.String())
}
