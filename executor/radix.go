package executor

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/agg"
	"github.com/scree-db/scree/executor/expr"
)

// Radix partitioning divides rows by a hash of their keys. A worker reorders each batch by bucket, and shares nothing meanwhile. A
// partition is a range of buckets, so the number of partitions can be chosen after the number of rows is known.
const (
	radixBuckets = 128
	// radixShift selects bits of the hash that spill files do not use, so a partition can be split further.
	radixShift = 32
	// radixChunkBytes is the memory of a chunk beside its values.
	radixChunkBytes = 1 << 10
)

// radixChunk holds the rows of one batch, in the order of their buckets and otherwise in their own. It is immutable.
type radixChunk struct {
	Batch
	morsel int // the origin of the rows
	starts [radixBuckets + 1]int32
}

func (c *radixChunk) bytes() int64 { return column.Size(c.Batch) + radixChunkBytes }

// radixScatter makes chunks. It belongs to one worker.
type radixScatter struct {
	keys   []int // the columns that are hashed
	hasher *agg.Hasher
	hashes []uint64
	order  []int32
}

func newRadixScatter(types []*tipb.FieldType, keys []int, x *expr.Context) (s *radixScatter, err error) {
	s = &radixScatter{keys: keys}
	s.hasher, err = agg.NewLocalHasher(elementsAt(types, keys), x)
	return s, err
}

// chunk copies dense rows.
func (s *radixScatter) chunk(cols []arrow.Array, rows, morsel int) *radixChunk {
	c := &radixChunk{morsel: morsel}
	s.hashes = s.hasher.Hash(elementsAt(cols, s.keys), rows, s.hashes)
	var next [radixBuckets]int32
	for _, h := range s.hashes {
		next[h>>radixShift%radixBuckets]++
	}
	for i, n := range next {
		next[i], c.starts[i+1] = c.starts[i], c.starts[i]+n
	}
	order := column.Grow(s.order[:0], rows)[:rows]
	for i, h := range s.hashes {
		at := &next[h>>radixShift%radixBuckets]
		order[*at] = int32(i)
		*at++
	}
	s.order, c.Batch = order, Batch{Cols: gatherAll(make([]arrow.Array, 0, len(cols)), cols, order), Rows: rows}
	return c
}

// radixRange is the buckets [from, to) of a partition.
type radixRange struct{ from, to int }

// radixReader collects the rows of a partition into batches. It belongs to one worker.
type radixReader struct{ cols []*column.Builder }

// each calls use with the rows of a partition, in the order of the chunks. A batch is valid until use returns.
func (r *radixReader) each(chunks []*radixChunk, part radixRange, use func(Batch) error) error {
	rows, data := 0, 0
	flush := func() error {
		b := Batch{Cols: arrays(r.cols), Rows: rows}
		rows, data = 0, 0
		return use(b)
	}
	for _, c := range chunks {
		run := []column.Run{{Start: c.starts[part.from], End: c.starts[part.to]}}
		n := int(run[0].End - run[0].Start)
		if n == 0 {
			continue
		}
		if rows > 0 && (rows+n > column.BatchSize || data > stageBytes) {
			if err := flush(); err != nil {
				return err
			}
		}
		if rows == 0 {
			resetAll(r.cols)
		}
		for i, b := range r.cols {
			b.AppendRuns(c.Cols[i], run)
			if data = max(data, len(b.Data)); data > column.MaxData {
				return errColumnTooLarge()
			}
		}
		rows += n
	}
	if rows == 0 {
		return nil
	}
	return flush()
}

// elementsAt returns the elements at the given indexes.
func elementsAt[T any, I int | uint32](list []T, indexes []I) []T {
	out := make([]T, len(indexes))
	for i, at := range indexes {
		out[i] = list[at]
	}
	return out
}
