package tabular

import (
	"math"
	"slices"
	"strconv"
	"strings"
)

// footerMax bounds the number of notes and totals after the last row.
const footerMax = 20

// totals are the labels that spreadsheets use for the sum below a table.
var totals = []string{
	"total", "totals", "grand total", "sum", "summe", "gesamt", "gesamtsumme", "insgesamt", "total général", "somme", "totale",
	"totaal", "suma", "итого", "合计", "总计", "合計",
}

// notePrefixes begin notes below a table.
var notePrefixes = []string{"```", "# ", "* ", "©", "source:", "sources:", "note:", "notes:", "quelle:", "stand:"}

// hasTotalLabel reports whether the first text of a record is a word for a sum, and other cells follow.
func hasTotalLabel(r *record) bool {
	for _, c := range r.cells {
		if text := trim(c.text); len(text) > 0 {
			if len(text) > len("gesamtsumme: ")+4 || isDigit(rune(text[0])) {
				return false
			}
			label := strings.TrimRight(string(text), ": ")
			if !slices.ContainsFunc(totals, func(total string) bool { return len(total) == len(label) && strings.EqualFold(total, label) }) {
				return false
			}
			filled, _ := r.filled()
			return filled > 1
		}
	}
	return false
}

// isSum reports whether every cell after a record's label is the sum of the file's rows above it.
func (p *partSurvey) isSum(r *record) bool {
	_, label := r.filled()
	for i := label + 1; i < len(r.cells); i++ {
		if text := trim(r.cells[i].text); len(text) > 0 && (i >= len(p.columns) || !p.columns[i].hasSum(text)) {
			return false
		}
	}
	return p.rows > 1
}

// hasSum reports whether text is the sum of the column's values in the current file, to the precision that it is written with.
func (c *column) hasSum(text []byte) bool {
	for k := range (c.possible & numbers).all {
		var s scalar
		literal, ok := s.readNumber(nil, text, choices[k].value[0])
		if sum := c.file().sums[k]; ok && !s.has(huge) && !c.profiles[k].has(huge) &&
			math.Abs(approximate(literal)-sum) <= 0.51*math.Pow10(-s.scale)+1e-12*math.Abs(sum) {
			return true
		}
	}
	return false
}

// isNote reports whether a record is a note if no row follows it. gap is true after an empty record or another part of the footer.
func (p *partSurvey) isNote(r *record, gap bool) bool {
	if len(p.names) == 1 {
		return strings.HasPrefix(r.at(0), "```")
	}
	if !gap && len(r.cells) == len(p.names) && len(trim(r.cells[1].text)) > 0 {
		return false // the usual case, decided early
	}
	filled, first := r.filled()
	if first >= len(p.columns) {
		return false
	}
	typed := p.columns[first].possible&p.columns[first].inferable != 0 // so that a row would hardly have this text
	if p.plain && len(r.cells) == len(p.names) && !typed && len(p.footer) == 0 {
		return false
	}
	text := strings.ToLower(r.at(first))
	if slices.ContainsFunc(notePrefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) }) {
		return gap || filled == 1
	}
	return filled == 1 && shapeOf(text) == wordShape && strings.ContainsAny(text, " :") && (gap || typed && len(r.cells) == 1)
}

// approximate returns the value of a literal from readNumber. One that is too large is infinite.
func approximate(literal []byte) float64 {
	value, _ := strconv.ParseFloat(string(literal), 64)
	return value
}
