package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/scree-db/scree/cmd/scree/internal/bench"
	"github.com/scree-db/scree/cmd/scree/internal/mysqlimport"
	"github.com/scree-db/scree/internal/bench/runner"
	"github.com/scree-db/scree/internal/bench/sets"
	"github.com/scree-db/scree/internal/tpch"
)

// benchReport holds the flags of `scree bench --report`.
type benchReport struct {
	file, beside, scale string
	load                bench.Load
	limit               time.Duration
}

func (r *benchReport) add(f *pflag.FlagSet) {
	f.StringVar(&r.file, "report", "", "run point, bank and tpch, and write an HTML report to this file")
	f.StringVar(&r.beside, "beside", "", "--report: second server to compare with, as mysql://USER@HOST:PORT, with its password in "+
		mysqlimport.PasswordVariable)
	f.StringVarP(&r.scale, "scale", "s", "0.01", "--report: TPC-H scale factor")
	f.IntVarP(&r.load.Clients, "clients", "c", 8, "--report: number of concurrent connections")
	f.DurationVarP(&r.load.Duration, "time", "t", 10*time.Second, "--report: duration of each workload except TPC-H")
	f.DurationVar(&r.limit, "limit", 10*time.Second, "--report: time limit for each TPC-H query")
	r.load.Warmup, r.load.Seed = 2*time.Second, 1
}

// run benchmarks the servers in sequence and writes the report.
func (r *benchReport) run(cmd *cobra.Command, to *login) (err error) {
	if r.load.Clients < 1 || r.load.Duration < time.Second || r.limit <= 0 {
		return errors.New("--clients and --limit must be positive, and --time must be at least 1s")
	}
	scale, err := tpch.ParseScale(r.scale)
	if err != nil {
		return err
	}
	own, err := to.config(cmd.Context())
	if err != nil {
		return err
	}
	servers := []*mysql.Config{own}
	if r.beside == "duckdb" {
		return errors.New("DuckDB runs only analytical queries: name a set, as in `scree bench tpch --beside duckdb`")
	}
	if r.beside != "" {
		other, err := mysqlimport.ParseURL(r.beside)
		if err != nil {
			return fmt.Errorf("--beside: %w", err)
		}
		servers = append(servers, other.Server)
	}
	if err := checkWritable(r.file); err != nil {
		return err
	}
	all := bench.Report{Time: time.Now(), Command: r.command(), Scale: scale.String()}
	for _, server := range servers {
		m, err := r.measure(cmd.Context(), server, scale, cmd.ErrOrStderr())
		if err != nil {
			return fmt.Errorf("%s: %w", server.Addr, explainLogin(err))
		}
		all.Servers = append(all.Servers, m)
	}
	var page bytes.Buffer
	if err := all.Write(&page); err != nil {
		return err
	}
	if err := os.WriteFile(r.file, page.Bytes(), 0o666); err != nil {
		return err
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "report written to %s\n", r.file)
	return err
}

// command returns a command line that repeats the benchmark. It omits addresses and passwords.
func (r *benchReport) command() string {
	return fmt.Sprintf("scree bench --report %s --scale %s --clients %d --time %s --limit %s",
		r.file, r.scale, r.load.Clients, r.load.Duration, r.limit)
}

func (r *benchReport) measure(
	ctx context.Context, server *mysql.Config, scale tpch.Scale, log io.Writer,
) (_ *bench.Measured, err error) {
	db, err := runner.Open(ctx, server)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	m := &bench.Measured{Name: server.Addr}
	if err := db.QueryRowContext(ctx, "SELECT CONCAT(@@version_comment, ' ', VERSION())").Scan(&m.Version); err != nil {
		return nil, err
	}
	for _, w := range []struct {
		name string
		work bench.Workload
	}{{"Point reads", bench.Point{Rows: 100_000}}, {"Transfers between accounts", bench.Bank{Accounts: 10_000}}} {
		fmt.Fprintf(log, "%s: %s\n", server.Addr, strings.ToLower(w.name))
		s := bench.Series{Name: w.name, Clients: r.load.Clients}
		l := r.load
		l.Progress = func(elapsed time.Duration, done int64) {
			if elapsed > l.Warmup {
				s.Rates = append(s.Rates, float64(done))
			}
		}
		if s.Result, err = bench.Run(ctx, db, w.work, l); err != nil {
			return nil, err
		}
		m.Loads = append(m.Loads, s)
	}
	fmt.Fprintf(log, "%s: TPC-H\n", server.Addr)
	queries, err := timeTPCH(ctx, runner.Options{Set: sets.TPCH(scale), Server: server, Runs: 3, Limit: r.limit, Progress: log})
	if err != nil {
		return nil, err
	}
	for _, q := range queries.Queries {
		result := bench.QueryResult{Name: q.Name, Best: q.Results[0].Summary().Best.Duration(), Stopped: q.Results[0].TimedOut}
		if result.Stopped {
			result.Best = r.limit
		} else if err := q.Err(); err != nil {
			return nil, err
		}
		m.Queries = append(m.Queries, result)
	}
	return m, nil
}
