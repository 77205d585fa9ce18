package launch

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// The addresses are taken from the greeting, and SIGTERM reaches the process.
func TestServe(t *testing.T) {
	p, endpoints := Serve(t, exec.Command("sh", "-c", `trap 'exit 0' TERM
		printf 'Connect: mysql --host ::1 --port 4000 -u root\nConsole: http://[::1]:12321/\n'
		printf 'PD (TiKV client): [::1]:2379\nready in 1 ms\n'
		while :; do sleep 0.01; done`))
	require.Equal(t, Endpoints{MySQL: "[::1]:4000", PD: "[::1]:2379", Console: "http://[::1]:12321/"}, endpoints)
	require.NoError(t, p.Stop())
}

// Every failure comes with the exit status, the output and the log of the process.
func TestFailuresHaveTheOutput(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "scree.log"), []byte("logged"), 0o600))
	p := Run(t, exec.Command("sh", "-c", `printf 'print%s' ed; printf 'complain%s' ed >&2; exit 3`, "sh", "--data-dir", dir))
	_, notReady := p.Ready()
	for _, err := range []error{notReady, p.Wait(), p.Stop()} {
		for _, want := range []string{"exit status 3", "printed", "complained", "logged"} {
			require.ErrorContains(t, err, want)
		}
	}
	require.NoError(t, p.Kill())
}
