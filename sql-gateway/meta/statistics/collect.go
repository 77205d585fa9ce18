package statistics

import (
	"fmt"
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/agg"
)

// Subject is what ANALYZE looks at: columns, and keys of several of them.
type Subject struct {
	Columns []*tipb.ColumnInfo
	Types   []*tipb.FieldType
	Primary []int64 // the ids of the columns that are in the row's key
	Keys    []KeySubject
	// Rows is about how many rows the table has; 0: nobody knows.
	Rows int64
	// Computed are columns that rows do not have; nil: there are none.
	Computed *Computed
}

// Computed are columns whose values follow from the others of a row, such as virtual generated ones. Only those of the sample are known.
type Computed struct {
	IDs   []int64
	Types []*tipb.FieldType
	// Of computes them for rows of Subject.Columns.
	Of func(rows [][]datum.Datum) ([][]datum.Datum, error)
	// Inputs is how many of Subject.Columns, at the end, are there for Of alone.
	Inputs int
}

// KeySubject is an index of several columns, which are numbers of Subject.Columns.
type KeySubject struct {
	ID      int64
	Columns []int64
}

const (
	// SampleRows is how many rows the samples of all regions have together, about.
	SampleRows = 16 << 10
	// sketchHashes makes the error of distinct counts some 3 percent.
	sketchHashes = 1024
	// lookedRows is how many rows the stores read, about. Of a larger table they estimate the others.
	lookedRows = 256 << 10
	// wideRows are SampleRows where rows come with long values, for computed columns.
	wideRows = 4 << 10
)

// rate is the part of the rows that the stores read; 0: all.
func (s *Subject) rate() float64 {
	if s.Rows <= lookedRows {
		return 0
	}
	return lookedRows / float64(s.Rows)
}

// own is the number of columns that statistics are wanted of.
func (s *Subject) own() int {
	if s.Computed == nil {
		return len(s.Columns)
	}
	return len(s.Columns) - s.Computed.Inputs
}

// Request asks a store for the statistics of a region, one of parts.
func (s *Subject) Request(parts int) *tipb.AnalyzeColumnsReq {
	rows := int64(SampleRows)
	if s.own() < len(s.Columns) {
		rows = wideRows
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

// Collector puts the statistics of regions together.
type Collector struct {
	subject  *Subject
	rows     int64
	sampled  int64
	nulls    []int64
	bytes    []int64
	sketches []*agg.Sketch // of the columns, then of the keys' prefixes
	second   []*agg.Sketch // of the second half, where the stores read a part of the rows; see distinct
	columns  [][]sample
	keys     [][]sample
	computed [][]sample // of Subject.Computed
	drawn    []sampledRow

	block []byte // memory for the samples' keys
	key   []byte // of the columns of a row, one after another
	at    []int  // where they begin in key
	whole []byte // a key of several columns
}

// NewCollector makes an empty one.
func NewCollector(s *Subject) *Collector {
	c := &Collector{
		subject: s, nulls: make([]int64, len(s.Columns)), bytes: make([]int64, len(s.Columns)),
		columns: make([][]sample, s.own()), keys: make([][]sample, len(s.Keys)),
	}
	for range len(s.Columns) + len(s.Request(1).ColumnGroups) {
		c.sketches = append(c.sketches, agg.NewSketch(sketchHashes))
		if s.rate() > 0 {
			c.second = append(c.second, agg.NewSketch(sketchHashes))
		}
	}
	if s.Computed != nil {
		c.computed = make([][]sample, len(s.Computed.IDs))
	}
	return c
}

// Add takes in a region's answer. Each row of its sample stands for as many as the region has rows for one of them.
func (c *Collector) Add(part *tipb.RowSampleCollector) error {
	all := slices.Concat(c.sketches, c.second)
	if len(part.FmSketch) == len(c.sketches) && len(c.second) > 0 { // of a store that does not know of halves
		part.FmSketch = slices.Concat(part.FmSketch, part.FmSketch)
	}
	if len(part.FmSketch) != len(all) || len(part.NullCounts) < len(c.nulls) || len(part.TotalSize) < len(c.bytes) {
		return fmt.Errorf("statistics of %d columns and groups where %d were asked for", len(part.FmSketch), len(all))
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
	stands := float64(part.Count) / float64(max(len(part.Samples), 1))
	rows := make([][]datum.Datum, 0, len(part.Samples))
	for _, s := range part.Samples {
		row, err := c.decode(s.Row)
		if err == nil {
			err = c.addRow(row, stands)
		}
		if err != nil {
			return err
		}
		if c.computed != nil {
			rows = append(rows, row)
		}
		c.drawn = append(c.drawn, sampledRow{s.Row, stands})
	}
	return c.compute(rows, stands)
}

func (c *Collector) decode(row [][]byte) ([]datum.Datum, error) {
	if len(row) != len(c.subject.Columns) {
		return nil, fmt.Errorf("a sample of %d columns where %d were asked for", len(row), len(c.subject.Columns))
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

// addRow adds a row's values, and its keys, to the samples.
func (c *Collector) addRow(row []datum.Datum, stands float64) error {
	at, key := append(c.at[:0], 0), c.key[:0]
	for i := range c.columns {
		var err error
		if key, err = datum.AppendKey(key, row[i], c.subject.Types[i]); err != nil {
			return err
		}
		at = append(at, len(key))
	}
	c.at, c.key = at, key
	value := func(i int64) []byte { return key[at[i]:at[i+1]] }
	for i := range c.columns {
		if !row[i].IsNull() {
			c.columns[i] = append(c.columns[i], c.sampleOf(value(int64(i)), stands))
		}
	}
	for i, k := range c.subject.Keys {
		c.whole = c.whole[:0]
		for _, at := range k.Columns {
			c.whole = append(c.whole, value(at)...)
		}
		c.keys[i] = append(c.keys[i], c.sampleOf(c.whole, stands))
	}
	return nil
}

// sampleOf keeps as much of a key as a histogram does.
func (c *Collector) sampleOf(key []byte, stands float64) sample {
	key = cut(key)
	if cap(c.block)-len(c.block) < len(key) {
		c.block = make([]byte, 0, blockBytes)
	}
	n := len(c.block)
	c.block = append(c.block, key...)
	return newSample(c.block[n:len(c.block):len(c.block)], stands)
}

// blockBytes is the memory that samples get at a time.
const blockBytes = 64 << 10

// compute adds the values of computed columns.
func (c *Collector) compute(rows [][]datum.Datum, stands float64) error {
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
			c.computed[i] = append(c.computed[i], c.sampleOf(key, stands))
		}
	}
	return nil
}

// Table gives the result.
func (c *Collector) Table() *Table {
	if known := float64(c.subject.Rows); c.second != nil && math.Abs(float64(c.rows)-known) < knownShare*known {
		c.rows = c.subject.Rows
	}
	t := &Table{Rows: c.rows, Columns: make(map[int64]*Column, len(c.columns)), Keys: make(map[int64]*Key, len(c.keys))}
	t.Sample = keepRows(c.subject.Columns[:len(c.columns)], c.drawn)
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

// computedColumn is what a sample says of a column that the stores have not seen.
func (c *Collector) computedColumn(values []sample, complete bool) *Column {
	var r repeats
	filled, bytes := 0.0, 0
	for _, v := range values {
		r.add(v.key)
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

// knownShare is how far an estimate may be from the rows that were counted as they came and went for these to be right.
const knownShare = 0.2

// distinct is how many values there are among rows rows. Sketches that have seen all rows say it. Of others there are two: with a values in one, b in the
// other, and c of these in both, there are a*b/c in all, if any row may have any value (capture and recapture). If values are near each other, as the lines
// of an order are, the halves have few in common, and there are as many more values as there are rows.
func (c *Collector) distinct(sketch int, rows float64) float64 {
	first := c.sketches[sketch]
	if c.second == nil {
		return math.Min(float64(first.Estimate()), rows)
	}
	second := c.second[sketch]
	either, both := agg.Union(first, second)
	most := math.Min(float64(either)/c.subject.rate(), rows)
	if both == 0 {
		return most
	}
	all := float64(first.Estimate()) * float64(second.Estimate()) / float64(both)
	return math.Min(math.Max(all, float64(either)), most)
}
