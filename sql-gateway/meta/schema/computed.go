package schema

import (
	"slices"
	"sync"
)

// Generated says how a generated column gets its value.
type Generated struct {
	Expr string `json:"expr"` // as ExprText prints it
	// Stored: STORED was given, and not VIRTUAL.
	Stored bool `json:"stored"`
	// InRow: rows have the value. That of others is computed where a row is read; only indexes have it.
	InRow bool `json:"in_row"`
	// Collation is that of the literals in Expr. It is empty for utf8mb4_bin, and where the value does not depend on it.
	Collation string `json:"collation,omitempty"`
}

// Check is a CHECK constraint.
type Check struct {
	Name string `json:"name"`
	Expr string `json:"expr"` // as ExprText prints it
	// Idle: NOT ENFORCED was given.
	Idle bool `json:"idle,omitempty"`
	// Collation is that of the literals in Expr, see Generated.Collation.
	Collation string `json:"collation,omitempty"`
}

// IsVirtual reports whether rows do not have the column's value.
func (c *Column) IsVirtual() bool { return c.Generated != nil && !c.Generated.InRow }

// Computes reports whether something is computed or checked for each row that is written: generated columns, expressions as
// defaults, CHECK constraints.
func (t *Table) Computes() bool {
	return len(t.Checks) > 0 || t.someColumn(func(c *Column) bool { return c.Generated != nil || c.DefaultGenerated != "" })
}

func (t *Table) someColumn(is func(*Column) bool) bool { return slices.ContainsFunc(t.Columns, is) }

// HasVirtual reports whether the table has columns whose values are not in its rows.
func (t *Table) HasVirtual() bool { return t.someColumn((*Column).IsVirtual) }

// Named are the columns that statements can name. Those of expressions in indexes stand behind them.
func (t *Table) Named() []*Column {
	n := len(t.Columns)
	for n > 0 && t.Columns[n-1].Hidden {
		n--
	}
	return t.Columns[:n]
}

// Listed are the offsets of the columns that * stands for, and that a row has which is written without a list of columns.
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

// memo keeps what layers above make of a table's definition. Copies of the definition that differ in foreign keys alone share it.
type memo struct {
	made    cell
	layouts [2]cell // see Layout
}

// cell has a value that is computed when it is first asked for.
type cell struct {
	once  sync.Once
	value any
}

// Memo returns what compute made of the table when it was first called. A draft, which may still change, has no memory.
func (t *Table) Memo(compute func() any) any { return t.memo.get(compute) }

// Layout is Memo for how the rows of the table are written: by sessions whose times are in UTC, and by all others.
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
	return m.made.get(compute)
}

func (c *cell) get(compute func() any) any {
	c.once.Do(func() { c.value = compute() })
	return c.value
}
