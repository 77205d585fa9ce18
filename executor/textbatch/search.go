package textbatch

import (
	"bytes"
	"slices"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/simd"
)

// Search finds the strings of a batch that may contain a literal. The caller tests each candidate. It is not safe for
// concurrent use.
type Search struct {
	// scanners look for different parts of the literal. The first batch leaves only the most selective one.
	scanners []scanner
}

// scanner returns a position at or after from, such that no match lies entirely between the two.
type scanner func(text []byte, from int) int

const (
	// needleMax bounds the bytes of the literal that are searched for.
	needleMax = 32
	// searchBytes bounds a call of a kernel, because the runtime cannot preempt assembly.
	searchBytes = 64 << 10
	// sampleRows is the number of rows on which scanners are compared.
	sampleRows = 256
)

// NewSearch returns nil if there is no search that is faster than testing each string. In a collation, characters match one by one
// if their sort keys are equal. c is nil for bytes.
func NewSearch(c value.Collator, literal []byte) *Search {
	literal = literal[:min(len(literal), needleMax)]
	var scanners []scanner
	switch {
	case !simd.Accelerated() || c != nil && !value.HasPrefixKeys(c):
	case c != nil:
		scanners = classesOf(c).scanners(literal)
	case len(literal) >= 2:
		scanners = append(scanners, needle(bytes.Clone(literal)).next)
	}
	if scanners == nil {
		return nil
	}
	return &Search{scanners}
}

// Filter removes from ascending rows some whose strings lack the literal. Row i is data[offsets[i]:offsets[i+1]].
func (s *Search) Filter(rows, offsets []int32, data []byte) []int32 {
	if all, fewest := s.scanners, sampleRows+1; len(all) > 1 {
		for i, next := range all {
			if n := len(next.filter(slices.Clone(rows[:min(len(rows), sampleRows)]), offsets, data)); n < fewest {
				s.scanners, fewest = all[i:i+1], n
			}
		}
	}
	return s.scanners[0].filter(rows, offsets, data)
}

func (next scanner) filter(rows, offsets []int32, data []byte) []int32 {
	if len(rows) > 0 {
		data = data[:offsets[rows[len(rows)-1]+1]]
	}
	kept, match := rows[:0], -1
	for _, i := range rows {
		if from := int(offsets[i]); match < from {
			match = next(data, from)
		}
		if match < int(offsets[i+1]) {
			kept = append(kept, i)
		}
	}
	return kept
}

// needle is a literal of at least two bytes.
type needle []byte

// next is a scanner. It returns the first position of the needle, or else len(text).
func (s needle) next(text []byte, from int) int {
	for {
		n := min(len(text)-len(s)-from, searchBytes) / chunkBytes
		if n <= 0 {
			break
		}
		if from += skipMismatches(&text[from], n, &s[0], len(s)); bytes.HasPrefix(text[from:], s) {
			return from
		}
		from++
	}
	if at := bytes.Index(text[from:], s); at >= 0 {
		return from + at
	}
	return len(text)
}
