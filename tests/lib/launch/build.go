package launch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
)

const screePackage = "./cmd/scree"

// Binary returns the path of the scree under test: $SCREE_BIN, or else one that is built from the source tree.
func Binary() (string, error) {
	if binary := os.Getenv("SCREE_BIN"); binary != "" {
		return binary, nil
	}
	return buildOnce(screePackage)
}

// Scree is Binary for a test.
func Scree(t testing.TB) string {
	t.Helper()
	binary := os.Getenv("SCREE_BIN")
	if binary == "" {
		return Program(t, screePackage)
	}
	if _, err := os.Stat(binary); err != nil { // see visitSources
		t.Fatal(err)
	}
	return binary
}

// Program builds a main package of the source tree, and returns the path of the executable.
func Program(t testing.TB, pkg string) string {
	t.Helper()
	executable, err := buildOnce(pkg)
	if err := errors.Join(err, visitSources()); err != nil {
		t.Fatal(err)
	}
	return executable
}

// built maps the name of a main package to a function that builds it once.
var built sync.Map

func buildOnce(pkg string) (string, error) {
	once, _ := built.LoadOrStore(pkg, sync.OnceValues(func() (string, error) { return build(pkg) }))
	return once.(func() (string, error))()
}

// build builds into bin/test. All test processes share the executable, and the go command links it only if it is out of date.
func build(pkg string) (executable string, err error) {
	root, err := sourceRoot()
	if err != nil {
		return "", err
	}
	executable = filepath.Join(root, "bin", "test", path.Base(pkg))
	if err := os.MkdirAll(filepath.Dir(executable), 0o755); err != nil {
		return "", err
	}
	lock, err := os.Create(executable + ".lock")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return "", fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	cmd := Go("build", "-o", executable, pkg)
	cmd.Dir = root
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w: %s", pkg, err, out)
	}
	return executable, nil
}

// Go returns a go build or go run command. It has the Makefile's compiler flags also outside make, and so shares its build cache.
// With -trimpath, the sources of a release in another directory do too. Omitting the symbols shortens linking.
func Go(verb string, args ...string) *exec.Cmd {
	cmd := exec.Command("go", append([]string{verb, "-trimpath", "-gcflags=all=-dwarf=false", "-ldflags=-s -w"}, args...)...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	return cmd
}

// sourceRoot finds the top of the source tree above the working directory, which may be in a nested module.
func sourceRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "cmd", "scree")); !errors.Is(err, fs.ErrNotExist) {
			return dir, err
		}
	}
	return "", errors.New("the working directory is not in Scree's source tree")
}

// visitSources lists all source directories. go test caches a result until a file or directory changes that a running test has
// looked at, and does not see what a build reads.
var visitSources = sync.OnceValue(func() error {
	root, err := sourceRoot()
	if err != nil {
		return err
	}
	return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() || path == root {
			return err
		}
		if name := d.Name(); strings.HasPrefix(name, ".") || name == "bin" || name == "scree-data" {
			return fs.SkipDir
		}
		return nil
	})
})
