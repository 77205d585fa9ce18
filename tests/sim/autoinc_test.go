package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/scree-db/scree/raftstore/raftsim"
	"github.com/scree-db/scree/storage/autoinc"
)

// TestAutoIncrement inserts with generated and given values at all gateways. Each generated value must exceed all that were
// acknowledged before it was requested. A run has two parts:
//
//   - planned stops and transfers, which must leave no gap;
//   - crashes, pauses, lost messages, faults of the stores, and restores.
func TestAutoIncrement(t *testing.T) { eachOfSeeds(t, *autoIncSeeds, runAutoIncrement) }

func runAutoIncrement(w *raftsim.World) error {
	return withIDs(w, size{machines: 3, joined: 3, replicas: 3, regions: 3}, func(r *idRun) error {
		for i := range 4 {
			rng := w.Fork()
			r.task(func() { r.insertAnywhere(fmt.Sprint("session ", i), rng) })
		}
		defer func() { r.stop = true }()
		r.elect(r.processes[0])
		for _, part := range []func(*rand.Rand) error{r.plannedStops, r.faults} {
			if err := part(w.Fork()); err != nil {
				return err
			}
		}
		return nil
	})
}

// idRun is an idCluster with the oracle of its values.
type idRun struct {
	*idCluster
	greatest  uint64 // of the acknowledged values, generated or given
	generated map[uint64]bool
	passed    map[uint64]bool // values that a given one may have skipped
	locked    bool            // no statement may begin, as during DDL
	active    int             // statements
	onlyGiven bool
}

// withIDs runs a script on a new cluster.
func withIDs(w *raftsim.World, sz size, script func(*idRun) error) (err error) {
	c, err := newCluster(w, sz)
	if err != nil {
		return err
	}
	r := &idRun{idCluster: newIDCluster(newWorkload(c), 3), generated: map[uint64]bool{}, passed: map[uint64]bool{}}
	defer r.close()
	defer func() { err = errors.Join(err, c.Close(), r.quit()) }()
	err = w.Run("all replicas", time.Minute, func() bool {
		led := c.Led()
		return len(led) == 1 && len(led[0].Region.Peers) == c.replicas
	})
	if err != nil {
		return err
	}
	r.task(func() { w.Fail(script(r)) })
	return w.Run("the inserts", 10*time.Minute, r.done)
}

// advancer skips the values below least, and returns the first of n.
type advancer func(ctx context.Context, least, n uint64) (uint64, error)

func (r *idRun) at(p *idProcess) advancer {
	return func(ctx context.Context, least, n uint64) (uint64, error) {
		if n == 0 {
			return 0, p.ids.BumpAutoInc(ctx, r.table, least-1)
		}
		return p.ids.NextAutoInc(ctx, r.table, n)
	}
}

// insert runs a statement that generates n values, or has a given one if n is 0. It fails the run if a used value comes back.
func (r *idRun) insert(name string, advance advancer, given, n uint64) (first uint64, err error) {
	before := r.greatest
	for v := before + 1; v <= given; v++ {
		r.passed[v] = true
	}
	r.active++
	first, err = advance(raftsim.WithName(context.Background(), name), given+1, n)
	r.await(name, always)
	r.active--
	r.c.w.Note("%s: given %d, %d values from %d: %v", name, given, n, first, err)
	if err != nil {
		return 0, err
	}
	r.greatest = max(r.greatest, given)
	for v := first; v < first+n; v++ {
		if v <= before || r.generated[v] {
			r.c.w.Fail(fmt.Errorf("%s gets %d: it is used, or not above %d", name, v, before))
		}
		r.generated[v], r.greatest = true, max(r.greatest, v)
	}
	return first, nil
}

// insertRandom is insert with random arguments.
func (r *idRun) insertRandom(name string, advance advancer, rng *rand.Rand) {
	given, n := uint64(0), 1+rng.Uint64N(3)
	if r.onlyGiven || rng.IntN(5) == 0 {
		given, n = max(r.greatest+rng.Uint64N(8), 4)-3, 0
	}
	_, _ = r.insert(name, advance, given, n) // a failure leaves a gap, which plannedStops finds
}

func (r *idRun) insertAnywhere(name string, rng *rand.Rand) {
	for !r.stop {
		r.tasks.Sleep(raftsim.WithName(context.Background(), name), time.Duration(rng.IntN(120))*time.Millisecond)
		if p := r.processes[rng.IntN(len(r.processes))]; !r.locked && !p.stopping && !p.paused {
			p.statements++
			r.insertRandom(name, r.at(p), rng)
			p.statements--
		}
	}
}

// exclusively runs do while no statement does.
func (r *idRun) exclusively(do func() error) error {
	r.locked = true
	defer func() { r.locked = false }()
	r.await("exclusive lock", func() bool { return r.active == 0 })
	return do()
}

func (r *idRun) pause(rng *rand.Rand) { r.sleep(time.Duration(rng.IntN(400)) * time.Millisecond) }

// next returns the next value as all gateways show it, and checks that an insert gets it. No other statement may run.
func (r *idRun) next() (uint64, error) {
	var shown []uint64
	for _, p := range r.processes {
		v, err := p.ids.PeekAutoInc(context.Background(), r.table)
		if r.await("peek", always); err != nil {
			return 0, err
		}
		shown = append(shown, v)
	}
	v, err := r.insert("last insert", r.at(r.processes[0]), 0, 1)
	if err == nil && slices.ContainsFunc(shown, func(s uint64) bool { return s != v }) {
		err = fmt.Errorf("the gateways show %d, but the next value is %d", shown, v)
	}
	return v, err
}

func (r *idRun) plannedStops(rng *rand.Rand) error {
	var from uint64
	if err := r.exclusively(func() (err error) { from, err = r.next(); return err }); err != nil {
		return err
	}
	for range 10 {
		r.pause(rng)
		stop := []func(int) error{r.restart, r.transfer}[rng.IntN(2)]
		i := []int{slices.Index(r.processes, r.leader), rng.IntN(len(r.processes))}[rng.IntN(2)]
		if err := stop(i); err != nil {
			return err
		}
	}
	return r.exclusively(func() error {
		to, err := r.next()
		for v := from; err == nil && v < to; v++ {
			if !r.generated[v] && !r.passed[v] {
				err = fmt.Errorf("planned stops have skipped %d", v)
			}
		}
		if err == nil && to-from < 20 {
			err = fmt.Errorf("only %d values were used during the planned stops", to-from)
		}
		return err
	})
}

func (r *idRun) faults(rng *rand.Rand) error {
	r.lossy = true
	end := r.c.Torment(r.c.mischief())
	for range 8 {
		r.pause(rng)
		if rng.IntN(2) == 0 {
			r.crash(rng.IntN(len(r.processes)))
		} else {
			r.pauseLeader(rng)
		}
	}
	end()
	for range 3 {
		if err := r.backUpAndRestore(rng); err != nil {
			return err
		}
	}
	return nil
}

// pauseLeader lets the lease of the leader end during a pause, which may begin while it returns its spare values.
func (r *idRun) pauseLeader(rng *rand.Rand) {
	p, ended := r.leader, false
	endTerm := func() {
		r.task(func() {
			_ = r.step(p.service.EndTerm) // it may skip values
			ended = true
		})
	}
	resigns := rng.IntN(2) == 0
	if resigns {
		endTerm()
		r.sleep(time.Duration(rng.IntN(8000)) * time.Microsecond)
	}
	p.paused, r.onlyGiven = true, rng.IntN(2) == 0
	r.elect(r.successor(slices.Index(r.processes, p)))
	r.pause(rng)
	p.paused = false
	r.pause(rng)
	if r.onlyGiven = false; !resigns {
		endTerm()
	}
	r.await("end of the term", func() bool { return ended })
}

// backUpAndRestore reads the counter during inserts, and later restores it under the running owner.
func (r *idRun) backUpAndRestore(rng *rand.Rand) error {
	ctx, key, cl := context.Background(), autoinc.Key(r.table.ID), r.client(fmt.Sprint("backup ", r.version), nil, -1)
	greatest := r.greatest // of the rows in the backup
	var saved uint64
	r.untilSuccess(func() error {
		ts, err := cl.TS(ctx)
		if err == nil {
			saved, err = readCounter(ctx, cl.Snapshot(ts).Get, key)
		}
		return err
	})
	r.pause(rng)
	return r.exclusively(func() error {
		r.untilSuccess(func() error { return updateCounter(ctx, cl, key, func(uint64) (uint64, bool) { return saved, true }) })
		r.version++
		r.greatest, r.generated = greatest, map[uint64]bool{}
		return nil
	})
}

// untilSuccess outlasts the faults of the stores that are still in effect.
func (r *idRun) untilSuccess(try func() error) {
	for try() != nil && !r.stop {
		r.sleep(100 * time.Millisecond)
	}
}

// runIDScript runs a script with one store, in which process 0 leads and has generated some values.
func runIDScript(t *testing.T, values int, script func(*idRun) error) {
	runSeed(t, 1, func(w *raftsim.World) error {
		return withIDs(w, size{machines: 1, joined: 1, replicas: 1}, func(r *idRun) error {
			r.elect(r.processes[0])
			for range values / 100 {
				if _, err := r.insert("insert", r.at(r.processes[0]), 0, 100); err != nil {
					return err
				}
			}
			r.sleep(100 * time.Millisecond)
			return script(r)
		})
	})
}

// expectNext checks that the next value is within a range.
func (r *idRun) expectNext(least, most uint64) error {
	v, err := r.next()
	if err == nil && (v < least || v > most) {
		err = fmt.Errorf("the next value is %d, want %d to %d", v, least, most)
	}
	return err
}

func TestAutoIncrementCrashSkipsFewValues(t *testing.T) {
	runIDScript(t, 5000, func(r *idRun) error {
		r.crash(0)
		return r.expectNext(5002, 5001+autoinc.SpareMax)
	})
}

func TestAutoIncrementCrashSkipsNoValuesOfIdleTable(t *testing.T) {
	runIDScript(t, 500, func(r *idRun) error {
		r.sleep(11 * time.Second)
		r.crash(0)
		return r.expectNext(501, 501)
	})
}

// The leader pauses at each point of returning its spare values. Meanwhile, its successor is given one of them.
func TestAutoIncrementFormerOwnerReturnsNothing(t *testing.T) {
	for steps := range 8 {
		runIDScript(t, 200, func(r *idRun) error {
			former, ended := r.processes[0], false
			former.pauseIn = 1 + steps
			r.task(func() {
				_ = r.step(former.service.EndTerm) // it may skip values
				ended = true
			})
			r.await("the pause", func() bool { return former.paused || ended })
			r.elect(r.processes[1])
			if _, err := r.insert("given", r.at(r.processes[1]), 205, 0); err != nil {
				return err
			}
			former.paused, former.pauseIn = false, 0
			r.await("the end of the term", func() bool { return ended })
			r.crash(1)
			return r.expectNext(206, 201+autoinc.SpareMax)
		})
	}
}

// The leader pauses before it has stored a given value, which then becomes one of its successor's spare values.
func TestAutoIncrementFormerOwnerAnswersNothing(t *testing.T) {
	runIDScript(t, 200, func(r *idRun) (err error) {
		former, ended := r.processes[0], false
		former.pauseIn = 1
		r.task(func() {
			_, err = r.insert("given", r.at(former), 550, 0)
			ended = true
		})
		r.await("the pause", func() bool { return former.paused })
		r.elect(r.processes[1])
		if _, err := r.insert("generated", r.at(r.processes[1]), 0, 100); err != nil {
			return err
		}
		r.sleep(100 * time.Millisecond)
		former.paused = false
		r.await("the given value", func() bool { return ended })
		return errors.Join(err, r.expectNext(551, 551))
	})
}
