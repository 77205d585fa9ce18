package main

import (
	"cmp"
	"errors"
	"fmt"
	"html"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/bench/report"
)

// The lines around a generated section of a page, and the name of the chart beside it.
const (
	sectionBegin = "<!-- make bench writes %s -->\n"
	sectionEnd   = "<!-- to here -->\n"
	chartFile    = "performance.svg"
)

var topologyNames = map[topology]string{playground: "one process", nodes: "three nodes", production: "separate roles"}

// publish replaces the analytical tables of a page, and the chart beside it, with the figures of the JSON reports in dir.
func publish(dir, page string) error {
	reports, err := readReports(dir)
	if err != nil {
		return err
	}
	measured := fmt.Sprintf("Measured on %s: %s.\n", reports[0].Time.Format(time.DateOnly), conditions(reports[0]))
	tables := fmt.Sprintf("![Warm times as a share of DuckDB's](%s)\n\n%s\nThe queries with the highest ratios:\n\n%s",
		chartFile, totalsTable(reports), slowestTable(reports)) + estimatedTotals(reports)
	return errors.Join(replaceSection(page, "conditions", measured), replaceSection(page, "analytics", tables),
		os.WriteFile(filepath.Join(filepath.Dir(page), chartFile), []byte(ratioChart(reports)), 0o644))
}

var markdownTable = regexp.MustCompile(`(?m)(^\|.*\n)+`)

// publishTable replaces the tables of a section of a page with as many of the first tables of a benchmark's output.
func publishTable(page, section, output string) error {
	_, old, _, err := cutSection(page, section)
	if err != nil {
		return err
	}
	want := max(1, len(markdownTable.FindAllString(old, -1)))
	tables := markdownTable.FindAllString(output, want)
	if len(tables) < want {
		return fmt.Errorf("the output has %d of the %d tables of the section %s", len(tables), want, section)
	}
	return replaceSection(page, section, strings.Join(tables, "\n"))
}

func replaceSection(page, section, content string) error {
	before, _, after, err := cutSection(page, section)
	if err != nil {
		return err
	}
	return os.WriteFile(page, []byte(before+"\n"+content+"\n"+after), 0o644)
}

// cutSection divides a page around the content of a section. The marking lines belong to before and after.
func cutSection(page, section string) (before, content, after string, err error) {
	text, err := os.ReadFile(page)
	if err != nil {
		return "", "", "", err
	}
	begin := fmt.Sprintf(sectionBegin, section)
	before, rest, _ := strings.Cut(string(text), begin)
	content, after, found := strings.Cut(rest, sectionEnd)
	if !found {
		return "", "", "", fmt.Errorf("%s lacks the lines %q and %q", page, begin, sectionEnd)
	}
	return before + begin, content, sectionEnd + after, nil
}

// readReports returns the reports in the order of their runs. It refuses figures that do not belong in one table.
func readReports(dir string) (reports []*report.Report, err error) {
	files, err := filepath.Glob(filepath.Join(dir, "*.json"))
	if err != nil || len(files) == 0 {
		return nil, cmp.Or(err, fmt.Errorf("no JSON reports in %q", dir))
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		r, err := report.Parse(text)
		switch reports = append(reports, r); {
		case err != nil:
		case len(r.Engines) != 2 || r.Runs < 2 || r.Engines[0].Load == 0 || r.Engines[0].Settings["scree_default_collations"] != "mysql":
			err = errors.New("want a load and warm runs with MySQL's collations beside DuckDB")
		case conditions(r) != conditions(reports[0]):
			err = fmt.Errorf("measured with %s: want %s", conditions(r), conditions(reports[0]))
		default:
			err = r.Err()
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
	}
	slices.SortStableFunc(reports, func(a, b *report.Report) int { return a.Time.Compare(b.Time) })
	return reports, nil
}

func conditions(r *report.Report) string {
	return fmt.Sprintf("%s and DuckDB %s at scale %g, on %s",
		r.Engines[0].Version, r.Engines[1].Version, r.Scale, r.Engines[0].Settings[report.Machine])
}

func runLabel(r *report.Report) string {
	return r.Set + ", " + topologyNames[topology(r.Engines[0].Settings[topologySetting])]
}

func warmRatio(r *report.Report) float64 { return report.Ratio(r.Total(0).Warm, r.Total(1).Warm) }

func totalsTable(reports []*report.Report) string {
	var t table
	t.head("set", "queries", "warm, s", "ratio", "first, s", "ratio", "load, s", "ratio")
	cells := func(a, b report.Millis) []string {
		return []string{fixed(float64(a)/1000, 2), ratioCell(report.Ratio(a, b))}
	}
	for _, r := range reports {
		a, b := r.Total(0), r.Total(1)
		t.line(slices.Concat([]string{runLabel(r), strconv.Itoa(len(r.Queries))},
			cells(a.Warm, b.Warm), cells(a.First, b.First), cells(r.Engines[0].Load, r.Engines[1].Load))...)
	}
	return t.String()
}

// estimatedTotals returns a paragraph and a table for the reports that have an estimate for as many cores as the first.
func estimatedTotals(reports []*report.Report) string {
	first := reports[0]
	if first.EstimatedCores == 0 {
		return ""
	}
	var t table
	t.head(estimateHead("set", first)...)
	for _, r := range reports {
		if r.EstimatedCores == first.EstimatedCores {
			t.line(estimateLine(runLabel(r), r, r.Queries...)...)
		}
	}
	return fmt.Sprintf("\n%s:\n\n%s", estimateTitle(first), &t)
}

func slowestTable(reports []*report.Report) string {
	var all []report.Query
	for _, r := range reports {
		for _, q := range r.Queries {
			q.Name += " of " + runLabel(r)
			all = append(all, q)
		}
	}
	slices.SortStableFunc(all, func(a, b report.Query) int { return cmp.Compare(b.Ratio(), a.Ratio()) })
	var t table
	t.head("query", "warm, ms", "ratio")
	for _, q := range all[:min(5, len(all))] {
		t.line(q.Name, q.Results[0].Summary().Warm.String(), ratioCell(q.Ratio()))
	}
	return t.String()
}

// ratioChart draws a bar for each report, and a line where DuckDB's would end.
func ratioChart(reports []*report.Report) string {
	const left, width, top, step = 190, 400, 48, 24
	longest, height := 1.0, top+step*len(reports)+8
	for _, r := range reports {
		longest = max(longest, warmRatio(r))
	}
	var b strings.Builder
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="660" height="%d" font-family="sans-serif" font-size="13">
<rect width="100%%" height="100%%" fill="white"/>
<text x="10" y="18" font-weight="bold">Scree's warm time divided by DuckDB's (shorter is faster)</text>
`, height)
	for i, r := range reports {
		fmt.Fprintf(&b, `<g transform="translate(%d %d)"><text x="-8" y="13" text-anchor="end">%s</text>`+
			`<rect width="%.0f" height="16" fill="#2f6690"/><text x="%d" y="13">%.2f</text></g>`+"\n",
			left, top+step*i, html.EscapeString(runLabel(r)), width*warmRatio(r)/longest, width+16, warmRatio(r))
	}
	fmt.Fprintf(&b, `<path d="M%.0f %dV%d" stroke="#b86f16" stroke-width="2"/>`+
		`<text x="%.0[1]f" y="%[2]d" dy="-4" text-anchor="middle">DuckDB</text>`+"\n</svg>\n", left+width/longest, top-4, height-8)
	return b.String()
}
