package statistics

// Table holds the statistics that ANALYZE has collected for a table.
type Table struct {
	Rows int64 `json:"rows"`
	// Columns holds the column statistics by id. Columns with long values are omitted.
	Columns map[int64]*Column `json:"columns,omitempty"`
	// Keys holds the statistics of multi-column indexes by id, including a clustered primary key.
	Keys map[int64]*Key `json:"keys,omitempty"`
	// LongBytes are the average bytes per row of the long columns, which Columns lacks. Older releases do not measure them.
	LongBytes map[int64]float64 `json:"long_bytes,omitempty"`
	// Sample is a sample of the rows. It is nil if an older release analyzed the table.
	Sample *Rows `json:"sample,omitempty"`
}

// Column holds the statistics of a column. Its histogram excludes NULLs.
type Column struct {
	Distinct float64 `json:"distinct"`
	Nulls    float64 `json:"nulls,omitempty"`
	Bytes    float64 `json:"bytes"` // average size of a non-NULL value
	Histogram
}

// Key holds the statistics of a multi-column index. Its histogram is over the concatenated key encodings of the columns.
type Key struct {
	// Prefixes are the distinct counts of the first column, the first two columns, and so on.
	Prefixes []float64 `json:"prefixes"`
	Histogram
}

// Column returns the statistics of a column, or nil. t may be nil.
func (t *Table) Column(id int64) *Column {
	if t == nil {
		return nil
	}
	return t.Columns[id]
}

// Key returns the statistics of a multi-column index, or nil. t may be nil.
func (t *Table) Key(id int64) *Key {
	if t == nil {
		return nil
	}
	return t.Keys[id]
}

// Summary returns t without its histograms and its sample.
func (t *Table) Summary() *Table {
	out := &Table{Rows: t.Rows, Columns: make(map[int64]*Column, len(t.Columns)), Keys: make(map[int64]*Key, len(t.Keys))}
	out.LongBytes = t.LongBytes
	for id, c := range t.Columns {
		out.Columns[id] = &Column{Distinct: c.Distinct, Nulls: c.Nulls, Bytes: c.Bytes}
	}
	for id, k := range t.Keys {
		out.Keys[id] = &Key{Prefixes: k.Prefixes}
	}
	return out
}

// Size estimates the bytes of memory that the histograms and the sample occupy, including the decoded form of the sample.
func (t *Table) Size() (n int64) {
	for _, c := range t.Columns {
		n += c.size()
	}
	for _, k := range t.Keys {
		n += k.size()
	}
	if s := t.Sample; s != nil {
		n += int64(2*len(s.Data) + 8*s.Count*len(s.Columns))
	}
	return n
}

func (h *Histogram) size() int64 {
	const perHistogram, perBucket = 128, 48
	n := perHistogram + perBucket*cap(h.Buckets)
	for _, b := range h.Buckets {
		n += cap(b.Upper)
	}
	return int64(n)
}
