package materialize

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/internal/feature"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Registry compiles the materialized views of a gateway's schemas. It is safe for concurrent use.
type Registry struct {
	// Settings returns a context with the settings of a view.
	Settings func(view *schema.Table) *expr.Context
	// Features may be nil. A finalization can change what Settings returns, and so has all views compiled again.
	Features *feature.Gate

	mu          sync.Mutex // serializes compilation, and guards generations
	generations uint64
	latest      atomic.Pointer[Set]
}

// Set is the materialized views of one schema. It is immutable.
type Set struct {
	// Generation is the same for sets with the same compiled views.
	Generation uint64
	Entries    []*Entry

	schema  *schema.Snapshot
	version feature.Version
	byID    map[int64]*Entry
	byFirst map[*schema.Table][]*View // by the first table of each part with aggregation
}

// Entry is a materialized view of a schema.
type Entry struct {
	Table *schema.Table
	// View is nil if the definition is invalid for the present tables. Err is the reason.
	View *View
	Err  error
	Use  *Use
}

// Use counts the statements of a gateway that have read the stored rows of a view, and those that wanted to but could not.
type Use struct{ Reads, Fallbacks atomic.Int64 }

// Of returns the views of a schema. It compiles only those that have changed since the previous call.
func (r *Registry) Of(s *schema.Snapshot) *Set {
	version := r.Features.Version()
	if set := r.latest.Load(); set != nil && set.schema == s && set.version >= version {
		return set
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	before := r.latest.Load()
	if before == nil || before.version < version {
		before = new(Set)
	} else if before.schema == s {
		return before
	}
	set := &Set{
		Generation: before.Generation, schema: s, version: version, byID: map[int64]*Entry{}, byFirst: map[*schema.Table][]*View{},
	}
	for _, t := range s.TablesWith(schema.HasMaterialization) {
		e := r.entry(t, s, before.byID[t.ID])
		set.Entries, set.byID[t.ID] = append(set.Entries, e), e
		if e.View != nil {
			set.index(e.View)
		}
	}
	if !slices.EqualFunc(set.Entries, before.Entries, func(a, b *Entry) bool { return a.View == b.View }) {
		r.generations++
		set.Generation = r.generations
	}
	if before.schema == nil || s.Version >= before.schema.Version {
		r.latest.Store(set)
	}
	return set
}

func (s *Set) index(v *View) {
	for _, p := range v.parts {
		if first := p.tables()[0].scan.Table; p.grouped {
			s.byFirst[first] = append(s.byFirst[first], v)
		}
	}
}

// entry returns the entry of view t in s. old is that of an earlier schema, or nil.
func (r *Registry) entry(t *schema.Table, s *schema.Snapshot, old *Entry) *Entry {
	e := &Entry{Table: t, Use: new(Use)}
	if old != nil {
		replaced := func(base *schema.Table) bool { return s.ByID(base.ID) != base }
		if old.Table == t && old.View != nil && !slices.ContainsFunc(old.View.Tables(), replaced) {
			return old
		}
		e.Use = old.Use
	}
	e.View, e.Err = r.Compile(t, s)
	return e
}

// Compile returns the normal form of a view over the tables of s. The error names a construct that is not supported.
func (r *Registry) Compile(view *schema.Table, s *schema.Snapshot) (*View, error) {
	return compile(view, s, r.Settings(view))
}

// CheckAlteration fails if a view of s would be invalid with the altered definition of a table.
func (r *Registry) CheckAlteration(s *schema.Snapshot, altered *schema.Table) error {
	isAltered := func(t *schema.Table) bool { return t.ID == altered.ID }
	for _, e := range r.Of(s).Entries {
		if e.View == nil || !slices.ContainsFunc(e.View.Tables(), isAltered) {
			continue
		}
		after := s.Clone()
		after.PutTable(altered.Clone())
		if _, err := r.Compile(e.Table, after); err != nil {
			message := fmt.Sprintf("The change would break materialized view '%s.%s': %v", e.Table.DB, e.Table.Name, err)
			return &sqlerr.Error{Code: mysql.ErrViewInvalid, Message: message}
		}
	}
	return nil
}

// ByID returns the entry of a view, or nil.
func (s *Set) ByID(id int64) *Entry { return s.byID[id] }

// Candidates returns the views with aggregation that may have the tables of a.
func (s *Set) Candidates(a *logical.Aggregate) (views []*View) {
	var tables []*schema.Table
	var collect func(n logical.Node) bool
	collect = func(n logical.Node) bool {
		if scan, ok := n.(*logical.Scan); ok {
			tables = append(tables, scan.Table)
		}
		return obstacleOf(n) == "" && !slices.ContainsFunc(n.Inputs(), func(in logical.Node) bool { return !collect(in) })
	}
	if !collect(a.Child) {
		return nil
	}
	fits := func(p *part) bool { return p.grouped && len(p.tables()) == len(tables) }
	for _, t := range tables {
		for _, v := range s.byFirst[t] {
			if slices.ContainsFunc(v.parts, fits) && !slices.Contains(views, v) {
				views = append(views, v)
			}
		}
	}
	return views
}
