package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// reportEstimates prints the q-errors of the engines for a set whose queries count the rows of a join. A q-error is the factor
// between the estimated and the actual number of rows.
func reportEstimates(ctx context.Context, w io.Writer, s *querySet, all []*engineStats) error {
	if !s.countsJoin {
		return nil
	}
	var b strings.Builder
	b.WriteString("\n| q-error of the whole join | median | 90th percentile | maximum | above 100 |\n")
	b.WriteString("| --- | ---: | ---: | ---: | ---: |\n")
	for _, a := range all {
		var list []float64
		for _, q := range s.queries {
			qError, err := joinError(ctx, a, q.Text)
			if err != nil {
				return fmt.Errorf("%s: %s: %w", a.name(), q.Name, err)
			}
			list = append(list, qError)
		}
		slices.Sort(list)
		small, _ := slices.BinarySearch(list, 100)
		n := len(list)
		fmt.Fprintf(&b, "| %s | %.0f | %.0f | %.0f | %d of %d |\n", a.name(), list[n/2], list[n*9/10], list[n-1], n-small, n)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func joinError(ctx context.Context, e sqlEngine, query string) (float64, error) {
	estimated, err := e.joinEstimate(ctx, query)
	if err != nil {
		return 0, err
	}
	rows, err := e.answer(ctx, query)
	if err != nil {
		return 0, err
	}
	actual, err := firstNumber(leadingCount, rows)
	estimated, actual = max(estimated, 1), max(actual, 1)
	return max(estimated/actual, actual/estimated), err
}

// Scree prints the last join first, and DuckDB prints the properties of an operator after its inputs.
var (
	leadingCount   = regexp.MustCompile(`^(\d+)`)
	screeJoinRows  = regexp.MustCompile(`Join_\d+\S*\t([\d.]+)`)
	duckDBJoinRows = regexp.MustCompile(`(?s).*"Join Type".*?"Estimated Cardinality": "(\d+)"`)
)

func (s *screeEngine) joinEstimate(ctx context.Context, text string) (float64, error) {
	plan, err := s.answer(ctx, "EXPLAIN FORMAT='row' "+text)
	if err != nil {
		return 0, err
	}
	return firstNumber(screeJoinRows, plan)
}

func (d *duckDB) joinEstimate(ctx context.Context, text string) (float64, error) {
	plan, err := d.answer(ctx, "EXPLAIN (FORMAT JSON) "+text)
	if err != nil {
		return 0, err
	}
	return firstNumber(duckDBJoinRows, plan)
}

// firstNumber returns the group of the first match of pattern in rows.
func firstNumber(pattern *regexp.Regexp, rows []string) (float64, error) {
	match := pattern.FindStringSubmatch(strings.Join(rows, "\n"))
	if match == nil {
		return 0, errors.New("no row count in the result")
	}
	return strconv.ParseFloat(match[1], 64)
}
