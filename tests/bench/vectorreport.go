package main

import (
	"fmt"
	"slices"
	"time"
)

func (p *vectorPass) rate() float64 { return float64(len(p.latencies)) / p.Elapsed.Seconds() }

func (p *vectorPass) cpuPerQuery() time.Duration { return p.CPU / time.Duration(len(p.latencies)) }

func (p *vectorPass) percentile(n int) time.Duration {
	return slices.Sorted(slices.Values(p.latencies))[len(p.latencies)*n/100]
}

func filterName(filter int) string {
	return fmt.Sprintf("%g %% of the rows pass", 100*float64(tagLimits[filter])/tags)
}

// reportVectors returns the figures of Scree and, if it has run, of pgvector and the goals.
func reportVectors(t topology, runs []*vectorRun) string {
	ms := func(d time.Duration) string { return fmt.Sprintf("%.2f ms", 1000*d.Seconds()) }
	var loads, queries table
	loads.head("", "load and index", "CPU", "loaded", "first query after that")
	for _, r := range runs {
		when := "in this run"
		if r.isReused {
			when = "earlier, and restarted"
		}
		loads.line(r.name(), seconds(r.loading.Elapsed), seconds(r.loading.CPU), when, ms(r.cold))
	}
	queries.head("", "effort", "recall", "queries", "queries/s", "first", "median", "p99", "CPU")
	line := func(r *vectorRun, label string, p *vectorPass) {
		if len(p.latencies) > 0 {
			queries.line(r.name()+": "+label, fmt.Sprint(p.effort), fmt.Sprintf("%.3f", p.recall()), fmt.Sprint(len(p.latencies)),
				fmt.Sprintf("%.1f", p.rate()), ms(p.first), ms(p.percentile(50)), ms(p.percentile(99)), ms(p.cpuPerQuery()))
		}
	}
	for filter := range tagLimits {
		for _, r := range runs {
			line(r, filterName(filter), &r.filtered[filter])
		}
	}
	for _, r := range runs {
		line(r, fmt.Sprintf("beside %.0f inserts and deletes a second", r.writeRate), &r.writing)
	}
	line(runs[0], "default effort", &runs[0].untuned)
	line(runs[0], "without the index", &runs[0].exact)
	set := runs[0].set
	text := fmt.Sprintf("%s, %s: %d vectors of %d dimensions, recall@%d, one connection\n\n%s\n%s",
		set.name, t, len(set.rows), set.dimensions(), neighbours, loads.String(), queries.String())
	if len(runs) > 1 {
		text += "\n" + reportVectorGoals(runs[0], runs[1])
	}
	return text
}

func reportVectorGoals(scree, peer *vectorRun) string {
	ratio := func(a, b time.Duration) string { return fmt.Sprintf("%.2f", a.Seconds()/b.Seconds()) }
	var t table
	t.head("", "goal", "by elapsed time", "by CPU time", "recall")
	for filter := range tagLimits {
		own, other := &scree.filtered[filter], &peer.filtered[filter]
		t.line("rate, times pgvector's: "+filterName(filter), fmt.Sprint("at least ", min(filter+1, 2)),
			fmt.Sprintf("%.2f", own.rate()/other.rate()), ratio(other.cpuPerQuery(), own.cpuPerQuery()), fmt.Sprintf("%.3f", own.recall()))
	}
	t.line("load and index, times pgvector's", "at most 0.33",
		ratio(scree.loading.Elapsed, peer.loading.Elapsed), ratio(scree.loading.CPU, peer.loading.CPU), "")
	if p := &scree.writing; len(p.latencies) > 0 {
		t.line("median latency beside writes, times that without", "at most 1.5",
			ratio(p.percentile(50), scree.filtered[0].percentile(50)), "", fmt.Sprintf("%.3f", p.recall()))
	}
	return t.String()
}
