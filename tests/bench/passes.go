package main

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// pass is one run of orderQueries.
type pass struct {
	total   time.Duration
	times   []time.Duration
	answers [][]string // the sorted rows of each query
}

func runPass(ctx context.Context, e sqlEngine) (p pass, err error) {
	for _, q := range orderQueries {
		begin := time.Now()
		rows, err := e.answer(ctx, q.Text)
		if err != nil {
			return p, fmt.Errorf("%s: %s: %w", e.name(), q.Name, err)
		}
		took := time.Since(begin)
		slices.Sort(rows)
		p.total, p.times, p.answers = p.total+took, append(p.times, took), append(p.answers, rows)
	}
	return p, nil
}

func runPasses(ctx context.Context, e sqlEngine, n int) (passes []pass, err error) {
	for range n {
		p, err := runPass(ctx, e)
		if err != nil {
			return nil, err
		}
		passes = append(passes, p)
	}
	return passes, nil
}

// medianPass returns the pass with the median time.
func medianPass(passes []pass) pass {
	return slices.SortedFunc(slices.Values(passes), func(a, b pass) int { return int(a.total - b.total) })[len(passes)/2]
}

// String returns the total time and that of each query, in ms.
func (p pass) String() string {
	var parts []string
	for _, t := range p.times {
		parts = append(parts, ms(t))
	}
	return fmt.Sprintf("%s (%s)", ms(p.total), strings.Join(parts, "+"))
}

// checkPasses returns an error if a pass has other answers than want, which came from reference.
func checkPasses(passes []pass, want pass, reference string) error {
	for n, p := range passes {
		for i, q := range orderQueries {
			if difference := differentRows(p.answers[i], want.answers[i]); difference != "" {
				return fmt.Errorf("pass %d: the answers to %s of Scree and %s differ: %s", n+1, q.Name, reference, difference)
			}
		}
	}
	return nil
}

// checkWithRowStore compares passes with one that does not use columns.
func checkWithRowStore(ctx context.Context, s sqlEngine, passes ...pass) error {
	if err := s.query(ctx, "SET scree_disabled_optimizations = 'columnar_replica'"); err != nil {
		return err
	}
	want, err := runPass(ctx, s)
	if err != nil {
		return err
	}
	if err := s.query(ctx, "SET scree_disabled_optimizations = ''"); err != nil {
		return err
	}
	return checkPasses(passes, want, "its row store")
}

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

func mib(n int64) string { return fmt.Sprintf("%d MiB", n>>20) }

func fixed(value float64, digits int) string { return strconv.FormatFloat(value, 'f', digits, 64) }
