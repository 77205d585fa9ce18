package tabular

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
)

// A cell becomes a number or a time without a finding only if it has SQL's own notation. The test for that is independent of the
// parsers, so every notation that they accept, now or later, is reported with an example.

// notation is a set of the ways in which cells differ from SQL's notation. It only selects the examples.
type notation uint16

const (
	notSQL notation = 1 << iota // part of every notation but SQL's
	decimalComma
	thousands
	parentheses
	trailingMinus
	dashFraction // 12.- for 12.00
	monthName
	dayThenMonth
	monthThenDay
	swappable // day and month would be valid in the other order too
	twelveHours
)

// notations holds the notations of a column, and the first cell of each.
type notations struct {
	seen     notation
	examples []tally
}

func (s *notations) add(n notation, value []byte, at *position) {
	if n |= notSQL; n&^s.seen != 0 {
		s.seen, s.examples = s.seen|n, append(s.examples, tally{1, string(value), *at})
	}
}

// isSQLNumber reports whether SQL reads a valid number of kind k as that kind does.
func isSQLNumber(value []byte, k kind) bool {
	for i, c := range value {
		switch {
		case c >= '0' && c <= '9', c|0x20 == 'e', c == '.' && k == pointNumber:
		case (c == '-' || c == '+') && (i == 0 || value[i-1]|0x20 == 'e'):
		default:
			return false
		}
	}
	return true
}

// isISOTime reports whether a date or time differs from its SQL literal at most by the T and the UTC mark of ISO 8601.
func isISOTime(value, literal []byte) bool {
	const date = len("2026-12-31")
	value = bytes.TrimSuffix(bytes.TrimSuffix(value, []byte("Z")), []byte("+00:00"))
	if len(value) > date && len(literal) > date && value[date] == 'T' {
		return bytes.Equal(value[:date], literal[:date]) && bytes.Equal(value[date+1:], literal[date+1:])
	}
	return bytes.Equal(value, literal)
}

// reading says how a cell is read as kind k, which is that of a number or a time.
func (c *column) reading(k kind, example *tally) string {
	var meaning []byte
	if k <= commaNumber {
		meaning, _, _ = appendNumber(nil, []byte(example.value), decimalOf(k))
	} else {
		meaning, _, _ = c.calendar.appendTemporal(nil, []byte(example.value), k == dayMonth)
	}
	return fmt.Sprintf("%s is read as %s", example.example(), meaning)
}

// explainNotations adds a finding for each column with cells that are not in SQL's notation, unless other findings have its
// examples. Columns with the same notations share a finding.
func (t *Table) explainNotations() {
	type group struct {
		kind    kind
		seen    notation
		finding string
		others  []string
	}
	var groups []group
	for i := range t.Columns {
		out := &t.Columns[i]
		if out.kind > monthDay {
			continue
		}
		own, prefix := &out.values.notations[out.kind], "column "+out.Name+": "
		var readings []string
		for _, example := range own.examples {
			reading := out.values.reading(out.kind, &example)
			shows := func(f string) bool { return strings.HasPrefix(f, prefix) && strings.Contains(f, reading) }
			if !slices.ContainsFunc(t.Findings, shows) {
				readings = append(readings, reading)
			}
		}
		switch at := slices.IndexFunc(groups, func(g group) bool { return g.kind == out.kind && g.seen == own.seen }); {
		case len(readings) == 0:
		case at >= 0 && own.seen != notSQL:
			groups[at].others = append(groups[at].others, out.Name)
		default:
			groups = append(groups, group{out.kind, own.seen, prefix + strings.Join(readings, "; "), nil})
		}
	}
	for _, g := range groups {
		if len(g.others) > 0 {
			g.finding += "; likewise in " + strings.Join(g.others, ", ")
		}
		t.Findings = append(t.Findings, g.finding)
	}
}
