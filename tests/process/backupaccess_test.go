package process

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/objectstore/objectstoretest"
	"github.com/scree-db/scree/tests/lib/launch"
)

// An encrypted backup is restored into a playground, whose statements obey the configured S3 endpoints.
func TestEncryptedRestoreAndEndpoints(t *testing.T) {
	parallel(t, light, 3)
	dir := t.TempDir()
	key, backup := filepath.Join(dir, "key"), filepath.Join(dir, "backup")
	require.NoError(t, os.WriteFile(key, []byte(strings.Repeat("0f", 32)), 0o600))
	p := start(t, filepath.Join(dir, "data"), "--port-offset", freeOffset(t))
	mustExec(t, p.open(t), "CREATE TABLE t (id INT)", "INSERT INTO t VALUES (7)")
	_, stderr, code := scree(t, "backup", backup, "--pd", p.pd, "--key-file", key)
	require.Zero(t, code, stderr)
	require.Equal(t, 0, p.stop(t))

	listed, other := objectstoretest.Start(t), objectstoretest.Start(t)
	db := start(t, filepath.Join(dir, "restored"), "--port-offset", freeOffset(t), "--config", listed.Config(t),
		"--restore", backup, "--key-file", key).open(t)
	require.Equal(t, "7", queryString(t, db, "SELECT id FROM t"))
	mustExec(t, db, "BACKUP TABLE t TO '"+listed.URL("bucket")+"'")
	_, err := db.Exec("BACKUP TABLE t TO '" + other.URL("bucket") + "'")
	require.ErrorContains(t, err, "security.s3-endpoints")
	require.Zero(t, other.Requests(http.MethodGet))
}

// S3 requests follow HTTP_PROXY, although cluster traffic does not.
func TestS3UsesProxy(t *testing.T) {
	parallel(t, light, 1)
	server := objectstoretest.Start(t)
	var proxied atomic.Bool
	server.Intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		proxied.Store(r.URL.IsAbs())
		return false
	})
	// Loopback addresses bypass proxies. 0.0.0.0 does not, but a direct connection to it would also end at the server.
	location := strings.Replace(server.URL("bucket"), "127.0.0.1", "0.0.0.0", 1)
	cmd := launch.CommandContext(t.Context(), launch.Scree(t), "backup", "verify", location)
	cmd.Env = []string{"HTTP_PROXY=" + server.Endpoint(), "HOME=" + t.TempDir()}
	out, err := cmd.CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(out), "has no backup")
	require.True(t, proxied.Load())
}
