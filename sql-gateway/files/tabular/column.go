package tabular

import (
	"bytes"
	"slices"
	"strings"
	"unicode/utf8"
)

// column accumulates what the cells of a column show. It decides nothing, so its type can change after the survey.
type column struct {
	heading
	index int // in Table.Columns, or -1 if the column is left out
	files []columnFile
	cells histogram
	// longest is the length of the longest cell in characters, and shortest that of the shortest non-empty one in bytes.
	longest, shortest int
	marks             []string // the different cells that stand for a missing value
	// possible holds the notations that read all values so far, and inferable those that the cells' forms allow.
	possible, inferable notations
	outlier             tally // the value that ruled out the last inferable notation
	profiles            [text + 1]profile
	shapes              shapeProfile
	given               sqlType // the type that the options have for the column, if any
	// key is true while the name suggests a key and the values ascend. previous is the last of them.
	key      bool
	previous []byte
}

// heading is the description of a column in the headers or schemas of its files.
type heading struct {
	name        string
	named       bool     // a file has the name
	spellings   []string // the different names in the files, before normalization
	nameFinding string   // says that the column has another name than in the file
	declared    string   // the SQL type that all files declare, if they do
}

// columnFile is the part of a column that is in one file.
type columnFile struct {
	*layout
	index    int    // of the column's cell in a record
	spelling string // of its name
	cells    traits
	possible notations // by this file alone
	// disputed is the first cell that two notations read differently, and proof the last that ruled out one of them.
	disputed, proof tally
	sums            [commaNumber + 1]float64
}

// profile summarizes the values of a column in one notation.
type profile struct {
	histogram
	most   scalar // has the maximum of each size, and the unit of all values
	unread tally  // the first cell that the notation cannot read
	// leastScale is the smallest scale above 0, and paddedScale the largest of a value that ends with a zero.
	leastScale, paddedScale int
	// scales has the scales of the first different fractions. respelled is true if one has two, as 1.1 and 1.10 do.
	scales    map[float64]int
	respelled bool
	// last and literal are the value that was read last.
	last    scalar
	literal []byte
}

// file returns the last file that has the column.
func (c *column) file() *columnFile { return &c.files[len(c.files)-1] }

// values returns the cells that are neither empty nor missing.
func (c *column) values() tally { return c.cells.with(hasValue) }

func (c *column) add(v cell, at *position) {
	if v.form == absent {
		c.cells.add(nullCell, nil, at)
		return
	}
	if len(v.text) > c.longest {
		c.longest = max(c.longest, utf8.RuneCount(v.text))
	}
	c.shortest = leastPositive(c.shortest, len(v.text))
	f, value := c.file(), trim(v.text)
	t := c.traitsOf(v, value)
	c.cells.add(t, value, at)
	c.shapes.add(f, v, at)
	f.cells |= t
	typed := c.possible&c.inferable != 0
	if t.has(hasValue) || v.form == verbatim {
		c.inferable &= inferableFrom[v.form]
	}
	switch {
	case v.form == octets:
		c.possible = 0
	case t.has(missing) && !slices.ContainsFunc(c.marks, func(mark string) bool { return strings.EqualFold(mark, string(value)) }):
		c.marks = append(c.marks, string(value))
	case t.has(hasValue):
		for rest := c.possible; rest != 0; rest &^= rest.first().family() {
			c.addValue(cell{value, v.form}, rest.first().family(), at)
		}
		if typed && c.possible&c.inferable == 0 && v.form != verbatim && (c.values().n > 1 || !t.has(digitEnds)) {
			c.outlier.add(value, at)
		}
		if literal := c.profiles[pointNumber].literal; c.key {
			c.key = lessNumber(c.previous, literal)
			c.previous = append(c.previous[:0], literal...)
		}
	}
}

// leastPositive returns the smaller of two sizes, of which 0 stands for none.
func leastPositive(a, b int) int {
	if a == 0 || b == 0 {
		return a + b
	}
	return min(a, b)
}

// traitsOf returns the traits of a cell that is not NULL. value is its trimmed text.
func (c *column) traitsOf(v cell, value []byte) (t traits) {
	f, exact := c.file(), v.form == quoted || v.form == textual || v.form == verbatim
	if len(value) < len(v.text) {
		t.set(endsInSpace, bytes.HasSuffix(f.options.storedText(v), []byte(" ")))
		t.set(padding, v.form == bare)
		t.set(ownSpaces, exact && !bytes.ContainsAny(value, ",;")) // otherwise the quotes may be for the separator
	}
	if c.given.members != nil && len(value) > 0 {
		t.set(notMember, !c.given.hasMembers(f.options.storedText(v)))
	}
	t.set(controlByte, len(v.text) > 0 && v.text[0] < '\t')
	t.set(typedString, v.form == textual)
	t.set(typedOther, f.json && (v.form == numeric || v.form == truth || v.form == document))
	t.set(binaryString|hasValue, v.form == octets)
	switch {
	case len(value) == 0:
		t.set(emptyString, exact)
		t.set(blank, len(v.text) == 0 && v.isEmpty())
	case f.options.Kind == DelimitedText && spellsInfinity(value): // among numbers, a Decoder refuses it
		t |= infinite
	case v.form == notFinite || v.form != octets && isMissing(value):
		t |= missing
		t.set(nonFinite, v.form == notFinite)
		t.set(infinite, v.isInfinite())
		t.set(nullInJSON, v.form != verbatim && (v.form != textual || !f.json) && string(value) != jsonNull)
	default:
		t |= hasValue
		t.set(digitEnds, isDigit(rune(value[0])) && isDigit(rune(value[len(value)-1])))
		mayBeJSON := value[0] == '{' || value[0] == '[' || isSQLNumber(value)
		t.set(inexactJSON, mayBeJSON && v.form != floating && v.form != document && !c.cells.has(inexactJSON) && JSONColumnChanges(value))
	}
	return t
}

// addValue reads a trimmed cell in the notations of one family, and rules out those that fail.
func (c *column) addValue(v cell, family notations, at *position) {
	f := c.file()
	if family == times && f.durations != nil {
		v = f.asTime(f.index, v)
	}
	before := f.possible & family
	for rest := before; rest != 0; {
		k, ok := rest.first(), false
		p, alike := &c.profiles[k], notations(1<<k)
		if p.literal, ok = p.last.read(p.literal[:0], v, k, f.options); ok && !p.last.has(dependent) {
			alike = rest // the usual case, in which one reading serves all
		}
		rest &^= alike
		// A column has one unit, and either dates or times without dates.
		if !ok || len(p.buckets) > 0 && (p.last.unit != p.most.unit || family == times && p.last.has(hasDate) != p.has(hasDate)) {
			for k := range alike.all {
				c.profiles[k].unread.add(v.text, at)
			}
			f.possible, c.possible = f.possible&^alike, c.possible&^alike
		} else if alike == before {
			c.accept(p, alike, v, at)
			return
		}
	}
	after := f.possible & family
	if after != before && after != 0 {
		f.proof = tally{1, string(v.text), *at}
	}
	for k := range after.all {
		p := &c.profiles[k]
		for other := range after.all {
			if !bytes.Equal(p.literal, c.profiles[other].literal) {
				p.last.traits |= disputed << other
				f.disputed.add(v.text, at)
			}
		}
		c.accept(p, 1<<k, v, at)
	}
}

// accept adds the value that a profile has read last to the profiles of some notations.
func (c *column) accept(from *profile, to notations, v cell, at *position) {
	if to&numbers != 0 {
		from.last.traits |= from.last.floatLosses(from.literal, v.form, from.traits)
	}
	for k := range to.all {
		p := &c.profiles[k]
		p.add(from.last.traits, v.text, at)
		if p.widen(&from.last); numbers.has(k) && c.file().grid {
			value := approximate(from.literal)
			c.file().sums[k] += value
			p.addScale(value, from.last.scale)
		}
	}
}

func (p *profile) addScale(value float64, scale int) {
	const remembered = 1000
	if scale == 0 || p.has(quantity) {
		return
	} else if p.scales == nil {
		p.scales = make(map[float64]int)
	}
	if earlier, seen := p.scales[value]; seen || len(p.scales) < remembered {
		p.scales[value], p.respelled = scale, p.respelled || seen && earlier != scale
	}
}

func (p *profile) widen(s *scalar) {
	m := &p.most
	m.digits, m.scale, m.needed = max(m.digits, s.digits), max(m.scale, s.scale), max(m.needed, s.needed)
	m.significant, m.unit = max(m.significant, s.significant), s.unit
	if p.leastScale = leastPositive(p.leastScale, s.scale); s.needed < s.scale {
		p.paddedScale = max(p.paddedScale, s.scale)
	}
}
