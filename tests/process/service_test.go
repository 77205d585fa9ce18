package process

import (
	"bufio"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
)

// TestServiceManager checks that a process reports readiness and shutdown through sd_notify, reopens its rotated log on SIGHUP, and
// shuts down cleanly after its standard output was closed.
func TestServiceManager(t *testing.T) {
	parallel(t, light, 1)
	dir := t.TempDir()
	manager, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: filepath.Join(dir, "notify"), Net: "unixgram"})
	require.NoError(t, err)
	defer manager.Close()
	receive := func() string {
		require.NoError(t, manager.SetReadDeadline(time.Now().Add(patience)))
		text := make([]byte, 100)
		n, err := manager.Read(text)
		require.NoError(t, err)
		return string(text[:n])
	}
	data := filepath.Join(dir, "data")
	cmd := launch.Command(launch.Scree(t), "pd", "--data-dir", data, "--port-offset", freeOffset(t))
	cmd.Env = append(cmd.Env, "NOTIFY_SOCKET="+filepath.Join(dir, "notify"))
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		if err := cmd.Process.Kill(); err != nil {
			require.ErrorIs(t, err, os.ErrProcessDone)
		}
	})
	for lines := bufio.NewScanner(out); lines.Scan() && !strings.HasPrefix(lines.Text(), "ready in"); {
	}
	require.Equal(t, "READY=1", receive())

	log := filepath.Join(data, "scree.log")
	require.NoError(t, os.Rename(log, log+".moved"))
	require.NoError(t, cmd.Process.Signal(syscall.SIGHUP))
	require.Eventually(t, func() bool {
		text, err := os.ReadFile(log)
		return err == nil && strings.Contains(string(text), "SIGHUP")
	}, patience, 10*time.Millisecond)

	require.NoError(t, out.Close())
	require.NoError(t, cmd.Process.Signal(os.Interrupt))
	require.Equal(t, "STOPPING=1", receive())
	require.NoError(t, cmd.Wait())
}
