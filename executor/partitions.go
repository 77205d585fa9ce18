package executor

import (
	"context"
	"errors"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/spill"
)

const (
	splitBits = 4
	fanOut    = 1 << splitBits
	// maxSplits bounds how often rows are split. Then they have the same key, or so nearly that more files do not help.
	maxSplits = 4
)

// partitions splits rows by a hash of their keys into fanOut files. Rows are staged until there is a frame of them.
type partitions struct {
	hasher *agg.Hasher
	shift  int // where the bits of the hash are that choose the file
	hashes []uint64
	files  [fanOut]*spill.Writer
	scatter
}

// newPartitions splits rows of the given types that have been split depth times before.
func newPartitions(a *account, types, keys []*tipb.FieldType, depth int) (*partitions, error) {
	hasher, err := agg.NewHasher(keys)
	if err != nil {
		return nil, err
	}
	p := &partitions{hasher: hasher, shift: 64 - splitBits*(depth+1)}
	p.scatter = newScatter(types, fanOut, int(a.memory.Share(8*fanOut, frameBytes/4)), func(i int, b Batch) error {
		return p.files[i].Write(b)
	})
	for i := range p.files {
		p.files[i] = a.dir.NewWriter(types)
	}
	return p, nil
}

// bytes is the memory of what is staged.
func (p *partitions) bytes() int64 {
	if p == nil {
		return 0
	}
	n := int64(0)
	for _, stage := range p.stages {
		n += stage.bytes()
	}
	return n
}

// add takes the selected rows of b, whose keys are dense columns.
func (p *partitions) add(b Batch, keys []arrow.Array) error {
	p.hashes = p.hasher.Hash(keys, b.Len(), p.hashes)
	for i, h := range p.hashes {
		at := h >> p.shift % fanOut
		p.rows[at] = append(p.rows[at], int32(b.Row(i)))
	}
	return p.scatter.add(b)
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
