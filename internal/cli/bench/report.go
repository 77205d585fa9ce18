package bench

import (
	_ "embed" // report.html
	"fmt"
	"html/template"
	"io"
	"math"
	"slices"
	"strings"
	"time"
)

// Report is a page about one or two servers, beside each other.
type Report struct {
	Time    time.Time
	Command string // that repeats it
	Scale   string // of TPC-H
	Servers []*Measured
}

// Measured is what a server has done. All servers of a report have the same loads, and queries that go by their names.
type Measured struct {
	Name, Version string
	Loads         []Series
	Queries       []QueryResult
}

// Series is the run of a workload.
type Series struct {
	Name    string
	Clients int
	Rates   []float64 // operations in each second
	*Result
}

//go:embed report.html
var reportText string

var reportPage = template.Must(template.New("report").Funcs(template.FuncMap{
	"ms": milliseconds, "number": func(n float64) string { return thousands(int64(math.Round(n))) },
	"quantile": func(s Series, q float64) time.Duration {
		return time.Duration(s.Latency.ValueAtQuantile(q)) * time.Microsecond
	},
	"mean": func(s Series) time.Duration { return time.Duration(s.Latency.Mean()) * time.Microsecond },
}).Parse(reportText))

// Write writes the page: HTML that needs no other file.
func (r *Report) Write(w io.Writer) error { return reportPage.Execute(w, r) }

// Page coordinates of the charts.
const (
	chartWidth  = 640
	chartHeight = 180
	barWidth    = 420
)

// chart is a workload with the line of each server.
type chart struct {
	Name    string
	Seconds int
	Rules   []rule
	Lines   []line
}

// rule is a line of the scale.
type rule struct {
	Y     float64
	Label string
}

type line struct {
	Server int
	*Measured
	Series
	Points string
}

// Charts are those of the workloads, with a common scale for all servers.
func (r *Report) Charts() []chart {
	var charts []chart
	for i := range r.Servers[0].Loads {
		c := chart{Name: r.Servers[0].Loads[i].Name}
		most := 0.0
		for _, s := range r.Servers {
			c.Seconds = max(c.Seconds, len(s.Loads[i].Rates))
			most = max(most, slices.Max(append([]float64{1}, s.Loads[i].Rates...)))
		}
		step := niceStep(most / 4)
		top := math.Ceil(most/step) * step
		height := func(v float64) float64 { return chartHeight * (1 - v/top) }
		for v := 0.0; v <= top; v += step {
			c.Rules = append(c.Rules, rule{height(v), thousands(int64(v))})
		}
		for n, s := range r.Servers {
			c.Lines = append(c.Lines, line{n, s, s.Loads[i], points(s.Loads[i].Rates, c.Seconds, height)})
		}
		charts = append(charts, c)
	}
	return charts
}

// points is a line in SVG's words.
func points(values []float64, n int, height func(float64) float64) string {
	var b strings.Builder
	for i, v := range values {
		fmt.Fprintf(&b, "%.1f,%.1f ", float64(i)*chartWidth/float64(max(n-1, 1)), height(v))
	}
	return b.String()
}

// niceStep is the next of 1, 2 and 5 with zeros.
func niceStep(least float64) float64 {
	power := math.Pow10(int(math.Floor(math.Log10(max(least, 1)))))
	for _, n := range []float64{1, 2, 5} {
		if n*power >= least {
			return n * power
		}
	}
	return 10 * power
}

// queryBars is a query with the bar of each server.
type queryBars struct {
	Name string
	Bars []queryBar
}

type queryBar struct {
	Server int
	QueryResult
	Width float64
}

// Bars are those of the queries, by the best time of each.
func (r *Report) Bars() []queryBars {
	longest := time.Duration(1)
	for _, s := range r.Servers {
		for _, q := range s.Queries {
			longest = max(longest, q.Best)
		}
	}
	var all []queryBars
	for _, q := range r.Servers[0].Queries {
		of := queryBars{Name: q.Name}
		for n, s := range r.Servers {
			at := slices.IndexFunc(s.Queries, func(other QueryResult) bool { return other.Name == q.Name })
			if at >= 0 {
				of.Bars = append(of.Bars, queryBar{n, s.Queries[at], max(1, barWidth*float64(s.Queries[at].Best)/float64(longest))})
			}
		}
		all = append(all, of)
	}
	return all
}

// Total is the sum of the best times.
func (m *Measured) Total() (sum time.Duration) {
	for _, q := range m.Queries {
		sum += q.Best
	}
	return sum
}

// Stopped counts the queries that took longer than the limit.
func (m *Measured) Stopped() (n int) {
	for _, q := range m.Queries {
		if q.Stopped {
			n++
		}
	}
	return n
}

func milliseconds(d time.Duration) string {
	switch ms := d.Seconds() * 1000; {
	case ms >= 1000:
		return thousands(int64(math.Round(ms)))
	case ms >= 10:
		return fmt.Sprintf("%.1f", ms)
	default:
		return fmt.Sprintf("%.2f", ms)
	}
}

// thousands writes a number with commas.
func thousands(n int64) string {
	text := fmt.Sprint(n)
	for at := len(text) - 3; at > 0; at -= 3 {
		text = text[:at] + "," + text[at:]
	}
	return text
}
