package executor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/executor/expr"
)

const (
	// spreadSortMin is how many rows are worth goroutines.
	spreadSortMin = 64 << 10
	// sortersMax is how many of them sort, and sampledRows how many rows are looked at for each to find equal shares.
	sortersMax  = 64
	sampledRows = 64
)

// spreadSort is sortRows in several goroutines: rows are divided at some of them, which a sample gives, and each part is sorted by itself. Rows keep
// their order when they are divided, so that the result does not depend on the number of parts.
func spreadSort(ctx context.Context, x *expr.Context, rows []int32, specs []sortSpec, cols []arrow.Array, workers int) error {
	if len(specs) == 0 {
		return nil
	}
	first := newSorter(ctx, x, specs, cols)
	if words := first.wordsOf(0); slices.IsSortedFunc(rows, func(i, j int32) int { return cmp.Compare(words[i], words[j]) }) {
		first.sort(rows, 0)
		return first.stop.err
	}
	bounds := first.bounds(rows, min(workers, sortersMax))
	parts, err := first.divide(rows, bounds)
	if err != nil {
		return err
	}
	return eachPiece(len(parts), 1, func(part, _ int) error {
		s := first.fork()
		s.sort(parts[part], 0)
		return s.stop.err
	})
}

// fork is a sorter of the same rows for another goroutine.
func (s *sorter) fork() *sorter {
	other := newSorter(s.stop.ctx, s.x, s.specs, s.cols)
	other.words[0], other.exact[0], other.packed = s.words[0], s.exact[0], s.packed
	return other
}

// bounds are rows that divide all into so many parts of about equal size.
func (s *sorter) bounds(rows []int32, parts int) []int32 {
	sample := make([]int32, 0, parts*sampledRows)
	for k := range cap(sample) {
		sample = append(sample, rows[k*len(rows)/cap(sample)])
	}
	s.sort(sample, 0)
	bounds := make([]int32, parts-1)
	for k := range bounds {
		bounds[k] = sample[(k+1)*sampledRows]
	}
	return bounds
}

// divide sorts rows into parts, whose memory is that of rows: those before the first bound, and so on.
func (s *sorter) divide(rows, bounds []int32) ([][]int32, error) {
	size := (len(rows) + len(bounds)) / (len(bounds) + 1)
	part := make([]uint8, len(rows))
	counts := make([][]int, (len(rows)+size-1)/size) // of each piece, by part
	err := eachPiece(len(rows), size, func(from, to int) error {
		own, n := s.fork(), make([]int, len(bounds)+1)
		for i, r := range rows[from:to] {
			at := own.partOf(r, bounds)
			part[from+i] = uint8(at)
			n[at]++
		}
		counts[from/size] = n
		return own.stop.err
	})
	if err != nil {
		return nil, err
	}
	parts, begin := make([][]int32, len(bounds)+1), 0
	for p := range parts {
		end := begin
		for _, n := range counts {
			end, n[p] = end+n[p], end // from now on, where the piece's next row goes
		}
		parts[p], begin = rows[begin:end], end
	}
	all := slices.Clone(rows)
	return parts, eachPiece(len(rows), size, func(from, to int) error {
		next := counts[from/size]
		for i, r := range all[from:to] {
			p := part[from+i]
			rows[next[p]] = r
			next[p]++
		}
		return nil
	})
}

// partOf is how many of the bounds a row does not come before.
func (s *sorter) partOf(row int32, bounds []int32) int {
	words, from, to := s.words[0], 0, len(bounds)
	for word := words[row]; from < to; {
		mid := (from + to) / 2
		if bound := words[bounds[mid]]; word < bound || word == bound && s.before(row, bounds[mid]) {
			to = mid
		} else {
			from = mid + 1
		}
	}
	return from
}

// eachPiece runs f over pieces of n rows at the same time.
func eachPiece(n, size int, f func(from, to int) error) error {
	var done sync.WaitGroup
	errs := make([]error, (n+size-1)/size)
	for i := range errs {
		done.Go(func() {
			errs[i] = Guarded(func() error { return f(i*size, min((i+1)*size, n)) })
		})
	}
	done.Wait()
	return errors.Join(errs...)
}

// before tells whether row i belongs before row j.
func (s *sorter) before(i, j int32) bool {
	for level := 0; level < len(s.specs); level = s.after(level) {
		if words := s.wordsOf(level); words[i] != words[j] {
			return words[i] < words[j]
		}
		if s.exact[level] {
			continue
		}
		if c := s.comparerOf(level)(int(i), int(j)); c != 0 {
			return c < 0
		}
	}
	return false
}
