package textbatch

import (
	"bytes"

	"github.com/scree-db/scree/internal/simd"
)

// Search finds the strings of a batch that may contain a literal. It is immutable.
//
// In a collation, characters match one by one if their keys are equal. The key of a translated string then contains that of the
// literal. The converse does not hold, as for ß and ss, so the caller tests each candidate.
type Search struct {
	table  *Table // nil if characters match by their bytes
	needle []byte
}

// needleMax bounds the work at each position.
const needleMax = 32

// NewSearch returns nil if there is no search that is faster than testing each string. t is nil for bytes.
func NewSearch(t *Table, literal []byte) *Search {
	if !simd.Accelerated() || t != nil && t.lookups == nil {
		return nil
	}
	if literal = literal[:min(len(literal), needleMax)]; t != nil {
		literal = t.longestKey(literal)
	}
	if len(literal) < 2 {
		return nil
	}
	return &Search{t, bytes.Clone(literal)}
}

// longestKey returns the longest key of adjacent characters of s that the kernel translates. It omits those that
// equal an invalid byte, because two invalid strings may form another character in a window.
func (t *Table) longestKey(s []byte) (longest []byte) {
	var run []byte
	invalid := t.coll.AppendKey(nil, []byte{0xff})
	for _, r := range string(s) {
		if key := t.charKey(r); key == nil || bytes.Equal(key, invalid) {
			run = nil
		} else if run = append(run, key...); len(run) > len(longest) {
			longest = run
		}
	}
	return longest
}

// Filter removes from ascending rows some whose strings lack the literal. Row i is data[offsets[i]:offsets[i+1]].
func (s *Search) Filter(rows, offsets []int32, data []byte) []int32 {
	if s.table != nil {
		return s.filterKeys(rows, offsets, data)
	}
	kept, match := rows[:0], -1
	for _, i := range rows {
		if from := int(offsets[i]); match < from {
			match = s.next(data, from)
		}
		if match+len(s.needle) <= int(offsets[i+1]) {
			kept = append(kept, i)
		}
	}
	return kept
}

func (s *Search) filterKeys(rows, offsets []int32, data []byte) []int32 {
	k := s.table.Keys(data)
	defer k.Release()
	kept, window, match := rows[:0], -1, 0
	rejected := -1 // the strings that end at or before this offset lack the literal
	for _, i := range rows {
		if int(offsets[i+1]) <= rejected {
			continue
		}
		from := int(offsets[i])
		start, end, ok := k.locate(from, int(offsets[i+1]))
		if ok && (window != k.from || match < start) {
			window, match = k.from, s.next(k.keys[:k.size], start)
		}
		if !ok || match+len(s.needle) <= end {
			kept = append(kept, i)
		} else {
			rejected = k.translatedUntil(from, match)
		}
	}
	return kept
}

// translatedUntil returns an offset up to which all text after from is translated to keys that end at or before limit.
func (k *Keys) translatedUntil(from, limit int) int {
	at, last := (from-k.from)/chunkBytes, (k.to-k.from)/chunkBytes
	for at < last && k.chunks[at+1].failed == k.chunks[at].failed && int(k.chunks[at+1].start) <= limit {
		at++
	}
	return k.from + at*chunkBytes
}

// searchBytes bounds a call of skipMismatches, because the runtime cannot preempt assembly.
const searchBytes = 64 << 10

// next returns the first position of the needle in text at or after from, or else len(text).
func (s *Search) next(text []byte, from int) int {
	for {
		n := min(len(text)-len(s.needle)-from, searchBytes) / chunkBytes
		if n <= 0 {
			break
		}
		if from += skipMismatches(&text[from], n, &s.needle[0], len(s.needle)); bytes.HasPrefix(text[from:], s.needle) {
			return from
		}
		from++
	}
	if at := bytes.Index(text[from:], s.needle); at >= 0 {
		return from + at
	}
	return len(text)
}
