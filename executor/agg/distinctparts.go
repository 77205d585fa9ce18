package agg

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// distinctParts are the pairs of a Distinct that has very many, cut into parts by their hash. Rows are staged until there are enough for several
// goroutines to look all of them up, each in parts of its own; what they find new is then added to the function by the caller's.
type distinctParts struct {
	hasher *Hasher
	parts  [distinctPartCount]distinctPart
	staged int   // rows
	size   int64 // of these

	hashes []uint64
	rows   [distinctPartCount][]int32
}

type distinctPart struct {
	seen  *Grouper
	stage []*column.Builder
	ids   []uint32
	// What the last rows had that is new: their groups, and their arguments.
	groups []uint32
	args   []arrow.Array
}

const (
	distinctPartBits  = 3
	distinctPartCount = 1 << distinctPartBits
	// spreadPairs is how many pairs are worth several goroutines.
	spreadPairs = 64 << 10
	// Rows are staged until there are stageRows, or they take stageBytes.
	stageRows  = 64 << 10
	stageBytes = 4 << 20
)

// spread goes over to parts when there are many pairs.
func (d *Distinct) spread() (err error) {
	if d.Workers <= 1 || !d.divides || d.seen.Len() < expr.Threshold(d.x, spreadPairs, 16) {
		return nil
	}
	optimization.ParallelAggregation.Applied()
	p := &distinctParts{}
	if p.hasher, err = NewHasher(d.types); err != nil {
		return err
	}
	for i := range p.parts {
		part := &p.parts[i]
		if part.seen, err = NewGrouperFor(d.types, d.x); err != nil {
			return err
		}
		for _, ft := range d.types {
			part.stage = append(part.stage, column.NewBuilder(ft, 0))
		}
	}
	err = eachKeys(d.seen, func(pairs []arrow.Array, rows int) error {
		p.stage(pairs, rows)
		return nil
	})
	if err != nil {
		return err
	}
	d.parts, d.seen = p, nil
	return p.find(d.Workers) // the function has them already
}

// stage takes rows whose pairs are looked up later.
func (d *Distinct) stage(pairs []arrow.Array, rows int) error {
	d.parts.stage(pairs, rows)
	if d.parts.staged < expr.Threshold(d.x, stageRows, 32) && d.parts.size < stageBytes {
		return nil
	}
	return d.settle()
}

// settle looks up the rows that are staged, and gives the function those of new pairs.
func (d *Distinct) settle() error {
	if d.parts == nil || d.parts.staged == 0 {
		return nil
	}
	if err := d.parts.find(d.Workers); err != nil {
		return err
	}
	for i := range d.parts.parts {
		part := &d.parts.parts[i]
		if len(part.groups) == 0 {
			continue
		}
		if err := d.Accumulator.Update(part.groups, part.args); err != nil {
			return err
		}
	}
	return nil
}

func (p *distinctParts) stage(pairs []arrow.Array, rows int) {
	p.hashes = p.hasher.Hash(pairs, rows, p.hashes)
	for i := range p.rows {
		p.rows[i] = p.rows[i][:0]
	}
	for i, h := range p.hashes {
		at := h >> (64 - distinctPartBits)
		p.rows[at] = append(p.rows[at], int32(i))
	}
	for i, list := range p.rows {
		if len(list) == 0 { // AppendRows takes nil for all rows
			continue
		}
		for c, b := range p.parts[i].stage {
			b.AppendRows(pairs[c], list)
		}
	}
	p.staged += rows
	for _, a := range pairs {
		p.size += column.SizeOf(a)
	}
}

// bytes is the memory of rows that are staged.
func (p *distinctParts) bytes() (n int64) {
	if p == nil {
		return 0
	}
	for i := range p.parts {
		for _, b := range p.parts[i].stage {
			n += b.Bytes()
		}
	}
	return n
}

// find looks up all rows that are staged.
func (p *distinctParts) find(workers int) error {
	p.staged, p.size = 0, 0
	return inParts(min(workers, len(p.parts)), len(p.parts), func(from, to uint64) error {
		for i := from; i < to; i++ {
			p.parts[i].find()
		}
		return nil
	})
}

func (p *distinctPart) find() {
	pairs, known := make([]arrow.Array, len(p.stage)), uint32(p.seen.Len())
	for c, b := range p.stage {
		pairs[c] = b.Array()
	}
	p.ids = p.seen.Group(pairs, p.stage[0].Len(), p.ids)
	groups, fresh := pairs[0].(*array.Uint64).Uint64Values(), make([]int32, 0, p.seen.Len()-int(known))
	p.groups, p.args = p.groups[:0], p.args[:0]
	for i, id := range p.ids {
		if id == known { // numbers are given in the order of rows
			known++
			fresh = append(fresh, int32(i))
			p.groups = append(p.groups, uint32(groups[i]))
		}
	}
	for _, a := range pairs[1:] {
		p.args = append(p.args, column.Gather(a, fresh))
	}
	for _, b := range p.stage {
		b.Reset()
	}
}
