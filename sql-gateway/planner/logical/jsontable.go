package logical

import (
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// JSONTable is a lateral join of each row of Child with the rows that JSON_TABLE extracts from its document.
type JSONTable struct {
	Child Node
	Doc   *scalar.Column // the column of Child that holds the document
	Rows  *JSONRows
	Out   []*scalar.Column // the columns of Rows, including nested ones, in statement order
	Outer bool             // a row of Child without extracted rows is kept, with NULL in Out
	// Dropped are the columns of Child that no operator above reads.
	Dropped scalar.ColumnSet
}

// JSONRows produces one row for each value at Path. The rows of sibling NESTED PATH clauses are concatenated, not multiplied.
type JSONRows struct {
	Path    *value.JSONPath
	Columns []*JSONColumn
	Nested  []*JSONRows
}

// JSONColumn is a column of JSON_TABLE. Its Path is relative to the JSON value of the row.
type JSONColumn struct {
	Name   string
	Offset int             // in JSONTable.Out
	Path   *value.JSONPath // nil for FOR ORDINALITY
	Exists bool            // EXISTS PATH: the result is whether Path has a value
	// OnEmpty applies if Path has no value, and OnError if the value cannot be converted to the column's type.
	OnEmpty, OnError JSONFallback
}

// JSONFallback is an ON EMPTY or ON ERROR clause: it raises an error if Fail is set, and otherwise supplies Value.
type JSONFallback struct {
	Fail  bool
	Value datum.Datum
}

// Columns implements Node. They lack Doc and Dropped, which would be copied for each extracted row.
func (n *JSONTable) Columns() []*scalar.Column {
	passed := slices.DeleteFunc(slices.Clone(n.Child.Columns()), func(c *scalar.Column) bool { return c == n.Doc || n.Dropped[c] })
	return append(passed, n.Out...)
}

// Inputs implements Node.
func (n *JSONTable) Inputs() []Node { return []Node{n.Child} }

// HasJSONTable reports whether n contains a JSONTable.
func HasJSONTable(n Node) bool {
	_, ok := n.(*JSONTable)
	return ok || slices.ContainsFunc(n.Inputs(), HasJSONTable)
}

// minLongString is the declared length from which a string is not repeated.
const minLongString = 1000

// IsLong reports whether c is a document or a string that should not be copied for each row of a JSONTable.
func IsLong(c *scalar.Column) bool {
	return column.KindOf(c.Type) == column.Bytes &&
		(scalar.EvalOf(c.Type) == scalar.EvalJSON || c.Type.Flen < 0 || c.Type.Flen >= minLongString)
}
