package shell

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// source runs the statements of a file.
func (s *shell) source(ctx context.Context, path string) error {
	if path == "" {
		return errors.New("source needs the name of a file")
	}
	if s.depth++; s.depth > sourceDepthMax {
		return fmt.Errorf("source %s: files are nested more than %d levels deep", path, sourceDepthMax)
	}
	typing, outer := s.typing, s.sp
	s.typing = false
	defer func() { s.depth, s.typing, s.sp = s.depth-1, typing, outer }()
	in, err := tabular.OnDisk(path).Script(ctx, nil)
	if err != nil {
		return err
	}
	err = s.runAll(ctx, in)
	if err != nil {
		err = fmt.Errorf("%s: %w", path, err)
	}
	return errors.Join(err, in.Close())
}

// sourceDepthMax limits the nesting of source commands, to stop files that source themselves.
const sourceDepthMax = 16

// runInput runs the statements from a pipe or a redirected file.
func (s *shell) runInput(ctx context.Context, f *os.File) error {
	name := "standard input"
	in, err := tabular.File{Name: name, Open: func() (io.ReadCloser, error) { return io.NopCloser(f), nil }}.Script(ctx, nil)
	if err != nil {
		return err
	}
	return errors.Join(s.runAll(ctx, in), in.Close())
}

// runAll runs the statements that it reads from in. It stops at the first error unless Force is set.
func (s *shell) runAll(ctx context.Context, in io.Reader) error {
	var first error
	sp := &splitter{}
	s.sp = sp
	lines := bufio.NewReader(in)
	for {
		line, readErr := lines.ReadString('\n')
		sp.add(line)
		if errors.Is(readErr, io.EOF) {
			sp.finish()
		} else if readErr != nil {
			return readErr
		}
		quit, err := s.runScript(ctx, sp)
		if first == nil {
			first = err
		}
		if quit || readErr != nil || err != nil && !s.Force {
			return first
		}
	}
}

// runScript runs the complete statements of a script, and returns the first error.
func (s *shell) runScript(ctx context.Context, sp *splitter) (quit bool, first error) {
	for st, ok := sp.next(s.mode); ok; st, ok = sp.next(s.mode) {
		if st.command == quitCommand {
			return true, first
		}
		err := s.runStatement(ctx, st)
		if err == nil {
			continue
		}
		if st.line > 1 {
			err = atLine(err, st.line)
		}
		if !s.Force {
			return false, err
		}
		fmt.Fprintln(visibleAt(s.Err, s.Err), err)
		if first == nil {
			first = err
		}
	}
	return false, first
}
