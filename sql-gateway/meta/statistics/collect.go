package statistics

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/agg"
)

// Subject describes what ANALYZE collects statistics for: columns and multi-column indexes.
type Subject struct {
	Columns []*tipb.ColumnInfo
	Types   []*tipb.FieldType
	Primary []int64 // ids of the columns that are stored in the row key
	Keys    []KeySubject
	// Rows is the approximate row count of the table, or 0 if it is unknown.
	Rows int64
	// Scanned is the number of those rows that are read. 0 means about ScanRowsMax.
	Scanned int64
	// Computed describes the columns that are not stored in the rows, or is nil.
	Computed *Computed
}

// Computed describes columns that are derived from other columns, such as virtual generated columns. Their statistics come from the
// sample alone.
type Computed struct {
	IDs   []int64
	Types []*tipb.FieldType
	// Of computes their values for rows of Subject.Columns.
	Of func(rows [][]datum.Datum) ([][]datum.Datum, error)
	// Inputs is the number of trailing Subject.Columns that are read only as inputs of Of.
	Inputs int
}

// KeySubject is a multi-column index. Columns are offsets into Subject.Columns.
type KeySubject struct {
	ID      int64
	Columns []int64
	// Desc marks the columns that the keys of the index, and so those of its histogram, have in descending form. It may be nil.
	Desc []bool
}

const (
	// SampleRows is the approximate total size of the samples of all regions.
	SampleRows = 16 << 10
	// sketchHashes is the size of an FM sketch. It gives distinct counts an error of about 3 percent.
	sketchHashes = 1024
	// ScanRowsMax is the approximate number of rows that the stores scan. For a larger table they extrapolate.
	ScanRowsMax = 256 << 10
	// wideSampleRows replaces SampleRows if the rows include long values as inputs of computed columns.
	wideSampleRows = 4 << 10
)

// rate returns the fraction of the rows that the stores scan, or 0 for all rows.
func (s *Subject) rate() float64 {
	scanned := cmp.Or(s.Scanned, ScanRowsMax)
	if s.Rows <= scanned {
		return 0
	}
	return float64(scanned) / float64(s.Rows)
}

// analyzedColumns returns the number of leading Columns that get statistics.
func (s *Subject) analyzedColumns() int {
	if s.Computed == nil {
		return len(s.Columns)
	}
	return len(s.Columns) - s.Computed.Inputs
}

// Request returns the ANALYZE request for one of parts regions.
func (s *Subject) Request(parts int) *tipb.AnalyzeColumnsReq {
	rows := int64(SampleRows)
	if s.analyzedColumns() < len(s.Columns) {
		rows = wideSampleRows
	}
	req := &tipb.AnalyzeColumnsReq{
		ColumnsInfo: s.Columns, PrimaryColumnIds: s.Primary, SketchSize: sketchHashes, SampleSize: max(rows/int64(max(parts, 1)), 16),
	}
	if rate := s.rate(); rate > 0 {
		version := int32(dag.AnalyzeHalves)
		req.SampleRate, req.Version = &rate, &version
	}
	for _, k := range s.Keys {
		for n := 2; n <= len(k.Columns); n++ {
			req.ColumnGroups = append(req.ColumnGroups, &tipb.AnalyzeColumnGroup{ColumnOffsets: k.Columns[:n]})
		}
	}
	return req
}

// Collector merges the ANALYZE responses of regions into table statistics.
type Collector struct {
	subject     *Subject
	rows        int64
	sampled     int64
	nulls       []int64
	bytes       []int64
	sketches    []*agg.Sketch // one per column, then one per index prefix
	secondHalf  []*agg.Sketch // like sketches, for the second half of a partial scan; see distinct
	columns     [][]sample
	keys        [][]sample
	computed    [][]sample // one list per column of Subject.Computed
	sampledRows []sampledRow

	block    []byte // arena for the keys of samples
	key      []byte // the key-encoded columns of the current row, concatenated
	offsets  []int  // offset of each column in key
	indexKey []byte // buffer for a multi-column key
}

// NewCollector returns an empty Collector.
func NewCollector(s *Subject) *Collector {
	c := &Collector{
		subject: s, nulls: make([]int64, len(s.Columns)), bytes: make([]int64, len(s.Columns)),
		columns: make([][]sample, s.analyzedColumns()), keys: make([][]sample, len(s.Keys)),
	}
	for range len(s.Columns) + len(s.Request(1).ColumnGroups) {
		c.sketches = append(c.sketches, agg.NewSketch(sketchHashes))
		if s.rate() > 0 {
			c.secondHalf = append(c.secondHalf, agg.NewSketch(sketchHashes))
		}
	}
	if s.Computed != nil {
		c.computed = make([][]sample, len(s.Computed.IDs))
	}
	return c
}

// Add merges the response of one region. Each sampled row is weighted by the region's row count divided by its sample size.
func (c *Collector) Add(part *tipb.RowSampleCollector) error {
	all := slices.Concat(c.sketches, c.secondHalf)
	if len(part.FmSketch) == len(c.sketches) && len(c.secondHalf) > 0 { // the store does not support split sketches
		part.FmSketch = slices.Concat(part.FmSketch, part.FmSketch)
	}
	if len(part.FmSketch) != len(all) || len(part.NullCounts) < len(c.nulls) || len(part.TotalSize) < len(c.bytes) {
		return fmt.Errorf("ANALYZE response has %d sketches, want %d", len(part.FmSketch), len(all))
	}
	for i, s := range part.FmSketch {
		all[i].Merge(s)
	}
	for i := range c.nulls {
		c.nulls[i] += part.NullCounts[i]
		c.bytes[i] += part.TotalSize[i]
	}
	c.rows += part.Count
	c.sampled += int64(len(part.Samples))
	for _, list := range [][][]sample{c.columns, c.keys} {
		for i := range list {
			list[i] = slices.Grow(list[i], len(part.Samples))
		}
	}
	weight := float64(part.Count) / float64(max(len(part.Samples), 1))
	rows := make([][]datum.Datum, 0, len(part.Samples))
	for _, s := range part.Samples {
		row, err := c.decode(s.Row)
		if err == nil {
			err = c.addRow(row, weight)
		}
		if err != nil {
			return err
		}
		if c.computed != nil {
			rows = append(rows, row)
		}
		c.sampledRows = append(c.sampledRows, sampledRow{s.Row, weight})
	}
	return c.compute(rows, weight)
}

func (c *Collector) decode(row [][]byte) ([]datum.Datum, error) {
	if len(row) != len(c.subject.Columns) {
		return nil, fmt.Errorf("sampled row has %d columns, want %d", len(row), len(c.subject.Columns))
	}
	out := make([]datum.Datum, len(row))
	for i, enc := range row {
		d, _, err := datum.Decode(enc)
		if err != nil {
			return nil, err
		}
		out[i] = d.Of(c.subject.Types[i])
	}
	return out, nil
}

// addRow adds the column values and index keys of a row to the samples.
func (c *Collector) addRow(row []datum.Datum, weight float64) error {
	at, key := append(c.offsets[:0], 0), c.key[:0]
	for i := range c.columns {
		var err error
		if key, err = datum.AppendKey(key, row[i], c.subject.Types[i]); err != nil {
			return err
		}
		at = append(at, len(key))
	}
	c.offsets, c.key = at, key
	value := func(i int64) []byte { return key[at[i]:at[i+1]] }
	for i := range c.columns {
		if !row[i].IsNull() {
			c.columns[i] = append(c.columns[i], c.sampleOf(value(int64(i)), weight))
		}
	}
	for i, k := range c.subject.Keys {
		c.indexKey = c.indexKey[:0]
		for n, at := range k.Columns {
			start := len(c.indexKey)
			if c.indexKey = append(c.indexKey, value(at)...); n < len(k.Desc) && k.Desc[n] {
				datum.Invert(c.indexKey[start:])
			}
		}
		c.keys[i] = append(c.keys[i], c.sampleOf(c.indexKey, weight))
	}
	return nil
}

// sampleOf returns a sample with a copy of key, truncated to KeyMax bytes.
func (c *Collector) sampleOf(key []byte, weight float64) sample {
	var tail uint64
	if len(key) > KeyMax {
		key, tail = key[:KeyMax], xxh3.Hash(key[KeyMax:])
	}
	if cap(c.block)-len(c.block) < len(key) {
		c.block = make([]byte, 0, blockBytes)
	}
	n := len(c.block)
	c.block = append(c.block, key...)
	s := newSample(c.block[n:len(c.block):len(c.block)], weight)
	s.tail = tail
	return s
}

// blockBytes is the allocation size of the arena for sample keys.
const blockBytes = 64 << 10

// compute evaluates the computed columns for sampled rows and adds their values to the samples.
func (c *Collector) compute(rows [][]datum.Datum, weight float64) error {
	if len(rows) == 0 {
		return nil
	}
	of := c.subject.Computed
	list, err := of.Of(rows)
	if err != nil {
		return err
	}
	for _, row := range list {
		for i, d := range row {
			if d.IsNull() {
				continue
			}
			key, err := datum.AppendKey(nil, d, of.Types[i])
			if err != nil {
				return err
			}
			c.computed[i] = append(c.computed[i], c.sampleOf(key, weight))
		}
	}
	return nil
}

// Table returns the merged statistics.
func (c *Collector) Table() *Table {
	if known := float64(c.subject.Rows); c.secondHalf != nil && math.Abs(float64(c.rows)-known) < rowCountTolerance*known {
		c.rows = c.subject.Rows
	}
	t := &Table{Rows: c.rows, Columns: make(map[int64]*Column, len(c.columns)), Keys: make(map[int64]*Key, len(c.keys))}
	t.Sample = downsample(c.subject.Columns[:len(c.columns)], c.sampledRows)
	complete := c.sampled == c.rows
	for i, info := range c.subject.Columns[:len(c.columns)] {
		filled := float64(c.rows - c.nulls[i])
		col := &Column{Nulls: float64(c.nulls[i]), Distinct: c.distinct(i, filled)}
		if filled > 0 {
			col.Bytes = float64(c.bytes[i]) / filled
		}
		col.Histogram = newHistogram(c.columns[i], col.Distinct, complete)
		t.Columns[info.ColumnId] = col
	}
	group := len(c.subject.Columns)
	for i, k := range c.subject.Keys {
		key := &Key{Prefixes: []float64{t.Columns[c.subject.Columns[k.Columns[0]].ColumnId].Distinct}}
		for range k.Columns[1:] {
			key.Prefixes = append(key.Prefixes, math.Max(c.distinct(group, float64(c.rows)), key.Prefixes[len(key.Prefixes)-1]))
			group++
		}
		key.Histogram = newHistogram(c.keys[i], key.Prefixes[len(key.Prefixes)-1], complete)
		t.Keys[k.ID] = key
	}
	for i, values := range c.computed {
		t.Columns[c.subject.Computed.IDs[i]] = c.computedColumn(values, complete)
	}
	return t
}

// computedColumn estimates the statistics of a computed column from its samples alone.
func (c *Collector) computedColumn(values []sample, complete bool) *Column {
	var r ndvEstimator
	filled, bytes := 0.0, 0
	for _, v := range values {
		r.add(binary.BigEndian.AppendUint64(v.key, v.tail)) // the key has no spare capacity
		filled += v.rows
		bytes += len(v.key)
	}
	filled = math.Min(filled, float64(c.rows))
	col := &Column{Nulls: float64(c.rows) - filled, Distinct: r.distinct(filled)}
	if len(values) > 0 {
		col.Bytes = float64(bytes) / float64(len(values))
	}
	col.Histogram = newHistogram(values, col.Distinct, complete)
	return col
}

// rowCountTolerance is the relative difference up to which the incrementally maintained row count is preferred to the estimate of a
// partial scan.
const rowCountTolerance = 0.2

// distinct estimates the number of distinct values among rows rows.
//
// After a full scan, one sketch gives the answer. A partial scan fills one sketch for each half of the scanned rows, and distinct
// uses capture-recapture: with a values in one half, b in the other and c in both, there are a*b/c in total. This assumes that any
// row may have any value. If equal values are clustered, like the line items of an order, the halves overlap little. The estimate
// is then capped by scaling the observed count linearly to the whole table.
func (c *Collector) distinct(sketch int, rows float64) float64 {
	first := c.sketches[sketch]
	if c.secondHalf == nil {
		return math.Min(float64(first.Estimate()), rows)
	}
	second := c.secondHalf[sketch]
	either, both := agg.Union(first, second)
	most := math.Min(float64(either)/c.subject.rate(), rows)
	if both == 0 {
		return most
	}
	all := float64(first.Estimate()) * float64(second.Estimate()) / float64(both)
	return math.Min(math.Max(all, float64(either)), most)
}
