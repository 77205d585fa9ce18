package schema

import (
	"slices"
	"sync"
)

// Generated is the definition of a generated column.
type Generated struct {
	Expr string `json:"expr"` // as ExprText prints it
	// Stored is true if the column was declared STORED, and false for VIRTUAL.
	Stored bool `json:"stored"`
	// InRow is true if the value is stored in the row, as it also is for some VIRTUAL columns. Otherwise the value is computed on
	// read, and only indexes store it.
	InRow bool `json:"in_row"`
	// Collation is the collation of the literals in Expr. It is empty for utf8mb4_bin, and if the value does not depend on it.
	Collation string `json:"collation,omitempty"`
	// Outdated is set if rows may have values that earlier rules have computed; see Table.HasOutdatedValues.
	Outdated bool `json:"outdated,omitempty"`
}

// Check is a CHECK constraint.
type Check struct {
	Name string `json:"name"`
	Expr string `json:"expr"` // as ExprText prints it
	// Idle is true if the constraint is NOT ENFORCED.
	Idle bool `json:"idle,omitempty"`
	// InColumn is set if the constraint was part of a column definition. Earlier releases do not keep it.
	InColumn bool `json:"in_column,omitempty"`
	// Collation is the collation of the literals in Expr; see Generated.Collation.
	Collation string `json:"collation,omitempty"`
}

// IsVirtual reports whether the column is generated and its value is not stored in the row.
func (c *Column) IsVirtual() bool { return c.Generated != nil && !c.Generated.InRow }

// Computes reports whether writing a row evaluates expressions: generated columns, expression defaults or CHECK constraints.
func (t *Table) Computes() bool {
	return len(t.Checks) > 0 || t.anyColumn(func(c *Column) bool { return c.Generated != nil || c.DefaultGenerated != "" })
}

func (t *Table) anyColumn(is func(*Column) bool) bool { return slices.ContainsFunc(t.Columns, is) }

// HasVirtual reports whether the table has a generated column that is not stored in the row.
func (t *Table) HasVirtual() bool { return t.anyColumn((*Column).IsVirtual) }

// Named returns the columns that statements can reference. It omits the hidden columns of expression indexes, which come last.
func (t *Table) Named() []*Column {
	n := len(t.Columns)
	for n > 0 && t.Columns[n-1].Hidden {
		n--
	}
	return t.Columns[:n]
}

// Listed returns the offsets of the visible columns: those that SELECT * returns and that an INSERT without a column list fills.
func (t *Table) Listed() []int {
	named := t.Named()
	offsets := make([]int, 0, len(named))
	for i, c := range named {
		if !c.Invisible {
			offsets = append(offsets, i)
		}
	}
	return offsets
}

// memo caches values that higher layers derive from a table definition. Copies of a definition that differ only in foreign keys
// share one memo. It is safe for concurrent use by all sessions, because the definition is immutable.
type memo struct {
	derived lazyValue
	offsets lazyValue    // see ColumnOffset
	layouts [2]lazyValue // for UTC and for other time zones; see Layout
}

// lazyValue is a value that is computed on first use. once guards the only write to value.
type lazyValue struct {
	once  sync.Once
	value any
}

// Memo returns the cached result of compute, which runs on the first call only. A draft may still change and has no cache, so
// compute runs on every call.
func (t *Table) Memo(compute func() any) any { return t.memo.get(compute) }

// Layout is like Memo, but caches the layout used to write the table's rows. Sessions in UTC share one entry, and all other
// sessions share a second.
func (t *Table) Layout(utc bool, compute func() any) any {
	switch {
	case t.memo == nil:
		return compute()
	case utc:
		return t.memo.layouts[0].get(compute)
	default:
		return t.memo.layouts[1].get(compute)
	}
}

func (m *memo) get(compute func() any) any {
	if m == nil {
		return compute()
	}
	return m.derived.get(compute)
}

func (c *lazyValue) get(compute func() any) any {
	c.once.Do(func() { c.value = compute() })
	return c.value
}
