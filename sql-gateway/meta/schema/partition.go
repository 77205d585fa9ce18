package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"
)

// PartitionMethod is a partitioning type, spelled as in SHOW CREATE TABLE.
type PartitionMethod string

// Partitioning types.
const (
	PartitionByRange        PartitionMethod = "RANGE"
	PartitionByRangeColumns PartitionMethod = "RANGE COLUMNS"
	PartitionByList         PartitionMethod = "LIST"
	PartitionByListColumns  PartitionMethod = "LIST COLUMNS"
	PartitionByHash         PartitionMethod = "HASH"
	PartitionByKey          PartitionMethod = "KEY"
)

// Partitioning describes how a table's rows are divided among partitions. Each partition stores its rows and index entries under
// its own physical table ID. The table's logical ID identifies the definition, the counters and the statistics. A Partitioning is
// immutable once published.
type Partitioning struct {
	Method PartitionMethod `json:"method"`
	// Columns are the IDs of the partitioning columns.
	Columns []int64 `json:"columns"`
	// Function is the partitioning expression over Columns, as ExprText prints it. If it is empty, the column values are used
	// directly.
	Function string `json:"function,omitempty"`
	// Implicit is true for KEY (). Columns then come from the primary key or a unique key; see resolveImplicitKey.
	Implicit bool `json:"implicit,omitempty"`
	// Counted is true if the statement gave a number of partitions instead of their definitions.
	Counted bool `json:"counted,omitempty"`
	// OldKeyHash is true if KEY ALGORITHM = 1 was given. It has no effect here, but a replication source then places rows differently.
	OldKeyHash bool `json:"old_key_hash,omitempty"`
	// Linear is true for LINEAR HASH and LINEAR KEY, which use the low bits of the hash instead of a remainder.
	Linear     bool         `json:"linear,omitempty"`
	Partitions []*Partition `json:"partitions"`
	// Sub is the SUBPARTITION BY clause, or nil.
	Sub *Subpartitioning `json:"sub,omitempty"`

	// compiled caches the partitionKeys, and typed caches the planner's result (see Memo). Both are nil in a draft.
	compiled, typed *memo
}

// Partition is the definition of one partition.
type Partition struct {
	ID      int64  `json:"id"` // the physical table id
	Name    string `json:"name"`
	Comment string `json:"comment,omitempty"`
	// Placement names the partition's placement policy. If it is empty, the table's policy applies.
	Placement string `json:"placement,omitempty"`
	// Values holds the exclusive upper bound of a RANGE partition, or the values of a LIST partition.
	Values []PartitionValues `json:"values,omitempty"`
	// Sub lists the subpartitions if the partition's definition does.
	Sub []Subpartition `json:"sub,omitempty"`
}

// PartitionValues is a tuple with one value per partitioning column, or the single value of the partitioning function.
type PartitionValues []PartitionValue

// PartitionValue is a constant in the definition of a partition.
type PartitionValue struct {
	Text string `json:"text,omitempty"`
	Null bool   `json:"null,omitempty"`
	Max  bool   `json:"max,omitempty"` // MAXVALUE
}

// IsRange reports whether the method is RANGE or RANGE COLUMNS.
func (p *Partitioning) IsRange() bool {
	return p.Method == PartitionByRange || p.Method == PartitionByRangeColumns
}

// IsList reports whether the method is LIST or LIST COLUMNS.
func (p *Partitioning) IsList() bool {
	return p.Method == PartitionByList || p.Method == PartitionByListColumns
}

// MethodText returns the method's name for information_schema and SHOW CREATE TABLE.
func (p *Partitioning) MethodText() string {
	if p.Linear {
		return "LINEAR " + string(p.Method)
	}
	return string(p.Method)
}

// Find returns the index in Partitions of the named partition, or -1.
func (p *Partitioning) Find(name string) int {
	return slices.IndexFunc(p.Partitions, func(x *Partition) bool { return strings.EqualFold(x.Name, name) })
}

// Clone copies the partitioning for a draft.
func (p *Partitioning) Clone() *Partitioning {
	if p == nil {
		return nil
	}
	out := *p
	out.compiled, out.typed, out.Partitions = nil, nil, slices.Clone(p.Partitions)
	return &out
}

// Memo returns the cached result of compute; see Table.Memo.
func (p *Partitioning) Memo(compute func() any) any { return p.typed.get(compute) }

// PhysicalIDs returns the table IDs in the table's keys: one per partition, or the table's own ID if it is not partitioned.
func (t *Table) PhysicalIDs() []int64 {
	if t.Partitioning == nil {
		return []int64{t.ID}
	}
	ids := make([]int64, len(t.Partitioning.Partitions))
	for i, p := range t.Partitioning.Partitions {
		ids[i] = p.ID
	}
	return ids
}

// IDSet returns ids as a set. A table can have thousands of physical IDs.
func IDSet(ids []int64) map[int64]bool {
	set := make(map[int64]bool, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}

// LacksPartitionIDs reports whether CREATE TABLE ... SELECT of 0.3.0 or earlier has left the partitions with the ID 0. All such
// partitions of a cluster share their rows.
func (t *Table) LacksPartitionIDs() bool {
	return t.Partitioning != nil && slices.Contains(t.PhysicalIDs(), 0)
}

// HasPartitionsOf reports whether t still has all physical IDs of old, an earlier definition of the table. It is always true if
// neither is partitioned.
func (t *Table) HasPartitionsOf(old *Table) bool {
	if t.Partitioning == nil && old.Partitioning == nil {
		return true
	}
	ids := IDSet(t.PhysicalIDs())
	return !slices.ContainsFunc(old.PhysicalIDs(), func(id int64) bool { return !ids[id] })
}

// PartitionColumns returns the offsets of the partitioning columns.
func (t *Table) PartitionColumns() []int {
	if t.Partitioning == nil {
		return nil
	}
	out := make([]int, len(t.Partitioning.Columns))
	for i, id := range t.Partitioning.Columns {
		out[i] = slices.IndexFunc(t.Columns, func(c *Column) bool { return c.ID == id })
	}
	return out
}

// partitionTypes returns the types of the partitioning columns. With a partitioning function, it returns a single nil, which
// represents the function's integer result.
func (t *Table) partitionTypes() []*tipb.FieldType {
	if t.Partitioning.Function != "" {
		return []*tipb.FieldType{nil}
	}
	offsets := t.PartitionColumns()
	out := make([]*tipb.FieldType, len(offsets))
	for i, off := range offsets {
		out[i] = t.Columns[off].Type
	}
	return out
}

// ByColumns reports whether the method takes a list of columns, and not an expression.
func (m PartitionMethod) ByColumns() bool {
	return m == PartitionByRangeColumns || m == PartitionByListColumns || m == PartitionByKey
}

// PlacementWarning returns the warning for a statement that selects the rows of t by the names of partitions, or "" if MySQL has
// the same rows in them.
func (t *Table) PlacementWarning() string {
	switch {
	case t.Partitioning == nil:
	case t.Partitioning.Method == PartitionByKey:
		return "The KEY partitions of table '" + t.Name + "' hold other rows than in MySQL"
	case t.PlacesNullElsewhere():
		return "Rows of table '" + t.Name + "' whose HASH value is NULL are in another partition than in MySQL"
	}
	return ""
}
