package engine

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
)

// FastPaths is a set of the in-memory structures from which an engine answers reads; see docs/reference/optimizations.md.
type FastPaths uint32

// The elements of FastPaths.
const (
	VersionCache FastPaths = 1 << iota
	DeadSpans
	LockPresence
	VersionLog

	AllFastPaths = VersionLog<<1 - 1
)

// fastPathNames is indexed by bit.
var fastPathNames = []string{"version_cache", "dead_spans", "lock_presence", "version_log"}

// ParseFastPaths returns the set of the given names. "all" stands for every one.
func ParseFastPaths(names []string) (set FastPaths, err error) {
	for _, name := range names {
		switch bit := slices.Index(fastPathNames, strings.ToLower(name)); {
		case bit >= 0:
			set |= 1 << bit
		case strings.EqualFold(name, "all"):
			set = AllFastPaths
		default:
			return 0, fmt.Errorf("unknown optimization %q: want %s or all", name, strings.Join(fastPathNames, ", "))
		}
	}
	return set, nil
}

// String returns the names, separated by commas.
func (set FastPaths) String() string {
	var names []string
	for bit, name := range fastPathNames {
		if set&(1<<bit) != 0 {
			names = append(names, name)
		}
	}
	return strings.Join(names, ",")
}

// fastPathSwitches is safe for concurrent use. A switch concerns only reads: commits maintain a disabled structure like an enabled
// one, so a switch may change at any time.
type fastPathSwitches struct{ disabled, applied atomic.Uint32 }

func (s *fastPathSwitches) enabled(p FastPaths) bool { return FastPaths(s.disabled.Load())&p == 0 }

// answered returns hit, and records that p has answered a read if it is true. It writes shared memory only the first time.
func (s *fastPathSwitches) answered(p FastPaths, hit bool) bool {
	if hit && FastPaths(s.applied.Load())&p == 0 {
		s.applied.Or(uint32(p))
	}
	return hit
}

// DisableFastPaths makes later reads go to Pebble instead of the structures in set, and enables the others.
func (e *Engine) DisableFastPaths(set FastPaths) { e.fastPaths.disabled.Store(uint32(set)) }

// AppliedFastPaths returns the structures that have answered a read. Tests prove with it that they have exercised each.
func (e *Engine) AppliedFastPaths() FastPaths { return FastPaths(e.fastPaths.applied.Load()) }
