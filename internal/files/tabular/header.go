package tabular

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
)

// titlesMax bounds the number of titles and notes above the header.
const titlesMax = 30

// findHeader locates the header and the row of units in the first records, and reports what it leaves out.
func (l *layout) findHeader(records []*record) error {
	o := l.options
	at := slices.IndexFunc(records, func(r *record) bool { return !r.isEmpty() && !isSeparatorLine(r) })
	if at < 0 {
		return nil
	}
	if !o.KeepRows && o.Skip == 0 && o.Dialect != Batch {
		titles := countTitles(records[at:])
		for _, r := range records[at : at+titles] {
			if !r.isEmpty() {
				l.report("%s is above the table and was left out: %s", l.position(r), r)
			}
		}
		at += titles
	}
	head, below := records[at], records[at+1:]
	l.skip, l.plain, l.names = l.skip+at, l.plain && at == 0, make([]string, len(head.cells))
	named := o.Header == WithHeader || o.Header == AnyHeader && o.Dialect == Batch
	assumed := false // no cell shows that it is a name
	if o.Header == AnyHeader && !named {
		v := vote(head, below)
		if v.names > 0 && v.values > 0 {
			return l.ambiguousHeader(head)
		}
		named, assumed = v.values == 0, v.names == 0
	}
	if !named {
		if l.format += ", no header"; o.Header == AnyHeader {
			l.format += " (" + o.spell("header", "yes") + " changes that)"
		}
		return nil
	}
	if l.format += ", names in " + l.position(head).String(); assumed {
		l.format += " (" + o.spell("header", "no") + " makes it a row)"
	}
	l.skip++
	for i := range l.names {
		if l.names[i] = head.at(i); head.cells[i].isWhiteSpace() {
			l.report("the name of column %d is only white space and was left out", i+1)
		}
	}
	if !o.KeepRows && !o.AllText && len(below) > 1 && isUnits(below[0], below[1:]) && len(below[0].cells) <= len(l.names) {
		l.skip++
		for i := range below[0].cells {
			l.units = append(l.units, below[0].at(i))
		}
		effect := "became comments of the columns"
		if len(o.Existing) > 0 {
			effect = "were left out"
		}
		l.report("%s has units, which %s: %s", l.position(below[0]), effect, below[0])
	}
	return nil
}

func (l *layout) ambiguousHeader(r *record) error {
	return l.options.ambiguous(
		fmt.Sprintf("%s: %s can be a header or a row: %s", l.file.Name, l.position(r), r),
		fmt.Sprintf("What is %s: %s?", l.position(r), r),
		"header", Reading{"names of columns", "yes"}, Reading{"a row", "no"})
}

func isSeparatorLine(r *record) bool {
	return r.line == 1 && len(r.cells) <= 2 && strings.EqualFold(r.at(0), "sep=") && r.at(1) == ""
}

// countTitles returns the number of records above the table. Records count as titles only on evidence; without it, the first record
// begins the table, and wider ones after it are an error.
func countTitles(records []*record) int {
	width, start := usualWidth(records), 0
	for start+1 < len(records) && (records[start].isEmpty() || isComment(records[start], records[start+1:], width)) {
		start++
	}
	if records[start].isEmpty() {
		return 0
	}
	if n := countLabelled(records[start:]); n > 0 {
		return start + n
	}
	titles, widest := 0, 0
	for at := start; at < len(records) && titles <= titlesMax; at++ {
		r := records[at]
		filled, first := r.filled()
		// A header may lack some names, as that of a data frame lacks the first.
		if filled*10 < width*7 && (at == start || filled < 2 || filled*2 <= width || !vote(r, records[at+1:]).isHeader()) {
			if filled > 0 {
				titles, widest = titles+1, max(widest, filled)
			}
			continue
		}
		if at == start {
			break
		}
		v, gap := vote(r, records[at+1:]), records[at-1].isEmpty()
		_, indent := records[start].filled()
		// Prose has a space after each comma.
		prose := slices.ContainsFunc(r.cells, func(c cell) bool { return len(c.text) > 0 && c.text[0] == ' ' })
		if v.isHeader() && (gap || widest*2 <= width) ||
			widest == 1 && (gap && indent <= first || width >= 3 && v.values == 0 && !prose && indent == first) {
			return at
		}
		break
	}
	return start
}

// countLabelled returns the number of records such as "Account:;123" above a header, with the empty ones among and after them.
func countLabelled(records []*record) int {
	at := slices.IndexFunc(records, func(r *record) bool { return !r.isEmpty() && !strings.HasSuffix(r.at(0), ":") })
	if at < 2 || at > titlesMax || !records[at-1].isEmpty() || !vote(records[at], records[at+1:]).isHeader() {
		return 0
	}
	return at
}

// usualWidth returns the number of non-empty cells in the fullest records. It ignores the few widest ones, which may have a stray
// separator.
func usualWidth(records []*record) int {
	var widths []int
	for _, r := range records {
		filled, _ := r.filled()
		widths = append(widths, filled)
	}
	slices.SortFunc(widths, func(a, b int) int { return b - a })
	if len(widths) < 3 {
		return widths[0]
	}
	return max(widths[max(1, len(widths)/10)], 1)
}

// isComment reports whether a record is a Markdown code fence or a comment, and not a header such as "# of items,price".
func isComment(r *record, below []*record, width int) bool {
	if strings.HasPrefix(r.at(0), "```") {
		return true
	}
	if first := r.at(0); !strings.HasPrefix(first, "# ") && (first != "#" || len(r.cells) > 1) {
		return false
	}
	filled, _ := r.filled()
	return filled < width || len(r.cells) != len(below[0].cells) || strings.HasPrefix(below[0].at(0), "# ") ||
		vote(below[0], below[1:]).isHeader()
}

// shape is a coarse class of cells, to compare a record with those below it.
type shape uint8

const (
	noShape shape = iota // empty or missing
	wordShape
	numberShape
	timeShape
	truthShape
	codeShape // digits and punctuation, an e-mail address or a URL
	shapes
)

func shapeOf(text string) shape {
	if text == "" || isMissing([]byte(text)) {
		return noShape
	}
	probe := newColumn("", calendar{})
	probe.files = make([]fileEvidence, 1)
	probe.add(cell{[]byte(text), bare}, &position{})
	switch {
	case probe.may(pointNumber) || probe.may(commaNumber) || !strings.ContainsFunc(text, func(r rune) bool { return !isDigit(r) }):
		return numberShape
	case probe.may(dayMonth) || probe.may(monthDay):
		return timeShape
	case probe.may(boolean):
		return truthShape
	case strings.ContainsFunc(text, isDigit) && !strings.ContainsFunc(text, unicode.IsLetter), strings.Contains(text, "://"),
		strings.Index(text, "@") > 0 && strings.Contains(text, ".") && !strings.Contains(text, " "):
		return codeShape
	}
	return wordShape
}

// columnSample summarizes one column of the sampled records.
type columnSample struct {
	shape         shape // of more than half of the values, or noShape
	digits, years bool  // some value has a digit; some value is a year
}

func sampleColumn(records []*record, i int) (s columnSample) {
	const enough = 40
	var counts [shapes]int
	values := 0
	for _, r := range records {
		text := r.at(i)
		if shape := shapeOf(text); shape != noShape {
			counts[shape]++
			s.digits, s.years = s.digits || strings.ContainsFunc(text, isDigit), s.years || isYear(text)
			if values++; values == enough {
				break
			}
		}
	}
	s.shape = shape(max(slices.IndexFunc(counts[:], func(n int) bool { return n*2 > values }), 0))
	return s
}

func isYear(text string) bool {
	return len(text) == 4 && (text[:2] == "19" || text[:2] == "20") && smallNumber(text) > 0
}

// votes counts the cells of a record that can only be names, and those that resemble the values below them.
type votes struct{ names, values int }

func (v votes) isHeader() bool { return v.names > 0 && v.values == 0 }

// nullWords are the marks for a missing value that are unlikely names.
var nullWords = setOf("n/a #n/a null nan")

// vote compares each cell of a record with the column below it.
func vote(r *record, below []*record) (v votes) {
	const longSeries = 5 // such as the days of a month
	years, newYears := 0, 0
	for i := range r.cells {
		text := r.at(i)
		own := shapeOf(text)
		if own == noShape {
			if (r.cells[i].form == absent || nullWords[strings.ToLower(text)]) && sampleColumn(below, i).shape > wordShape {
				v.values++
			}
			continue
		}
		switch column := sampleColumn(below, i); {
		case own == wordShape:
			if column.shape > wordShape && (column.shape != codeShape || !strings.ContainsFunc(text, isDigit)) {
				v.names++
			}
		case column.shape == wordShape && !column.digits && own != truthShape && own != codeShape,
			column.shape == numberShape && (own == timeShape || own == codeShape) && strings.ContainsAny(text[1:], "-/:+ "):
			v.names++
		case isYear(text):
			if years++; !column.years && column.shape != noShape {
				newYears++
			}
		case own == codeShape && (column.shape == wordShape || column.shape == noShape):
		default:
			v.values++
		}
	}
	switch {
	case isSeries(r) && (len(below) == 0 || !isSeries(below[0])) && (v.names > 0 || v.values >= longSeries || startsSeries(r)):
		return votes{names: 1}
	case v.names > 0:
	case years > 0 && newYears == years && v.values == 0:
		v.names = 1
	default:
		v.values += years
	}
	return v
}

// isSeries reports whether a record ends with at least two integers that increase by a constant step, and has no other numbers.
func isSeries(r *record) bool {
	var numbers []int
	for i := range r.cells {
		if n, err := strconv.Atoi(r.at(i)); err == nil {
			numbers = append(numbers, n)
		} else if len(numbers) > 0 || shapeOf(r.at(i)) > wordShape {
			return false
		}
	}
	for i := 1; i < len(numbers); i++ {
		if step := numbers[i] - numbers[i-1]; step <= 0 || step != numbers[1]-numbers[0] {
			return false
		}
	}
	return len(numbers) > 2 || len(numbers) == 2 && numbers[1] == numbers[0]+1
}

// startsSeries reports whether a series is the default header of a data frame with its index: an empty name, then 0, 1 and so on.
func startsSeries(r *record) bool { return r.at(0) == "" && r.at(1) == "0" && r.at(2) == "1" }

// isKnownUnit reports whether text is a common unit, a currency, or anything in brackets.
func isKnownUnit(text string) bool {
	last := len(text) - 1
	return last >= 0 && (text[0] == '[' && text[last] == ']' || text[0] == '(' && text[last] == ')' ||
		measures[text] || isCurrency(text))
}

// isUnits reports whether the record below the header holds units of the numbers and dates below it.
func isUnits(r *record, below []*record) bool {
	filled, known := 0, 0
	for i := range r.cells {
		text := r.at(i)
		if text == "" {
			continue
		}
		shape := sampleColumn(below, i).shape
		if shapeOf(text) > wordShape || len(text) > 24 || shape != numberShape && shape != timeShape {
			return false
		}
		if filled++; isKnownUnit(text) {
			known++
		}
	}
	return known > 0 && known*2 >= filled
}
