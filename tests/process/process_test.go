// Package process drives the scree binary as its users do: real processes that are started, talked to over their ports,
// told to stop, and killed. The tests build the binary once; -short runs only those that call parallelShort.
package process

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/tests/lib/launch"
	"github.com/scree-db/scree/tests/lib/ports"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

func TestMain(m *testing.M) {
	flag.Parse()
	// The driver logs every connection that a kill breaks.
	if err := errors.Join(initScheduler(), mysql.SetLogger(log.New(io.Discard, "", 0))); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	m.Run()
}

// patience bounds everything that a test waits for.
const patience = launch.Patience

// loadInterval limits the rate of each client that runs in the background. Most of its time passes while a test waits for leases
// and elections, and without a limit it would take the CPU time of other tests.
const loadInterval = 20 * time.Millisecond

// process is a running playground, or a role of a cluster of several processes.
type process struct {
	*launch.Process
	mysql   string // host:port
	console string // its URL
	pd      string
	store   string
}

// start starts a playground on a data directory and waits until it says that it is ready.
func start(t *testing.T, dir string, flags ...string) *process {
	t.Helper()
	return startRole(t, "playground", dir, flags...)
}

// startRole is start for a command that runs a part of a cluster.
func startRole(t *testing.T, role, dir string, flags ...string) *process {
	t.Helper()
	return startRelease(t, launch.Scree(t), role, dir, flags...)
}

// startRelease is startRole with the binary of any release.
func startRelease(t *testing.T, release, role, dir string, flags ...string) *process {
	t.Helper()
	cmd := launch.Command(release, append([]string{role, "--data-dir", dir}, flags...)...)
	if _, own := mounted.Load(dir); own {
		cmd.Env = append(cmd.Env, launch.RealDisk)
	}
	p, at := launch.Serve(t, cmd)
	return &process{Process: p, mysql: at.MySQL, console: at.Console, pd: at.PD, store: at.Store}
}

// startCommand starts a command that comes to an end by itself.
func startCommand(t *testing.T, args ...string) *process {
	t.Helper()
	return &process{Process: launch.Run(t, launch.Command(launch.Scree(t), args...))}
}

// launched returns the underlying processes.
func launched(processes ...*process) (list []*launch.Process) {
	for _, p := range processes {
		list = append(list, p.Process)
	}
	return list
}

// wait waits for the end of the process and returns its exit code, -1 for death by a signal. It logs the reason for a failure,
// which then precedes the caller's assertion and the long reports of all processes.
func (p *process) wait(t *testing.T) int {
	t.Helper()
	err := p.Wait()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		t.Logf("process %d has ended with %v; standard error:\n%s", p.Pid(), exit, p.Stderr())
		return exit.ExitCode()
	}
	require.NoError(t, err)
	return 0
}

// kill ends the process without a chance to tidy up.
func (p *process) kill(t *testing.T) {
	t.Helper()
	require.NoError(t, p.Kill())
}

// stop asks the process to end and returns its exit code.
func (p *process) stop(t *testing.T) int {
	t.Helper()
	require.NoError(t, p.Signal(syscall.SIGTERM))
	return p.wait(t)
}

// open connects to the gateway.
func (p *process) open(t *testing.T) *sql.DB {
	t.Helper()
	db, err := sql.Open("mysql", "root@tcp("+p.mysql+")/test")
	require.NoError(t, err)
	t.Cleanup(func() {
		err := db.Close()
		select {
		case <-p.Exited(): // its end may have been noticed by the connections that were idle
		default:
			require.NoError(t, err)
		}
	})
	return db
}

var mustExec = sqltest.Exec

// scree runs the binary to its end.
func scree(t *testing.T, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	cmd := launch.CommandContext(ctx, launch.Scree(t), args...)
	var out, errOut bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errOut
	if err := cmd.Run(); err != nil {
		var exit *exec.ExitError
		require.True(t, errors.As(err, &exit), "%v", err)
	}
	return out.String(), errOut.String(), cmd.ProcessState.ExitCode()
}

// freeOffset is a --port-offset for one cluster.
func freeOffset(t *testing.T) string {
	t.Helper()
	return strconv.Itoa(ports.Offset(t))
}
