// Package textbatch translates and searches the strings of a batch as one run of bytes, with vector instructions.
//
// Most strings are too short for vectors, and their lengths make loops mispredict. The kernels therefore ignore where strings end:
//
//	bytes of many rows -> translate -> bytes of their sort keys, and a bitmap that maps offsets to them
//
// They cover the characters of one and two bytes whose keys have one byte: most of the Latin, Russian and Greek letters. Strings
// near any other character go through the collator, which also defines the results. So do all strings without AVX2.
package textbatch

import (
	"bytes"
	"sync"
	"unicode/utf8"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/chartable"
	"github.com/scree-db/scree/internal/simd"
)

// Table has the compact sort keys (value.Compact) of a collation's short characters. It is immutable.
type Table struct {
	coll value.Collator
	pad  bool
	// heads[b|next<<8] is the first byte of the key of any string that begins with these bytes, or 0 if that depends on others.
	heads *[1 << 16]byte
	// lookups is nil if the kernel cannot run, or would lack even the Latin letters.
	lookups *lookups
}

// lookups holds the tables of translate, in the form of toDifferences. A zero means that a character is not covered.
type lookups struct {
	ascii [utf8.RuneSelf]byte
	pages [pageSize][pageSize]byte // by the low bits of a character's two bytes
}

const pageSize = 64

// tables maps compact collators to *Table.
var tables sync.Map

// noHeads is never written.
var noHeads [1 << 16]byte

// For returns the table of a collation.
func For(c value.Collator) *Table {
	if c = value.Compact(c); !value.HasPrefixKeys(c) {
		return &Table{coll: c, heads: &noHeads}
	}
	t, ok := tables.Load(c)
	if !ok {
		t, _ = tables.LoadOrStore(c, newTable(c))
	}
	return t.(*Table)
}

func newTable(c value.Collator) *Table {
	t := &Table{coll: c, pad: c.PadSpace(), heads: new([1 << 16]byte)}
	for r := range rune(chartable.Limit) {
		char := []byte(string(r))
		switch least, _ := value.LikeKeys(c, char); {
		case len(least) == 0:
		case len(char) == 2:
			t.heads[int(char[0])|int(char[1])<<8] = least[0]
		default:
			for next := range 1 << 8 {
				t.heads[int(r)|next<<8] = least[0]
			}
		}
	}
	if simd.Accelerated() && t.charKey('a') != nil {
		t.lookups = t.newLookups()
	}
	return t
}

// charKey returns the key that a character has within a string, or nil if the kernel cannot translate it.
func (t *Table) charKey(r rune) []byte {
	if r >= chartable.Limit || !value.IsContextFree(t.coll, r) {
		return nil
	}
	key := bytes.TrimSuffix(t.coll.AppendKey(nil, []byte(string(r)+"0")), t.coll.AppendKey(nil, []byte("0"))) // r may be a space
	if len(key) != 1 || key[0] == 0 {
		return nil
	}
	return key
}

func (t *Table) newLookups() *lookups {
	l := new(lookups)
	for r := range rune(chartable.Limit) {
		switch key := t.charKey(r); {
		case key == nil:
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

// Head returns the first byte of the key of s, or 0 if the first character does not determine it. t may be nil.
func (t *Table) Head(s []byte) byte {
	if t == nil || len(s) < 2 {
		return 0
	}
	return t.heads[uint16(s[0])|uint16(s[1])<<8]
}
