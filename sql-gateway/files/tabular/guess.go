package tabular

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	vector "github.com/scree-db/scree/codec/column"
)

// A query may begin with types that are guesses. No guess decides a value, or whether a row is read: each cell that would have
// led to another type ends the scan with a GuessError, and the statement runs again with a better type.

// GuessError reports that a guess was wrong. Its message is for a statement that cannot run again.
type GuessError struct {
	error
	// Narrow names the column if its Rule was Narrow. If it is empty, the sample must have all rows.
	Narrow string
}

// Unwrap returns the cause.
func (e *GuessError) Unwrap() error { return e.error }

// Narrowed returns the rule for a column that becomes one of a table: text that an index can hold, and, if instants is true,
// instants that a stored TIMESTAMP holds. If that has failed, it returns the rule that holds all values in a table.
func (r Rule) Narrowed(instants, failed bool) Rule {
	switch fraction, isInstant := strings.CutPrefix(r.Type, "TIMESTAMP"); {
	case r.Given:
	case isInstant && instants && failed:
		r.Type = "DATETIME" + fraction
	case isInstant && instants:
		r.Narrow = true
	case (r.Type == "LONGTEXT" || r.Type == NameType) && !failed:
		r.Type, r.Narrow = "VARCHAR(255)", true
	}
	return r
}

// leaveOpen records the notations that later cells may prove for a column that is text in the sample.
func (r *Rule) leaveOpen(c *column) {
	open := c.possible & c.inferable
	if !c.cells.has(hasValue) {
		r.Open = uint16(open)
	} else if p := &c.profiles[min(open.first(), text)]; open != 0 && !p.has(leadingZeros) {
		r.Open, r.Traits = 1<<open.first(), uint64(p.traits|dependent) // not 0, which stands for no values
		r.Scale = p.most.scale
		r.noteSpellings(c, p)
	}
}

// spelling returns those traits of a value by which its column gets a type, beyond its size. The type depends on which combinations
// occur, and not on how often. So a value leaves it alone if the sample has one of the same spelling.
func (r *Rule) spelling(t traits) uint64 {
	if r.Open != 0 { // almost any trait can show that the values are no labels
		return uint64(t &^ (zero | beyondInt | beyondFloat | swappable | daytime))
	} else if traits(r.Traits).has(fractional) { // programs print only the very small and large numbers with exponents
		t &^= scientific
	}
	const deciding = leadingZeros | plusSign | parentheses | trailingMinus | thousands | decimalComma | scientific | hasClock | zoned
	return uint64(t & deciding)
}

func (r *Rule) noteSpellings(c *column, p *profile) {
	r.Cells = uint64(c.cells.traits)
	for _, b := range p.buckets {
		if s := r.spelling(b.traits); !slices.Contains(r.Spellings, s) {
			r.Spellings = append(r.Spellings, s)
		}
	}
}

// lacksSpelling reports whether the rule is a guess, and its sample has no value that is spelled like one with these traits.
func (r *Rule) lacksSpelling(t traits) bool {
	return r.Guess && !slices.Contains(r.Spellings, r.spelling(t))
}

// lacksForm is lacksSpelling for the spaces and the emptiness of a cell in a column that is not text. Only text distinguishes NULL
// from the empty string.
func (r *Rule) lacksForm(v cell) bool {
	value, seen, exact := trim(v.text), traits(r.Cells), v.form == quoted || v.form == textual || v.form == verbatim
	switch {
	case !r.Guess || notation(r.Notation) == text:
		return false
	case len(value) > 0 && v.form != absent:
		return exact && len(value) < len(v.text) && !seen.has(ownSpaces)
	case exact:
		return !seen.has(emptyString)
	}
	return seen.has(emptyString)
}

// Interprets reports whether a guess gives cells other values than they have as text, such as NULL for n/a. Those values depend on
// the other cells of the column, so a scan must also check the rows that its query does not select.
func (r *Rule) Interprets() bool {
	k := notation(r.Notation)
	return r.Guess && k != text && (len(r.Marks) > 0 || k == boolean || traits(r.Cells).has(emptyString|ownSpaces) ||
		traits(r.Traits).has(notSQL|plusSign|scientific|zoned))
}

// mayBeLabels reports whether the decimals of a sample become text if their trailing zeros turn out uneven, as in 3.9 and 3.10.
func (r *Rule) mayBeLabels() bool {
	return r.Guess && r.Scale > 1 && numbers.has(notation(r.Notation)) && !traits(r.Traits).has(quantity)
}

// respells reports whether a decimal with a scale, which may end with a zero, is uneven beside those of the sample.
func (r *Rule) respells(scale int, padded bool) bool {
	return scale > 0 && scale < r.PaddedScale || padded && scale > r.PaddedScale
}

// quickLabel is quickNumber for a rule that mayBeLabels.
func (d *Decoder) quickLabel(b *vector.Builder, v cell) bool {
	_, fraction, _ := bytes.Cut(v.text, []byte("."))
	return !d.rule.respells(len(fraction), bytes.HasSuffix(fraction, []byte("0"))) && d.quickNumber(b, v)
}

// noteRivals records how far the sample has decided the decimal separator or the date order of a column with a given type.
func (r *Rule) noteRivals(t *Table, c *column) {
	k := notation(r.Notation)
	if family := k.family(); t.options.selected()&family == 0 {
		r.Rivals = uint16(c.possible & family &^ (1 << k))
		r.Settled = c.disputed(k).n > 0 || t.proven&family == 1<<k || k == pointNumber && c.file().dialect.impliesPoint()
	}
}

var errRival = errors.New("the sample has not decided the notation")

// hasRival reports whether a trimmed cell could have led to another notation. own is its literal, if ok.
func (d *Decoder) hasRival(v cell, own []byte, ok bool) bool {
	if ok && d.rule.Settled {
		return false
	}
	for k := range notations(d.rule.Rivals).all {
		var reads bool
		if d.text, reads = new(scalar).read(d.text[:0], v, k, d.out.options); reads && (!ok || !bytes.Equal(d.text, own)) {
			return true
		}
	}
	return false
}

// quickInteger is quickNumber while the decimal separator is not settled.
func (d *Decoder) quickInteger(b *vector.Builder, v cell) bool {
	return bytes.IndexByte(v.text, '.') < 0 && d.quickNumber(b, v)
}

var errTooLong = errors.New("the text is too long")

// checkText returns an error if a cell of a text column does not fit, or may show that the column is no text.
func (d *Decoder) checkText(v cell) error {
	r, value := &d.rule, trim(v.text)
	if length := d.out.sql.length; !r.Given && length > 0 && utf8.RuneCount(v.text) > length { // also by spaces, which SQL drops
		return errTooLong
	} else if r.Open == 0 || len(value) == 0 {
		return nil
	} else if r.Traits == 0 && (v.form == notFinite || isMissing(value)) {
		return errMisfit
	}
	for k := range (notations(r.Open) & inferableFrom[v.form]).all {
		var s scalar
		var ok bool
		d.literal, ok = s.read(d.literal[:0], cell{value, v.form}, k, d.out.options)
		if ok && (r.Traits == 0 || s.scale > r.Scale || r.lacksSpelling(s.traits)) {
			return errMisfit
		}
	}
	return nil
}
