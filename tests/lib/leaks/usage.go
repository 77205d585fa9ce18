package leaks

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"

	"github.com/scree-db/scree/tests/lib/launch"
)

// usage counts the resources of a process by kind.
type usage map[string]int

const (
	sqlConnections = "SQL connections"
	// pipes include the pool of package yield, which only a garbage collection empties.
	pipes = "descriptors of pipe:[N]"
)

func measure(p *launch.Process) (usage, error) {
	metrics, err := p.Metrics()
	if err != nil {
		return nil, err
	}
	profile, err := p.Goroutines()
	if err != nil {
		return nil, err
	}
	u := usage{sqlConnections: int(metrics["tidb_server_connections"])}
	return u, errors.Join(u.addGoroutines(profile), u.addDescriptors(p.Pid()))
}

var (
	stack = regexp.MustCompile(`(?m)^(\d+) @.*\n((?:#.*\n)*)`)
	frame = regexp.MustCompile(`(?m)^#\t0x\w+\t+(.+)\+0x`)
	// wrapper matches the functions in which unrelated goroutines begin.
	wrapper = regexp.MustCompile(`^sync\.|/errgroup\.`)
)

// pooledWorker is the function in which the goroutines of a bounded pool wait for work.
const pooledWorker = "/mux.(*workerPool).work"

// addGoroutines counts the goroutines of a profile in text form, except idle ones of the pool.
func (u usage) addGoroutines(profile string) error {
	stacks := stack.FindAllStringSubmatch(profile, -1)
	if len(stacks) == 0 {
		return fmt.Errorf("not a goroutine profile: %.100q", profile)
	}
	for _, s := range stacks {
		count, err := strconv.Atoi(s[1])
		if err != nil {
			return err
		}
		frames := frame.FindAllStringSubmatch(s[2], -1)
		if len(frames) == 1 && strings.HasSuffix(frames[0][1], pooledWorker) {
			continue
		}
		outermost := "the runtime"
		for _, f := range frames {
			if !wrapper.MatchString(f[1]) {
				outermost = f[1]
			}
		}
		u["goroutines of "+outermost] += count
	}
	return nil
}

// serial matches the part of a name that distinguishes files of one kind.
var serial = regexp.MustCompile(`[0-9a-f]{8,}|\d+`)

// addDescriptors counts open files, on Linux only. It omits SSTables and columnar files, which stay open while they hold data.
// Those that are still open after their deletion do count.
func (u usage) addDescriptors(pid int) error {
	if runtime.GOOS != "linux" {
		return nil
	}
	dir := fmt.Sprintf("/proc/%d/fd", pid)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		switch target, err := os.Readlink(filepath.Join(dir, entry.Name())); {
		case errors.Is(err, fs.ErrNotExist): // it was closed in the meantime
		case err != nil:
			return err
		case !strings.HasSuffix(target, ".sst") && !strings.HasSuffix(target, ".col"):
			u["descriptors of "+serial.ReplaceAllString(target, "N")]++
		}
	}
	return nil
}
