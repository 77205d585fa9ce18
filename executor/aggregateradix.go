package executor

import (
	"cmp"
	"context"
	"errors"
	"math"
	"math/bits"
	"slices"
	"sync"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/spill"
)

// radixAggregation aggregates rows that workers have radix-partitioned. Each partition is a serial aggregation, and a morsel of the
// next pipeline. It sees its rows in the order of their morsels.
//
//	workers -> chunks -> partition -> its table, while memory lasts -> output
//	                               -> its file                      ->
//
// The chunks are kept until the input ends, so that a table exists only while it is in the cache. They are moved to the tables or
// files earlier if that saves memory, or if memory is tight.
//
// Workers call add. The statement's goroutine calls the other methods, while no worker adds.
type radixAggregation struct {
	plan  *groupPlan
	keys  []int // the columns that are hashed
	model *Env  // of the partitions' environments
	account

	mu       sync.Mutex
	chunks   []*radixChunk
	rows     int   // of the chunks
	buffered int64 // their bytes, which are charged beside the account
	limit    int64 // of buffered, from which relieve is due

	parts   []*groupPartition // nil until relieve or morsels
	reliefs int
	readers sync.Pool // of *radixReader
}

// groupPartition is one partition of a radixAggregation. Its table has the first rows, its file the next, and the chunks the rest.
type groupPartition struct {
	radixRange
	groups  *aggregation // has its own environment
	read    int          // the number of chunks that it has taken
	file    *spill.Writer
	spilled int64 // the bytes of the rows in file
}

const (
	// radixBufferBytes is the size of chunks from which they are aggregated early, if that halves their memory.
	radixBufferBytes = 64 << 20
	// partitionRows is the number of rows whose groups fit in the cache, and partitionRowsMin the number that is worth a morsel.
	partitionRows, partitionRowsMin = 32 << 10, 2 << 10
	partitionBytesMin               = 256 << 10 // likewise, for large states
	// partitionBytes is the part of a query's memory that allows another early table or file.
	partitionBytes = 4 << 20
	// groupBytes estimates the memory of a group in a table, beside its keys and states.
	groupBytes = 32
)

func newRadixAggregation(plan *groupPlan, keys []int) *radixAggregation {
	r := &radixAggregation{plan: plan, keys: keys, model: plan.env.forWorker(), account: newAccount(plan.env)}
	r.limit = expr.Threshold[int64](plan.env.Expr, radixBufferBytes, 4*radixChunkBytes)
	r.readers.New = func() any { return &radixReader{newBuilders(plan.types)} }
	return r
}

// add takes a chunk, and reports whether relieve is due.
func (r *radixAggregation) add(c *radixChunk) bool {
	size := c.bytes()
	r.memory.Overdraw(size)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.chunks, r.rows, r.buffered = append(r.chunks, c), r.rows+c.Rows, r.buffered+size
	r.peak = max(r.peak, r.held+r.buffered)
	return r.isDue()
}

func (r *radixAggregation) isDue() bool { return r.buffered >= r.limit || r.memory.Tight(r.buffered) }

// prepare orders the new chunks, and makes about n partitions unless there are some.
func (r *radixAggregation) prepare(n int) {
	if len(r.keys) == 0 {
		n = 1
	}
	if r.parts == nil {
		size := radixBuckets >> (bits.Len(uint(min(max(n, 1), radixBuckets))) - 1) // a power of two
		for from := 0; from < radixBuckets; from += size {
			r.parts = append(r.parts, &groupPartition{radixRange: radixRange{from, from + size}})
		}
	}
	slices.SortStableFunc(r.chunks[r.parts[0].read:], func(a, b *radixChunk) int { return cmp.Compare(a.morsel, b.morsel) })
}

// relieve empties the chunks if that is due and worthwhile. The first partition serves as a sample of the groups.
func (r *radixAggregation) relieve(ctx context.Context) error {
	if !r.isDue() {
		return nil
	}
	allowance := r.memory.Share(1, math.MaxInt64)
	r.prepare(int(min(max(allowance/partitionBytes, 4), radixBuckets/2)))
	room := min((allowance-r.memory.Used())/4, allowance/3-r.held) / int64(len(r.parts)) // for each table to grow
	r.reliefs++
	forced := r.reliefs == expr.Threshold(r.plan.env.Expr, 0, 2)
	if forced {
		room = 0
	}
	before := r.parts[0].bytes()
	if err := r.absorb(ctx, r.parts[0], room); err != nil {
		return err
	}
	reduces := 2*(r.parts[0].bytes()-before)*int64(len(r.parts)) <= r.buffered
	if !reduces && !r.memory.Tight(r.buffered) && !forced {
		r.limit = 2 * r.buffered
		return r.chargeTables()
	}
	if !reduces || r.parts[0].bytes()-before > room { // every table would exceed its room, by up to the groups of a batch
		room = 0
	}
	return r.absorbAll(ctx, room)
}

func (r *radixAggregation) absorbAll(ctx context.Context, room int64) error {
	err := r.plan.env.workersWithin(workerBytes).ForEach(ctx, len(r.parts), func(_, i int) error {
		return r.absorb(ctx, r.parts[i], room)
	})
	if err != nil {
		return err
	}
	for _, p := range r.parts {
		p.read = 0
	}
	r.dropChunks()
	return r.chargeTables()
}

func (r *radixAggregation) dropChunks() {
	r.memory.Shrink(r.buffered)
	r.chunks, r.rows, r.buffered = nil, 0, 0
}

func (r *radixAggregation) chargeTables() error {
	size := int64(0)
	for _, p := range r.parts {
		size += p.bytes()
	}
	return r.set(size)
}

func (p *groupPartition) bytes() int64 {
	if p.groups == nil {
		return 0
	}
	return p.groups.table.bytes()
}

// open makes the partition's aggregation, unless it has one.
func (r *radixAggregation) open(p *groupPartition) (err error) {
	if p.groups == nil {
		env := r.model.forWorker()
		env.Spill = r.dir
		p.groups, err = newPushedAggregation(r.plan.in(env))
	}
	return err
}

// absorb moves a partition's rows from the chunks to its table until that has grown by room, and to its file from then on.
func (r *radixAggregation) absorb(ctx context.Context, p *groupPartition, room int64) error {
	if err := r.open(p); err != nil {
		return err
	}
	most := p.bytes() + room
	return r.readChunks(ctx, p, func(b Batch) error {
		if p.file == nil && (r.dir == nil || p.bytes() < most) {
			return p.groups.table.add(b.Cols, b.Rows)
		}
		if p.file == nil {
			p.file = r.dir.NewWriter(r.plan.types)
		}
		p.spilled += tableBytes(b)
		return p.file.Write(b)
	})
}

func (r *radixAggregation) readChunks(ctx context.Context, p *groupPartition, use func(Batch) error) error {
	reader := r.readers.Get().(*radixReader)
	defer r.readers.Put(reader)
	unread := r.chunks[p.read:]
	p.read = len(r.chunks)
	return reader.each(unread, p.radixRange, func(b Batch) error {
		if err := checkpoint(ctx); err != nil {
			return err
		}
		return use(b)
	})
}

// tableBytes estimates the memory of a table in which each row of b is a group.
func tableBytes(b Batch) int64 { return column.Size(b)*3/2 + int64(groupBytes*b.Rows) }

// morsels ends the input, and returns the groups.
func (r *radixAggregation) morsels(ctx context.Context) (*Morsels, error) {
	x, workers := r.plan.env.Expr, r.plan.env.Parallel.Width()
	worthwhile := max(r.rows/expr.Threshold(x, partitionRowsMin, 2), int(r.buffered/partitionBytesMin))
	r.prepare(max(2*r.rows/partitionRows, min(8*workers, worthwhile)))
	if slices.ContainsFunc(r.parts, func(p *groupPartition) bool { return p.file != nil }) {
		if err := r.absorbAll(ctx, 0); err != nil {
			return nil, err
		}
	}
	largest := (r.buffered*3/2+int64(groupBytes*r.rows))/int64(len(r.parts)) + 1
	for _, p := range r.parts {
		largest = max(largest, p.spilled)
	}
	free := r.memory.Share(1, math.MaxInt64) - r.memory.Used()
	for _, p := range r.parts { // each partition releases its own table
		if size := min(p.bytes(), r.held); size > 0 {
			p.groups.held, r.held = size, r.held-size
		}
	}
	m := numberedMorsels(r.plan.fields, len(r.parts), func(w *Worker, i int) (Operator, error) {
		return &partitionOutput{of: r, part: r.parts[i], worker: w}, r.open(r.parts[i])
	})
	m.width, m.ended = int(min(max(free/2/largest, 1), radixBuckets)), r.dropChunks
	return m, nil
}

// partitionOutput completes the aggregation of a partition, and returns its groups.
type partitionOutput struct {
	of     *radixAggregation
	part   *groupPartition
	worker *Worker
	filled bool
}

func (o *partitionOutput) Fields() []*tipb.FieldType { return o.of.plan.fields }

func (o *partitionOutput) Next(ctx context.Context) (Batch, error) {
	if !o.filled {
		if err := o.fill(ctx); err != nil {
			return Batch{}, err
		}
		o.filled = true
	}
	return o.part.groups.Next(ctx)
}

func (o *partitionOutput) fill(ctx context.Context) error {
	p := o.part
	add := func(b Batch) error { return p.groups.add(ctx, b.Cols, b.Rows, 0) }
	if p.file != nil {
		run, err := p.file.Finish()
		if err != nil {
			return err
		}
		p.file = nil
		if err := errors.Join(readRun(ctx, run, add), run.Remove()); err != nil {
			return err
		}
	}
	if err := o.of.readChunks(ctx, p, add); err != nil {
		return err
	}
	return p.groups.finish(ctx, 0)
}

func (o *partitionOutput) Close() error { return o.part.close(o.worker.Env) }

// close releases the partition, and moves its warnings to env. It may be called again.
func (p *groupPartition) close(env *Env) (err error) {
	if p.file != nil {
		err = p.file.Abort()
	}
	if p.groups != nil {
		collectWarnings(env.Expr.Warnings, p.groups.plan.env)
		err = errors.Join(err, p.groups.Close())
	}
	p.file, p.groups = nil, nil
	return err
}

// close requires that no worker runs.
func (r *radixAggregation) close() (err error) {
	for _, p := range r.parts {
		err = errors.Join(err, p.close(r.plan.env))
	}
	r.dropChunks()
	r.account.close()
	return err
}
