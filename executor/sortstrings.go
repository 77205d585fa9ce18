package executor

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/textbatch"
)

// This file implements an MSD radix sort for strings with a long common prefix, such as URLs and paths (part of
// optimization.SortKeyPacking). It applies to at least stringSortMin rows whose first 64-bit sort keys are equal.
//
//	sort by bytes 0-6 of the collation key -> sort each tie by bytes 7-13 -> ...
//
// Each step sorts by a 64-bit chunk. A chunk holds up to seven bytes of the collation key, followed by their count, or by 8 if more
// bytes follow.

const (
	// stringSortMin is the minimum number of strings for which building collation keys pays off.
	stringSortMin = 8
	keyChunkBytes = 7
)

// sortStrings sorts rows by the string column at level, and ties by the following columns.
func (s *sorter) sortStrings(rows []int32, level int, a *array.Binary) {
	texts, nulls := s.specs[level].partitionNulls(rows, column.NullBits(a))
	equal := s.orderStrings(texts, &s.specs[level], a)
	s.sort(nulls, level+1)
	for _, run := range equal {
		s.sort(texts[run.Start:run.End], level+1)
	}
}

// partitionNulls stably moves the NULL rows to the front, or to the back if the order descends, and returns both parts.
func (s *sortSpec) partitionNulls(rows []int32, valid []byte) (values, nulls []int32) {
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

// orderStrings sorts rows by non-NULL strings and returns the runs of equal strings.
func (s *sorter) orderStrings(rows []int32, spec *sortSpec, a *array.Binary) (equal []column.Run) {
	k := &s.keys
	k.build(rows, spec, a)
	items := slices.Grow(s.items[:0], len(rows))
	for i := range rows {
		items = append(items, keyedRow{row: int32(i)})
	}
	s.items = items
	type tie struct{ from, to, depth int }
	for open := []tie{{0, len(items), 0}}; len(open) > 0 && !s.stop.seldom(); {
		t := open[len(open)-1]
		open = open[:len(open)-1]
		part := items[t.from:t.to]
		for i, it := range part {
			part[i].key = k.chunk(it.row, t.depth)
		}
		s.byWords.sort(part)
		eachTie(part, func(from, to int) {
			if byte(part[from].key^k.flip) > keyChunkBytes {
				open = append(open, tie{t.from + from, t.from + to, t.depth + keyChunkBytes})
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

// commonPrefix returns the longest common prefix of the collation keys of the strings that are not NULL.
func (s *sortSpec) commonPrefix(a *array.Binary) (common []byte) {
	var k collationKeys
	rows, _ := s.partitionNulls(rowNumbers(a.Len()), column.NullBits(a))
	k.build(rows, s, a)
	for i := range rows {
		if i == 0 {
			common = k.key(i)
		}
		key, n := k.key(i), 0
		for n < min(len(key), len(common)) && key[n] == common[n] {
			n++
		}
		common = common[:n]
	}
	return bytes.Clone(common)
}

// putSuffixes is an inexact putPrefixes for strings whose collation keys mostly begin with common (prefix truncation). The other
// rows get the least or the greatest word, so a smaller word still implies an earlier row.
func (s *sortSpec) putSuffixes(words []uint64, a *array.Binary, common []byte) {
	var k collationKeys
	for rows := range slices.Chunk(rowNumbers(a.Len()), column.BatchSize) {
		k.build(rows, s, a)
		for i, row := range rows {
			key := k.key(i)
			switch order := bytes.Compare(key[:min(len(key), len(common))], common); {
			case order < 0 || a.IsNull(int(row)):
				words[row] = k.flip
			case order > 0:
				words[row] = math.MaxUint64 ^ k.flip
			default:
				words[row] = k.chunk(int32(i), len(common))
			}
		}
	}
}

// collationKeys holds the concatenated collation keys of a list of strings.
type collationKeys struct {
	data []byte // padded with 8 bytes, so that chunk can always read 64 bits
	ends []int  // key i is data[ends[i]:ends[i+1]]
	flip uint64 // XOR mask: all ones if the order descends
	text []byte // scratch for translate
}

func (k *collationKeys) key(i int) []byte { return k.data[k.ends[i]:k.ends[i+1]] }

func (k *collationKeys) build(rows []int32, spec *sortSpec, a *array.Binary) {
	size, offsets := 8, a.ValueOffsets()
	for _, r := range rows {
		size += int(offsets[r+1] - offsets[r])
	}
	k.data, k.ends, k.flip = slices.Grow(k.data[:0], size), append(slices.Grow(k.ends[:0], len(rows)+1), 0), 0
	if spec.text != nil {
		k.translate(rows, spec.text, a)
	} else {
		for _, r := range rows {
			k.data = spec.coll.AppendKey(k.data, a.Value(int(r)))
			k.ends = append(k.ends, len(k.data))
		}
	}
	k.data = append(k.data, make([]byte, 8)...)
	if spec.desc {
		k.flip = ^k.flip
	}
}

// translate appends the keys of rows. It copies their strings next to each other first, a few at a time.
func (k *collationKeys) translate(rows []int32, t *textbatch.Table, a *array.Binary) {
	const pieceBytes = 64 << 10
	for len(rows) > 0 {
		n := 0
		for k.text = k.text[:0]; n < len(rows) && len(k.text) < pieceBytes; n++ {
			k.text = append(k.text, a.Value(int(rows[n]))...)
		}
		keys, from := t.Keys(k.text), int32(0)
		for _, r := range rows[:n] {
			to := from + int32(a.ValueLen(int(r)))
			k.data = append(k.data, keys.Of(from, to)...)
			k.ends, from = append(k.ends, len(k.data)), to
		}
		keys.Release()
		rows = rows[n:]
	}
}

// chunk returns the chunk of a key that starts at byte depth, which must not exceed the key's length.
func (k *collationKeys) chunk(key int32, depth int) uint64 {
	from := k.ends[key] + depth
	left := k.ends[key+1] - from
	head := binary.BigEndian.Uint64(k.data[from:]) &^ (^uint64(0) >> (8 * min(left, keyChunkBytes)))
	return (head | uint64(min(left, keyChunkBytes+1))) ^ k.flip
}
