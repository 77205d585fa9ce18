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
	// parallelSortMin is the minimum number of rows for a parallel sort.
	parallelSortMin = 64 << 10
	// sortersMax bounds the number of workers. samplesPerSorter is the number of rows sampled per worker to choose the splitters.
	sortersMax       = 64
	samplesPerSorter = 64
)

// parallelSort is sortRows as a parallel sample sort (optimization.ParallelSort).
//
//	sample -> splitters -> range partitions -> one worker sorts each partition in place
//
// Precondition: there are at least parallelSortMin rows and several workers. Partitioning is stable, so the result does not depend
// on the number of workers. Input that is already ordered by its first sort key is sorted serially.
func parallelSort(ctx context.Context, x *expr.Context, rows []int32, specs []sortSpec, cols []arrow.Array, workers int) error {
	if len(specs) == 0 {
		return nil
	}
	first := newSorter(ctx, x, specs, cols)
	if keys := first.wordsOf(0); slices.IsSortedFunc(rows, func(i, j int32) int { return cmp.Compare(keys[i], keys[j]) }) {
		first.sort(rows, 0)
		return first.stop.err
	}
	splitters := first.splitters(rows, min(workers, sortersMax))
	parts, err := first.partition(rows, splitters)
	if err != nil {
		return err
	}
	return forEachChunk(len(parts), 1, func(part, _ int) error {
		s := first.fork()
		s.sort(parts[part], 0)
		return s.stop.err
	})
}

// fork returns a sorter of the same columns for another goroutine. It shares the keys of the first column, which are read-only.
func (s *sorter) fork() *sorter {
	other := newSorter(s.stop.ctx, s.x, s.specs, s.cols)
	other.words[0], other.exact[0], other.packed = s.words[0], s.exact[0], s.packed
	return other
}

// splitters returns parts-1 rows that split rows into ranges of about equal size.
func (s *sorter) splitters(rows []int32, parts int) []int32 {
	sample := make([]int32, 0, parts*samplesPerSorter)
	for k := range cap(sample) {
		sample = append(sample, rows[k*len(rows)/cap(sample)])
	}
	s.sort(sample, 0)
	splitters := make([]int32, parts-1)
	for k := range splitters {
		splitters[k] = sample[(k+1)*samplesPerSorter]
	}
	return splitters
}

// partition stably reorders rows into the ranges that the splitters delimit, and returns these as subslices of rows.
func (s *sorter) partition(rows, splitters []int32) ([][]int32, error) {
	size := (len(rows) + len(splitters)) / (len(splitters) + 1)
	part := make([]uint8, len(rows))
	counts := make([][]int, (len(rows)+size-1)/size) // rows per chunk and partition
	err := forEachChunk(len(rows), size, func(from, to int) error {
		own, n := s.fork(), make([]int, len(splitters)+1)
		for i, r := range rows[from:to] {
			at := own.partOf(r, splitters)
			part[from+i] = uint8(at)
			n[at]++
		}
		counts[from/size] = n
		return own.stop.err
	})
	if err != nil {
		return nil, err
	}
	parts, begin := make([][]int32, len(splitters)+1), 0
	for p := range parts {
		end := begin
		for _, n := range counts {
			end, n[p] = end+n[p], end // n[p] becomes the position of the chunk's next row in partition p
		}
		parts[p], begin = rows[begin:end], end
	}
	all := slices.Clone(rows)
	return parts, forEachChunk(len(rows), size, func(from, to int) error {
		next := counts[from/size]
		for i, r := range all[from:to] {
			p := part[from+i]
			rows[next[p]] = r
			next[p]++
		}
		return nil
	})
}

// partOf returns the partition of row: the number of splitters that it does not precede.
func (s *sorter) partOf(row int32, splitters []int32) int {
	keys, from, to := s.words[0], 0, len(splitters)
	for key := keys[row]; from < to; {
		mid := (from + to) / 2
		if bound := keys[splitters[mid]]; key < bound || key == bound && s.less(row, splitters[mid]) {
			to = mid
		} else {
			from = mid + 1
		}
	}
	return from
}

// forEachChunk calls f concurrently on consecutive chunks of [0, n) of the given size, and waits for all calls.
func forEachChunk(n, size int, f func(from, to int) error) error {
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

// less reports whether row i sorts before row j.
func (s *sorter) less(i, j int32) bool {
	for level := 0; level < len(s.specs); level = s.after(level) {
		if keys := s.wordsOf(level); keys[i] != keys[j] {
			return keys[i] < keys[j]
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
