package objectstoretest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Isolate hides the AWS settings of the machine until the test ends, and makes s the default endpoint, so that a URL without an
// endpoint cannot reach AWS. The process then has no credentials. The test must not be parallel.
func (s *Server) Isolate(t testing.TB) {
	for _, pair := range os.Environ() {
		if name, _, _ := strings.Cut(pair, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	t.Setenv("HOME", t.TempDir())
	t.Setenv("AWS_ENDPOINT_URL", s.Endpoint())
}

// SetCredentials gives the process the credentials for a Server, with a session token, until the test ends.
func SetCredentials(t testing.TB) {
	t.Setenv("AWS_ACCESS_KEY_ID", AccessKey)
	t.Setenv("AWS_SECRET_ACCESS_KEY", SecretKey)
	t.Setenv("AWS_SESSION_TOKEN", "test-token")
}

// Config writes a configuration file that lets a process contact s, and returns its path.
func (s *Server) Config(t testing.TB) string {
	path := filepath.Join(t.TempDir(), "scree.toml")
	if err := os.WriteFile(path, fmt.Appendf(nil, "security.s3-endpoints = [%q]\n", s.Endpoint()), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
