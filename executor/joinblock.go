package executor

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/spill"
)

// blockJoin is a block nested-loop join of two files. It builds a hash join from as many build rows as fit in memory, probes it
// with the whole probe file, and repeats that for the next block.
//
// Each pair and each build row is in one block. A probe row that depends on its matches is returned by the last block, to which
// carriedStates brings what it has met before.
type blockJoin struct {
	of       *hashJoin
	env      *Env
	build    *buildBlock
	probe    *spill.Run
	part     *hashJoin // of the current block; nil between blocks
	carried  *carriedStates
	accepted bool
	account
}

// newBlockJoin takes over build, a file of so many rows.
func newBlockJoin(of *hashJoin, build *runSource, rows int64, probe *spill.Run, env *Env) *blockJoin {
	block := &buildBlock{runSource: build, unread: rows, batchRows: expr.Threshold(env.Expr, column.BatchSize, int(rows/20+1))}
	return &blockJoin{of: of, env: env, build: block, probe: probe, account: newAccount(env)}
}

func (j *blockJoin) Fields() []*tipb.FieldType { return j.of.fields }
func (j *blockJoin) AcceptMorsels()            { j.accepted = true }

func (j *blockJoin) Close() error {
	j.account.close()
	return errors.Join(j.closePart(), j.build.runSource.Close())
}

func (j *blockJoin) closePart() (err error) {
	if j.part != nil {
		j.peak = max(j.peak, j.part.peak)
		err, j.part = j.part.Close(), nil
	}
	return err
}

func (j *blockJoin) Next(ctx context.Context) (b Batch, err error) {
	for {
		if j.part == nil {
			err = j.openPart()
		}
		if err == nil {
			b, err = j.part.Next(ctx)
		}
		if !errors.Is(err, io.EOF) || j.build.unread == 0 {
			return b, err
		}
		if err = j.closePart(); err != nil {
			return Batch{}, err
		}
	}
}

func (j *blockJoin) openPart() error {
	probe, err := newRunSource(j.of.probe.in.Fields(), j.probe)
	if err != nil {
		return err
	}
	part, err := j.of.over(j.build, probe, j.env)
	if err != nil {
		return errors.Join(err, probe.Close())
	}
	j.part, j.build.full = part, false
	part.split, part.build.split, part.build.block, part.parallel.accepted = nil, nil, j.build, j.accepted
	if !part.probeNoted() {
		return nil
	}
	if j.carried == nil {
		if j.probe.Rows() > math.MaxInt32 {
			return &UnsupportedError{What: "spilled join of more than 2^31 rows that have no distinguishing key"}
		}
		if err := j.set(j.probe.Rows() / 4); err != nil {
			return err
		}
		j.carried = &carriedStates{newSharedStates(int(j.probe.Rows())), j.build}
	}
	part.carried, part.probe.input = j.carried, &rowNumbering{runSource: probe}
	return nil
}

// buildBlock returns the rows of a file, and io.EOF while full is set.
type buildBlock struct {
	*runSource
	slicer    batchSlicer
	batchRows int
	unread    int64
	full      bool
}

// Close leaves the file open for the next block.
func (s *buildBlock) Close() error { return nil }

func (s *buildBlock) Next(ctx context.Context) (Batch, error) {
	if s.full {
		return Batch{}, io.EOF
	}
	b, err := s.slicer.read(ctx, s.runSource, s.batchRows)
	s.unread -= int64(b.Len())
	return b, err
}

// rowNumberType is the type of the column that rowNumbering appends.
var rowNumberType = &tipb.FieldType{Tp: column.TypeLongLong}

// rowNumbering appends a column with the number of each row of a file.
type rowNumbering struct {
	*runSource
	next int64
}

func (s *rowNumbering) Fields() []*tipb.FieldType {
	return append(slices.Clip(s.fields), rowNumberType)
}

func (s *rowNumbering) Next(ctx context.Context) (Batch, error) {
	b, err := s.runSource.Next(ctx)
	numbers := column.NewBuilder(rowNumberType, b.Rows)
	for end := s.next + int64(b.Rows); s.next < end; s.next++ {
		numbers.AppendInt64(s.next)
	}
	b.Cols = append(slices.Clip(b.Cols), numbers.Detach())
	return b, err
}

// carriedStates has the rowState of each row of a probe file. Its methods do nothing if it is nil.
type carriedStates struct {
	states sharedStates
	build  *buildBlock
}

// load sets the states of the current probe batch of j. One match decides a row, unless the join returns pairs.
func (c *carriedStates) load(j *hashJoin) {
	for i, p := 0, j.probe; c != nil && i < len(p.groups); i++ {
		row := p.batch.Row(i)
		if j.probedState[row] = c.states.of(int32(p.numbers[row])); j.probedState[row]&rowMatched != 0 && !j.kind.pairs {
			p.groups[i] = groupRefused
		}
	}
}

// store saves the states of the current probe batch of j, and reports whether another block follows.
func (c *carriedStates) store(j *hashJoin) (more bool) {
	if c == nil || c.build.unread == 0 {
		return false
	}
	for i := range j.probe.batch.Len() {
		row := j.probe.batch.Row(i)
		c.states.mark([]int32{int32(j.probe.numbers[row])}, j.probedState[row])
	}
	return true
}
