package filescan

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/scree-db/scree/internal/files/objectstore"
)

const (
	// filesMax bounds the files of a table, and visitedMax the names that its patterns are compared with.
	filesMax   = 100_000
	visitedMax = 1_000_000
	// bucketsMax bounds the different buckets and parameters, each of which has its own connections.
	bucketsMax = 64
	wildcards  = "*?["
)

// lister finds the files of patterns.
type lister struct {
	*opener
	files   []File
	visited int
}

// add appends the files of a pattern in the order of their names.
func (l *lister) add(ctx context.Context, pattern string) error {
	shown, parameters := objectstore.CutParameters(pattern)
	first := len(l.files)
	var err error
	if local, ok := objectstore.LocalPath(pattern); ok {
		err = l.addLocal(ctx, local)
	} else {
		err = l.addObjects(ctx, shown, parameters)
	}
	if err == nil && len(l.files) == first {
		return fmt.Errorf("no file matches %s: %w", objectstore.Redact(shown), fs.ErrNotExist)
	}
	slices.SortFunc(l.files[first:], func(a, b File) int { return strings.Compare(a.Name, b.Name) })
	return err
}

func (l *lister) found(f File) error {
	if l.files = append(l.files, f); len(l.files) > filesMax {
		return fmt.Errorf("%w: the patterns match more than %d files", ErrLimit, filesMax)
	}
	return nil
}

func (l *lister) visit(ctx context.Context) error {
	if l.visited++; l.visited > visitedMax {
		return fmt.Errorf("%w: the patterns must be compared with more than %d names; begin them with more directories",
			ErrLimit, visitedMax)
	}
	return context.Cause(ctx)
}

// hasData reports whether a file that matches is read. Writers leave empty markers, and incomplete files.
func (g glob) hasData(name string, size int64) bool {
	return size > 0 && !objectstore.IsIncomplete(g[len(g)-1], name)
}

func (l *lister) addObjects(ctx context.Context, url, parameters string) error {
	rest, isS3 := strings.CutPrefix(url, "s3://")
	bucket, key, _ := strings.Cut(rest, "/")
	if !isS3 || key == "" || strings.ContainsAny(bucket, wildcards) {
		return fmt.Errorf("%s is not a path, or a URL such as s3://BUCKET/2026/*.parquet", objectstore.Redact(url))
	}
	root := "s3://" + bucket + "/"
	location := slices.Index(l.locations, root+"?"+parameters)
	if location < 0 {
		if location, l.locations = len(l.locations), append(l.locations, root+"?"+parameters); location == bucketsMax {
			return fmt.Errorf("%w: the patterns have more than %d buckets", ErrLimit, bucketsMax)
		}
	}
	b, err := l.bucket(location)
	if err != nil {
		return err
	}
	file := func(v objectstore.Version) File { return File{root + v.Name, v.Size, location, v.Name, v.Tag} }
	wild := strings.IndexAny(key, wildcards)
	if wild < 0 {
		v, err := b.Stat(ctx, key)
		if err != nil {
			return err
		}
		return l.found(file(v))
	}
	g, invalid := compileGlob(key)
	first, locked := len(l.files), make(map[string]bool)
	for v, err := range b.Versions(ctx, key[:wild]) {
		if err == nil {
			err = l.visit(ctx)
		}
		switch {
		case err != nil:
			return err
		case v.Name == key: // a literal name wins
			l.files = l.files[:first]
			return l.found(file(v))
		case path.Base(v.Name) == objectstore.LockName:
			locked[strings.TrimSuffix(v.Name, objectstore.LockName)] = true
		case invalid == nil && g.hasData(v.Name, v.Size) && g.matches(v.Name):
			if err := l.found(file(v)); err != nil {
				return err
			}
		}
	}
	if invalid != nil {
		return invalid
	}
	return checkExports(ctx, b, l.files[first:], locked)
}

func (l *lister) addLocal(ctx context.Context, pattern string) (err error) {
	if l.access.Local == nil {
		return ErrNoLocalFiles
	}
	inside, prefix := filepath.Clean(pattern), ""
	if filepath.IsAbs(pattern) {
		prefix = l.access.Dir
		inside, err = filepath.Rel(prefix, pattern)
	}
	if err != nil || !filepath.IsLocal(inside) {
		return fmt.Errorf("%s: %w", pattern, ErrOutside)
	}
	file := func(name string, info fs.FileInfo) error {
		return l.found(File{path.Join(prefix, name), info.Size(), localFile, name, localVersion(info)})
	}
	switch info, err := fs.Stat(l.access.Local, inside); {
	case err == nil && info.Mode().IsRegular(): // a literal name wins
		return file(inside, info)
	case err == nil:
		return fmt.Errorf("%s is not a file: name the files of a directory, or end the path with /*", pattern)
	case !strings.ContainsAny(inside, wildcards) && !errors.Is(err, fs.ErrNotExist):
		return err
	}
	g, err := compileGlob(inside)
	if err != nil {
		return err
	}
	w := walker{lister: l, glob: g, found: file, entered: make(map[string]fs.FileInfo), done: make(map[visit]bool)}
	return w.run(ctx)
}

// glob has the elements of a pattern. It is matched like an automaton, whose states are the indexes of the next elements.
type glob []string

// anyDepth matches any number of directories.
const anyDepth = "**"

func compileGlob(pattern string) (glob, error) {
	g := glob(strings.Split(strings.ReplaceAll(pattern, "[!", "[^"), "/"))
	if g[len(g)-1] == anyDepth {
		g = append(g, "*")
	}
	for _, element := range g {
		if _, err := path.Match(element, ""); err != nil {
			return nil, fmt.Errorf("%w: %s", err, element)
		}
	}
	return g, nil
}

func (g glob) start() []int { return g.enter(nil, 0) }

// enter adds a state, and those that follow it without a name. The states are ascending.
func (g glob) enter(states []int, at int) []int {
	for ; ; at++ {
		if len(states) == 0 || states[len(states)-1] < at {
			states = append(states, at)
		}
		if at == len(g) || g[at] != anyDepth {
			return states
		}
	}
}

func (g glob) advance(states []int, name string) (next []int) {
	for _, at := range states {
		if at == len(g) {
			break
		} else if objectstore.Hides(g[at], name) {
			continue
		} else if g[at] == anyDepth {
			next = g.enter(next, at)
		} else if matches, _ := path.Match(g[at], name); matches { // compileGlob has checked it
			next = g.enter(next, at+1)
		}
	}
	return next
}

func (g glob) matches(name string) bool {
	states := g.start()
	for element := range strings.SplitSeq(name, "/") {
		states = g.advance(states, element)
	}
	return slices.Contains(states, len(g))
}
