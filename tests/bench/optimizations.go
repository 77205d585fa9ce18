package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/scree-db/scree/internal/bench/sets"
	"github.com/scree-db/scree/internal/tpch"
)

const (
	// optimizationScale is that of TPC-H. It exceeds the size thresholds of the rules, and keeps most runs without one below a second.
	optimizationScale = "0.25"
	// nodeRoundTrip is the delay between nodes.
	nodeRoundTrip = time.Millisecond
	// A sample repeats the workload for sampleTime. The samples with and without an optimization alternate for roundsMin rounds,
	// and for up to roundsTime while the gain is below closeGain.
	sampleTime = 100 * time.Millisecond
	roundsMin  = 3
	roundsTime = 5 * time.Second
	closeGain  = 1.5
)

// optimizationGain is the cost without an optimization, divided by the cost with it.
type optimizationGain struct {
	kind costKind
	gain float64
}

// measureOptimizations runs each workload that -workloads selects with and without its optimization. Different results fail it.
func measureOptimizations(ctx context.Context, o *options, w io.Writer, dir string) (err error) {
	all, err := readOptimizationWorkloads()
	if err != nil {
		return err
	}
	scale, err := tpch.ParseScale(optimizationScale)
	if err != nil {
		return err
	}
	only, set := regexp.MustCompile(o.oltp.only), sets.TPCH(scale)
	r := &optimizationRun{out: w, set: set, rows: set.LazyFiles(filepath.Join(dir, "rows")), gains: map[string]optimizationGain{}}
	r.table.head("optimization", "cost", "with, ms", "without", "gain", "rows examined", "requests", "allocations")
	fmt.Fprintf(w, "for one call of each workload; the counts are with and without the optimization\n\n%s", r.table.String())
	for _, t := range []topology{playground, production, nodes} {
		selected := slices.DeleteFunc(slices.Clone(all), func(w optimizationWorkload) bool {
			return w.topology != t || w.name != sharedSetup && !only.MatchString(w.name)
		})
		if len(selected) > 1 {
			err = errors.Join(err, r.measureOn(ctx, *o, t, dir, selected[0], selected[1:]))
		}
	}
	if err == nil && len(r.gains) == 0 {
		return fmt.Errorf("no optimization matches %q", o.oltp.only)
	}
	if err != nil || o.analytics.publish == "" {
		return err
	}
	return publishGains(o.analytics.publish, r.gains)
}

// optimizationRun holds what the measurements of all topologies share.
type optimizationRun struct {
	out   io.Writer
	set   *sets.Set
	rows  func() (sets.Files, error)
	table table
	gains map[string]optimizationGain
}

func (r *optimizationRun) measureOn(
	ctx context.Context, o options, t topology, dir string, setup optimizationWorkload, workloads []optimizationWorkload,
) (err error) {
	if t == nodes {
		o.oltp.delay = nodeRoundTrip
	}
	s, err := deploy(ctx, &o, t, dir, r.set.Database)
	if err != nil {
		return err
	}
	defer func() { err = s.discard(err) }()
	if t == nodes { // transactions need no large tables
		err = s.cluster.leadAtTimestampNode(ctx)
	} else {
		err = s.load(ctx, r.set, r.rows)
	}
	if err != nil {
		return err
	}
	if _, err := runStatements(ctx, s.conn, setup.measured, 0); err != nil {
		return err
	}
	if err := s.cluster.awaitBalance(ctx); err != nil {
		return err
	}
	for _, w := range workloads {
		c := &optimizationClient{optimizationWorkload: w, cluster: s.cluster, limit: o.limit}
		cells, gain, failure := c.measure(ctx, s.database)
		if failure != nil {
			cells, err = []string{"FAILED"}, errors.Join(err, fmt.Errorf("%s: %w", w.name, failure))
		}
		r.gains[w.name] = optimizationGain{w.cost, gain}
		fmt.Fprint(r.out, r.table.line(append([]string{w.name, string(w.cost)}, cells...)...))
	}
	return err
}

// formatGain returns two significant digits, or three near 1.
func formatGain(gain float64) string {
	if gain < closeGain {
		return fixed(gain, 2)
	}
	rounded, _ := strconv.ParseFloat(strconv.FormatFloat(gain, 'g', 2, 64), 64) // cannot fail
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

// withGains replaces the second cell in the row of each optimization of a page.
func withGains(page string, gains map[string]optimizationGain) (string, error) {
	for _, name := range slices.Sorted(maps.Keys(gains)) {
		cell := regexp.MustCompile("(?m)^\\| `" + name + "` \\|([^|]*)\\|").FindStringSubmatchIndex(page)
		if cell == nil {
			return "", fmt.Errorf("no row for %s", name)
		}
		text := formatGain(gains[name].gain)
		if kind := gains[name].kind; kind != cpuCost {
			text += " " + string(kind)
		}
		page = page[:cell[2]] + " " + text + " " + page[cell[3]:]
	}
	return page, nil
}

func publishGains(file string, gains map[string]optimizationGain) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	page, err := withGains(string(text), gains)
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	return os.WriteFile(file, []byte(page), 0o644)
}
