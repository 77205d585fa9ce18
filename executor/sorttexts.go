package executor

import (
	"encoding/binary"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
)

// Strings with the same head, as addresses and paths are, are sorted by one word of their sort keys after another. Such a word has seven bytes of the key, and
// then how many of them there are, or eight if more follow.

const (
	// textsMin is how many strings are worth making their keys.
	textsMin = 8
	textStep = 7
)

// sortTexts sorts rows by a column of strings, and by the columns after it.
func (s *sorter) sortTexts(rows []int32, level int, a *array.Binary) {
	texts, nulls := s.specs[level].withoutNulls(rows, column.NullBits(a))
	equal := s.orderTexts(texts, &s.specs[level], a)
	s.sort(nulls, level+1)
	for _, run := range equal {
		s.sort(texts[run.Start:run.End], level+1)
	}
}

// withoutNulls moves the rows that are NULL to where they belong, and returns both parts.
func (s *sortSpec) withoutNulls(rows []int32, valid []byte) (values, nulls []int32) {
	if valid == nil {
		return rows, nil
	}
	var last []int32
	first := rows[:0]
	for _, r := range rows {
		if column.IsValid(valid, int(r)) == s.desc {
			first = append(first, r)
		} else {
			last = append(last, r)
		}
	}
	copy(rows[len(first):], last)
	if s.desc {
		return first, rows[len(first):]
	}
	return rows[len(first):], first
}

// orderTexts sorts rows by strings that are not NULL, and returns the runs of equal ones.
func (s *sorter) orderTexts(rows []int32, spec *sortSpec, a *array.Binary) (equal []column.Run) {
	k := &s.keys
	k.make(rows, spec, a)
	items := slices.Grow(s.items[:0], len(rows))
	for i := range rows {
		items = append(items, wordRow{row: int32(i)})
	}
	s.items = items
	type tie struct{ from, to, depth int }
	for open := []tie{{0, len(items), 0}}; len(open) > 0 && !s.stop.seldom(); {
		t := open[len(open)-1]
		open = open[:len(open)-1]
		part := items[t.from:t.to]
		for i, it := range part {
			part[i].word = k.word(it.row, t.depth)
		}
		s.byWords.sort(part)
		eachTie(part, func(from, to int) {
			if byte(part[from].word^k.flip) > textStep {
				open = append(open, tie{t.from + from, t.from + to, t.depth + textStep})
			} else {
				equal = append(equal, column.Run{Start: int32(t.from + from), End: int32(t.from + to)})
			}
		})
	}
	for i, it := range items {
		items[i].row = rows[it.row]
	}
	for i, it := range items {
		rows[i] = it.row
	}
	return equal
}

// textKeys are the sort keys of some strings.
type textKeys struct {
	data []byte // with a word of room behind the last key
	ends []int  // the first is 0
	flip uint64 // all ones where the order descends
}

func (k *textKeys) make(rows []int32, spec *sortSpec, a *array.Binary) {
	size, offsets := 8, a.ValueOffsets()
	for _, r := range rows {
		size += int(offsets[r+1] - offsets[r])
	}
	k.data, k.ends, k.flip = slices.Grow(k.data[:0], size), append(slices.Grow(k.ends[:0], len(rows)+1), 0), 0
	for _, r := range rows {
		k.data = spec.coll.AppendKey(k.data, a.Value(int(r)))
		k.ends = append(k.ends, len(k.data))
	}
	k.data = append(k.data, make([]byte, 8)...)
	if spec.desc {
		k.flip = ^k.flip
	}
}

// word is that of a key from a byte on, which is not beyond its end.
func (k *textKeys) word(key int32, depth int) uint64 {
	from := k.ends[key] + depth
	left := k.ends[key+1] - from
	head := binary.BigEndian.Uint64(k.data[from:]) &^ (^uint64(0) >> (8 * min(left, textStep)))
	return (head | uint64(min(left, textStep+1))) ^ k.flip
}
