package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/scree-db/scree/internal/bench/report"
)

// tables returns a line for each query, then the totals and the use of memory.
func (a *analyticsRun) tables(r, restarted *report.Report) string {
	var queries, memory, processes table
	head := []string{""}
	for _, e := range r.Engines {
		head = append(head, e.Name+", warm", "first", "restarted", "CPU")
	}
	queries.head(append(head, "ratio", "spread", "answer")...)
	cells := func(s, again report.Summary, cpu time.Duration) []string {
		return []string{s.Warm.String(), s.First.String(), again.First.String(), ms(cpu / time.Duration(r.Runs))}
	}
	var totalCPU [2]time.Duration
	for i, q := range r.Queries {
		line := []string{q.Name}
		for e, result := range q.Results {
			cpu := a.used[e].cpu[q.Name]
			line = append(line, cells(result.Summary(), restarted.Queries[i].Results[e].Summary(), cpu)...)
			totalCPU[e] += cpu
		}
		queries.line(append(line, ratioCell(q.Ratio()), ratioCell(q.Spread()), string(q.Answer))...)
	}
	all, ratio := []string{"all"}, 0.0
	memory.head("", "load, ms", "peak memory of the load", "of the queries", "after a restart")
	processes.head("process", "CPU time of all runs", "peak memory of the queries", "disk", "of that, columnar files")
	for e, engine := range r.Engines {
		if all = append(all, cells(r.Total(e), restarted.Total(e), totalCPU[e])...); e > 0 {
			ratio = report.Ratio(r.Total(0).Warm, r.Total(e).Warm)
		}
		u := a.used[e]
		memory.line(engine.Name, engine.Load.String(), totalPeak(u.loaded), totalPeak(u.measured), totalPeak(u.restarted))
		for i, p := range u.measured {
			processes.line(p.name, seconds(p.cpu-u.loaded[i].cpu), mib(p.peak), mib(p.disk), mib(p.columnar))
		}
	}
	queries.line(append(all, ratioCell(ratio), "", "")...)
	title := r.Title()
	for _, peer := range r.Engines[1:] {
		title += ", beside " + peer.Name + " " + peer.Version
	}
	title += fmt.Sprintf(", %d runs, times in ms, other work on the machine: %s", r.Runs, r.Engines[0].BusyText())
	for _, warning := range r.Warnings() {
		title += "\nwarning: " + warning
	}
	return fmt.Sprintf("%s\n\n%s\n%s\n%s", title, &queries, &memory, &processes)
}

func totalPeak(usages []processUsage) string {
	var sum int64
	for _, u := range usages {
		sum += u.peak
	}
	return mib(sum)
}

func ratioCell(ratio float64) string {
	if ratio == 0 {
		return "–"
	}
	return fixed(ratio, 2)
}

func ms(d time.Duration) string { return fmt.Sprintf("%.0f", 1000*d.Seconds()) }

// topologySetting is the setting of Scree's engine in a report that has the value of -topology.
const topologySetting = "topology"

// saveReport writes a report to the directory of -reports.
func saveReport(o *options, r *report.Report) error {
	if o.analytics.reports == "" {
		return nil
	}
	r.Engines[0].Settings[topologySetting] = string(o.topology)
	data, dataErr := r.JSON()
	page, pageErr := r.HTML()
	if err := errors.Join(dataErr, pageErr, os.MkdirAll(o.analytics.reports, 0o755)); err != nil {
		return err
	}
	name := filepath.Join(o.analytics.reports, r.Set+"-"+string(o.topology))
	return errors.Join(os.WriteFile(name+".json", data, 0o644), os.WriteFile(name+".html", page, 0o644))
}
