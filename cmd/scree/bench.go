package main

import (
	"database/sql"
	"errors"
	"fmt"
	"math"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/scree-db/scree/cmd/scree/internal/bench"
	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/internal/tpch"
)

// benchFlags are what all of `scree bench` has in common.
type benchFlags struct {
	to     login
	format string
}

// newBench makes `scree bench`.
func newBench() *cobra.Command {
	f, r := new(benchFlags), new(benchReport)
	cmd := &cobra.Command{
		Use:   "bench",
		Short: "Run a benchmark against a gateway and check its answers",
		Long: "Runs a workload over the MySQL protocol and reports throughput and latency as seen by the client. A wrong answer\n" +
			"stops the run with an error. The tables of point and bank are in the database " + bench.Database + ".\n\n" +
			"With --report, all workloads run, and a page of HTML shows them: throughput over time, latencies, and the queries of TPC-H.",
		Example: "  scree bench --report bench.html --beside mysql://root@127.0.0.1:3306\n  scree bench tpch --scale 0.1\n  scree bench point --clients 16\n  scree bench bank --time 1m --format json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if r.file == "" {
				return cmd.Help()
			}
			return r.run(cmd, &f.to)
		},
	}
	r.add(cmd.Flags())
	f.to.add(cmd.PersistentFlags())
	cmd.PersistentFlags().StringVar(&f.format, "format", "table", "output format: table or json")
	cmd.AddCommand(f.tpch(), f.point(), f.bank())
	return cmd
}

// tpch makes `scree bench tpch`.
func (f *benchFlags) tpch() *cobra.Command {
	scale, work := "0.01", bench.TPCH{Database: loadDatabase}
	cmd := &cobra.Command{
		Use:   "tpch",
		Short: "Run the 22 TPC-H queries one after the other",
		Long: "Loads TPC-H at the given scale, unless it is loaded already, and runs its queries. Answers are checked at the\n" +
			"scales 0.01 and 1; at other scales the report says \"not checked\".",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if work.Scale, err = tpch.ParseScale(scale); err != nil {
				return err
			}
			return f.with(cmd, func(db *sql.DB) (*ctl.Table, error) { return f.runTPCH(cmd, db, work) })
		},
	}
	cmd.Flags().StringVarP(&scale, "scale", "s", scale, "TPC-H scale factor")
	cmd.Flags().StringSliceVar(&work.Queries, "query", nil, "queries to run, such as q01,q06 (default all)")
	cmd.Flags().IntVar(&work.Runs, "runs", 3, "runs of each query")
	return cmd
}

func (f *benchFlags) runTPCH(cmd *cobra.Command, db *sql.DB, work bench.TPCH) (*ctl.Table, error) {
	ctx := cmd.Context()
	server, err := f.to.config(ctx)
	if err != nil {
		return nil, err
	}
	if err := (&loadSpec{work.Scale}).load(ctx, server, os.Stderr); err != nil {
		return nil, err
	}
	t := &ctl.Table{Columns: []string{"query", "rows", "first ms", "best ms", "answer"}}
	var first, best time.Duration
	err = work.Run(ctx, db, func(r bench.QueryResult) {
		answer := "not checked"
		if r.Checked {
			answer = "right"
		}
		t.Rows = append(t.Rows, []any{r.Name, r.Rows, millis(r.First), millis(r.Best), answer})
		first, best = first+r.First, best+r.Best
		fmt.Fprintf(cmd.ErrOrStderr(), "%s %v ms\n", r.Name, millis(r.Best))
	})
	t.Rows = append(t.Rows, []any{"all", "", millis(first), millis(best), ""})
	return t, err
}

// workload returns the command for a workload that many clients repeat.
func (f *benchFlags) workload(use, short string, work bench.Workload) *cobra.Command {
	var l bench.Load
	cmd := &cobra.Command{
		Use: use, Short: short, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return f.repeat(cmd, work, l) },
	}
	cmd.Flags().IntVarP(&l.Clients, "clients", "c", 8, "number of concurrent connections")
	cmd.Flags().DurationVarP(&l.Duration, "time", "t", 10*time.Second, "duration of the measurement")
	cmd.Flags().DurationVar(&l.Warmup, "warmup", 2*time.Second, "duration of the warm-up before it")
	cmd.Flags().Uint64Var(&l.Seed, "seed", 1, "random seed")
	return cmd
}

// point makes `scree bench point`.
func (f *benchFlags) point() *cobra.Command {
	var work bench.Point
	cmd := f.workload("point", "Read single rows by primary key with a prepared statement", &work)
	cmd.Flags().Int64Var(&work.Rows, "rows", 100_000, "number of rows in the table")
	return cmd
}

// bank makes `scree bench bank`.
func (f *benchFlags) bank() *cobra.Command {
	var work bench.Bank
	cmd := f.workload("bank", "Transfer money between accounts and check that the total stays the same", &work)
	cmd.Flags().Int64Var(&work.Accounts, "accounts", 10_000, "number of accounts")
	return cmd
}

// repeat runs a workload and prints its result.
func (f *benchFlags) repeat(cmd *cobra.Command, work bench.Workload, l bench.Load) error {
	if l.Clients < 1 || l.Duration <= 0 {
		return errors.New("--clients and --time must be positive")
	}
	progress := cmd.ErrOrStderr()
	l.Progress = func(elapsed time.Duration, done int64) {
		fmt.Fprintf(progress, "%3.0f s  %d operations/s\n", elapsed.Seconds(), done)
	}
	return f.with(cmd, func(db *sql.DB) (*ctl.Table, error) {
		r, err := bench.Run(cmd.Context(), db, work, l)
		if err != nil {
			return nil, err
		}
		at := func(micros int64) float64 { return millis(time.Duration(micros) * time.Microsecond) }
		return &ctl.Table{
			Columns: []string{"clients", "operations", "conflicts", "operations/s", "mean ms", "p50 ms", "p95 ms", "p99 ms", "max ms"},
			Rows: [][]any{{l.Clients, r.Operations, r.Conflicts, math.Round(r.Rate()), at(int64(r.Latency.Mean())), at(r.Latency.ValueAtQuantile(50)),
				at(r.Latency.ValueAtQuantile(95)), at(r.Latency.ValueAtQuantile(99)), at(r.Latency.Max())}},
		}, nil
	})
}

// with opens the gateway for what do measures, and prints that.
func (f *benchFlags) with(cmd *cobra.Command, do func(db *sql.DB) (*ctl.Table, error)) (err error) {
	print, err := tablePrinter(f.format)
	if err != nil {
		return err
	}
	server, err := f.to.config(cmd.Context())
	if err != nil {
		return err
	}
	db, err := bench.Open(cmd.Context(), server)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	table, err := do(db)
	if err != nil {
		return err
	}
	return print(table, cmd.OutOrStdout())
}

// millis is d in milliseconds, with two places.
func millis(d time.Duration) float64 { return math.Round(d.Seconds()*1e5) / 100 }
