package tabular

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// A column gets a type only if one notation reads every cell and prints it back without loss. If two do so with different values,
// the user is asked. If none does, the column is text. Names of columns play no part.

// infer applies the rule. If the column is text although a notation reads all of its values, why says what would be lost.
func (t *Table) infer(c *column) (k notation, why string, err error) {
	candidates := c.possible & c.inferable
	switch {
	case candidates != 0 && !c.cells.has(hasValue) && c.cells.has(nonFinite):
		return pointNumber, "", nil
	case candidates == 0 || !c.cells.has(hasValue):
		return text, "", nil
	}
	k, err = t.choose(c, candidates)
	if contrary := (contradiction{}); errors.As(err, &contrary) {
		return text, contrary.Error(), nil
	}
	// There is nothing to ask if both decimal separators lose something.
	if why = t.printLoss(c, k); why != "" && (err == nil || k == pointNumber && t.printLoss(c, commaNumber) != "") {
		return text, why, nil
	}
	return k, "", err
}

// printLoss returns what a column loses if it is read and printed back in notation k, or "".
//
// Digits between punctuation may be a label, whose spelling is its value. A single cell that can only be a quantity shows that the
// column has none. Signs, grouping and trailing zeros are then formatting, whose loss is only reported.
func (t *Table) printLoss(c *column, k notation) string {
	p, values, selected := &c.profiles[k], c.values().n, t.options.selected().has(k)
	label, foreign := !p.has(quantity), k != t.decimalOf(c)
	// Where commas separate cells, one within a cell may separate the items of a list.
	list := k == commaNumber && foreign && c.file().dialect.separator == ","
	pairs := (list || k == pointNumber && p.with(fractional).n == values) && max(p.most.digits, p.most.scale) <= 2
	amount := numbers.has(k) && p.has(quantity|fractional|thousands) // spreadsheets pad these, to align them with (1.00)
	for _, l := range []loss{
		{!amount, c.cells.with(ownSpaces), "{example} has spaces that are part of the value"},
		{values+c.cells.with(missing).n+c.cells.with(emptyString).n < int(t.Rows), c.cells.with(emptyString),
			"it has both NULL and empty strings, first in {at}"},
		{p.has(huge) || p.most.digits+p.most.scale > precisionMax, p.with(beyondDouble), "no numeric type holds all of its digits"},
		{t.options.Kind == 0, p.with(beyondMicros), "{example} is more precise than a microsecond"},
		{p.with(zoned).n < values, p.with(zoned), "only some of its values have a time zone"},
		{true, p.with(leadingZeros), "{example} would lose its leading zeros"},
		{!p.has(negative) && p.most.unit == "" && (!p.has(fractional|scientific) || label && p.most.scale > 3), p.with(plusSign),
			"{example} would lose its plus sign"},
		{p.with(scientific|quantity).n == 0 && !p.has(fractional), p.with(scientific), "{example} would lose its exponent"},
		{label && p.with(parentheses).n == values, p.with(parentheses), "{example} would lose its parentheses"},
		{p.with(trailingMinus|quantity).n == 0, p.with(trailingMinus), "{example} is not a negative number in any notation"},
		{label && (p.respelled && (k == pointNumber || foreign) || pairs && p.paddedScale > max(p.leastScale, 1)), p.with(fractional),
			"only some values have trailing zeros, so 1.1 and 1.10 differ"},
		{label && p.with(fourGroups).n == p.with(thousands).n, p.with(thousands), "{example} would lose its separators"},
		{label && !selected && !p.has(unevenGroups|fractional), p.with(thousands), "{example} would lose its separators"},
		{foreign && p.with(thousands|quantity).n == 0, p.with(thousands | dependent), "{example} would lose its separators"},
		{list && p.with(decimalComma|quantity).n == 0 && p.with(decimalComma).n < values, p.with(decimalComma),
			"{example} has a comma that other values lack"},
		{label && !selected, p.with(shortFields), "{example} is not printed like a date"},
	} {
		if l.occurs() {
			return l.format()
		}
	}
	return ""
}

// decimalOf returns the notation of numbers that the options, the other columns or the separator of a column's files suggest.
func (t *Table) decimalOf(c *column) notation {
	if known := cmp.Or(t.options.selected()&numbers, t.proven&numbers); known.isSingle() {
		return known.first()
	}
	if slices.ContainsFunc(c.files, func(f columnFile) bool { return f.dialect.separator != ";" }) {
		return pointNumber
	}
	return commaNumber
}

// provenNotations returns the notations that are the only reading of some column.
func (t *Table) provenNotations() (proven notations) {
	for _, out := range t.Columns {
		if only := out.values.possible & out.values.inferable; only.isSingle() && t.printLoss(out.values, only.first()) == "" {
			proven |= only
		}
	}
	return proven
}

// contradiction is the error for a cell that the notation of an option cannot read.
type contradiction struct{ error }

// choose selects one of the notations that read all values of a column. It returns an AmbiguousError if their values differ, and
// neither an option nor another column decides.
func (t *Table) choose(c *column, candidates notations) (notation, error) {
	o, k := t.options, candidates.first()
	candidates &= k.family()
	p, option := &c.profiles[k], choices[k].option
	switch selected := o.selected() & k.family(); {
	case selected&candidates != 0:
		return selected.first(), nil
	case selected != 0:
		bad, value := c.profiles[selected.first()].unread, choices[selected.first()].value
		return k, c.errorAt(bad, "%w", contradiction{fmt.Errorf("%s contradicts %s", bad.example(), o.spell(option, value))})
	case !p.has(disputed * traits(candidates)):
		return k, nil
	case (candidates & t.proven).isSingle():
		return (candidates & t.proven).first(), nil
	case k == pointNumber && !p.has(thousands) && !slices.ContainsFunc(c.files, func(f columnFile) bool {
		// SQL's own notation wins, except where the comma is usual. Between tabs, 1.234 beside 987 is still in doubt.
		return f.disputed.n > 0 && (f.dialect.separator == ";" ||
			!f.dialect.impliesPoint() && o.Target == nil && !p.has(scientific) && p.with(fractional).n < c.values().n)
	}):
		return k, nil
	}
	first := c.disputed(k)
	var readings []Reading
	var meanings []string
	for other := range candidates.all {
		meanings = append(meanings, o.meaning(first.value, other))
		readings = append(readings, Reading{o.meaning(first.value, other), choices[other].value})
	}
	return k, o.ambiguous(
		fmt.Sprintf("%s: %s: %s in column %s can be %s, and no other value resolves the ambiguity",
			first.at.file, first.at, first.value, c.name, strings.Join(meanings, " or ")),
		fmt.Sprintf("What does %s in column %s, %s, mean?", first.value, c.name, first.at), option, readings...)
}

// disputed returns the cells that other possible notations read differently than k does: all of them, or else one.
func (c *column) disputed(k notation) tally {
	var cells tally
	others := c.possible & k.family() &^ (1 << k)
	for other := range others.all {
		cells = cmp.Or(c.profiles[k].with(disputed*traits(others)), cells, c.profiles[k].with(disputed<<other))
	}
	return cells
}

func (c *column) errorAt(first tally, format string, args ...any) error {
	return fmt.Errorf("%s: column %s: %w", first.at.file, c.name, fmt.Errorf(format, args...))
}
