package main

import (
	"context"
	"fmt"
	"log"
	"strconv"

	"github.com/scree-db/scree/internal/bench/report"
)

// estimateCores restarts both engines with as many threads as -cores, and adds an estimate for that many cores to each result of r.
// It is that of the best run after the first. The answers are checked again, because they come from other code paths.
func (a *analyticsRun) estimateCores(ctx context.Context, r *report.Report) error {
	cores := a.o.analytics.cores
	for _, p := range a.scree.processes() {
		p.env = append(p.env, "GOMAXPROCS="+strconv.Itoa(cores))
	}
	estimates := [2]map[string][]report.Estimate{{}, {}}
	a.options.Runs, a.options.DuckDBThreads = max(a.o.runs, 2), cores
	a.options.Around = func(engine int, query string, run func()) error {
		e, err := estimateSpan(a.pids(engine), cores, run)
		estimates[engine][query] = append(estimates[engine][query], e)
		return err
	}
	log.Printf("estimating %d cores; the times below are not the estimates", cores)
	again, err := a.withEngines(ctx, func(ctx context.Context) error {
		if err := a.runner.Measure(ctx); err != nil {
			return err
		}
		return a.runner.Check(ctx)
	})
	if err == nil {
		err = again.Err()
	}
	if err != nil {
		return fmt.Errorf("with %d threads: %w", cores, err)
	}
	r.EstimatedCores = cores
	for _, q := range r.Queries {
		for e := range q.Results {
			best := &q.Results[e].Estimate
			for i, run := range estimates[e][q.Name][1:] {
				if i == 0 || run.Time < best.Time {
					*best = run
				}
			}
		}
	}
	return nil
}

// estimateTable has the estimate of each query of r, and their sum.
func estimateTable(r *report.Report) string {
	var t table
	t.head(estimateHead("", r)...)
	for _, q := range r.Queries {
		t.line(estimateLine(q.Name, r, q)...)
	}
	t.line(estimateLine("all", r, r.Queries...)...)
	return t.String()
}

func estimateTitle(r *report.Report) string {
	return fmt.Sprintf("Estimate for %d cores, which ignores waits, memory bandwidth and contention; times in ms", r.EstimatedCores)
}

func estimateHead(first string, r *report.Report) []string {
	head := []string{first}
	for _, e := range r.Engines {
		head = append(head, e.Name+", estimate", "cores used", "CPU")
	}
	return append(head, "ratio of estimates", "of CPU")
}

// estimateLine adds up the estimates of some queries of r.
func estimateLine(name string, r *report.Report, queries ...report.Query) []string {
	var sums [2]report.Estimate
	line := []string{name}
	for e := range r.Engines {
		sum := &sums[e]
		for _, q := range queries {
			sum.Time, sum.CPU = sum.Time+q.Results[e].Estimate.Time, sum.CPU+q.Results[e].Estimate.CPU
		}
		line = append(line, sum.Time.String(), fixed(report.Ratio(sum.CPU, sum.Time), 1), sum.CPU.String())
	}
	return append(line, ratioCell(report.Ratio(sums[0].Time, sums[1].Time)), ratioCell(report.Ratio(sums[0].CPU, sums[1].CPU)))
}
