// Package launch builds and runs the processes of tests and benchmarks.
//
// It imports only the standard library: the module tests/lib/clientsuite, whose old TiKV clients do not compile with this module's
// dependencies, includes it through a symbolic link.
package launch

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Patience bounds every wait for a process. One that takes longer hangs.
const Patience = 2 * time.Minute

// Process is a child process. It is safe for concurrent use.
type Process struct {
	cmd            *exec.Cmd
	stdout, stderr output
	exited         chan struct{}
	err            error // the result of cmd.Wait, set before exited is closed
}

// Start starts a command and records its output. Writers that the command already has receive the output as well.
func Start(cmd *exec.Cmd) (*Process, error) {
	p := &Process{cmd: cmd, exited: make(chan struct{})}
	p.stdout.written = make(chan struct{}, 1)
	cmd.Stdout, cmd.Stderr = tee(&p.stdout, cmd.Stdout), tee(&p.stderr, cmd.Stderr)
	// The Makefile sets GOGC for the compiler. It would turn off the pacing of Scree's garbage collector. A test may set another
	// value.
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool { return v == "GOGC="+os.Getenv("GOGC") })
	cmd.WaitDelay = time.Second // a child of the process may outlive it and keep the pipes open
	dieWithParent(cmd)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	go func() {
		if p.err = cmd.Wait(); errors.Is(p.err, exec.ErrWaitDelay) {
			p.err = nil
		}
		close(p.exited)
	}()
	return p, nil
}

func tee(record, other io.Writer) io.Writer {
	if other == nil {
		return record
	}
	return io.MultiWriter(record, other)
}

// Endpoints are the addresses that a scree process prints when it is ready. Those of roles that it lacks are empty.
type Endpoints struct {
	MySQL   string // host:port
	PD      string // host:port, or several with commas between them
	Store   string // host:port of the first store
	Console string // URL
}

// Ready waits until a scree process reports that it is ready. It must not be called concurrently with itself.
func (p *Process) Ready() (Endpoints, error) {
	timeout := time.After(Patience)
	for ended := false; ; {
		if endpoints, ok := parseGreeting(p.stdout.String()); ok {
			return endpoints, nil
		}
		if ended {
			return Endpoints{}, fmt.Errorf("the process ended before it was ready: %s", p.Report())
		}
		select {
		case <-p.stdout.written:
		case <-p.exited:
			ended = true
		case <-timeout:
			return Endpoints{}, fmt.Errorf("the process is not ready after %v: %s", Patience, p.Report())
		}
	}
}

func parseGreeting(text string) (e Endpoints, complete bool) {
	for line := range strings.Lines(text) {
		label, value, _ := strings.Cut(line, ":")
		switch words := strings.Fields(value); {
		case strings.HasPrefix(line, "ready in"):
			return e, true
		case label == "Connect" && len(words) > 4:
			e.MySQL = net.JoinHostPort(words[2], words[4]) // mysql --host H --port P
		case label == "Console" && len(words) > 0:
			e.Console = words[0]
		case label == "PD (TiKV client)" && len(words) > 0:
			e.PD = words[0]
		case label == "Flight" && len(words) > 0:
			_, e.Store, _ = strings.Cut(words[0], "://")
		}
	}
	return Endpoints{}, false
}

// Pid returns the process ID.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Exited is closed when the process has ended and its output is complete.
func (p *Process) Exited() <-chan struct{} { return p.exited }

// Stderr returns what the process has written to its standard error so far.
func (p *Process) Stderr() string { return p.stderr.String() }

// Signal sends a signal. It is no error that the process has ended.
func (p *Process) Signal(signal os.Signal) error {
	if err := p.cmd.Process.Signal(signal); !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return nil
}

// Wait waits for the end of the process. The error wraps an *exec.ExitError if it has failed or was ended by a signal.
func (p *Process) Wait() error {
	select {
	case <-p.exited:
		if p.err != nil {
			return fmt.Errorf("%w: %s", p.err, p.Report())
		}
		return nil
	case <-time.After(Patience):
		return fmt.Errorf("the process has not ended after %v: %s", Patience, p.Report())
	}
}

// Stop sends SIGTERM and waits, like Wait. It kills a process that does not end.
func (p *Process) Stop() error {
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	return errors.Join(p.Wait(), p.Kill())
}

// Kill sends SIGKILL and waits for the end of the process, whatever its exit status.
func (p *Process) Kill() error {
	if err := p.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	if err := p.Wait(); !errors.As(err, new(*exec.ExitError)) {
		return err
	}
	return nil
}

// reportBytes limits each part of a report.
const reportBytes = 8 << 10

// Report describes the process for a failure message: its command, its state, and the ends of its output and its log.
func (p *Process) Report() string {
	state := "running"
	select {
	case <-p.exited:
		state = p.cmd.ProcessState.String()
	default:
	}
	report := fmt.Sprintf("%s (%s)", p.cmd, state)
	for _, part := range [][2]string{{"standard output", p.stdout.String()}, {"standard error", p.Stderr()}, {"log", p.log()}} {
		if text := strings.TrimSpace(part[1]); text != "" {
			report += fmt.Sprintf("\n--- %s\n%s", part[0], text[max(0, len(text)-reportBytes):])
		}
	}
	return report
}

// log returns the log in the data directory of a scree process, or the reason why it cannot be read.
func (p *Process) log() string {
	dir := p.flag("--data-dir")
	if dir == "" {
		return ""
	}
	text, err := os.ReadFile(filepath.Join(dir, "scree.log"))
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// output records a stream of a process.
type output struct {
	written chan struct{} // signalled after each write; may be nil

	mu   sync.Mutex
	text bytes.Buffer
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	select {
	case o.written <- struct{}{}:
	default:
	}
	return o.text.Write(p)
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}
