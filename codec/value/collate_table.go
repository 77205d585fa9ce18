package value

import (
	"bytes"
	"compress/flate"
	"embed"
	"encoding/binary"
	"io"
	"math"
	"slices"
	"sync"
)

// weightFiles are written by collation/generate.go, which describes their format. The Unicode ones are derived from data
// under the licence in collation/LICENSE-UNICODE.
//
//go:embed collation/*.bin collation/LICENSE-UNICODE
var weightFiles embed.FS

// openTable unpacks an embedded table. The files are part of the program, so damage to them is a bug.
func openTable(name string) tableReader {
	packed, err := weightFiles.ReadFile("collation/" + name)
	if err != nil {
		panic("value: " + err.Error())
	}
	data, err := io.ReadAll(flate.NewReader(bytes.NewReader(packed)))
	if err != nil {
		panic("value: collation table " + name + ": " + err.Error())
	}
	return tableReader{data: data}
}

func loadWeights(name string, implicit implicitRule) *weightTable {
	t := &weightTable{implicit: implicit, contractions: map[rune][]contraction{}}
	r := openTable(name)
	for len(r.data) > 0 {
		points, weights := r.entry()
		t.add(points, weights)
	}
	t.finish()
	return t
}

// tableReader decodes the entries of a table; numbers are stored as differences.
type tableReader struct {
	data   []byte
	first  rune
	weight int64
}

func (r *tableReader) uvarint() uint64 {
	v, n := binary.Uvarint(r.data)
	r.data = r.data[n:]
	return v
}

func (r *tableReader) entry() (points []rune, weights []uint16) {
	points = make([]rune, r.uvarint())
	r.first += rune(r.uvarint())
	points[0] = r.first
	for i := range points[1:] {
		points[i+1] = rune(r.uvarint())
	}
	weights = make([]uint16, r.uvarint())
	for i := range weights {
		v, n := binary.Varint(r.data)
		r.data = r.data[n:]
		r.weight += v
		weights[i] = uint16(r.weight)
	}
	return points, weights
}

// page is the table's own page of a character: one that it has of its base is copied.
func (t *weightTable) page(r rune) *[256]uint32 {
	p := &t.pages[r>>8]
	switch {
	case *p == nil:
		*p = new([256]uint32)
		for i := range *p {
			(*p)[i] = cellAbsent
		}
	case t.base != nil && *p == t.base.pages[r>>8]:
		own := **p
		*p = &own
	}
	return *p
}

func (t *weightTable) add(points []rune, weights []uint16) {
	if len(points) > 1 {
		list := slices.DeleteFunc(slices.Clone(t.contractions[points[0]]), func(c contraction) bool { return slices.Equal(c.rest, points[1:]) })
		t.contractions[points[0]] = append(list, contraction{points[1:], weights})
		return
	}
	cell := uint32(len(weights)) << 24
	switch len(weights) {
	case 0:
	case 1:
		cell |= uint32(weights[0])
	default:
		cell |= uint32(len(t.multi))
		t.multi = append(t.multi, weights...)
	}
	t.page(points[0])[points[0]&0xff] = cell
}

// addSyllables gives the Hangul syllables the weights of the letters they are made of.
func (t *weightTable) addSyllables() {
	const first, vowels, tails = 0xac00, 21, 28
	var buf [2]uint16
	for s := rune(0); s < 19*vowels*tails; s++ {
		var w []uint16
		w = append(w, t.of(0x1100+s/(vowels*tails), &buf)...)
		w = append(w, t.of(0x1161+s/tails%vowels, &buf)...)
		if tail := s % tails; tail != 0 {
			w = append(w, t.of(0x11a7+tail, &buf)...)
		}
		t.add([]rune{first + s}, w)
	}
}

// finish marks the starters of contractions and derives the other tables.
func (t *weightTable) finish() {
	var buf [2]uint16
	for r, list := range t.contractions {
		slices.SortFunc(list, func(a, b contraction) int { return len(b.rest) - len(a.rest) })
		for _, c := range list {
			for _, next := range c.rest {
				if s := string(next); len(s) > 1 {
					t.follows[s[0]] |= 1 << (s[1] & 0x3f)
				} else {
					t.follows[s[0]] = math.MaxUint64
				}
			}
		}
		if t.cell(r) == cellAbsent {
			t.add([]rune{r}, t.of(r, &buf))
		}
		t.page(r)[r&0xff] |= cellStarter
	}
	t.contracted, t.splits = t.findContracted(), sync.OnceValue(t.findSplits)
	t.storedKeys = sync.OnceValue(func() *keyEncoder { return newKeyEncoder(t, nil) })
	t.compactKeys = sync.OnceValue(func() *keyEncoder { return newKeyEncoder(t, newWeightCode(t)) })
	for r := range rune(len(t.singles)) {
		if w := t.of(r, &buf); len(w) == 1 {
			if t.singles[r] = isSingle | uint32(w[0]); len(t.contractions[r]) > 0 {
				t.singles[r] |= cellStarter
			}
		}
	}
}
