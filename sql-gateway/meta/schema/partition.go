package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tipb/go-tipb"
)

// PartitionMethod is a way to divide the rows of a table, in the words of SHOW CREATE TABLE.
type PartitionMethod string

// The methods.
const (
	PartitionByRange        PartitionMethod = "RANGE"
	PartitionByRangeColumns PartitionMethod = "RANGE COLUMNS"
	PartitionByList         PartitionMethod = "LIST"
	PartitionByListColumns  PartitionMethod = "LIST COLUMNS"
	PartitionByHash         PartitionMethod = "HASH"
	PartitionByKey          PartitionMethod = "KEY"
)

// Partitioning divides the rows of a table among partitions. Each of them keeps its rows and index entries under a table id of its own, a
// physical one, and the table's id stands for the definition, the counters and the statistics. Immutable once published.
type Partitioning struct {
	Method PartitionMethod `json:"method"`
	// Columns are the ids of the columns that the partition of a row depends on.
	Columns []int64 `json:"columns"`
	// Function is an expression over Columns whose value decides, as ExprText prints it; empty: the columns themselves do.
	Function string `json:"function,omitempty"`
	// Implicit: KEY () was given. Columns are those of the primary key.
	Implicit bool `json:"implicit,omitempty"`
	// Counted: the statement gave the number of partitions, and not their names.
	Counted bool `json:"counted,omitempty"`
	// Linear: HASH and KEY go by the low bits of their number, not by a remainder.
	Linear     bool         `json:"linear,omitempty"`
	Partitions []*Partition `json:"partitions"`

	// compiled and typed keep what this package and the planner make of it; a draft has neither.
	compiled, typed *memo
}

// Partition is a part of a table's rows.
type Partition struct {
	ID      int64  `json:"id"` // the physical table id
	Name    string `json:"name"`
	Comment string `json:"comment,omitempty"`
	// Placement names the placement policy of the rows; empty: that of the table.
	Placement string `json:"placement,omitempty"`
	// Values are the bound of a RANGE partition, below which its rows are, or the values of a LIST partition.
	Values []PartitionValues `json:"values,omitempty"`
}

// PartitionValues have a value for each partitioning column, or that of the function.
type PartitionValues []PartitionValue

// PartitionValue is a constant in the definition of a partition.
type PartitionValue struct {
	Text string `json:"text,omitempty"`
	Null bool   `json:"null,omitempty"`
	Max  bool   `json:"max,omitempty"` // MAXVALUE
}

// IsRange reports whether the partitions are in the order of their rows.
func (p *Partitioning) IsRange() bool {
	return p.Method == PartitionByRange || p.Method == PartitionByRangeColumns
}

// IsList reports whether partitions list the values of their rows.
func (p *Partitioning) IsList() bool {
	return p.Method == PartitionByList || p.Method == PartitionByListColumns
}

// MethodText is the method as information_schema and SHOW CREATE TABLE name it.
func (p *Partitioning) MethodText() string {
	if p.Linear {
		return "LINEAR " + string(p.Method)
	}
	return string(p.Method)
}

// Find is the place of a partition by its name, -1 if there is none.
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

// Memo returns what compute made of the partitioning when it was first called, see Table.Memo.
func (p *Partitioning) Memo(compute func() any) any { return p.typed.get(compute) }

// setPartitions keeps step with a table that is put in the place of old; either may be nil.
func (s *Snapshot) setPartitions(old, t *Table) {
	if old != nil && old.Partitioning != nil {
		for _, p := range old.Partitioning.Partitions {
			delete(s.byPartition, p.ID)
		}
	}
	if t == nil || t.Partitioning == nil {
		return
	}
	if p := t.Partitioning; p.compiled == nil {
		p.compiled, p.typed = new(memo), new(memo)
	}
	if s.byPartition == nil {
		s.byPartition = make(map[int64]*Table)
	}
	for _, p := range t.Partitioning.Partitions {
		s.byPartition[p.ID] = t
	}
}

// PhysicalIDs are the table ids that the keys of the table have.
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

// HasPartitionsOf reports whether the rows that the table had in an older form are still there.
func (t *Table) HasPartitionsOf(old *Table) bool {
	if t.Partitioning == nil && old.Partitioning == nil {
		return true
	}
	ids := t.PhysicalIDs()
	return !slices.ContainsFunc(old.PhysicalIDs(), func(id int64) bool { return !slices.Contains(ids, id) })
}

// PartitionColumns are the offsets of the columns that the partition of a row depends on.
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

// partitionTypes are the types of what decides about the partition: the columns, or nil for the whole number that a function gives.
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
