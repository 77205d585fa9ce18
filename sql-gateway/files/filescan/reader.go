package filescan

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/executor/zonemap"
)

// reader is the executor.PartSource of a task.
type reader struct {
	*scanSpec
	splits   []Split
	opener   *opener
	env      *executor.Env
	memory   *executor.Memory
	location *time.Location
	// batchRows and encodes are settings of the statement, which other goroutines must not ask for.
	batchRows int
	encodes   bool
	// partMax bounds the bytes of a row group that is loaded at once, and pieceBytes is the size of the pieces of a text.
	partMax    int64
	pieceBytes int
	ahead      prefetcher
	// unfinished counts the parts that NextPart has returned, less the calls of finishPart. ended is set once there are no more.
	unfinished atomic.Int64
	ended      atomic.Bool

	mu     sync.Mutex
	filter *zonemap.Filter
	idle   []reusableScan
}

// reusableScan is the scan of a part, whose buffers serve the next part once it is closed.
type reusableScan interface{ release() }

const (
	prefetchMax       = 128 << 20
	defaultPieceBytes = 512 << 10
	// splitsWidth bounds the splits that are read concurrently, and splitBytes is the part of the budget that allows another.
	splitsWidth = 16
	splitBytes  = 4 << 20
)

// Open returns the leaf that reads the task. It implements executor.Narrower. counters may be nil.
func (t *Task) Open(a Access, env *executor.Env, counters *Counters) (executor.Operator, error) {
	return executor.NewPartScan(t.newReader(a, env, counters), t.Rows(), env), nil
}

func (t *Task) newReader(a Access, env *executor.Env, counters *Counters) *reader {
	x := cmp.Or(env.Expr, new(expr.Context))
	r := &reader{
		scanSpec: t.spec, splits: joinRanges(t.Splits), opener: newOpener(a, t.spec.Locations, cmp.Or(counters, new(Counters))),
		env: env, memory: env.Memory, location: cmp.Or(x.Location, time.UTC), filter: t.spec.newFilter(x),
		batchRows: x.BatchRows(), encodes: x.Enabled(optimization.EncodedExecution),
		partMax: env.Memory.Share(16, prefetchMax), pieceBytes: defaultPieceBytes,
	}
	p := &r.ahead
	p.produce, p.splits, p.memory, p.budget = r.produce, len(r.splits), env.Memory, env.Memory.Share(8, prefetchMax)
	p.widthMax = int(min(max(p.budget/splitBytes, 1), splitsWidth))
	r.opener.memory = newReadMemory(env.Memory, min(p.widthMax, max(p.splits, 1)))
	return r
}

// joinRanges joins adjacent ranges of a text.
func joinRanges(splits []Split) (joined []Split) {
	for _, s := range splits {
		if last := len(joined) - 1; last >= 0 && s.Start > 0 && joined[last].End == s.Start && joined[last].File == s.File {
			joined[last].End = s.End
		} else {
			joined = append(joined, s)
		}
	}
	return joined
}

// Fields implements executor.PartSource.
func (r *reader) Fields() []*tipb.FieldType { return r.fields }

// Narrow implements executor.Narrower.
func (r *reader) Narrow(col int, keys *executor.KeySet) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.env.Expr.Enabled(optimization.ZoneMaps) && zonemap.CannotFail(r.conditions) &&
		(r.fields[col].Tp != column.TypeTimestamp || r.location == time.UTC) {
		r.filter = r.filter.Narrow(col, keys)
	}
}

// NextPart implements executor.PartSource.
func (r *reader) NextPart(ctx context.Context) (executor.Part, error) {
	if err := r.env.Slot.Yield(ctx); err != nil {
		return executor.Part{}, err
	}
	part, err := r.ahead.next(ctx, r.env.Slot)
	if err == nil {
		r.unfinished.Add(1)
	} else if errors.Is(err, io.EOF) && !r.ended.Swap(true) {
		r.finishPart()
	}
	return part, r.Explain(ctx, err)
}

// finishPart counts the end of a part, or that of the list of parts. After the last, the scan needs no windows, although its
// statement may close it much later.
func (r *reader) finishPart() {
	if r.unfinished.Add(-1) < 0 {
		r.opener.memory.release()
	}
}

// produce adds the parts of a split to its stream.
func (r *reader) produce(ctx context.Context, i int, out *stream) error {
	s := &r.splits[i]
	f, err := r.bind(&s.File, r.location)
	if err != nil {
		return err
	}
	if s.group == nil {
		r.mu.Lock()
		kept, err := zonemap.Keep(r.filter, []block{{constants: f.constants, fields: r.fields}})
		r.mu.Unlock()
		if err != nil || len(kept) == 0 {
			if s.Start == 0 {
				r.opener.counters.Add(Counts{SkippedFiles: 1})
			}
			return err
		}
	}
	if r.Format == Parquet {
		return r.produceParquet(ctx, s, f, out)
	}
	return r.produceText(ctx, s, f, out)
}

// reuse returns the scan of an earlier part, or nil.
func (r *reader) reuse() (s reusableScan) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if last := len(r.idle) - 1; last >= 0 {
		s, r.idle = r.idle[last], r.idle[:last]
	}
	return s
}

func (r *reader) keep(s reusableScan) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.idle = append(r.idle, s)
}

// Close implements executor.PartSource.
func (r *reader) Close() error {
	r.ahead.close()
	for s := r.reuse(); s != nil; s = r.reuse() {
		s.release()
	}
	r.opener.memory.release()
	return nil
}

// batch has what the scans of all formats share: the columns of the current rows.
type batch struct {
	reader *reader
	file   *boundFile
	cols   []arrow.Array
	rows   int
	// repeated has the constants of the file for some number of rows.
	repeated []arrow.Array
}

func newBatch(r *reader) batch {
	return batch{reader: r, cols: make([]arrow.Array, len(r.fields)), repeated: make([]arrow.Array, len(r.fields))}
}

// Fields implements executor.Operator.
func (b *batch) Fields() []*tipb.FieldType { return b.reader.fields }

func (b *batch) open(f *boundFile) {
	if b.file != f {
		clear(b.repeated)
	}
	b.file, b.rows = f, 0
}

// begin returns the next batch, which has no columns yet.
func (b *batch) begin(rows int) executor.Batch {
	clear(b.cols)
	b.rows = rows
	return executor.Batch{Cols: b.cols, Rows: rows}
}

// loadConstant sets a column if it is a constant of the file.
func (b *batch) loadConstant(col int) bool {
	value := b.file.constants[col]
	if value == nil {
		return false
	}
	if a := b.repeated[col]; a == nil || a.Len() != b.rows {
		b.repeated[col] = column.Gather(value, make([]int32, b.rows))
	}
	b.cols[col] = b.repeated[col]
	return true
}

// decodedScan is the scan of a part that is one batch already.
type decodedScan struct {
	fields []*tipb.FieldType
	batch  executor.Batch
}

func (s *decodedScan) Fields() []*tipb.FieldType      { return s.fields }
func (s *decodedScan) Load(int, []int32) error        { return nil }
func (s *decodedScan) LoadEncoded(int, []int32) error { return nil }
func (s *decodedScan) Close() error                   { return nil }

func (s *decodedScan) Next(ctx context.Context) (executor.Batch, error) { return s.NextRows(ctx) }

func (s *decodedScan) NextRows(context.Context) (b executor.Batch, err error) {
	if b, s.batch = s.batch, b; b.Rows == 0 {
		err = io.EOF
	}
	return b, err
}

// drain decodes all columns of a scan, and closes it.
func drain(ctx context.Context, s executor.Scan, fn func(executor.Batch) error) error {
	return errors.Join(executor.EachBatch(ctx, s, fn), s.Close())
}
