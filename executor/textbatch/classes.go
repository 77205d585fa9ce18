package textbatch

import (
	"math"
	"slices"
	"sync"
	"unicode/utf8"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/value"
)

// classes lists the characters of the basic plane that a collation equates. It is immutable.
type classes struct {
	coll    value.Collator
	members []uint64 // ascending; the class of a character, with the character in the low 16 bits
	// tags has the tagOf of each character's class, by its indexOf.
	tags [coveredChars]uint16
}

// allClasses maps collators with prefix keys to *classes.
var allClasses sync.Map

func classesOf(coll value.Collator) *classes {
	if c, ok := allClasses.Load(coll); ok {
		return c.(*classes)
	}
	c, scratch := &classes{coll: coll, members: make([]uint64, 0, math.MaxUint16)}, make([]byte, 0, 256)
	for i, r := range covered() {
		class := c.of(r, scratch)
		if c.tags[i] = tagOf(class); r < planeChars {
			c.members = append(c.members, class|uint64(r))
		}
	}
	slices.Sort(c.members)
	allClasses.Store(coll, c)
	return c
}

// of returns a hash of the sort key of r, whose low 16 bits are zero. A collision only adds candidates.
func (c *classes) of(r rune, scratch []byte) uint64 {
	text := append(utf8.AppendRune(scratch, r), '0') // a trailing space may have no key
	return xxh3.Hash(c.coll.AppendKey(text[len(text):], text)) &^ math.MaxUint16
}

func tagOf(class uint64) uint16 { return uint16(class >> 48) }

// scanners returns one for each of the longest sequences of characters of literal that a classPattern can hold. It omits the
// characters that equal an invalid byte.
func (c *classes) scanners(literal []byte) (list []scanner) {
	var run []uint64
	invalid, longest := c.of(utf8.RuneError, nil), 1
	for _, r := range string(literal) {
		if run = append(run, c.of(r, nil)); run[len(run)-1] == invalid {
			run = nil
		}
		if run = run[max(len(run)-patternChars, 0):]; len(run) > longest {
			list, longest = nil, len(run)
		}
		if len(run) == longest {
			list = append(list, c.pattern(run).next)
		}
	}
	return list
}

// patternChars is the number of stages of skipClasses.
const patternChars = 4

// classPattern finds up to patternChars adjacent characters in collated text, without translating it.
//
// A character may belong to the class of a stage if the tables of all its nibbles have the stage's bit, as in Hyperscan's Teddy.
// Every character of four bytes may. Equal characters differ in length, so the positions that pass one stage advance to the next
// character by an addition, whose carries run through the continuation bytes, as in Parabix's ScanThru.
type classPattern struct {
	// first and second are for the bytes of short characters. Stage k has bit 7-k for one byte, and bit 3-k for two.
	first, second nibbles
	// lead, middle and last are for the characters of three bytes, with bit 7-k. The first two use only the low nibble.
	lead, middle, last nibbles
	// begins is all ones for the first stage in use. The pattern ends with the last stage.
	begins [patternChars]uint32

	classes *classes
	run     []uint64 // the class of each stage in use
}

type nibbles struct{ low, high [16]byte }

func (n *nibbles) add(b, bit byte) {
	n.low[b&0xf] |= bit
	n.high[b>>4] |= bit
}

func (c *classes) pattern(run []uint64) *classPattern {
	p, unused := &classPattern{classes: c, run: run}, patternChars-len(run)
	p.begins[unused] = math.MaxUint32
	for nibble := range byte(16) { // any byte may follow a character of one
		p.second.add(nibble<<4|nibble, 0xf0)
	}
	for k, class := range run {
		at, _ := slices.BinarySearch(c.members, class)
		for ; at < len(c.members) && c.members[at]&^math.MaxUint16 == class; at++ {
			p.add(rune(uint16(c.members[at])), 0x80>>(unused+k))
		}
	}
	return p
}

func (p *classPattern) add(r rune, bit byte) {
	switch s := string(r); len(s) {
	case 1:
		p.first.add(s[0], bit)
	case 2:
		p.first.add(s[0], bit>>4)
		p.second.add(s[1], bit>>4)
	default:
		p.lead.add(s[0], bit)
		p.middle.add(s[1], bit)
		p.last.add(s[2], bit)
	}
}

// next is a scanner. The end of the text, which is too short for the kernel, counts as a possible match.
func (p *classPattern) next(text []byte, from int) int {
	const lookahead, overlap = 2, patternChars * utf8.UTFMax
	for {
		n := min(len(text)-lookahead-from, searchBytes) / chunkBytes
		if n <= 0 {
			return from
		}
		switch at := skipClasses(&text[from], n, p); {
		case at == searchBytes:
			from += at - overlap
		case at == n*chunkBytes:
			return from + at
		default:
			start, rejected := p.rejects(text[from:], at)
			if !rejected {
				return from + at
			}
			from += start + 1
		}
	}
}

// rejects reports whether the candidate whose last character begins at last is a false positive, and if so where it starts. The
// nibbles of a class also combine to other characters, which in Cyrillic are common letters.
func (p *classPattern) rejects(text []byte, last int) (start int, rejected bool) {
	_, size := utf8.DecodeRune(text[last:])
	start = last + size
	for _, class := range slices.Backward(p.run) {
		r, size := utf8.DecodeLastRune(text[:start])
		i, ok := indexOf(r)
		if r == utf8.RuneError || !ok {
			return 0, false
		}
		start, rejected = start-size, rejected || p.classes.tags[i] != tagOf(class)
	}
	return start, rejected
}
