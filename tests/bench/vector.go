package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"
)

// vectorOptions are the flags of -vector.
type vectorOptions struct {
	set, postgres string
	writes        time.Duration
}

func (o *vectorOptions) register(f *flag.FlagSet) {
	f.StringVar(&o.set, "vector", "", "measure vector search: clustered rows and dimensions such as 1000000x128, or a NumPy file")
	f.StringVar(&o.postgres, "postgres", "", "for -vector: directory of PostgreSQL's programs, with pgvector; -dir keeps its index")
	f.DurationVar(&o.writes, "vector-writes", time.Minute, "for -vector: how long to search while rows are inserted and deleted")
}

// vectorEngine is a server that searches a vectorSet.
type vectorEngine interface {
	name() string
	cpu() (time.Duration, error)
	// load loads and indexes the rows.
	load(ctx context.Context) (vectorCost, error)
	// efforts are ascending values of the setting that trades time for recall.
	efforts() []int
	// searcher returns a function that finds the IDs of the nearest rows. It is valid until the next call.
	searcher(ctx context.Context, where string, effort int) (func(query []byte) ([]int, error), error)
	// mover returns a function that deletes the origin of an unused ID, and inserts it under that ID. It has its own connection.
	mover(ctx context.Context) (move func(id int) error, lastID int, err error)
}

// vectorCost is elapsed time and the CPU time of the server.
type vectorCost struct{ Elapsed, CPU time.Duration }

func costOf(e vectorEngine, work func() error) (vectorCost, error) {
	before, err := e.cpu()
	if err != nil {
		return vectorCost{}, err
	}
	begin := time.Now()
	if err := work(); err != nil {
		return vectorCost{}, err
	}
	after, err := e.cpu()
	return vectorCost{time.Since(begin), after - before}, err
}

const (
	targetRecall = 0.95
	// passTime is the CPU time after which a pass omits the remaining queries.
	passTime = 3 * time.Second
	// writeInterval is the time between two statements of the writer.
	writeInterval = time.Second / 500
)

// measureVectors prints the cost of the load, and that of a query at the least effort that reaches targetRecall.
func measureVectors(ctx context.Context, o *options, w io.Writer, dir string) error {
	set, err := newVectorSet(o.vector.set)
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "%s: %d vectors of %d dimensions, recall@%d, one connection\n\n",
		set.name, len(set.rows), set.dimensions(), neighbours)
	fmt.Fprintln(w, "| | effort | recall | queries/s | median | CPU |\n| --- | ---: | ---: | ---: | ---: | ---: |")
	if o.scree != "" {
		s, err := deploy(ctx, o, o.topology, dir, "vectors")
		if err != nil {
			return err
		}
		r := vectorRun{vectorEngine: &screeVectors{deployedEngine: s, set: set}, set: set, w: w}
		r.exact = o.topology == playground
		if err = s.discard(r.measure(ctx, o.vector.writes)); err != nil {
			return err
		}
	}
	if o.vector.postgres == "" {
		return nil
	}
	p, err := startPgvector(o.vector.postgres, filepath.Join(dir, "pgvector-"+set.name), set)
	if err != nil {
		return err
	}
	r := vectorRun{vectorEngine: p, set: set, w: w}
	return errors.Join(r.measure(ctx, o.vector.writes), p.close())
}

// vectorRun measures one engine.
type vectorRun struct {
	vectorEngine
	set   *vectorSet
	w     io.Writer
	exact bool // also search without the index
}

// vectorPass sums up queries.
type vectorPass struct {
	vectorCost
	latencies     []time.Duration
	found, wanted int
}

func (p *vectorPass) recall() float64 { return float64(p.found) / float64(max(p.wanted, 1)) }

func (r *vectorRun) measure(ctx context.Context, writes time.Duration) error {
	cost, err := r.load(ctx)
	if err != nil {
		return err
	}
	fmt.Fprintf(r.w, "| %s: load and index | | | | %.1f s | %.1f s |\n", r.name(), cost.Elapsed.Seconds(), cost.CPU.Seconds())
	effort := 0
	for filter := range slices.Backward(tagLimits) {
		if effort, err = r.measureFilter(ctx, filter); err != nil {
			return err
		}
	}
	if r.exact {
		err = r.measureExact(ctx)
	}
	if writes == 0 || err != nil {
		return err
	}
	return r.measureWrites(ctx, effort, writes)
}

// measureFilter finds the effort for a filter, and measures a second pass with it.
func (r *vectorRun) measureFilter(ctx context.Context, filter int) (effort int, err error) {
	for _, effort = range r.efforts() {
		var trial vectorPass
		if err := r.pass(ctx, &trial, filter, effort); err != nil {
			return 0, err
		}
		if trial.recall() >= targetRecall {
			break
		}
	}
	var p vectorPass
	if err := r.pass(ctx, &p, filter, effort); err != nil {
		return 0, err
	}
	r.print(fmt.Sprintf("%g %% of the rows pass", 100*float64(tagLimits[filter])/tags), effort, &p)
	return effort, nil
}

func (r *vectorRun) measureExact(ctx context.Context) error {
	var warm, p vectorPass
	if err := errors.Join(r.pass(ctx, &warm, 0, 0), r.pass(ctx, &p, 0, 0)); err != nil {
		return err
	}
	r.print("without the index", 0, &p)
	return nil
}

// measureWrites runs a pass every few seconds beside a writer. The CPU time of Scree includes that of the writes during the passes.
func (r *vectorRun) measureWrites(ctx context.Context, effort int, length time.Duration) error {
	move, lastID, err := r.mover(ctx)
	if err != nil {
		return err
	}
	begin, moved, done := time.Now(), 0, make(chan error, 1)
	go func() {
		var err error
		for ; err == nil && time.Since(begin) < length; moved++ {
			time.Sleep(time.Until(begin.Add(2 * writeInterval * time.Duration(moved))))
			err = move(lastID + 1 + moved)
		}
		done <- err
	}()
	var p vectorPass
	const passes = 8
	for i := 1; i <= passes && err == nil; i++ {
		time.Sleep(time.Until(begin.Add(length * time.Duration(i) / (passes + 1))))
		err = r.pass(ctx, &p, 0, effort)
	}
	if err = errors.Join(err, <-done); err != nil {
		return err
	}
	r.print(fmt.Sprintf("beside %.0f inserts and deletes a second", float64(2*moved)/length.Seconds()), effort, &p)
	return nil
}

// pass adds the results of the queries to p.
func (r *vectorRun) pass(ctx context.Context, p *vectorPass, filter, effort int) error {
	where := ""
	if filter > 0 {
		where = fmt.Sprint("WHERE tag < ", tagLimits[filter])
	}
	search, err := r.searcher(ctx, where, effort)
	if err != nil {
		return err
	}
	const group = 10 // queries between two readings of the CPU time
	for first, until := 0, p.CPU+passTime; first < vectorQueries && p.CPU < until; first += group {
		cost, err := costOf(r, func() error {
			for q := first; q < first+group; q++ {
				begin := time.Now()
				ids, err := search(r.set.queries[q])
				if err != nil {
					return err
				}
				want := r.set.nearest[filter][q]
				ids = slices.DeleteFunc(ids, func(id int) bool { return !slices.Contains(want, r.set.origin(id)) })
				p.latencies, p.found, p.wanted = append(p.latencies, time.Since(begin)), p.found+len(ids), p.wanted+len(want)
			}
			return nil
		})
		if err != nil {
			return err
		}
		p.Elapsed, p.CPU = p.Elapsed+cost.Elapsed, p.CPU+cost.CPU
	}
	return nil
}

func (r *vectorRun) print(label string, effort int, p *vectorPass) {
	slices.Sort(p.latencies)
	n := len(p.latencies)
	fmt.Fprintf(r.w, "| %s: %s | %d | %.3f | %.0f | %.2f ms | %.2f ms |\n", r.name(), label, effort, p.recall(),
		float64(n)/p.Elapsed.Seconds(), 1000*p.latencies[n/2].Seconds(), 1000*p.CPU.Seconds()/float64(n))
}
