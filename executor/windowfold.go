package executor

import (
	"cmp"
	"context"

	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/optimization"
)

// foldedRows is a two-stack queue of states, so each row is folded twice at most, however wide the frames are.
//
//	rows    base . . | . . . | . . . from . . . . . . to
//	        suffixes, one for each block       acc
//
// acc grows with the frames. When their start passes from, the rows that remain become the blocks.
type foldedRows struct {
	base, from, to int64
	acc            agg.Accumulator // of the rows [from, to), as one group; nil: there is no fold yet
	suffixes       agg.Accumulator // group k has the rows from block k up to from; a block has foldMin rows
}

// mergeFold brings the fold up to date and merges it into all frames.
func (a *frameAgg) mergeFold(ctx context.Context, out agg.Accumulator, p *framePart) (err error) {
	a.usage.Record(optimization.IncrementalWindow)
	f := &a.fold
	if f.acc == nil || p.from < f.base || p.from > f.from || p.to < f.to {
		if err := a.restartFold(ctx, p.from, p.to); err != nil {
			return err
		}
	}
	if err := a.foldRows(ctx, a.ahead, f.acc, f.to, p.to, p.to-f.to); err != nil {
		return err
	}
	f.to = p.to
	groups := numbered(p.last+1, 0)[p.first:]
	if err := mergeGroup(out, groups, f.acc, 0); err != nil || p.from == f.from {
		return err
	}
	block := (p.from-f.base)/a.foldMin + 1 // the first whole one
	head, err := a.newLeaves()
	if err == nil {
		head.Resize(1)
		err = a.foldRows(ctx, a.rows, head, p.from, min(f.base+block*a.foldMin, f.from), a.foldMin)
	}
	if err != nil {
		return err
	}
	return cmp.Or(mergeGroup(out, groups, head, 0), mergeGroup(out, groups, f.suffixes, int(block)))
}

// restartFold begins an empty acc. Unless frames have a fixed start, the rows [from, to) become the blocks.
func (a *frameAgg) restartFold(ctx context.Context, from, to int64) (err error) {
	f := &a.fold
	if f.acc, err = a.newLeaves(); err != nil {
		return err
	}
	f.acc.Resize(1)
	if f.base, f.from, f.to = from, from, from; a.frame.fixedStart() {
		return nil
	}
	leaves, err := a.newLeaves()
	if err != nil {
		return err
	}
	if f.suffixes, err = a.newMerged(); err != nil {
		return err
	}
	n := int((to-from)/a.foldMin) + 1
	leaves.Resize(n)
	f.suffixes.Resize(n + 1)
	f.from, f.to, err = to, to, a.foldRows(ctx, a.blocks, leaves, from, to, a.foldMin)
	for k := n - 1; k > 0 && err == nil; k-- {
		err = cmp.Or(mergeGroup(f.suffixes, []uint32{uint32(k)}, leaves, k), mergeGroup(f.suffixes, []uint32{uint32(k)}, f.suffixes, k+1))
	}
	return err
}

// foldRows adds the rows [from, to) to the groups of acc, each of which gets size rows.
func (a *frameAgg) foldRows(ctx context.Context, rows *cursor, acc agg.Accumulator, from, to, size int64) error {
	row := from
	return rows.each(ctx, from, to, func(b Batch, i, j int) error {
		args, err := a.arguments(b, i, j)
		if err != nil {
			return err
		}
		groups := make([]uint32, j-i)
		for k := 0; size < to-from && k < len(groups); k++ {
			groups[k] = uint32((row - from + int64(k)) / size)
		}
		if row += int64(j - i); rows != a.rows { // which reads these rows again as leaves
			rows.forget(row)
		}
		return acc.Update(groups, args)
	})
}

// mergeGroup merges a group of from into each of the groups of to.
func mergeGroup(to agg.Accumulator, groups []uint32, from agg.Accumulator, group int) error {
	state, err := from.Partial(group, group+1)
	if err != nil {
		return err
	}
	return to.Merge(groups, gatherAll(nil, state, make([]int32, len(groups))))
}
