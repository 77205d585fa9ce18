package main

import (
	"context"
	"fmt"
	"log"
	"slices"
	"time"
)

// writeLoad is a workload of the scenario writes.
type writeLoad struct {
	name        string
	connections int
	rows        int // that a statement writes
	statement   func(n int) string
}

// writeLoads select rows by their keys, so that columns cannot help to find them.
func (d orderData) writeLoads() []writeLoad {
	span := min(10_000, d.count)
	return []writeLoad{
		{"single-row UPDATE", 8, 1, d.updateOne},
		{"bulk UPDATE", 1, span, func(n int) string {
			first := 1 + randomOf(n, 5).IntN(d.count-span+1)
			return fmt.Sprintf("%sid BETWEEN %d AND %d", updateOrders, first, first+span-1)
		}},
		{"bulk INSERT", 2, insertBatch, func(n int) string { return d.insert(d.count+n*insertBatch+1, d.count+(n+1)*insertBatch) }},
	}
}

// writeSide holds the measurements of a workload on one cluster.
type writeSide struct {
	*deployedEngine
	statements int
	rates      []float64 // rows a second in each round
	cpu        time.Duration
}

// writeThroughput compares writes to a table that has columns with those to a cluster without columnar replicas.
func (t *trial) writeThroughput(ctx context.Context) (err error) {
	plain, err := t.deployLoaded(ctx, "--columnar=false")
	if err != nil {
		return err
	}
	defer func() { err = plain.discard(err) }()
	if err := plain.cluster.settle(ctx); err != nil {
		return err
	}
	for _, load := range t.data.writeLoads() {
		if err := t.compareWrites(ctx, load, &writeSide{deployedEngine: t.scree}, &writeSide{deployedEngine: plain}); err != nil {
			return fmt.Errorf("%s: %w", load.name, err)
		}
	}
	last, err := runPass(ctx, t.scree)
	if err != nil {
		return err
	}
	return checkWithRowStore(ctx, t.scree, last)
}

// compareWrites runs a workload on both clusters in turn; the one that begins alternates. A query before each round keeps the
// columns in use.
func (t *trial) compareWrites(ctx context.Context, load writeLoad, with, without *writeSide) error {
	var losses []float64
	order := []*writeSide{with, without}
	for i := range t.o.changing.writeRounds {
		sources, err := with.cluster.observe(ctx, func() error { return with.query(ctx, orderQueries[0].Text) })
		if err != nil {
			return err
		}
		if err := with.cluster.settle(ctx); err != nil {
			return err
		}
		for _, side := range order {
			if err := side.run(ctx, load, t.o.oltp.length); err != nil {
				return err
			}
		}
		slices.Reverse(order)
		losses = append(losses, 100*(1-with.rates[i]/without.rates[i]))
		log.Printf("%s, round %d: %.0f rows/s with columns, %.0f without; before it, %s %% from the row store and a delta of %s MiB",
			load.name, i+1, with.rates[i], without.rates[i], sources.percent(sources.rows), sources.deltaSize)
	}
	cpu := func(s *writeSide) string { return fixed(1e6*s.cpu.Seconds()/float64(s.statements*load.rows), 1) }
	loss := 100 * (1 - with.meanRate()/without.meanRate())
	t.writes.head("writes", "rows/s with columns", "without", "loss, %", "goal", "in the best round", "in the worst",
		"CPU for a row with columns, µs", "without")
	log.Print(t.writes.line(load.name, fixed(with.meanRate(), 0), fixed(without.meanRate(), 0), fixed(loss, 1), verdict(loss, t.goal),
		fixed(slices.Min(losses), 1), fixed(slices.Max(losses), 1), cpu(with), cpu(without)))
	return nil
}

func (s *writeSide) meanRate() (mean float64) {
	for _, rate := range s.rates {
		mean += rate / float64(len(s.rates))
	}
	return mean
}

// run runs one round. It waits for the background work that follows, which counts as CPU time and would slow the other cluster.
func (s *writeSide) run(ctx context.Context, load writeLoad, length time.Duration) error {
	before, err := s.cluster.cpu()
	if err != nil {
		return err
	}
	w := &writer{statement: func(n int) string { return load.statement(s.statements + n) }}
	var took time.Duration
	if err := s.withConnections(ctx, load.connections, func(connections []connection) error {
		begin := time.Now()
		w.start(ctx, connections)
		time.Sleep(length)
		err := w.stop()
		took = time.Since(begin)
		return err
	}); err != nil {
		return err
	}
	if err := s.cluster.settle(ctx); err != nil {
		return err
	}
	after, err := s.cluster.cpu()
	done := int(w.done.Load())
	s.statements, s.cpu, s.rates = s.statements+done, s.cpu+after-before, append(s.rates, float64(done*load.rows)/took.Seconds())
	return err
}
