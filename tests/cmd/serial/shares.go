package main

import (
	"cmp"
	_ "embed" // for parallel.txt
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"
)

// wrapper matches the functions that start goroutines for others.
var wrapper = regexp.MustCompile(`^(runtime\.goexit|runtime/pprof\.Do|sync\.\(\*WaitGroup\)\.Go\.func1|` +
	`.*/(errgroup|taskgroup)\..*|.*\.\(\*(supervisor|Store)\)\.(goRun|spawn|runOnData)\.func\d+|.*\.gowrap\d+)$`)

// stackDepthMax is the number of frames at which the runtime truncates the stacks of a CPU profile.
const stackDepthMax = 64

// rootOf returns the function that identifies the goroutine of a stack.
func rootOf(stack []frame) string {
	for _, f := range stack {
		if !wrapper.MatchString(f.function) {
			name, _, _ := strings.Cut(f.function, "[") // type arguments contain paths
			return path.Base(name)
		}
	}
	return ""
}

// census has the greatest number of goroutines that were seen at once, by root function.
type census map[string]int64

// add includes a goroutine profile.
func (c census) add(goroutines []sample) {
	now := census{}
	for _, s := range goroutines {
		now[rootOf(s.stack)] += s.value
	}
	for root, n := range now {
		c[root] = max(c[root], n)
	}
}

// part is the CPU time of the goroutines with one root function, or that of the critical sections of one mutex.
type part struct {
	kind, name string
	instances  int64 // goroutines; 1 for a mutex
	total      int64 // nanoseconds of all instances
	serial     int64 // nanoseconds of the busiest goroutine if they have labels, or else the mean
}

// analysis divides the CPU time of a process. All times are in nanoseconds.
type analysis struct {
	// work is the base of all shares. It excludes scheduler, which grows when GOMAXPROCS exceeds the machine's cores and would
	// make the shares look smaller.
	work, scheduler int64
	unknown         int64  // the part of work whose stacks lack their root
	parts           []part // by descending serial time
}

func analyze(cpu []sample, goroutines census, locks sections) (a analysis) {
	byRoot, byLock := map[string]map[string]int64{}, map[string]int64{}
	for _, s := range cpu {
		root := rootOf(s.stack)
		if root == "runtime.mcall" || root == "runtime.mstart" {
			a.scheduler += s.value
			continue
		}
		a.work += s.value
		for _, name := range locks.held(s.stack) {
			byLock[name] += s.value
		}
		// Samples on the system stack have a root in the runtime, which is no goroutine's.
		if goroutines[root] == 0 && (root == "" || len(s.stack) >= stackDepthMax || strings.HasPrefix(root, "runtime.")) {
			a.unknown += s.value
			continue
		}
		if byRoot[root] == nil {
			byRoot[root] = map[string]int64{}
		}
		byRoot[root][s.loop] += s.value
	}
	for root, byLoop := range byRoot {
		p := part{kind: "goroutine", name: root, instances: max(goroutines[root], 1)}
		for loop, nanos := range byLoop {
			if p.total += nanos; loop == "" {
				nanos /= p.instances
			}
			p.serial = max(p.serial, nanos)
		}
		a.parts = append(a.parts, p)
	}
	for name, nanos := range byLock {
		a.parts = append(a.parts, part{kind: "mutex", name: name, instances: 1, total: nanos, serial: nanos})
	}
	slices.SortFunc(a.parts, func(x, y part) int { return cmp.Or(cmp.Compare(y.serial, x.serial), cmp.Compare(x.name, y.name)) })
	return a
}

//go:embed parallel.txt
var parallelParts string

// note returns why a part is less serial than its share says, or "".
func (p part) note() string {
	for line := range strings.Lines(parallelParts) {
		if prefix, reason, found := strings.Cut(line, "\t"); found && strings.HasPrefix(p.name, prefix) {
			return " (" + strings.TrimSpace(reason) + ")"
		}
	}
	return ""
}

// write prints the parts whose serial share is at least minPercent. If there are transactions, it adds the CPU time of each.
func (a analysis) write(w io.Writer, minPercent, transactions float64) error {
	percent := func(nanos int64) float64 { return 100 * float64(nanos) / float64(a.work) }
	each := func(nanos int64) string {
		if transactions == 0 {
			return ""
		}
		return fmt.Sprintf("%.1f", float64(nanos)/1000/transactions)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%v of CPU time, of which %.1f %% has no known goroutine, and %v in Go's scheduler\n",
		time.Duration(a.work), percent(a.unknown), time.Duration(a.scheduler))
	if transactions > 0 {
		fmt.Fprintf(&b, "%.0f transactions of %s µs\n", transactions, each(a.work))
	}
	fmt.Fprintf(&b, "%8s %8s %6s %8s\n", "serial %", "all %", "count", "µs/txn")
	for _, p := range a.parts {
		if percent(p.serial) >= minPercent {
			fmt.Fprintf(&b, "%8.1f %8.1f %6d %8s  %s %s%s\n",
				percent(p.serial), percent(p.total), p.instances, each(p.total), p.kind, p.name, p.note())
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}
