// Package optimization names every optimizer rule and executor fast path, so that each can be disabled.
//
// An optimization never changes the result of a statement. The session variable scree_disabled_optimizations lists those
// that a statement must not use: users work around a faulty one with it, and the differential test compares the results
// under random subsets. Disabling [SizeThresholds] makes small inputs take the code paths of large ones.
//
// A use site asks expr.Context.Enabled before it applies an optimization, and calls [ID.Applied] when it has. The counts let
// tests prove that every optimization was exercised.
package optimization

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// ID identifies an optimization. Fast paths come first, then [SizeThresholds], then the optimizer rules.
type ID uint8

const (
	// firstFlag is the bit of tipb.DAGRequest.flags that disables ID 0. Stores that predate a bit ignore it.
	firstFlag = 34
	// SizeThresholds restricts optimizations to inputs that are large enough to benefit. Its flag is the last bit.
	SizeThresholds ID = 63 - firstFlag
	firstRule         = SizeThresholds + 1
	maxIDs            = firstRule + 64*ID(len(Rules{}))
)

var (
	names        = [maxIDs]string{SizeThresholds: "size_thresholds"}
	applications [maxIDs]atomic.Uint64
)

// declare gives an optimization its name.
func declare(id ID, name string) ID {
	names[id] = name
	return id
}

// String returns the name that scree_disabled_optimizations accepts.
func (id ID) String() string { return names[id] }

// IsRule reports whether id is an optimizer rule.
func (id ID) IsRule() bool { return id >= firstRule }

// Applied counts one application. Call it once per plan or operator, not per batch.
func (id ID) Applied() { applications[id].Add(1) }

// Applications returns how often this process has applied the optimization.
func (id ID) Applications() uint64 { return applications[id].Load() }

// All lists the fast paths and rules, without [SizeThresholds].
func All() []ID {
	var all []ID
	for id := range maxIDs {
		if id != SizeThresholds && names[id] != "" {
			all = append(all, id)
		}
	}
	return all
}

// Set is a set of disabled optimizations. The zero value disables none.
type Set struct {
	// Flags holds the fast paths and SizeThresholds as bits of tipb.DAGRequest.flags, which carry them to the stores.
	// Its other bits are ignored.
	Flags uint64
	// Rules holds the optimizer rules, which only gateways apply.
	Rules Rules
}

// Rules is a bit set of optimizer rules.
type Rules [2]uint64

// Has reports whether id is in the set.
func (s Set) Has(id ID) bool {
	if id.IsRule() {
		return s.Rules[(id-firstRule)/64]&(1<<((id-firstRule)%64)) != 0
	}
	return s.Flags&(1<<(firstFlag+id)) != 0
}

// With returns the set with ids added.
func (s Set) With(ids ...ID) Set {
	for _, id := range ids {
		if id.IsRule() {
			s.Rules[(id-firstRule)/64] |= 1 << ((id - firstRule) % 64)
		} else {
			s.Flags |= 1 << (firstFlag + id)
		}
	}
	return s
}

// String returns the sorted, comma-separated names, which Parse accepts.
func (s Set) String() string {
	var list []string
	for _, id := range append(All(), SizeThresholds) {
		if s.Has(id) {
			list = append(list, id.String())
		}
	}
	slices.Sort(list)
	return strings.Join(list, ",")
}

// UnknownError reports a name that belongs to no optimization.
type UnknownError struct{ Name string }

func (e *UnknownError) Error() string { return fmt.Sprintf("unknown optimization %q", e.Name) }

// byName maps names to sets. "all" stands for every fast path and rule. It is built on first use,
// when all optimizations have been declared.
var byName = sync.OnceValue(func() map[string][]ID {
	m := map[string][]ID{"all": All(), SizeThresholds.String(): {SizeThresholds}}
	for _, id := range All() {
		m[id.String()] = []ID{id}
	}
	return m
})

// Parse reads a comma-separated list of names, ignoring case and spaces. Its error is an *UnknownError.
func Parse(list string) (Set, error) {
	s, unknown := parse(list)
	if unknown != "" {
		return Set{}, &UnknownError{unknown}
	}
	return s, nil
}

// ParseKnown is Parse for a list that was validated when it was set. It skips unknown names: a gateway of another version may
// have stored them in the global variable.
func ParseKnown(list string) Set {
	s, _ := parse(list)
	return s
}

func parse(list string) (s Set, firstUnknown string) {
	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimSpace(name)
		ids, ok := byName()[strings.ToLower(name)]
		if !ok && firstUnknown == "" {
			firstUnknown = name
		}
		s = s.With(ids...)
	}
	return s, firstUnknown
}
