package infoschema

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// isCounter reports whether a column of performance_schema is a counter or a timer of a summary.
func isCounter(name string) bool {
	prefix, _, _ := strings.Cut(name, "_")
	return prefix == "COUNT" || prefix == "SUM" || strings.Contains(name, "_TIMER_")
}

// rowKey encodes the leading columns of a row.
func rowKey(row Row, keys int) string { return fmt.Sprintf("%#v", []any(row[:keys])) }

// withKnownKeys returns the rows whose key is that of a row in known.
func withKnownKeys(rows, known []Row, keys int) []Row {
	set := make(map[string]bool, len(known))
	for _, row := range known {
		set[rowKey(row, keys)] = true
	}
	return slices.DeleteFunc(rows, func(row Row) bool { return !set[rowKey(row, keys)] })
}

// mergeRows combines the rows of a summary that agree in their leading columns, and computes the averages. MySQL names the columns
// of all summaries alike, so a column's name determines how it is combined.
func mergeRows(t *schema.Table, rows []Row, keys int) (merged []Row) {
	byKey := make(map[string]Row, len(rows))
	for _, row := range rows {
		key := rowKey(row, keys)
		if into := byKey[key]; into != nil {
			mergeRow(t, into, row, keys)
		} else {
			byKey[key], merged = row, append(merged, row)
		}
	}
	for i, c := range t.Columns {
		what, ok := strings.CutPrefix(c.Name, "AVG_TIMER_")
		if !ok {
			continue
		}
		sum, count := t.Column("SUM_TIMER_"+what).Offset, t.Column(countColumn(what)).Offset
		for _, row := range merged {
			row[i] = unsigned(row[sum]) / max(unsigned(row[count]), 1)
		}
	}
	return merged
}

func mergeRow(t *schema.Table, into, row Row, keys int) {
	slower := false
	if c := t.Column("QUERY_SAMPLE_TIMER_WAIT"); c != nil {
		slower = unsigned(row[c.Offset]) > unsigned(into[c.Offset])
	}
	for _, c := range t.Columns[keys:] {
		a, b := into[c.Offset], row[c.Offset]
		prefix, _, _ := strings.Cut(c.Name, "_")
		replace := false
		switch prefix {
		case "QUERY":
			replace = slower
		case "MIN": // 0 means that there was no event
			replace = unsigned(b) != 0 && (unsigned(a) == 0 || unsigned(b) < unsigned(a))
		case "MAX", "QUANTILE": // the greatest quantile of the parts is an upper bound for that of the whole
			replace = unsigned(b) > unsigned(a)
		case "FIRST", "LAST":
			x, _ := a.(time.Time)
			y, _ := b.(time.Time)
			replace = y.Before(x) == (prefix == "FIRST")
		case "COUNT", "SUM", "CURRENT", "TOTAL":
			if b != nil {
				into[c.Offset] = unsigned(a) + min(unsigned(b), math.MaxUint64-unsigned(a))
			}
		}
		if replace {
			into[c.Offset] = b
		}
	}
}

// unsigned returns the value of a non-negative integer, and 0 for NULL.
func unsigned(v any) uint64 {
	if n, ok := v.(int64); ok {
		return uint64(n)
	}
	n, _ := v.(uint64)
	return n
}

const picosecondsPerNanosecond = 1000

// picoseconds converts a duration to the unit of performance_schema. It saturates at 213 days.
func picoseconds(d time.Duration) uint64 {
	return min(uint64(max(d, 0)), math.MaxUint64/picosecondsPerNanosecond) * picosecondsPerNanosecond
}

// countColumn names the counter that belongs to the timers with a suffix.
func countColumn(what string) string {
	if what == "WAIT" {
		return "COUNT_STAR"
	}
	return "COUNT_" + what
}

// timerColumns defines a counter and four timers for each suffix.
func timerColumns(suffixes ...string) string {
	groups := make([]string, len(suffixes))
	for i, what := range suffixes {
		groups[i] = fmt.Sprintf("%s u, SUM_TIMER_%s u, MIN_TIMER_%[2]s u, AVG_TIMER_%[2]s u, MAX_TIMER_%[2]s u", countColumn(what), what)
	}
	return strings.Join(groups, ", ")
}
