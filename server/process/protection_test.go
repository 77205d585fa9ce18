package process

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/certificate"
)

// Of an edit of the file and a change of the variable, the later one counts.
func TestLaterSecretWins(t *testing.T) {
	c := DefaultConfig()
	c.DataDir = t.TempDir()
	path := filepath.Join(c.DataDir, certificate.SecretFile)
	startWith := func(variable string) []string {
		t.Setenv(certificate.SecretVariable, variable)
		p, err := c.protect(t.Context(), Roles{PD: true}, slog.New(slog.DiscardHandler))
		require.NoError(t, err)
		require.NotNil(t, p.tls)
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		return strings.Fields(string(text))
	}
	old, next := strings.Repeat("a", 64), strings.Repeat("b", 64)
	require.Equal(t, []string{old}, startWith(old))
	require.NoError(t, os.WriteFile(path, []byte(next+"\n"+old), 0o600))
	require.Equal(t, []string{next, old}, startWith(old))
	require.Equal(t, []string{next, old}, startWith(""))
	require.Equal(t, []string{next}, startWith(next))
	require.NoError(t, os.Remove(path))
	require.Equal(t, []string{next}, startWith(next))
}
