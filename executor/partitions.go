package executor

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/scheduler"
	"github.com/scree-db/scree/executor/spill"
)

const (
	splitBits = 4
	fanOut    = 1 << splitBits
	// maxSplits bounds how often rows are split. Then they have the same key, or so nearly that more files do not help.
	maxSplits = 4
)

// partitions splits rows by a hash of their keys into fanOut files, in which they keep their order. Without keys, all go to the
// first. Rows are staged until there is a frame of them.
type partitions struct {
	keyTypes []*tipb.FieldType
	shift    int // where the bits of the hash are that choose the file
	files    [fanOut]*spill.Writer
	scatter
	pending      []keyedBatch
	pendingBytes int64
}

// keyedBatch is a batch with the dense keys of its selected rows.
type keyedBatch struct {
	Batch
	keys []arrow.Array
	rows [fanOut][]int32 // of each file
	step int             // rows to stage at a time, so that frames stay small if keys are skewed or rows are wide
}

// newPartitions splits rows of the given types that have been split depth times before.
func newPartitions(a *account, types, keys []*tipb.FieldType, depth int) *partitions {
	p := &partitions{keyTypes: keys, shift: 64 - splitBits*(depth+1)}
	p.scatter = newScatter(types, fanOut, int(a.memory.Share(8*fanOut, frameBytes/4)), func(i int, b Batch) error {
		return p.files[i].Write(b)
	})
	for i := range p.files {
		p.files[i] = a.dir.NewWriter(types)
	}
	return p
}

// bytes is the memory of what is pending or staged.
func (p *partitions) bytes() int64 {
	if p == nil {
		return 0
	}
	n := p.pendingBytes
	for _, stage := range p.stages {
		n += stage.bytes()
	}
	return n
}

// add takes the selected rows of b, whose keys are dense columns.
func (p *partitions) add(b Batch, keys []arrow.Array) error {
	p.pending = append(p.pending, keyedBatch{Batch: b, keys: keys})
	return p.addPending(context.Background(), scheduler.Query{})
}

// addLater is add for a batch that stays valid until addPending, which it calls once there is enough work for several workers.
func (p *partitions) addLater(ctx context.Context, q scheduler.Query, b Batch, keys []arrow.Array) error {
	p.pending = append(p.pending, keyedBatch{Batch: b, keys: keys})
	if p.pendingBytes += column.Size(b) + 16*int64(b.Len()); p.pendingBytes < int64(fanOut*p.frame/2) {
		return nil
	}
	return p.addPending(ctx, q)
}

// addPending has workers hash the pending batches, and then fill one file each.
func (p *partitions) addPending(ctx context.Context, q scheduler.Query) error {
	batches := p.pending
	p.pending, p.pendingBytes = nil, 0
	if err := q.ForEach(ctx, len(batches), func(_, n int) error { return p.assign(&batches[n]) }); err != nil {
		return err
	}
	return q.ForEach(ctx, fanOut, func(_, i int) error {
		for n := range batches {
			for rows := range slices.Chunk(batches[n].rows[i], batches[n].step) {
				if err := p.addTo(i, batches[n].Batch, rows); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// assign fills b.rows.
func (p *partitions) assign(b *keyedBatch) error {
	b.step = min(int(int64(p.frame)*int64(b.Rows)/(column.Size(b.Batch)+1))+1, column.BatchSize/fanOut)
	if len(b.keys) == 0 {
		b.rows[0] = selectedRows(nil, b.Batch, 0, b.Len())
		return nil
	}
	hasher, err := agg.NewHasher(p.keyTypes)
	if err != nil {
		return err
	}
	for i := range b.rows {
		b.rows[i] = make([]int32, 0, b.Len()/(fanOut*3/4))
	}
	for i, h := range hasher.Hash(b.keys, b.Len(), nil) {
		at := h >> p.shift % fanOut
		b.rows[at] = append(b.rows[at], int32(b.Row(i)))
	}
	return nil
}

// finish returns the files that have rows. The caller removes them, after an error too.
func (p *partitions) finish() ([]*spill.Run, error) {
	runs, err := p.finishAll()
	return slices.DeleteFunc(runs, func(r *spill.Run) bool { return r == nil || r.Rows() == 0 }), err
}

// finishAll returns all files, by number; after an error some are missing.
func (p *partitions) finishAll() ([]*spill.Run, error) {
	runs := make([]*spill.Run, fanOut)
	for i := range p.files {
		err := p.flushOne(i)
		if err == nil {
			runs[i], err = p.files[i].Finish()
		}
		if err != nil {
			return runs, errors.Join(err, p.abort())
		}
	}
	return runs, nil
}

// abort removes the files that are not finished.
func (p *partitions) abort() error {
	if p == nil {
		return nil
	}
	return releaseAll(p.files[:], (*spill.Writer).Abort)
}

// runSource is an operator over a run.
type runSource struct {
	*spill.Reader
	fields []*tipb.FieldType
}

func newRunSource(fields []*tipb.FieldType, run *spill.Run) (*runSource, error) {
	r, err := run.Open()
	return &runSource{Reader: r, fields: fields}, err
}

func (s *runSource) Fields() []*tipb.FieldType { return s.fields }
func (s *runSource) Lasting() bool             { return true }

func (s *runSource) Next(ctx context.Context) (Batch, error) {
	if err := checkpoint(ctx); err != nil {
		return Batch{}, err
	}
	return s.Reader.Next()
}

// readRun gives the batches of a run to use.
func readRun(ctx context.Context, run *spill.Run, use func(Batch) error) error {
	in, err := newRunSource(nil, run)
	if err != nil {
		return err
	}
	return errors.Join(EachBatch(ctx, in, use), in.Close())
}
