package agg

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
)

// approxDistinct is APPROX_COUNT_DISTINCT: the number of distinct rows of arguments without a NULL, exact up to SketchMax
// and within some 1.3 % beyond. Each group has a Sketch.
type approxDistinct struct {
	hasher *Hasher // nil when merging
	out    *tipb.FieldType
	groups []Sketch
	hashes []uint64
	bytes  int64
}

// sketchType is the type of a sketch as a column: the level, one byte, and the hashes in ascending order, 8 bytes each,
// little-endian.
func sketchType() *tipb.FieldType {
	return &tipb.FieldType{Tp: column.TypeBlob, Flen: 1 + 8*SketchMax, Flag: column.FlagBinary, Collate: -63}
}

func newApproxDistinct(f *tipb.Expr, args []*tipb.FieldType) (Accumulator, error) {
	a := &approxDistinct{out: f.FieldType}
	if !isPartial(f) && column.KindOf(f.FieldType) != column.Int64 { // otherwise the sketch is the result
		return nil, unsupported(f, "with a result that is not BIGINT")
	}
	if Merges(f) {
		return a, nil
	}
	var err error
	a.hasher, err = NewHasher(args)
	return a, err
}

func (a *approxDistinct) Resize(groups int) { a.groups = grow(a.groups, groups) }

func (a *approxDistinct) Bytes() int64 { return a.bytes + int64(40*cap(a.groups)) }

func (a *approxDistinct) Update(groups []uint32, args []arrow.Array) error {
	a.hashes = a.hasher.Hash(args, len(groups), a.hashes)
	for i, g := range groups {
		if !anyNull(args, i) {
			a.bytes += a.groups[g].Add(a.hashes[i])
		}
	}
	return nil
}

func anyNull(args []arrow.Array, i int) bool {
	return slices.ContainsFunc(args, func(a arrow.Array) bool { return a.IsNull(i) })
}

func (a *approxDistinct) Merge(groups []uint32, state []arrow.Array) error {
	return eachState(groups, state[0], "sketches", func(g uint32, b []byte) error {
		if len(b)%8 != 1 || len(b) > 1+8*SketchMax || b[0] >= 64 {
			return fmt.Errorf("agg: a sketch of %d bytes", len(b))
		}
		s := &a.groups[g]
		a.bytes += s.raise(b[0])
		for b = b[1:]; len(b) > 0; b = b[8:] {
			a.bytes += s.Add(binary.LittleEndian.Uint64(b))
		}
		return nil
	})
}

func (a *approxDistinct) Partial(from, to int) ([]arrow.Array, error) {
	return stateColumn(sketchType(), from, to, func(dst []byte, g int) []byte {
		dst = append(dst, a.groups[g].level)
		for _, h := range a.groups[g].Hashes() {
			dst = binary.LittleEndian.AppendUint64(dst, h)
		}
		return dst
	})
}

func (a *approxDistinct) Final(from, to int) (arrow.Array, error) {
	b := column.NewBuilder(a.out, to-from)
	for _, s := range a.groups[from:to] {
		b.AppendInt64(s.Estimate())
	}
	return b.Detach(), nil
}
