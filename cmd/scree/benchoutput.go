package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/internal/bench/report"
)

// benchOutput names the files for the report of analytical queries.
type benchOutput struct{ html, json string }

func (o *benchOutput) add(f *pflag.FlagSet) {
	f.StringVar(&o.html, "report", "", "write a report with times, plans and settings to this HTML file")
	f.StringVar(&o.json, "json", "", "write the same report to this JSON file")
}

// write prints the report that run returns, and saves it. It then fails if a query has failed or its answers differ.
func (o *benchOutput) write(cmd *cobra.Command, format string, run func(context.Context) (*report.Report, error)) error {
	print, err := tablePrinter(format)
	if err != nil {
		return err
	}
	if o.html != "" && filepath.Clean(o.html) == filepath.Clean(o.json) {
		return errors.New("--report and --json must name different files")
	}
	files := map[string]func(*report.Report) ([]byte, error){o.html: (*report.Report).HTML, o.json: (*report.Report).JSON}
	delete(files, "")
	for file := range files {
		if err := checkWritable(file); err != nil {
			return err
		}
	}
	r, err := run(cmd.Context())
	if err != nil {
		return explainLogin(err)
	}
	for file, render := range files {
		text, failure := render(r)
		if failure == nil {
			failure = os.WriteFile(file, text, 0o666)
		}
		err = errors.Join(err, failure)
	}
	table := timesTable
	if len(r.Engines) > 1 {
		table = ratiosTable
	}
	err = errors.Join(err, print(table(r), cmd.OutOrStdout()), r.Err())
	for _, warning := range r.Warnings() {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", warning)
	}
	return err
}

// checkWritable finds a bad path before a long benchmark. It leaves the path as it was, because the run may fail.
func checkWritable(file string) error {
	_, absent := os.Lstat(file)
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE, 0o666)
	if err != nil {
		return err
	}
	if errors.Is(absent, os.ErrNotExist) {
		return errors.Join(f.Close(), os.Remove(file))
	}
	return f.Close()
}

func timesTable(r *report.Report) *ctl.Table {
	t := &ctl.Table{Columns: []string{"query", "rows", "first ms", "best ms", "answer", "spread"}}
	for _, q := range r.Queries {
		s := q.Results[0].Summary()
		t.Rows = append(t.Rows, []any{q.Name, q.Results[0].Rows, figure(s.First), figure(s.Best), string(q.Answer), figure(q.Spread())})
	}
	all := r.Total(0)
	t.Rows = append(t.Rows, []any{"all", "", figure(all.First), figure(all.Best), "", figure(all.Spread())})
	return t
}

func ratiosTable(r *report.Report) *ctl.Table {
	other := strings.ToLower(r.Engines[1].Name)
	t := &ctl.Table{Columns: []string{
		"query", "rows", "first ms", "warm ms", other + " first", other + " warm", "ratio", "answer", "spread",
	}}
	add := func(name string, rows any, a, b report.Summary, ratio float64, answer report.Verdict) {
		t.Rows = append(t.Rows, []any{
			name, rows, figure(a.First), figure(a.Warm), figure(b.First), figure(b.Warm), figure(ratio), string(answer),
			figure(max(a.Spread(), b.Spread())),
		})
	}
	for _, q := range r.Queries {
		add(q.Name, q.Results[0].Rows, q.Results[0].Summary(), q.Results[1].Summary(), q.Ratio(), q.Answer)
	}
	a, b := r.Total(0), r.Total(1)
	add("all", "", a, b, report.Ratio(a.Warm, b.Warm), "")
	return t
}

// figure returns a cell with two decimal places, which is empty for a missing value.
func figure[T ~float64](v T) any {
	if v == 0 {
		return ""
	}
	return math.Round(100*float64(v)) / 100
}
