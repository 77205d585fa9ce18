package main

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// table collects the lines of a Markdown table whose first column is text and whose others are numbers.
type table struct{ strings.Builder }

// head writes the header unless it has been written.
func (t *table) head(columns ...string) {
	if t.Len() == 0 {
		t.line(columns...)
		t.WriteString("| ---" + strings.Repeat(" | ---:", len(columns)-1) + " |\n")
	}
}

// line adds a line and returns it.
func (t *table) line(cells ...string) string {
	text := "| " + strings.Join(cells, " | ") + " |\n"
	t.WriteString(text)
	return text
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

func fixed(value float64, digits int) string { return strconv.FormatFloat(value, 'f', digits, 64) }

// quantile returns the smallest value that at least the share q of all values do not exceed, or zero if there are none.
func quantile[T time.Duration | float64](values []T, q float64) T {
	if len(values) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(values))[max(0, int(math.Ceil(q*float64(len(values))))-1)]
}

// verdict formats a goal and whether a value meets it.
func verdict(value, atMost float64) string {
	if value > atMost {
		return fmt.Sprintf("%.1f MISSED", atMost)
	}
	return fmt.Sprintf("%.1f met", atMost)
}

func mib(n int64) string { return fmt.Sprintf("%d MiB", n>>20) }
