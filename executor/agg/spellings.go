package agg

import (
	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
)

// spellingCache memoizes a function of the strings of a collated column by their bytes, so that the collation is applied once for
// each spelling (part of optimization.Memoization). It starts after keyColumn.cacheAfter rows, and ends permanently when the
// spellings exceed the CPU's cache. The zero value is empty.
type spellingCache[T any] struct {
	rows      int
	spellings *stringInterner
	results   []T // by spelling
	ended     bool
}

const (
	spellingsMax     = 8 << 10
	spellingBytesMax = 256 << 10
)

func (s *spellingCache[T]) size() int64 { return s.spellings.size() + int64(8*cap(s.results)) }

// apply returns the result for each string of a, in the memory of out. compute does the same without the cache. It receives the
// listed rows of a, or all if rows is nil.
func (s *spellingCache[T]) apply(c *keyColumn, a arrow.Array, out []T, compute func(a arrow.Array, rows []int32, out []T) []T) []T {
	s.rows += a.Len()
	if _, plain := a.(*array.Binary); !plain || s.ended || c.cacheAfter == 0 || s.rows <= c.cacheAfter || a.Len() > c.cacheMax {
		return compute(a, nil, out)
	}
	if s.spellings == nil {
		s.spellings = newStringInterner(keyColumn{ft: c.ft, kind: column.Bytes})
	}
	numbers := s.spellings.intern(a)
	if s.spellings.count > c.cacheMax || len(s.spellings.strings.Data) > spellingBytesMax {
		*s = spellingCache[T]{ended: true}
		return compute(a, nil, out)
	}
	if fresh := s.spellings.fresh; len(fresh) > 0 {
		out = compute(column.Gather(a, fresh), fresh, out)
		s.results = append(s.results, out...)
	}
	out = resize(out, len(numbers))
	for i, n := range numbers {
		out[i] = s.results[n]
	}
	return out
}
