// Command licences lists the modules that are linked into programs, with the licence of each, and fails if there is one
// that may not be linked or that it does not know.
//
//	go run ./tests/cmd/licences ./cmd/scree
//
// It asks `go list` for the packages, and reads the licence files at the root of each module and in every directory
// between there and a package that is linked: code taken over from elsewhere often brings its own. Of a module without
// such a file it reads the README.
//
// With -texts it writes these files themselves, and notices, as whoever hands on a binary has to.
package main

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
)

func main() {
	texts := flag.Bool("texts", false, "write the licences and notices themselves")
	flag.Parse()
	packages := flag.Args()
	if len(packages) == 0 {
		packages = []string{"./cmd/scree"}
	}
	do := run
	if *texts {
		do = writeTexts
	}
	if err := do(packages, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "licences:", err)
		os.Exit(1)
	}
}

// run prints a line for each module and returns an error for all that may not be linked.
func run(packages []string, out io.Writer) error {
	modules, err := linked(packages)
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	var refused []error
	for _, m := range modules {
		names, err := m.licences()
		if err != nil {
			refused = append(refused, fmt.Errorf("%s: %w", m.path, err))
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", m.path, m.version, strings.Join(names, ", "))
	}
	return errors.Join(errors.Join(refused...), table.Flush())
}

// writeTexts writes the licences and notices of all modules, and of Go.
func writeTexts(packages []string, out io.Writer) error {
	modules, err := linked(packages)
	if err != nil {
		return err
	}
	root, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return fmt.Errorf("go env: %w", err)
	}
	golang := strings.TrimSpace(string(root))
	for _, m := range append([]*module{{path: "Go", root: golang, dirs: map[string]struct{}{golang: {}}}}, modules...) {
		licences, err := m.licenceFiles()
		notices, noticeErr := m.files("NOTICE", "THIRD_PARTY_LICENSES")
		if err := errors.Join(err, noticeErr); err != nil {
			return err
		}
		for _, file := range append(licences, notices...) {
			text, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			name := strings.TrimPrefix(file, m.root)
			if _, err := fmt.Fprintf(out, "==== %s %s%s\n\n%s\n\n", m.path, m.version, name, strings.TrimSpace(string(text))); err != nil {
				return err
			}
		}
	}
	return nil
}

// module is a module of which something is linked.
type module struct {
	path, version string
	root          string              // directory
	dirs          map[string]struct{} // of the packages that are linked
}

// listed is what is asked of go list.
type listed struct {
	Dir    string
	Module *struct {
		Path, Version, Dir string
		Main               bool
	}
}

// linked are the modules behind packages, but for the main module and the standard library, by path.
func linked(packages []string) ([]*module, error) {
	cmd := exec.Command("go", append([]string{"list", "-deps", "-json=Dir,Module"}, packages...)...)
	cmd.Stderr = os.Stderr
	text, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	byPath := map[string]*module{}
	for dec := json.NewDecoder(strings.NewReader(string(text))); ; {
		var p listed
		if err := dec.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, fmt.Errorf("go list: %w", err)
		}
		if p.Module == nil || p.Module.Main {
			continue
		}
		m := byPath[p.Module.Path]
		if m == nil {
			m = &module{path: p.Module.Path, version: p.Module.Version, root: p.Module.Dir, dirs: map[string]struct{}{}}
			byPath[m.path] = m
		}
		for dir := p.Dir; len(dir) >= len(m.root); dir = filepath.Dir(dir) {
			m.dirs[dir] = struct{}{}
		}
	}
	out := make([]*module, 0, len(byPath))
	for _, m := range byPath {
		out = append(out, m)
	}
	slices.SortFunc(out, func(a, b *module) int { return strings.Compare(a.path, b.path) })
	return out, nil
}

// licences are the names of a module's licences, with an error if one may not be linked or none is there.
func (m *module) licences() (names []string, err error) {
	files, err := m.licenceFiles()
	for _, file := range files {
		text, readErr := os.ReadFile(file)
		err = errors.Join(err, readErr)
		name := classify(string(text))
		if !permitted[name] {
			err = errors.Join(err, fmt.Errorf("%s is %s", file, name))
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 && err == nil {
		err = errors.New("no licence file")
	}
	slices.Sort(names)
	return names, err
}

// licenceFiles are the files that state a module's licences: the README only if there is no other.
func (m *module) licenceFiles() ([]string, error) {
	files, err := m.files("LICENSE", "LICENCE", "COPYING")
	if len(files) > 0 || err != nil {
		return files, err
	}
	return filesLike(m.root, "README")
}

// files are those of filesLike in all linked directories.
func (m *module) files(words ...string) (files []string, err error) {
	for _, dir := range slices.Sorted(maps.Keys(m.dirs)) {
		found, readErr := filesLike(dir, words...)
		files, err = append(files, found...), errors.Join(err, readErr)
	}
	return files, err
}

// filesLike are the files of a directory whose names begin with one of the words, in any case, but for Go's own.
func filesLike(dir string, words ...string) (files []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		name := strings.ToUpper(e.Name())
		begins := func(word string) bool { return strings.HasPrefix(name, word) }
		if e.Type().IsRegular() && slices.ContainsFunc(words, begins) && !strings.HasSuffix(name, ".GO") {
			files = append(files, filepath.Join(dir, e.Name()))
		}
	}
	return files, err
}
