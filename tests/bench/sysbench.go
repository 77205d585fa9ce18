package main

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"
)

// sysbench is the suite of OLTP scripts that come with Debian's sysbench package.
var sysbench = suite{
	size: "rows", unit: "tx/s", prepare: prepareSysbench, run: runSysbench, splits: splitSysbench,
	names: []string{"oltp_point_select", "oltp_read_only", "oltp_read_write", "oltp_update_index", "oltp_write_only",
		"oltp_insert"},
}

func sysbenchArgs(s server, rows, connections int, script, do string, more ...string) []string {
	return append([]string{
		script, do, "--db-driver=mysql", "--mysql-host=127.0.0.1", fmt.Sprintf("--mysql-port=%d", s.port()),
		"--mysql-user=root", "--mysql-db=oltp",
		"--tables=4", fmt.Sprintf("--table-size=%d", rows), "--rand-type=uniform", fmt.Sprintf("--threads=%d", connections),
	}, more...)
}

func prepareSysbench(ctx context.Context, _ *options, s server, rows int) error {
	_, err := command(ctx, runMax+time.Duration(rows)*time.Millisecond, "sysbench",
		sysbenchArgs(s, rows, 1, "oltp_read_write", "prepare")...)
	return err
}

func splitSysbench(rows int) (statements []string) {
	for table := range 4 {
		statements = append(statements, fmt.Sprintf("SPLIT TABLE oltp.sbtest%d BETWEEN (0) AND (%d) REGIONS 5", table+1, rows))
	}
	return statements
}

var sysbenchResult = regexp.MustCompile(`transactions: +([0-9]+) +\(([0-9.]+) per sec`)

func runSysbench(ctx context.Context, o *options, s server, rows, connections int, script string) (r result, err error) {
	out, err := command(ctx, o.oltp.length+runMax, "sysbench",
		sysbenchArgs(s, rows, connections, script, "run", "--histogram=on", "--mysql-port="+o.oltp.clientPorts(s),
			fmt.Sprintf("--time=%.0f", o.oltp.length.Seconds()))...)
	if err != nil {
		return r, err
	}
	if err := find(sysbenchResult, out, &r.transactions, &r.rate); err != nil {
		return r, err
	}
	r.p99, err = histogramP99(out)
	return r, err
}

// histogramLine matches a latency in ms, a bar, and a transaction count.
var histogramLine = regexp.MustCompile(`(?m)^ *([0-9.]+) \|\** +([0-9]+)$`)

// histogramP99 computes the 99th percentile of the latency from sysbench's histogram.
func histogramP99(out []byte) (float64, error) {
	var latencies, counts []float64
	total := 0.0
	for _, m := range histogramLine.FindAllSubmatch(out, -1) {
		latency, err := strconv.ParseFloat(string(m[1]), 64)
		if err != nil {
			return 0, err
		}
		n, err := strconv.ParseFloat(string(m[2]), 64)
		if err != nil {
			return 0, err
		}
		total += n
		latencies, counts = append(latencies, latency), append(counts, total)
	}
	if total == 0 {
		return 0, fmt.Errorf("no histogram in %q", tail(out))
	}
	at, _ := slices.BinarySearch(counts, 0.99*total)
	return latencies[at], nil
}
