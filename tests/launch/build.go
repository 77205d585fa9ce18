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

// Scree returns the path of the binary under test: $SCREE_BIN, or else one that is built from the source tree.
func Scree(t testing.TB) string {
	t.Helper()
	binary := os.Getenv("SCREE_BIN")
	if binary == "" {
		return Program(t, "./cmd/scree")
	}
	if _, err := os.Stat(binary); err != nil { // this also makes the binary an input of go test's result cache
		t.Fatal(err)
	}
	return binary
}

// built maps the name of a main package to a function that builds it once.
var built sync.Map

// Program builds a main package of the source tree into bin/test, and returns the path of the executable. All test processes
// share it, so it is linked once.
func Program(t testing.TB, pkg string) string {
	t.Helper()
	once, _ := built.LoadOrStore(pkg, sync.OnceValues(func() (string, error) { return build(pkg) }))
	executable, err := once.(func() (string, error))()
	if err != nil {
		t.Fatalf("build %s: %v", pkg, err)
	}
	return executable
}

func build(pkg string) (executable string, err error) {
	root, err := sourceRoot()
	if err != nil {
		return "", err
	}
	executable = filepath.Join(root, "bin", "test", path.Base(pkg))
	if err := errors.Join(visitSources(root), os.MkdirAll(filepath.Dir(executable), 0o755)); err != nil {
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
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return executable, nil
}

// Go returns a go build or go run command. With -trimpath, the sources of a release in another directory share the build cache.
// Omitting the symbols shortens linking.
func Go(verb string, args ...string) *exec.Cmd {
	cmd := exec.Command("go", append([]string{verb, "-trimpath", "-ldflags=-s -w"}, args...)...)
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

// visitSources lists all source directories. go test caches a result until a file or directory that the test has opened changes,
// and does not see what a build reads.
func visitSources(root string) error {
	return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && path != root && (strings.HasPrefix(d.Name(), ".") || d.Name() == "bin" || d.Name() == "scree-data") {
			return fs.SkipDir
		}
		return err
	})
}
