package filescan

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/files/parquet"
)

func (r *reader) produceParquet(ctx context.Context, s *Split, f *boundFile, out *stream) (err error) {
	if f.footer = s.footer; s.group == nil {
		if f.footer, err = r.opener.readFooter(ctx, f.File, r.settings); err != nil {
			return err
		}
	}
	if err := r.matchFooter(f); err != nil {
		return err
	}
	groups, err := r.keepSplitGroups(s, f)
	for i := 0; i < len(groups) && err == nil; i++ {
		g, ranges := groups[i], f.ranges(groups[i])
		if size := sizeOf(ranges); size > r.partMax {
			err = r.streamGroup(ctx, f, g, out)
		} else {
			err = out.add(size, func() (executor.Part, error) { return r.loadGroup(ctx, f, g, ranges) })
		}
	}
	return err
}

func (r *reader) keepSplitGroups(s *Split, f *boundFile) ([]*rowGroup, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if s.group == nil {
		return r.keepFileGroups(r.filter, f, r.opener.counters)
	}
	kept, err := r.keepGroups(r.filter, f, []*rowGroup{s.group})
	r.opener.counters.Add(Counts{SkippedRowGroups: int64(1 - len(kept))})
	return kept, err
}

// leaves returns the indexes of the leaf columns that the scan needs.
func (f *boundFile) leaves() (leaves []int) {
	for _, k := range f.columns {
		if k < 0 {
			continue
		} else if n, _ := f.footer.schema.Node(k); n != nil {
			for leaf := n.First; leaf < n.End; leaf++ {
				leaves = append(leaves, leaf)
			}
		}
	}
	return leaves
}

// byteRange is a range of a file, with its bytes once they are read.
type byteRange struct {
	start, end int64
	data       []byte
}

// gapMax is the number of bytes that are read in vain to save a request.
const gapMax = 16 << 10

// ranges returns the ranges of the file that have the needed chunks of a row group, in ascending order.
func (f *boundFile) ranges(g *rowGroup) (joined []byteRange) {
	var all []byteRange
	for _, leaf := range f.leaves() {
		all = append(all, byteRange{start: g.Chunks[leaf].Start, end: g.Chunks[leaf].Start + g.Chunks[leaf].Size})
	}
	slices.SortFunc(all, func(a, b byteRange) int { return cmp.Compare(a.start, b.start) })
	for _, r := range all {
		if last := len(joined) - 1; last >= 0 && r.start <= joined[last].end+gapMax {
			joined[last].end = max(joined[last].end, r.end)
		} else {
			joined = append(joined, r)
		}
	}
	return joined
}

func sizeOf(ranges []byteRange) (n int64) {
	for _, r := range ranges {
		n += r.end - r.start
	}
	return n
}

// loadGroup reads the ranges of a row group.
func (r *reader) loadGroup(ctx context.Context, f *boundFile, g *rowGroup, ranges []byteRange) (executor.Part, error) {
	buffer := getBuffer(int(sizeOf(ranges)))
	for i, rest := 0, buffer; i < len(ranges); i++ {
		size := ranges[i].end - ranges[i].start
		ranges[i].data, rest = rest[:size], rest[size:]
	}
	read := func(ctx context.Context, i int) (struct{}, error) {
		return struct{}{}, r.opener.read(ctx, f.File, ranges[i].data, ranges[i].start)
	}
	var err error
	if f.Location != localFile {
		err = inOrder(ctx, len(ranges), requestsMax, read, func(int, struct{}) error { return nil })
	}
	for i := 0; f.Location == localFile && i < len(ranges) && err == nil; i++ {
		_, err = read(ctx, i)
	}
	source := func(c parquet.Chunk) parquet.Source {
		at, _ := slices.BinarySearchFunc(ranges, c.Start+1, func(r byteRange, at int64) int { return cmp.Compare(r.start, at) })
		in := ranges[at-1]
		return parquet.Loaded(in.data[c.Start-in.start:][:c.Size])
	}
	return executor.Part{Bytes: int64(len(buffer)),
		Open: func() (executor.Scan, error) { return r.openGroup(f, g, source, buffer) }}, err
}

// streamGroup decodes a row group that is too large to load, a page of each column at a time. Its batches are the parts.
func (r *reader) streamGroup(ctx context.Context, f *boundFile, g *rowGroup, out *stream) error {
	if err := out.awaitOldest(); err != nil {
		return err
	}
	const least, most = 4 << 10, 4 << 20
	leaves := int64(len(f.leaves()))
	readAhead := min(max(r.partMax/leaves, least), most)
	r.memory.Overdraw(readAhead * leaves)
	defer r.memory.Shrink(readAhead * leaves)
	file := &fileReader{ctx: ctx, opener: r.opener, file: f.File}
	s, err := r.openGroup(f, g, func(c parquet.Chunk) parquet.Source { return parquet.Streamed(file, c, int(readAhead)) }, nil)
	if err != nil {
		return err
	}
	return drain(ctx, s, func(b executor.Batch) error {
		b.Cols = slices.Clone(b.Cols)
		own := &decodedScan{r.fields, column.Compact(b)}
		return out.addLoaded(executor.Part{Bytes: column.Size(own.batch), Open: func() (executor.Scan, error) { return own, nil }})
	})
}

// groupScan is the scan of a row group. A column passes the batches that do not load it, and the pages of these stay compressed.
type groupScan struct {
	batch
	group  *rowGroup
	source func(parquet.Chunk) parquet.Source
	buffer []byte
	pages  parquet.Pages

	footer    *footer // for which the columns were built
	columns   []parquetColumn
	decoded   []column.Buffer
	first     int64 // row of the batch within the group
	batchRows int64
}

// parquetColumn reads a column that is not a constant.
type parquetColumn interface {
	// open moves the column before the first row of the scan's group.
	open()
	// load returns the rows of the scan's batch. Only those in sel need their values, unless that is nil.
	load(sel []int32, encoded bool) (arrow.Array, error)
}

func (r *reader) openGroup(f *boundFile, g *rowGroup, source func(parquet.Chunk) parquet.Source, buffer []byte) (*groupScan,
	error) {
	s, _ := r.reuse().(*groupScan)
	if s == nil {
		s = &groupScan{batch: newBatch(r), columns: make([]parquetColumn, len(r.fields)), decoded: make([]column.Buffer, len(r.fields))}
		s.pages.Memory = pageMemory{r.memory}
	}
	s.open(f)
	s.group, s.source, s.buffer, s.first = g, source, buffer, 0
	for i := range s.columns {
		if f.constants[i] != nil {
			continue
		}
		if s.footer != f.footer {
			var err error
			if s.columns[i], err = s.newColumn(i); err != nil {
				return nil, err
			}
		}
		s.columns[i].open()
	}
	s.footer = f.footer
	const batchBytes = 4 << 20
	size := 1.0
	for _, leaf := range f.leaves() {
		size += parquet.DecodedSize(f.footer.file.Leaves[leaf], g.Chunks[leaf], source)
	}
	s.batchRows = int64(max(min(float64(r.batchRows), batchBytes/size*float64(g.Rows)), 1))
	return s, nil
}

// NextRows implements executor.Scan.
func (s *groupScan) NextRows(ctx context.Context) (executor.Batch, error) {
	if s.first += int64(s.rows); s.first == s.group.Rows {
		return s.begin(0), io.EOF
	}
	if err := ctx.Err(); err != nil { // a selection may drop all rows
		return s.begin(0), context.Cause(ctx)
	}
	return s.begin(int(min(s.batchRows, s.group.Rows-s.first))), nil
}

// Next implements executor.Operator.
func (s *groupScan) Next(ctx context.Context) (executor.Batch, error) {
	return executor.NextLoaded(ctx, s)
}

// Load implements executor.Scan.
func (s *groupScan) Load(col int, sel []int32) error {
	if a := s.cols[col]; a != nil {
		s.cols[col] = column.Plain(a, &s.decoded[col], sel)
		return nil
	}
	return s.load(col, sel, false)
}

// LoadEncoded implements executor.Scan.
func (s *groupScan) LoadEncoded(col int, sel []int32) error {
	return s.load(col, sel, s.reader.encodes)
}

func (s *groupScan) load(col int, sel []int32, encoded bool) (err error) {
	if s.cols[col] != nil || s.loadConstant(col) {
		return nil
	}
	if s.cols[col], err = s.columns[col].load(sel, encoded); err != nil {
		return fmt.Errorf("%s: %w", s.file.Path, err)
	}
	return nil
}

// atRow adds the position of a row of the batch to an error.
func (s *groupScan) atRow(row int, err error) error {
	return fmt.Errorf("row %d: %w", s.group.First+s.first+int64(row)+1, err)
}

// Close implements executor.Operator.
func (s *groupScan) Close() error {
	s.pages.Reset()
	putBuffer(s.buffer)
	s.reader.keep(s)
	return nil
}

func (s *groupScan) release() { s.pages.Close() }
