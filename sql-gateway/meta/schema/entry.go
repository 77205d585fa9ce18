package schema

import (
	"slices"
	"strings"
)

// Entry is the part of a table or view that a snapshot always has in memory. The definition itself is decoded on demand. An Entry
// is immutable.
type Entry struct {
	ID       int64
	DB, Name string
	Created  int64 // unix seconds
	Virtual  bool
	IsView   bool

	traits       [traitCount]bool
	partitions   []int64 // physical ids; nil if the table is not partitioned
	partNames    []string
	foreignKeys  []*ForeignKey
	referencedBy []Referrer

	// Exactly one of these is set. Virtual and temporary tables are pinned, and others until their record has been written.
	pinned *Table
	stored *storedTable
}

// Trait is a feature of tables by which a snapshot indexes them, so that periodic jobs need not examine all tables.
type Trait int

// The traits.
const (
	HasLocks Trait = iota
	HasDeferredKeys
	HasTTL
	HasPolicy
	HasMaterialization
	HasVectorIndex
	MayNeedMigration
	HasDefiner // a view, or a table with triggers
	traitCount
)

// entryOf returns an entry that pins t.
func entryOf(t *Table) *Entry {
	e := &Entry{
		ID: t.ID, DB: t.DB, Name: t.Name, Created: t.Created, Virtual: t.Virtual, IsView: t.View != nil,
		traits: [traitCount]bool{
			HasLocks: len(t.Locks) > 0, HasDeferredKeys: len(t.Deferred) > 0, HasTTL: t.TTL != nil,
			HasPolicy: len(t.PolicyNames()) > 0, HasMaterialization: t.IsMaterialized(), HasVectorIndex: len(t.Vectors) > 0,
			MayNeedMigration: t.mayNeedMigration(), HasDefiner: t.View != nil || len(t.Triggers) > 0,
		},
		partNames: t.partNames(), foreignKeys: t.ForeignKeys, referencedBy: t.ReferencedBy, pinned: t,
	}
	if t.Partitioning != nil {
		e.partitions = t.PhysicalIDs()
	}
	return e
}

// Table returns the definition, or nil if e is nil. It returns the same pointer for as long as a caller retains it.
func (e *Entry) Table() *Table {
	switch {
	case e == nil:
		return nil
	case e.pinned != nil:
		return e.pinned
	default:
		return e.stored.get(e)
	}
}

// TableName returns the table's qualified name.
func (e *Entry) TableName() TableName { return TableName{e.DB, e.Name} }

// PhysicalIDs is Table.PhysicalIDs.
func (e *Entry) PhysicalIDs() []int64 {
	if e.partitions == nil {
		return []int64{e.ID}
	}
	return slices.Clone(e.partitions)
}

// withReferrers returns a copy of e whose definition has another Table.ReferencedBy.
func (e *Entry) withReferrers(by []Referrer) *Entry {
	out := *e
	out.referencedBy = by
	if e.pinned == nil {
		out.stored = &storedTable{compressed: e.stored.compressed, size: e.stored.size, cache: e.stored.cache}
		return &out
	}
	linked := *e.pinned
	linked.ReferencedBy, out.pinned = by, &linked
	return &out
}

// CompareNames orders the tables of a database.
func CompareNames(a, b *Entry) int {
	return strings.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name))
}

// tablesOf returns the definitions of entries.
func tablesOf(entries []*Entry) (tables []*Table) {
	for _, e := range entries {
		tables = append(tables, e.Table())
	}
	return tables
}

// createMemos gives a definition that enters a snapshot the caches that a draft lacks.
func (t *Table) createMemos() {
	if t.memo == nil {
		t.memo = new(memo)
	}
	if p := t.Partitioning; p != nil && p.compiled == nil {
		p.compiled, p.typed = new(memo), new(memo)
	}
}
