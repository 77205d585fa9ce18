package agg

import (
	"sync"
)

// parallelMinKeys is the number of keys from which a parallel hash table build pays off.
const parallelMinKeys = 1 << 17

// parallelRanges splits [0, n) into one range for each worker, calls work for all ranges concurrently, and waits for them. If any
// fail, it returns the error, or re-raises the panic, of the first such range.
func parallelRanges(workers, n int, work func(from, to uint64) error) error {
	if workers == 1 {
		return work(0, uint64(n))
	}
	errs, panics := make([]error, workers), make([]any, workers)
	var done sync.WaitGroup
	for i := range workers {
		done.Go(func() {
			defer func() { panics[i] = recover() }()
			errs[i] = work(uint64(n*i/workers), uint64(n*(i+1)/workers))
		})
	}
	done.Wait()
	for i, p := range panics {
		if p != nil {
			panic(p)
		}
		if errs[i] != nil {
			return errs[i]
		}
	}
	return nil
}

// forEachChunk calls use for successive chunks of words, with the index of the chunk's first element. It calls stop after each
// chunk, and ends if that returns an error.
func forEachChunk(words []uint64, stop func() error, use func(first int, piece []uint64)) error {
	for from := 0; from < len(words); from += indexPiece {
		use(from, words[from:min(from+indexPiece, len(words))])
		if err := stop(); err != nil {
			return err
		}
	}
	return nil
}

// numberKeys converts row numbers to key numbers in place. On input, each element is the row in which its key first appears. Keys
// are numbered in order of first appearance.
func numberKeys(rows []uint32) {
	next := uint32(0)
	for i, first := range rows {
		if int(first) < i {
			rows[i] = rows[first]
			continue
		}
		rows[i] = next
		next++
	}
}
