package filescan

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/scree-db/scree/internal/files/objectstore"
)

// walker finds the local files of a pattern. It follows links to directories, and finds each entry of a directory once, by the path
// with the fewest links.
type walker struct {
	*lister
	glob  glob
	found func(name string, info fs.FileInfo) error

	entered map[string]fs.FileInfo // the directories that the pattern has led to
	done    map[visit]bool
	linked  []branch // wait for the directories that need no further link
}

// branch is a directory, which some states of the glob have matched.
type branch struct {
	path   string
	info   fs.FileInfo
	states []int
}

// visit identifies a file by its directory and name, or a branch by its directory and states.
type visit struct {
	directory    any
	file, states string
}

// identity returns a value that all paths to the directory share.
func (b *branch) identity() any {
	if stat, ok := b.info.Sys().(*syscall.Stat_t); ok {
		return [2]any{stat.Dev, stat.Ino}
	}
	return b.path
}

func (w *walker) isFirst(v visit) bool {
	first := !w.done[v]
	w.done[v] = true
	return first
}

func (w *walker) run(ctx context.Context) error {
	root, err := fs.Stat(w.access.Local, ".")
	w.linked = []branch{{".", root, w.glob.start()}}
	for i := 0; i < len(w.linked) && err == nil; i++ {
		err = w.walk(ctx, w.linked[i])
	}
	return cmp.Or(w.checkEntered(), err)
}

// checkEntered fails if a directory was replaced during the walk, as by an export. The walk may have mixed its old and new names.
func (w *walker) checkEntered() error {
	for name, before := range w.entered {
		now, err := fs.Stat(w.access.Local, name)
		if errors.Is(err, fs.ErrNotExist) || err == nil && before.Sys() != nil && !os.SameFile(before, now) {
			return fmt.Errorf("%s: %w", name, objectstore.ErrChanged)
		} else if err != nil {
			return err
		}
	}
	return nil
}

// names returns the names in a directory that may match, and which of them are links that a wildcard has found.
func (w *walker) names(b branch) (names []string, links []bool, _ error) {
	if literal := w.glob[b.states[0]]; len(b.states) == 1 && !strings.ContainsAny(literal, wildcards+`\`) {
		return []string{literal}, []bool{false}, nil
	}
	entries, err := fs.ReadDir(w.access.Local, b.path)
	for _, e := range entries {
		names, links = append(names, e.Name()), append(links, e.Type()&fs.ModeSymlink != 0)
	}
	return names, links, err
}

func (w *walker) walk(ctx context.Context, b branch) error {
	g, directory := w.glob, b.identity()
	if !w.isFirst(visit{directory: directory, states: fmt.Sprint(b.states)}) { // this ends cycles
		return nil
	}
	w.entered[b.path] = b.info
	names, links, err := w.names(b)
	if err != nil {
		return err
	}
	for i, name := range names {
		if err := w.visit(ctx); err != nil {
			return err
		}
		next, child := g.advance(b.states, name), path.Join(b.path, name)
		if len(next) == 0 || name == "lost+found" {
			continue
		}
		info, err := fs.Stat(w.access.Local, child)
		complete := next[len(next)-1] == len(g)
		if complete {
			next = next[:len(next)-1]
		}
		switch {
		case errors.Is(err, fs.ErrNotExist):
			continue
		case err != nil:
		case info.Mode().IsRegular() && complete && g.hasData(name, info.Size()) && w.isFirst(visit{directory: directory, file: name}):
			err = w.found(child, info)
		case !info.IsDir() || len(next) == 0:
		case links[i]:
			w.linked = append(w.linked, branch{child, info, next})
		default:
			err = w.walk(ctx, branch{child, info, next})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
