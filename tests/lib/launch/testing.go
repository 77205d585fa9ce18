package launch

import (
	"context"
	"os"
	"os/exec"
	"testing"
)

// RealDisk is an addition to the environment of a Command. With it, scree sees the free space of its disk.
const RealDisk = "SCREE_TEST_AMPLE_DISK=0"

// Command is exec.Command for a scree binary under test. It enables assertions, and hides the free space of the host's disk.
func Command(binary string, args ...string) *exec.Cmd {
	return CommandContext(context.Background(), binary, args...)
}

// CommandContext is Command with a context that kills the process.
func CommandContext(ctx context.Context, binary string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Env = append(os.Environ(), "SCREE_INVARIANTS=1", "SCREE_TEST_AMPLE_DISK=1")
	return cmd
}

// Run starts a command for a test. When the test ends, the process is killed, and reported if the test has failed.
func Run(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	p, err := Start(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(p.Report())
		}
		if err := p.Kill(); err != nil {
			t.Error(err)
		}
	})
	return p
}

// Serve is Run for a scree server, and waits until that is ready.
func Serve(t testing.TB, cmd *exec.Cmd) (*Process, Endpoints) {
	t.Helper()
	p := Run(t, cmd)
	endpoints, err := p.Ready()
	if err != nil {
		t.Fatal(err)
	}
	return p, endpoints
}
