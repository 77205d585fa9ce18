package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
)

// vectorOptions are the flags of -vector.
type vectorOptions struct {
	set, postgres string
	writes        time.Duration
}

func (o *vectorOptions) register(f *flag.FlagSet) {
	f.StringVar(&o.set, "vector", "",
		"measure vector search: clustered rows and dimensions such as 1000000x128, or a NumPy file; -dir keeps the loaded servers")
	f.StringVar(&o.postgres, "postgres", "", "for -vector: directory of PostgreSQL's programs, with pgvector")
	f.DurationVar(&o.writes, "vector-writes", time.Minute, "for -vector: how long each server searches beside inserts and deletes")
}

// vectorEngine is a server that searches a vectorSet.
type vectorEngine interface {
	name() string
	cpu() (time.Duration, error)
	// load loads and indexes the rows.
	load(ctx context.Context) error
	// warm returns when the server has finished the work that follows a load or a start.
	warm(ctx context.Context) error
	// efforts are ascending values of the setting that trades time for recall.
	efforts() []int
	// searcher returns a function that finds the IDs of the nearest rows. It is valid until the next call.
	searcher(ctx context.Context, where string, effort int) (func(query []byte) ([]int, error), error)
	// mover returns a function that deletes the predecessor of an unused ID, and inserts its row under that ID. It has its own
	// connection.
	mover(ctx context.Context) (move func(id int) error, lastID int, err error)
	close() error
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
	// vectorRounds is the number of times that the servers take turns. In each turn, a server answers all queries, or as many as
	// it can in turnTime of CPU time.
	vectorRounds = 5
	turnTime     = time.Second
	// writeInterval is the time between two statements of the writer.
	writeInterval = time.Second / 500
)

// measureVectors prints the cost of the load, and that of a query at the least effort that reaches targetRecall.
func measureVectors(ctx context.Context, o *options, w io.Writer, dir string) (err error) {
	set, err := newVectorSet(o.vector.set)
	if err != nil {
		return err
	}
	var runs []*vectorRun
	defer func() {
		for _, r := range runs {
			err = errors.Join(err, r.close())
		}
	}()
	add := func(name string, start func(dir string) (vectorEngine, error)) error {
		dir := filepath.Join(dir, name+"-"+set.name)
		e, err := start(dir)
		if err != nil {
			return err
		}
		runs = append(runs, &vectorRun{vectorEngine: e, set: set, filtered: make([]vectorPass, len(tagLimits))})
		return runs[len(runs)-1].prepare(ctx, dir+".json")
	}
	err = add(string(o.topology), func(dir string) (vectorEngine, error) { return startScreeVectors(ctx, o, dir, set) })
	if err == nil && o.vector.postgres != "" {
		err = add("pgvector", func(dir string) (vectorEngine, error) { return startPgvector(o.vector.postgres, dir, set) })
	}
	for filter := 0; err == nil && filter < len(tagLimits); filter++ {
		err = measureVectorFilter(ctx, runs, filter)
	}
	if err == nil {
		runs[0].untuned.effort = sysvar.VectorSearchEffortDefault
		err = runs[0].turn(ctx, &runs[0].untuned, 0)
	}
	for i := 0; err == nil && i < len(runs) && o.vector.writes > 0; i++ {
		err = runs[i].measureWrites(ctx, o.vector.writes)
	}
	if err == nil && o.topology == playground { // last, because it fills the cache
		err = runs[0].measureExact(ctx)
	}
	if err != nil {
		return err
	}
	_, err = io.WriteString(w, reportVectors(o.topology, runs))
	return err
}

// vectorRun measures one engine.
type vectorRun struct {
	vectorEngine
	set *vectorSet

	loading        vectorCost
	isReused       bool          // an earlier run has loaded the rows
	cold           time.Duration // of the first query after the load or the start
	filtered       []vectorPass  // by filter
	untuned        vectorPass    // with the default effort
	writing, exact vectorPass
	writeRate      float64
}

// vectorPass sums up queries.
type vectorPass struct {
	vectorCost
	effort        int
	first         time.Duration // of the statement's first execution
	latencies     []time.Duration
	found, wanted int
}

func (p *vectorPass) recall() float64 { return float64(p.found) / float64(max(p.wanted, 1)) }

// prepare loads the rows, unless the file record has the cost of an earlier load, and runs the first query.
func (r *vectorRun) prepare(ctx context.Context, record string) error {
	text, err := os.ReadFile(record)
	if r.isReused = err == nil; r.isReused {
		err = json.Unmarshal(text, &r.loading)
	} else if errors.Is(err, fs.ErrNotExist) {
		if r.loading, err = costOf(r, func() error { return r.load(ctx) }); err == nil {
			text, err = json.Marshal(r.loading)
		}
		if err == nil {
			err = os.WriteFile(record, text, 0o644)
		}
	}
	if err != nil {
		return err
	}
	search, err := r.searcher(ctx, "", r.efforts()[0])
	if err != nil {
		return err
	}
	begin := time.Now()
	if _, err := search(r.set.queries[0]); err != nil {
		return err
	}
	r.cold = time.Since(begin)
	return r.warm(ctx)
}

// measureVectorFilter finds each server's effort for a filter. Then the servers take turns.
func measureVectorFilter(ctx context.Context, runs []*vectorRun, filter int) error {
	for _, r := range runs {
		if err := r.chooseEffort(ctx, filter); err != nil {
			return err
		}
	}
	for range vectorRounds {
		for _, r := range runs {
			if err := r.turn(ctx, &r.filtered[filter], filter); err != nil {
				return err
			}
		}
	}
	return nil
}

// chooseEffort finds the least effort that reaches targetRecall by bisection. If none does, it chooses the greatest.
func (r *vectorRun) chooseEffort(ctx context.Context, filter int) error {
	p, efforts := &r.filtered[filter], r.efforts()
	for len(efforts) > 1 {
		middle := (len(efforts) - 1) / 2
		trial := vectorPass{effort: efforts[middle], first: p.first}
		for len(trial.latencies) < vectorQueries && trial.CPU < 2*turnTime {
			if err := r.turn(ctx, &trial, filter); err != nil {
				return err
			}
		}
		if p.first = trial.first; trial.recall() >= targetRecall {
			efforts = efforts[:middle+1]
		} else {
			efforts = efforts[middle+1:]
		}
	}
	p.effort = efforts[0]
	return nil
}

// measureExact searches without the index. The first turns fill the cache.
func (r *vectorRun) measureExact(ctx context.Context) (err error) {
	for i := 0; i < 4 && err == nil; i++ {
		r.exact = vectorPass{first: r.exact.first}
		err = r.turn(ctx, &r.exact, 0)
	}
	return err
}

// measureWrites takes turns at regular intervals beside a writer. The writer does not pause for the other server, because Scree
// would use the pause to merge the changes. Scree's CPU time includes that of the writes during the turns.
func (r *vectorRun) measureWrites(ctx context.Context, length time.Duration) error {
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
	const turns = 8
	r.writing.effort = r.filtered[0].effort
	for i := 1; i <= turns && err == nil; i++ {
		time.Sleep(time.Until(begin.Add(length * time.Duration(i) / (turns + 1))))
		err = r.turn(ctx, &r.writing, 0)
	}
	if err = errors.Join(err, <-done); err != nil {
		return err
	}
	r.writeRate = float64(2*moved) / length.Seconds()
	return r.warm(ctx)
}

// turn adds the results of the next queries to p.
func (r *vectorRun) turn(ctx context.Context, p *vectorPass, filter int) error {
	where := ""
	if filter > 0 {
		where = fmt.Sprint("WHERE tag < ", tagLimits[filter])
	}
	search, err := r.searcher(ctx, where, p.effort)
	if err != nil {
		return err
	}
	// Reading the CPU time is not free, so the queries run in growing groups.
	for n, until := 0, p.CPU+turnTime; n < vectorQueries && p.CPU < until; {
		group := min(n/2+1, vectorQueries-n)
		n += group
		cost, err := costOf(r, func() (err error) {
			for i := 0; i < group && err == nil; i++ {
				err = r.query(search, p, filter)
			}
			return err
		})
		if err != nil {
			return err
		}
		p.Elapsed, p.CPU = p.Elapsed+cost.Elapsed, p.CPU+cost.CPU
	}
	return nil
}

func (r *vectorRun) query(search func(query []byte) ([]int, error), p *vectorPass, filter int) error {
	q, begin := len(p.latencies)%vectorQueries, time.Now()
	ids, err := search(r.set.queries[q])
	if p.latencies = append(p.latencies, time.Since(begin)); p.first == 0 {
		p.first = p.latencies[0]
	}
	want := r.set.nearest[filter][q]
	ids = slices.DeleteFunc(ids, func(id int) bool { return !slices.Contains(want, r.set.origin(id)) })
	p.found, p.wanted = p.found+len(ids), p.wanted+len(want)
	return err
}
