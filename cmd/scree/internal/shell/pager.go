package shell

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"

	"golang.org/x/term"
)

// asIs is the pager setting that disables paging, even for tables that are wider than the terminal.
const asIs = "-"

// output writes to the terminal and, if one is set, to the tee file.
type output struct {
	terminal io.Writer
	tee      *os.File
}

// Write implements io.Writer.
func (o *output) Write(p []byte) (int, error) {
	if o.tee != nil {
		if _, err := o.tee.Write(p); err != nil {
			return 0, fmt.Errorf("tee: %w", err)
		}
	}
	return o.terminal.Write(p)
}

// sink receives the output of one result and writes it directly or through a pager.
type sink struct {
	ctx  context.Context
	s    *shell
	to   io.Writer
	pipe io.WriteCloser // the pager's standard input
	cmd  *exec.Cmd
}

// openSink returns the sink for one result. It starts the user's pager if one is set.
func (s *shell) openSink(ctx context.Context) (*sink, error) {
	k := &sink{ctx: ctx, s: s, to: s.out}
	if s.pager == "" || s.pager == asIs {
		return k, nil
	}
	return k, k.start(s.pager)
}

func (k *sink) paging() bool { return k.cmd != nil }

func (k *sink) start(line string) (err error) {
	k.cmd = exec.CommandContext(k.ctx, "/bin/sh", "-c", line)
	k.cmd.Stdout, k.cmd.Stderr = k.s.Out, k.s.Err
	if k.pipe, err = k.cmd.StdinPipe(); err != nil {
		return err
	}
	k.to = visibleAt(k.s.Out, k.pipe)
	if k.s.out.tee != nil {
		k.to = io.MultiWriter(k.s.out.tee, k.to)
	}
	err = k.cmd.Start()
	k.s.paging.Store(err == nil)
	return err
}

// scrollSideways sends further output through less, which scrolls horizontally. It does nothing if a pager is running, paging is
// disabled or less is not installed.
func (k *sink) scrollSideways() error {
	if k.paging() || k.s.pager == asIs {
		return nil
	}
	if _, err := exec.LookPath("less"); err != nil {
		return nil // the terminal wraps the lines
	}
	return k.start(`less -SX -P'arrow keys scroll, q quits; nopager turns this pager off'`)
}

// Write implements io.Writer.
func (k *sink) Write(p []byte) (int, error) { return k.to.Write(p) }

// Close waits until the user quits the pager.
func (k *sink) Close() error {
	if !k.paging() {
		return nil
	}
	defer k.s.paging.Store(false)
	err := k.pipe.Close()
	if errors.Is(err, syscall.EPIPE) || errors.Is(err, os.ErrClosed) {
		err = nil
	}
	if werr := k.cmd.Wait(); werr != nil {
		err = errors.Join(err, fmt.Errorf("pager: %w", werr))
	}
	return err
}

// screenSize returns the size of the terminal, or zeros if the output is not a terminal.
func (s *shell) screenSize() (columns, lines int) {
	f, ok := s.Out.(*os.File)
	if !ok {
		return 0, 0
	}
	columns, lines, err := term.GetSize(int(f.Fd()))
	if err != nil {
		return 0, 0
	}
	return columns, lines
}

func (s *shell) setPager(_ context.Context, line string) error {
	if line == "" {
		line = os.Getenv("PAGER")
	}
	if line == "" {
		line = "less -SX"
	}
	s.pager = line
	_, err := fmt.Fprintf(s.out, "Pager set to %s\n", line)
	return err
}

func (s *shell) noPager(context.Context, string) error {
	s.pager = asIs
	_, err := fmt.Fprintln(s.out, "Pager disabled")
	return err
}

func (s *shell) setTee(ctx context.Context, path string) error {
	if path == "" {
		return errors.New("tee needs the name of a file")
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o666)
	if err != nil {
		return err
	}
	if err := s.noTee(ctx, ""); err != nil {
		return errors.Join(err, f.Close())
	}
	s.out.tee = f
	_, err = fmt.Fprintf(s.out, "Output is also written to %s\n", path)
	return err
}

func (s *shell) noTee(context.Context, string) error {
	if s.out.tee == nil {
		return nil
	}
	f := s.out.tee
	s.out.tee = nil
	return f.Close()
}
