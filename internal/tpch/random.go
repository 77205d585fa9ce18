package tpch

import "github.com/pingcap/go-tpc/tpch/dbgen/dist"

// nationList has the nations; the weights are the steps from one nation's region to the next one's.
var nationList = dist.Maps["nations"]

// stream is one of the generator's sequences of random numbers, Lehmer's with the multiplier 16807. Each column has its own,
// and each row takes as many numbers of it as the longest row needs, so that rows can be made one without the other.
type stream struct {
	value uint64
	row   uint64 // value at the beginning of the row
	skip  uint64 // leads from a row's beginning to the next one's
}

const (
	multiplier = 16807
	modulus    = 1<<31 - 1
)

func newStream(seed uint64, perRow int) stream {
	s := stream{value: seed, row: seed, skip: 1}
	for range perRow {
		s.skip = s.skip * multiplier % modulus
	}
	return s
}

func (s *stream) next() uint64 {
	s.value = s.value * multiplier % modulus
	return s.value
}

// between is a number from low to high, both included.
func (s *stream) between(low, high int64) int64 {
	return low + int64(float64(s.next())/modulus*float64(high-low+1))
}

func (s *stream) nextRow() {
	s.row = s.row * s.skip % modulus
	s.value = s.row
}

// words are texts that are drawn by weight.
type words []string // one entry for each unit of weight

// wordsOf is one of the benchmark's lists.
func wordsOf(name string) words {
	var w words
	for _, item := range dist.Maps[name] {
		for range item.Weight {
			w = append(w, item.Text)
		}
	}
	return w
}

func (w words) pick(s *stream) string { return w[s.between(1, int64(len(w)))-1] }
