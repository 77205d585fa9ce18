package filescan

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/sql-gateway/files/tabular"
)

// textRange is a range of whole records in a text.
type textRange struct {
	file     *boundFile
	text     *tabular.Text
	from, to int64
	// counted is true if its pieces know their lines in the file.
	counted bool
}

func (r *reader) produceText(ctx context.Context, s *Split, f *boundFile, out *stream) error {
	held := int64(2 * r.pieceBytes)
	blockMax := min(max(r.ahead.budget/int64((blocksAhead+1)*min(len(r.splits), r.ahead.widthMax)), usualBlock), largestBlock)
	if f.Location != localFile {
		held += min(f.Size, (blocksAhead+1)*blockMax)
	}
	if seemsCompressed(f.File) {
		out.queuedMax = compressedQueuedMax
	}
	r.memory.Overdraw(held)
	defer r.memory.Shrink(held)

	file := &textFile{ctx: ctx, opener: r.opener, file: f.File, blockMax: blockMax, awaitTurn: out.awaitOldest}
	text, err := file.detect(&r.settings.text)
	if err != nil {
		return err
	}
	if err := r.Layout.check(f.File, text); err != nil {
		return err
	}
	if r.Format == CSV && !r.settings.text.KeepRows {
		if err := r.matchNames(f, text.Names()); err != nil {
			return err
		}
	}
	t := &textRange{file: f, text: text, counted: s.Start == 0}
	if t.from, err = r.boundary(file, text, s.Start, s.End); err != nil || t.from < 0 {
		return err
	}
	if t.to, err = r.boundary(file, text, s.End, f.Size); err != nil {
		return err
	} else if t.to < 0 {
		t.to = f.Size
	}
	if err = r.cut(file, t, 0, out.addLoaded); file.failed {
		return err
	}
	return t.uncounted(err)
}

// boundary returns the first start of a record that is certain after one of the offsets at which a text may be divided, from first
// and before end. It returns -1 if there is none. The readers of adjacent ranges find the same one.
func (r *reader) boundary(f *textFile, text *tabular.Text, first, end int64) (int64, error) {
	if first == 0 {
		return 0, nil
	}
	file := &fileReader{ctx: f.ctx, opener: f.opener, file: f.file}
	for at := first; at < end; at += r.RangeBytes {
		found, ok, err := text.Boundary(file, at, min(r.RangeBytes, f.file.Size-at))
		if ok || err != nil {
			return found, err
		}
	}
	return -1, nil
}

func (r *reader) cut(f *textFile, t *textRange, linesBefore int, emit func(executor.Part) error) error {
	own := tabular.Range{Open: f.section(t.from, t.to, false), First: t.from == 0, LinesBefore: linesBefore}
	return t.text.Cut(f.ctx, own, tabular.Cutter{Size: r.pieceBytes, Buffer: getBuffer, Emit: func(p tabular.Piece) error {
		return emit(executor.Part{Bytes: int64(cap(p.Text)), Open: func() (executor.Scan, error) { return r.openPiece(t, p) }})
	}})
}

// uncountedError is an error in a range whose reader has not seen the lines before it.
type uncountedError struct {
	error
	in *textRange
}

func (e *uncountedError) Unwrap() error { return e.error }

func (t *textRange) uncounted(err error) error {
	if err == nil || t.counted || errors.Is(err, io.EOF) {
		return err
	}
	return &uncountedError{err, t}
}

// Explain implements executor.PartSource. To name the line of an error, it counts those before its range and reads that again.
func (r *reader) Explain(ctx context.Context, err error) error {
	e, ok := errors.AsType[*uncountedError](err)
	if !ok {
		return err
	}
	r.env.Slot.Release()
	f, t := &textFile{ctx: ctx, opener: r.opener, file: e.in.file.File}, *e.in
	before, err := f.section(0, t.from, false)()
	if err != nil {
		return err
	}
	var lines lineCounter
	if _, err := io.Copy(&lines, before); errors.Join(err, before.Close()) != nil {
		return err
	}
	t.counted = true
	return cmp.Or(r.cut(f, &t, int(lines), func(p executor.Part) error {
		s, err := p.Open()
		if err != nil {
			return err
		}
		return drain(ctx, s, func(executor.Batch) error { return nil })
	}), e.error)
}

type lineCounter int

// Write implements io.Writer.
func (c *lineCounter) Write(p []byte) (int, error) {
	*c += lineCounter(bytes.Count(p, []byte("\n")))
	return len(p), nil
}

// pieceScan is the scan of a piece of a text.
type pieceScan struct {
	batch
	in      *textRange
	buffer  []byte
	records *tabular.Rows
	columns []textColumn
}

// textColumn reads a stored column, which has the given index among those.
type textColumn struct {
	index   int
	decoder *tabular.Decoder
	builder *column.Builder
}

func (r *reader) openPiece(t *textRange, p tabular.Piece) (executor.Scan, error) {
	s, _ := r.reuse().(*pieceScan)
	if s == nil {
		s = &pieceScan{batch: newBatch(r), columns: make([]textColumn, len(r.Columns))}
		var wanted []int
		for i, c := range r.Columns {
			if c.Origin.Role != stored {
				continue
			}
			d, err := r.newDecoder(i, r.location)
			if err != nil {
				return nil, err
			}
			s.columns[i], wanted = textColumn{len(wanted), d, column.NewBuilder(r.fields[i], 0)}, append(wanted, c.Origin.Source)
		}
		s.records = tabular.NewRows(r.Sources, wanted)
		s.records.Guess = r.Guess
		for _, c := range r.Checked {
			d, err := tabular.NewDecoder(c.Name, c.Origin.Rule, fieldOf(c.Origin.Rule.Type), r.location, &r.settings.text)
			if err != nil {
				return nil, err
			}
			s.records.Require(c.Origin.Source, d)
		}
	}
	s.in, s.buffer = t, p.Text
	s.open(t.file)
	s.records.Open(t.text, p)
	return s, nil
}

// NextRows implements executor.Scan.
func (s *pieceScan) NextRows(context.Context) (executor.Batch, error) {
	const cellsMax = 64 << 10 // of a batch
	n, err := s.records.Next(max(min(s.reader.batchRows, cellsMax/(len(s.columns)+1)), 1))
	b := s.begin(n)
	if err != nil {
		return b, s.in.uncounted(err)
	}
	for col := range s.columns {
		if s.reader.Columns[col].Origin.Rule.Interprets() {
			if err := s.Load(col, nil); err != nil {
				return b, err
			}
		}
	}
	return b, nil
}

// Next implements executor.Operator.
func (s *pieceScan) Next(ctx context.Context) (executor.Batch, error) {
	return executor.NextLoaded(ctx, s)
}

// Load implements executor.Scan.
func (s *pieceScan) Load(col int, sel []int32) error {
	if s.cols[col] != nil || s.loadConstant(col) {
		return nil
	}
	c := &s.columns[col]
	c.builder.Reset()
	if err := s.records.Append(c.builder, c.index, c.decoder, sel); err != nil {
		return s.in.uncounted(err)
	}
	s.cols[col] = c.builder.Array()
	return nil
}

// LoadEncoded implements executor.Scan.
func (s *pieceScan) LoadEncoded(col int, sel []int32) error { return s.Load(col, sel) }

// Close implements executor.Operator.
func (s *pieceScan) Close() error {
	reader := s.reader // another goroutine may reuse s
	putBuffer(s.buffer)
	s.reader.opener.counters.Add(Counts{BadRows: s.records.BadRows})
	if cap(s.buffer) <= 4*s.reader.pieceBytes { // else its buffers have grown as large
		s.reader.keep(s)
	}
	reader.finishPart()
	return nil
}

func (s *pieceScan) release() {}
