package tabular

import (
	"context"
	"fmt"
	"strings"
	"time"
)

// A column has one notation. If its type is given and bad rows are skipped, that is the notation that reads most of its cells, and
// a cell in another one is a bad row.

// style holds the properties that all values of a column share.
type style struct {
	notations notations // those that read them
	unit      string
	hasDate   bool
}

// styleOf returns the style of cell i of a record. checked is false unless the cell must be a number or time of a given type.
func (l *layout) styleOf(i int, v cell) (s style, checked bool) {
	t, o := l.givenType(i), l.options
	if v.text = trim(v.text); t.notations&scalars == 0 || t.name == "BIT" || len(v.text) == 0 || isMissing(v.text) ||
		v.form == notFinite || t.notations == times && l.durations[i] != 0 {
		return s, false
	}
	var read scalar
	for k := range t.notations.all {
		if _, ok := read.read(nil, v, k, o); ok && o.selected()&k.family()&^(1<<k) == 0 {
			s = style{s.notations | 1<<k, read.unit, read.has(hasDate)}
		}
	}
	if read = (scalar{}); t.notations == times && (s.notations != 0 || isServerTime(string(v.text))) && read.readSQLTime(v.text) {
		s = style{s.notations | 1<<sqlTime, "", read.has(hasDate)}
	}
	return s, true
}

// isServerTime reports whether a text is a valid date in a form that only the notation sqlTime reads.
func isServerTime(text string) bool {
	const compact = "20060102150405"
	_, err := time.Parse(compact[:min(len(text), len(compact))], text)
	return err == nil || strings.HasPrefix(text, "0000-00-00")
}

// findStyles reads the file to find the most frequent style of each column that needs one. It may have several notations.
func (l *layout) findStyles(ctx context.Context) error {
	if o := l.options; !o.SkipBadRows || len(o.Types)+len(o.Existing) == 0 {
		return nil
	}
	type key struct {
		column int
		style  // with one notation
	}
	counts, most := make(map[key]int), make(map[int]key)
	err := l.scanBody(ctx, nil, func(r *record) error {
		for i, v := range r.cells {
			s, _ := l.styleOf(i, v)
			for k := range s.notations.all {
				if own := (key{i, style{1 << k, s.unit, s.hasDate}}); r.omitted == "" {
					if counts[own]++; counts[own] > counts[most[i]] {
						most[i] = own
					}
				}
			}
		}
		return nil
	})
	l.styles = make([]style, len(l.given))
	for i, best := range most {
		l.styles[i] = best.style
		for k := range best.notations.first().family().all {
			if counts[key{i, style{1 << k, best.unit, best.hasDate}}] == counts[best] {
				l.styles[i].notations |= 1 << k
			}
		}
	}
	return err
}

// checkTypes returns an error if a cell is not the number, time or geometry that the given type of its column needs, or is in
// another style than the column. It returns an AmbiguousError if that depends on a choice between equally frequent notations.
func (l *layout) checkTypes(r *record) (question error) {
	for i, v := range r.cells {
		if err := l.checkShape(i, v); err != nil {
			return err
		}
		own, checked := l.styleOf(i, v)
		if !checked {
			continue
		}
		usual, what := own, func() string { return fmt.Sprintf("%s in cell %d", shorten(r.at(i)), i+1) }
		if i < len(l.styles) && l.styles[i].notations != 0 {
			usual = l.styles[i]
		}
		switch common := own.notations & usual.notations; {
		case own.notations == 0:
			return fmt.Errorf("%s is not a valid %s", what(), l.givenType(i).name)
		case common == 0 || own.unit != usual.unit || own.hasDate != usual.hasDate:
			return fmt.Errorf("%s is not a valid %s in the notation of its column", what(), l.givenType(i).name)
		case common != usual.notations:
			var readings []Reading
			for k := range usual.notations.all {
				readings = append(readings, Reading{choices[k].value, choices[k].value})
			}
			choice := choices[common.first()]
			question = l.options.ambiguous(fmt.Sprintf("%s: %s: %s has another %s than as many other cells", l.file.Name, l.position(r),
				what(), choice.about), "Which "+choice.about+" do the good rows have?", choice.option, readings...)
		}
	}
	return question
}
