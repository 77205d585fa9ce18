package value

import (
	_ "embed" // the tables
	"maps"
	"slices"
	"sync"

	"github.com/scree-db/scree/codec/packed"
)

// levelCollator orders strings by several levels of the Unicode Collation Algorithm (UCA): base letters, then accents, then case.
// The sort key holds the weights of each level, with a zero weight between levels.
type levelCollator []*weightCollator

func (c levelCollator) KeyIsIdentity() bool   { return false }
func (c levelCollator) PadSpace() bool        { return c[0].pad }
func (c levelCollator) CaseInsensitive() bool { return true } // equivalent forms of an accented letter compare equal

// Compare implements Collator.
func (c levelCollator) Compare(a, b []byte) int {
	for _, level := range c {
		if order := level.Compare(a, b); order != 0 {
			return order
		}
	}
	return 0
}

// AppendKey implements Collator.
func (c levelCollator) AppendKey(dst, s []byte) []byte {
	for i, level := range c {
		if i > 0 {
			dst = append(dst, 0, 0)
		}
		dst = level.AppendKey(dst, s)
	}
	return dst
}

// SameRune implements RuneMatcher.
func (c levelCollator) SameRune(a, b rune) bool {
	return !slices.ContainsFunc(c, func(level *weightCollator) bool { return !level.SameRune(a, b) })
}

//go:embed collation/weights.bin
var weightSections []byte

// weightArchive holds the tables that collation/weights.go generates. That file describes their format.
var weightArchive = sync.OnceValue(func() packed.Archive { return packed.Open(weightSections) })

// overlay returns a table on top of t that can be modified without changing t.
func (t *weightTable) overlay() *weightTable {
	return &weightTable{
		base: t, pages: t.pages, multi: slices.Clip(t.multi), implicit: t.implicit, contractions: maps.Clone(t.contractions),
		basicPlane: t.basicPlane,
	}
}

// dropRedundantContractions removes contractions whose weights equal those of their separate characters. A tailoring on top of this
// table may give those characters other weights.
func (t *weightTable) dropRedundantContractions() {
	var buf [2]uint16
	for r, list := range t.contractions {
		t.contractions[r] = slices.DeleteFunc(slices.Clone(list), func(c contraction) bool {
			w := slices.Clone(t.of(r, &buf))
			for _, next := range c.rest {
				w = append(w, t.of(next, &buf)...)
			}
			return slices.Equal(w, c.weights)
		})
		if len(t.contractions[r]) == 0 {
			delete(t.contractions, r)
			t.page(r)[r&0xff] &^= cellStarter
		}
	}
}

// levelTables returns the weight tables of a collation, one per level.
type levelTables func() []*weightTable

// tailored returns the tables of base with the tailoring in the named section applied.
func tailored(section string, base levelTables) levelTables {
	return sync.OnceValue(func() []*weightTable {
		out := slices.Clone(base())
		for i, t := range out {
			out[i] = t.overlay()
		}
		readLevels(section, out)
		return out
	})
}

func readLevels(section string, tables []*weightTable) {
	r := weightArchive().Section(section)
	last := make([][]int64, len(tables)) // weights of the previous entry
	first := rune(0)
	for r.More() {
		points := make([]rune, r.Uvarint()+1)
		first += rune(r.Uvarint())
		points[0] = first
		for i := range points[1:] {
			points[i+1] = rune(r.Uvarint())
		}
		for i, t := range tables {
			weights := make([]uint16, r.Uvarint())
			for k := range weights {
				if k == len(last[i]) {
					last[i] = append(last[i], 0)
				}
				last[i][k] += r.Varint()
				weights[k] = uint16(last[i][k])
			}
			t.add(points, weights)
		}
	}
	for _, t := range tables {
		t.finish()
	}
}

// constantImplicit returns the implicit-weight rule of the levels after the first: all characters without an entry have one weight.
func constantImplicit(weight uint16) implicitRule {
	return func(rune) (_, _ uint16, _ int) { return weight, 0, 1 }
}

// The secondary and tertiary weights of an unaccented lower-case character.
const (
	noAccent = 0x20
	noCase   = 2
)

func emptyTable(implicit implicitRule) *weightTable {
	return &weightTable{implicit: implicit, contractions: map[rune][]contraction{}}
}

var (
	levels400 levelTables = sync.OnceValue(func() []*weightTable { return []*weightTable{unicodeCI.table()} })
	levels520 levelTables = sync.OnceValue(func() []*weightTable {
		out := []*weightTable{emptyTable(implicit520)}
		readLevels("520", out)
		return out
	})
	levels900 levelTables = sync.OnceValue(func() []*weightTable {
		further := []*weightTable{emptyTable(constantImplicit(noAccent)), emptyTable(constantImplicit(noCase))}
		readLevels("0900", further)
		return append([]*weightTable{primary0900()}, further...)
	})
	levelsKana levelTables = sync.OnceValue(func() []*weightTable {
		return append(slices.Clip(levels900()), emptyTable(func(rune) (_, _ uint16, _ int) { return 0, 0, 0 }))
	})
	levels1400 levelTables = sync.OnceValue(func() []*weightTable {
		out := []*weightTable{emptyTable(implicit900), emptyTable(constantImplicit(noAccent)), emptyTable(constantImplicit(noCase))}
		readLevels("1400", out)
		return out
	})
)

// newLevelCollator returns a collator that compares the given levels, numbered from 0.
func newLevelCollator(tables levelTables, pad bool, which ...int) Collator {
	c := make(levelCollator, len(which))
	for i, level := range which {
		c[i] = newWeightCollator(func() *weightTable { return tables()[level] }, pad)
	}
	if len(c) == 1 {
		return c[0]
	}
	return c
}
