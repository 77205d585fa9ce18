package statistics

// Table is what ANALYZE has found out about a table.
type Table struct {
	Rows int64 `json:"rows"`
	// Columns are the columns by id. Those of long values are left out.
	Columns map[int64]*Column `json:"columns,omitempty"`
	// Keys are the indexes of several columns by id, a clustered primary key among them.
	Keys map[int64]*Key `json:"keys,omitempty"`
	// Sample are some of the rows; nil where an older version has analyzed the table.
	Sample *Rows `json:"sample,omitempty"`
}

// Column is what is known of a column's values. Its histogram is without NULLs.
type Column struct {
	Distinct float64 `json:"distinct"`
	Nulls    float64 `json:"nulls,omitempty"`
	Bytes    float64 `json:"bytes"` // of a value that is not NULL, on average
	Histogram
}

// Key is what is known of an index of several columns. Its histogram is of the columns' key forms one after another.
type Key struct {
	// Prefixes are the numbers of distinct values of the first column, of the first two, and so on.
	Prefixes []float64 `json:"prefixes"`
	Histogram
}

// Column gives what is known of a column, nil if nothing is. t may be nil.
func (t *Table) Column(id int64) *Column {
	if t == nil {
		return nil
	}
	return t.Columns[id]
}

// Key gives what is known of an index of several columns, nil if nothing is. t may be nil.
func (t *Table) Key(id int64) *Key {
	if t == nil {
		return nil
	}
	return t.Keys[id]
}
