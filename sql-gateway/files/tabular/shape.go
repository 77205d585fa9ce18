package tabular

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
)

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
	switch readers := scalars.readers(cell{[]byte(text), bare}, new(Options)); {
	case readers&numbers != 0:
		return numberShape
	case readers&times != 0:
		return timeShape
	case readers != 0:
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
	empty         bool  // there are records, but no values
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
	s.empty = values == 0 && len(records) > 0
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

// vote compares each cell of a record with the column below it. A column without values proves nothing, so a number or date above
// it counts as the record's other numbers and dates do.
func vote(r *record, below []*record) (v votes) {
	const longSeries = 5 // such as the days of a month
	years, newYears := 0, 0
	alone, yearsAlone, labels := 0, 0, 0 // above columns without values; numbers and dates that are names
	for i, text := range r.texts() {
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
		case column.empty && own != codeShape:
			if alone++; isYear(text) {
				yearsAlone++
			}
		case column.shape == wordShape && !column.digits && own != truthShape && own != codeShape,
			column.shape == numberShape && (own == timeShape || own == codeShape) && strings.ContainsAny(text[1:], "-/:+ "):
			v.names, labels = v.names+1, labels+1
		case isYear(text):
			if years++; !column.years && column.shape != noShape {
				newYears++
			}
		case own == codeShape && (column.shape == wordShape || column.shape == noShape):
		default:
			v.values++
		}
	}
	if labels == 0 && newYears == 0 {
		v.values += alone - yearsAlone
	}
	switch {
	case isSeries(r) && (len(below) == 0 || !isSeries(below[0])) &&
		(v.names > 0 || v.values >= longSeries || startsSeries(r) || v.values == 0 && (newYears > 0 || yearsAlone > 1)):
		return votes{names: 1}
	case v.names > 0:
	case years > 0 && newYears == years && v.values == 0:
		v.names = 1
	case years == 0 && yearsAlone > 0 && v.values == 0: // nothing else decides
		v = votes{names: 1, values: 1}
	default:
		v.values += years + yearsAlone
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

// spelledUnits has the units that rows of units spell in words or in ASCII.
var spelledUnits = setOf(`degc degf degk deg deg_c deg_f degree degrees celsius fahrenheit kelvin percent pct hour hours minutes
	seconds day meters metres kilometers kilometres millimeters millimetres miles feet inches grams kilograms pounds tons tonnes
	liters litres knots volts watts euros dollars w/m2 w/m^2 m3/s ug/m3`)

// isKnownUnit reports whether text is a common unit, a currency, or anything in brackets.
func isKnownUnit(text string) bool {
	last := len(text) - 1
	return last >= 0 && (text[0] == '[' && text[last] == ']' || text[0] == '(' && text[last] == ')' ||
		measures[text] || spelledUnits[strings.ToLower(text)] || isCurrency(text))
}

// isUnits reports whether the record below the header holds units of the numbers and dates below it.
func isUnits(r *record, below []*record) bool {
	filled, known := 0, 0
	for i, text := range r.texts() {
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
