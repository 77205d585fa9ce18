package schema

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// Binding pins the plan of all statements with a digest. It is immutable, and has no literals.
type Binding struct {
	ID int64 `json:"id"`
	BindingKey
	Text       string  `json:"text"`
	Outline    Outline `json:"outline"`
	PlanDigest string  `json:"plan_digest"`
	Source     string  `json:"source"`  // "manual" or "history"
	Created    int64   `json:"created"` // Unix seconds
}

// BindingKey selects the statements of a binding.
type BindingKey struct {
	Digest string `json:"digest"`
	// DB is the current database, in lower case. It is empty, and matches any, if the statement qualifies all its tables.
	DB string `json:"db,omitempty"`
}

// Outline has the decisions of a plan that a binding repeats. None of them can change a result. A table reference is named by its
// alias in lower case, followed by #2, #3 and so on if earlier references have the same alias.
type Outline struct {
	Tables []OutlineTable `json:"tables"`
	// Joins has the table references on the build side and on the probe side of each join, innermost first.
	Joins [][2][]string `json:"joins,omitempty"`
}

// OutlineTable says how a table reference is read.
type OutlineTable struct {
	Name  string `json:"name"`
	DB    string `json:"db"`
	Table string `json:"table"`
	// Indexes is empty for the rows themselves. It has several names only with Merge.
	Indexes []string `json:"indexes,omitempty"`
	Merge   bool     `json:"merge,omitempty"`
	Ordered bool     `json:"ordered,omitempty"` // the order of the index is used
	Join    JoinRole `json:"join,omitempty"`
}

// JoinRole is the part of a table in its join. The values are the names of the corresponding hints.
type JoinRole string

// The roles in a join.
const (
	LookupSide JoinRole = "INL_JOIN"
	BuildSide  JoinRole = "HASH_JOIN_BUILD"
	ProbeSide  JoinRole = "HASH_JOIN_PROBE"
	// DerivedLookup is a table in a derived table, which an index join reads by the keys of its other side.
	DerivedLookup JoinRole = "PUSH_PRED"
)

// String describes the outline in the style of hints.
func (o *Outline) String() string {
	var hints []string
	add := func(name string, args ...string) { hints = append(hints, name+"("+strings.Join(args, ", ")+")") }
	for _, t := range o.Tables {
		name := "USE_INDEX"
		if t.Merge {
			name = "USE_INDEX_MERGE"
		} else if t.Ordered {
			name = "ORDER_INDEX"
		}
		if add(name, append([]string{t.Name}, t.Indexes...)...); t.Join != "" {
			add(string(t.Join), t.Name)
		}
	}
	for _, sides := range o.Joins {
		add("JOIN", strings.Join(sides[0], " "), strings.Join(sides[1], " "))
	}
	return strings.Join(hints, " ")
}

// MissingIndex returns an index of the outline that has been dropped or made invisible, as "index of db.table", or "".
func (o *Outline) MissingIndex(s *Snapshot) string {
	for _, ref := range o.Tables {
		for _, name := range ref.Indexes {
			if t, err := s.Table(ref.DB, ref.Table); err != nil || t.Key(name) == nil || t.Key(name).Invisible {
				return name + " of " + ref.DB + "." + ref.Table
			}
		}
	}
	return ""
}

// HasBindings reports whether there is any binding.
func (s *Snapshot) HasBindings() bool { return len(s.bindings) > 0 }

// Binding returns the binding for a statement in a current database, or nil.
func (s *Snapshot) Binding(digest, db string) *Binding {
	return cmp.Or(s.bindings[BindingKey{digest, strings.ToLower(db)}], s.bindings[BindingKey{Digest: digest}])
}

// Bindings returns all bindings, newest first.
func (s *Snapshot) Bindings() []*Binding {
	return slices.SortedFunc(maps.Values(s.bindings), func(a, b *Binding) int { return cmp.Compare(b.ID, a.ID) })
}

// SetBindings replaces all bindings. Their keys must differ.
func (s *Snapshot) SetBindings(all []*Binding) {
	if s.bindings = nil; len(all) > 0 {
		s.bindings = make(map[BindingKey]*Binding, len(all))
	}
	for _, b := range all {
		s.bindings[b.BindingKey] = b
	}
}
