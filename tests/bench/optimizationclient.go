package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/internal/tpch"
	"github.com/scree-db/scree/storage/engine"
)

// runStatements returns the rows of all statements.
func runStatements(ctx context.Context, conn *sql.Conn, statements []string, call int) (all []string, err error) {
	for _, text := range statements {
		rows, err := tpch.Rows(ctx, conn, numbered(text, call))
		if err != nil {
			return nil, fmt.Errorf("%.100s: %w", text, err)
		}
		all = append(all, rows...)
	}
	return all, nil
}

// optimizationClient runs one workload. Its calls take turns on the gateways.
type optimizationClient struct {
	optimizationWorkload
	cluster *deployment
	limit   time.Duration // of a call
	conns   []*sql.Conn   // one for each gateway
	calls   int
}

// measure returns the cells of the workload's line, and its gain.
func (c *optimizationClient) measure(ctx context.Context, database string) (cells []string, gain float64, err error) {
	for _, gateway := range append([]*process{c.cluster.process}, c.cluster.gateways...) {
		db, err := connect(ctx, gateway)
		if err != nil {
			return nil, 0, err
		}
		defer db.Close()
		conn, err := db.Conn(ctx)
		if err != nil {
			return nil, 0, err
		}
		defer conn.Close()
		if _, err := conn.ExecContext(ctx, "USE "+database); err != nil {
			return nil, 0, err
		}
		c.conns = append(c.conns, conn)
	}
	if _, err := runStatements(ctx, c.conns[0], c.before, 0); err != nil {
		return nil, 0, err
	}
	defer func() { err = errors.Join(err, c.toggle(ctx, false)) }()
	if err := c.warmUp(ctx); err != nil {
		return nil, 0, err
	}
	var costs [2][]time.Duration // with and without
	var gains []float64
	for begin := time.Now(); len(gains) < roundsMin || gain < closeGain && time.Since(begin) < roundsTime; {
		for i := range costs {
			cost, err := c.sample(ctx, i == 1)
			if err != nil {
				return nil, 0, err
			}
			costs[i] = append(costs[i], cost)
		}
		gains = append(gains, costs[1][len(gains)].Seconds()/costs[0][len(gains)].Seconds())
		gain = quantile(slices.Clone(gains), 0.5)
	}
	with := quantile(costs[0], 0.5)
	counts, err := c.compareCounts(ctx, min(max(int(sampleTime/with), 1), 100)*len(c.conns))
	return append([]string{fineMS(with), fineMS(quantile(costs[1], 0.5)), formatGain(gain)}, counts...), gain, err
}

// warmUp fills the caches, and compares the results with and without the optimization. These must have a defined order.
func (c *optimizationClient) warmUp(ctx context.Context) error {
	const calls = 3 // blocks are cached at their second read
	var results [2][]string
	for i, n := range [...]int{calls, 1} {
		err := c.toggle(ctx, i == 1)
		for ; n > 0 && err == nil; n-- {
			results[i], err = c.call(ctx)
		}
		if err != nil {
			return err
		}
	}
	if difference := tpch.Diff(results[0], results[1]); difference != "" {
		return fmt.Errorf("the result differs without the optimization: %.300s", difference)
	}
	return c.cluster.await("the columnar replicas", func() (bool, error) {
		m, err := c.cluster.columnarMetrics(ctx)
		return m[pendingMetric] == 0, err
	})
}

func (c *optimizationClient) toggle(ctx context.Context, disabled bool) (err error) {
	statement, names := "SET scree_disabled_optimizations = '%s'", ""
	if _, err := engine.ParseFastPaths([]string{c.name}); err == nil {
		statement = "SET CONFIG tikv `storage.disabled-optimizations` = '%s'"
	}
	if disabled {
		names = c.name
	}
	for _, conn := range c.conns {
		_, failure := conn.ExecContext(ctx, fmt.Sprintf(statement, names))
		err = errors.Join(err, failure)
	}
	return err
}

func (c *optimizationClient) call(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, c.limit)
	defer cancel()
	c.calls++
	return runStatements(ctx, c.conns[c.calls%len(c.conns)], c.measured, c.calls)
}

// sample returns the mean cost of consecutive calls.
func (c *optimizationClient) sample(ctx context.Context, disabled bool) (cost time.Duration, err error) {
	if err := c.toggle(ctx, disabled); err != nil {
		return 0, err
	}
	pids := pidsOf(c.cluster.processes())
	used := make([]time.Duration, len(pids))
	addCPU := func(sign time.Duration) {
		for i, pid := range pids {
			cpu, failure := processCPU(pid)
			used[i], err = used[i]+sign*cpu, errors.Join(err, failure)
		}
	}
	addCPU(-1)
	calls, begin := 0, time.Now()
	for ; err == nil && (calls%len(c.conns) > 0 || time.Since(begin) < sampleTime); calls++ {
		_, err = c.call(ctx)
	}
	elapsed := time.Since(begin)
	addCPU(1)
	for _, cpu := range used {
		cost += cpu
	}
	cost = map[costKind]time.Duration{cpuCost: cost, elapsedCost: elapsed, busiestCost: slices.Max(used)}[c.cost]
	return cost / time.Duration(max(calls, 1)), err
}

// countedMetrics are those of the gateways that follow the rows examined. Unlike times, they repeat on a busy machine.
var countedMetrics = [...]string{"tidb_tikvclient_request_seconds_count", "go_memstats_mallocs_total"}

type workCounts [1 + len(countedMetrics)]float64

// compareCounts returns a cell for each count, with its means for a call with and without the optimization.
func (c *optimizationClient) compareCounts(ctx context.Context, calls int) (cells []string, err error) {
	var counts [3]workCounts // of counting alone, with the optimization, and without it
	for i, n := range [...]int{0, calls, calls} {
		if counts[i], err = c.count(ctx, i == 2, n); err != nil {
			return nil, err
		}
	}
	for k, overhead := range counts[0] {
		mean := func(i int) string { return fixed(max(counts[i][k]-overhead, 0)/float64(calls), 0) }
		cells = append(cells, mean(1)+", "+mean(2))
	}
	return cells, nil
}

func (c *optimizationClient) count(ctx context.Context, disabled bool, calls int) (sum workCounts, err error) {
	if err := c.toggle(ctx, disabled); err != nil {
		return sum, err
	}
	err = c.addCounts(ctx, &sum, -1)
	for ; calls > 0 && err == nil; calls-- {
		_, err = c.call(ctx)
	}
	return sum, errors.Join(err, c.addCounts(ctx, &sum, 1))
}

func (c *optimizationClient) addCounts(ctx context.Context, sum *workCounts, sign float64) error {
	for i, port := range c.cluster.ports() {
		var rows float64
		const query = "SELECT COALESCE(SUM(sum_rows_examined), 0) FROM performance_schema.events_statements_summary_by_digest"
		if err := c.conns[i].QueryRowContext(ctx, query).Scan(&rows); err != nil {
			return err
		}
		sum[0] += sign * rows
		page, err := httpGet(ctx, c.cluster.metricsURL(fmt.Sprint("127.0.0.1:", port-mysqlPort+gatewayStatusPort)))
		if err != nil {
			return err
		}
		for k, name := range countedMetrics {
			var value float64
			_, rest, _ := strings.Cut(page, "\n"+name+" ")
			if _, err := fmt.Sscan(rest, &value); err != nil {
				return fmt.Errorf("metric %s: %w", name, err)
			}
			sum[1+k] += sign * value
		}
	}
	return nil
}
