package report

import (
	"fmt"
	"strings"
)

const (
	// busyMax is the share of a machine's CPU time that other work may take without a warning.
	busyMax = 0.2
	// Warm runs are unsteady from this spread on, unless they differ by less than unsteadyMin.
	unsteadySpread        = 1.5
	unsteadyMin    Millis = 1
)

// Spread returns the slowest warm run divided by the fastest, or 0 if there are fewer than two.
func (s Summary) Spread() float64 { return Ratio(s.Slowest, s.Warm) }

// Unsteady reports whether the warm runs differ too much to rely on.
func (s Summary) Unsteady() bool {
	return s.Spread() >= unsteadySpread && s.Slowest-s.Warm >= unsteadyMin
}

// Spread returns the largest spread of the engines.
func (q Query) Spread() (spread float64) {
	for _, result := range q.Results {
		spread = max(spread, result.Summary().Spread())
	}
	return spread
}

// RatioRange returns the least and the greatest ratio that two warm runs give, or "" if there is no spread or no ratio.
func (q Query) RatioRange() string {
	if q.Ratio() == 0 || q.Spread() == 0 {
		return ""
	}
	a, b := q.Results[0].Summary(), q.Results[1].Summary()
	return fmt.Sprintf("%.2f–%.2f", Ratio(a.Warm, b.Slowest), Ratio(a.Slowest, b.Warm))
}

// BusyText formats Busy.
func (e Engine) BusyText() string {
	if e.Busy == nil {
		return "not known"
	}
	return fmt.Sprintf("%.0f %%", 100**e.Busy)
}

// Warnings returns the reasons to distrust the times.
func (r *Report) Warnings() (warnings []string) {
	var busy float64
	for _, e := range r.Engines { // they differ in a comparison of two runs
		if e.Busy != nil {
			busy = max(busy, *e.Busy)
		}
	}
	if busy > busyMax {
		warnings = append(warnings, fmt.Sprintf("the client's machine was busy: %.0f %% of its CPU time went to other work", 100*busy))
	}
	for i, e := range r.Engines {
		var unsteady []string
		for _, q := range r.Queries {
			if q.Results[i].Summary().Unsteady() {
				unsteady = append(unsteady, q.Name)
			}
		}
		if len(unsteady) > 0 {
			warnings = append(warnings,
				fmt.Sprintf("%s: the warm runs differ by a factor of %g or more in %s", e.Name, unsteadySpread, strings.Join(unsteady, ", ")))
		}
	}
	return warnings
}
