// Package textbatch translates and searches the strings of a batch as one run of bytes, with vector instructions.
//
// Most strings are too short for vectors, and their lengths make loops mispredict. The kernels therefore ignore where strings end:
//
//	bytes of many rows -> translate -> bytes of their sort keys, and a bitmap that maps offsets to them
//
// One kernel covers the characters of one and two bytes whose keys have one byte: most of the Latin, Russian and Greek letters. A
// slower one covers the basic plane and emoji. Strings with other characters or possible contractions go through the collator,
// which also defines the results. So do all strings without AVX2.
package textbatch

import (
	"bytes"
	"sync"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/chartable"
	"github.com/scree-db/scree/internal/simd"
)

// Table has the compact sort keys (value.Compact) of a collation's characters. It is immutable.
type Table struct {
	coll   value.Collator
	pad    bool
	bounds *[1 << 16]Bounds // by the first two bytes of a string
	// lookups is nil if the kernels cannot run.
	lookups *lookups
	wide    func() *wideLookups
}

// lookups holds the tables of translate, in the form of toDifferences. A zero means that a character is not covered.
type lookups struct {
	ascii [utf8.RuneSelf]byte
	pages [pageSize][pageSize]byte // by the low bits of a character's two bytes
}

const pageSize = 64

// tables maps compact collators to *Table.
var tables sync.Map

// For returns the table of a collation.
func For(c value.Collator) *Table {
	if c = value.Compact(c); !value.HasPrefixKeys(c) {
		return &Table{coll: c, bounds: &noBounds}
	}
	t, ok := tables.Load(c)
	if !ok {
		t, _ = tables.LoadOrStore(c, newTable(c))
	}
	return t.(*Table)
}

// Prepare builds all tables of a collation, which takes tens of milliseconds, so that the first query need not.
func Prepare(c value.Collator) {
	if t := For(c); t.wide != nil {
		t.wide()
		classesOf(c)
	}
}

func newTable(c value.Collator) *Table {
	t := &Table{coll: c, pad: c.PadSpace(), bounds: newBounds(c)}
	if simd.Accelerated() {
		t.lookups, t.wide = t.newLookups(), sync.OnceValue(t.newWideLookups)
	}
	return t
}

// charKeys returns a function for the key that a character has within any string. The key is valid until the next call.
func (t *Table) charKeys() func(r rune) (_ []byte, ok bool) {
	var text, key []byte
	suffix := t.coll.AppendKey(nil, []byte("0")) // r may be a space, which has no key at the end
	return func(r rune) ([]byte, bool) {
		text = append(utf8.AppendRune(text[:0], r), '0')
		key = t.coll.AppendKey(key[:0], text)
		return bytes.TrimSuffix(key, suffix), utf8.ValidRune(r) && value.IsContextFree(t.coll, r)
	}
}

func (t *Table) newLookups() *lookups {
	l, keyOf := new(lookups), t.charKeys()
	for r := range rune(chartable.Limit) {
		switch key, ok := keyOf(r); {
		case !ok || len(key) != 1:
		case r < utf8.RuneSelf:
			l.ascii[r] = key[0]
		default:
			l.pages[r/pageSize][r%pageSize] = key[0]
		}
	}
	toDifferences(l.ascii[:])
	for i := range l.pages {
		toDifferences(l.pages[i][:])
	}
	return l
}

// toDifferences XORs each row of 16 entries with the previous one. A byte shuffle looks up one row, and yields zero for a negative
// index. Entry i is then the XOR of the shuffles of all rows k by i-16k.
func toDifferences(table []byte) {
	const row = 16
	for i := len(table) - 1; i >= row; i-- {
		table[i] ^= table[i-row]
	}
}
