package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"log"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
)

// chWriters is the number of TPC-C clients in -ch.
const chWriters = 8

const chQueries = 22

// chPhase is a run of go-tpc's CH-benCHmark.
type chPhase struct {
	name               string
	writers, analysts  int             // connections
	analyst            string          // the user of the queries; empty means root
	newOrders, latency float64         // a second; p99 in ms
	queries            map[int]float64 // the mean time in ms of each query that ran
	completed          int
	failures           map[string]string // the first error of each query that failed, and of the transactions
	sources            scanSources
}

// measureCH runs the queries of the CH-benCHmark on the loaded tables, then beside its transactions, then the transactions alone,
// both with the queries in a low-priority resource group, and the queries again on the changed tables.
func measureCH(ctx context.Context, o *options, w io.Writer, dir string) (err error) {
	s, err := deploy(ctx, o, o.topology, dir, "oltp")
	if err != nil {
		return err
	}
	defer func() { err = s.discard(err) }()
	if err := prepareCH(ctx, o, s); err != nil {
		return err
	}
	warmUp := &chPhase{name: "warm-up", analysts: 1}
	if err := warmUp.run(ctx, o, s, 10*runMax, "--count", strconv.Itoa(2*chQueries)); err != nil {
		return err
	}
	phases := []*chPhase{{name: "queries alone", analysts: 1}, {name: "together", writers: chWriters, analysts: 1},
		{name: "transactions alone", writers: chWriters},
		{name: "together, queries at low priority", writers: chWriters, analysts: 1, analyst: "analyst"},
		{name: "queries alone, afterwards", analysts: 1}}
	for _, p := range phases {
		if err := p.run(ctx, o, s, o.oltp.length); err != nil {
			return fmt.Errorf("%s: %w", p.name, err)
		}
	}
	if _, err := io.WriteString(w, reportCH(o, phases)+chFailures(append(phases, warmUp))); err != nil {
		return err
	}
	return checkTPCC(ctx, o, s.server, o.oltp.warehouses[0])
}

func chArgs(o *options, s server, threads int, do string, more ...string) []string {
	args := tpccArgs(s, o.oltp.warehouses[0], threads, do, more...)
	args[0] = "ch"
	return args
}

func prepareCH(ctx context.Context, o *options, s *deployedEngine) error {
	begin := time.Now()
	if err := prepareTPCC(ctx, o, s.server, o.oltp.warehouses[0]); err != nil {
		return err
	}
	if _, err := command(ctx, runMax, o.goTPC, chArgs(o, s.server, 1, "prepare")...); err != nil {
		return err
	}
	for _, text := range []string{
		"ANALYZE TABLE customer, district, history, item, nation, new_order, order_line, orders, region, stock, supplier, warehouse",
		"CREATE RESOURCE GROUP report PRIORITY = LOW", "CREATE USER analyst RESOURCE GROUP report", "GRANT ALL ON oltp.* TO analyst",
	} {
		if err := s.query(ctx, text); err != nil {
			return err
		}
	}
	log.Printf("loaded and analyzed in %s", seconds(time.Since(begin)))
	return nil
}

func (p *chPhase) run(ctx context.Context, o *options, s *deployedEngine, length time.Duration, more ...string) (err error) {
	if err := s.cluster.settle(ctx); err != nil {
		return err
	}
	log.Print(p.name)
	more = append(more, "--ignore-error", "--time", length.String())
	p.sources, err = s.cluster.observe(ctx, func() error {
		var clients errgroup.Group
		var outputs [2][]byte
		start := func(out *[]byte, writers, analysts int, user string) {
			if writers+analysts == 0 {
				return
			}
			args := append(chArgs(o, s.server, writers, "run", more...), "--acThreads", strconv.Itoa(analysts), "-U", user)
			clients.Go(func() (err error) {
				*out, err = command(ctx, length+runMax, o.goTPC, args...)
				return err
			})
		}
		start(&outputs[0], p.writers, 0, "root")
		start(&outputs[1], 0, p.analysts, cmp.Or(p.analyst, "root"))
		if err := clients.Wait(); err != nil {
			return err
		}
		return p.parse(slices.Concat(outputs[:]...))
	})
	return err
}

var (
	chQueryResult = regexp.MustCompile(`\[Summary\] Q([0-9]+) +- Count: ([0-9]+), .*Avg\(ms\): ([0-9.]+)`)
	chQueryError  = regexp.MustCompile(`^execute query (q[0-9]+) failed (.*)`)
)

// parse reads go-tpc's output.
func (p *chPhase) parse(out []byte) error {
	p.queries, p.failures = map[int]float64{}, map[string]string{}
	for line := range bytes.Lines(out) {
		if _, message, ok := bytes.Cut(bytes.TrimSpace(line), failed); ok {
			what := "transactions"
			if m := chQueryError.FindSubmatch(message); m != nil {
				what, message = string(m[1]), m[2]
			}
			if p.failures[what] == "" {
				p.failures[what] = string(message)
			}
		} else if chQueryResult.Match(line) {
			var number, count, mean float64
			if err := find(chQueryResult, line, &number, &count, &mean); err != nil {
				return err
			}
			p.queries[int(number)], p.completed = mean, p.completed+int(count)
		}
	}
	if p.analysts > 0 && p.completed == 0 {
		return fmt.Errorf("no query succeeded: %s", tail(out))
	}
	if p.writers == 0 {
		return nil
	}
	var count float64
	err := find(tpccResult, out, &count, &p.newOrders, &p.latency)
	p.newOrders /= 60
	return err
}

func reportCH(o *options, phases []*chPhase) string {
	alone, together, transactions, prioritized, afterwards := phases[0], phases[1], phases[2], phases[3], phases[4]
	number := func(value float64, digits int) string {
		if value == 0 {
			return "-"
		}
		return fixed(value, digits)
	}
	var summary, queries table
	summary.head("", "new orders/s", "p99, ms", "queries completed", "row store, %", "delta, %", "delta, MiB")
	for _, p := range phases {
		summary.line(p.name, number(p.newOrders, 0), number(p.latency, 1), number(float64(p.completed), 0),
			p.sources.percent(p.sources.rows), p.sources.percent(p.sources.delta), p.sources.deltaSize)
	}
	queries.head("mean, ms", "alone", "together", "ratio", "alone, afterwards", "ratio")
	line := func(name string, times [3]float64) {
		ratios := [3]float64{}
		if times[0] > 0 {
			ratios[1], ratios[2] = times[1]/times[0], times[2]/times[0]
		}
		queries.line(name, number(times[0], 1), number(times[1], 1), number(ratios[1], 2), number(times[2], 1), number(ratios[2], 2))
	}
	var total [3]float64
	common := 0
	for q := 1; q <= chQueries; q++ {
		times := [3]float64{alone.queries[q], together.queries[q], afterwards.queries[q]}
		line(fmt.Sprintf("q%d", q), times)
		if !slices.Contains(times[:], 0) {
			total, common = [3]float64{total[0] + times[0], total[1] + times[1], total[2] + times[2]}, common+1
		}
	}
	line(fmt.Sprintf("the %d that ran in all phases", common), total)
	return fmt.Sprintf("CH-benCHmark, %s, %d warehouses, %d connections for transactions and one for queries, %s a phase\n\n%s\n"+
		"Together, transactions have %.2f of their throughput alone, and %.2f with queries at low priority.\n\n%s\n",
		o.topology, o.oltp.warehouses[0], chWriters, o.oltp.length, summary.String(),
		together.newOrders/transactions.newOrders, prioritized.newOrders/transactions.newOrders, queries.String())
}

func chFailures(phases []*chPhase) string {
	var b strings.Builder
	for _, p := range phases {
		for _, what := range slices.Sorted(maps.Keys(p.failures)) {
			fmt.Fprintf(&b, "FAILED in %s: %s: %s\n", p.name, what, p.failures[what])
		}
	}
	if b.Len() == 0 {
		return "No query or transaction failed.\n"
	}
	return b.String()
}
