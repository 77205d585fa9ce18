package dml

import (
	"context"
	"slices"
	"strconv"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// reservation has the AUTO_INCREMENT values that a statement may give to rows. They have the form offset + n*step.
type reservation struct {
	step, offset uint64 // auto_increment_increment and auto_increment_offset
	insertID     uint64 // insert_id, the value for the statement's first row; 0 if that is generated like the others
	forced       uint64 // insertID until a row has it, then 0
	// unused are the reserved values that no row has, in ascending order. They follow forced.
	unused      []uint64
	room        [1]uint64
	first, last uint64 // of the values that were reserved last
	shard       uint64 // the shard bits for an AUTO_RANDOM column
	begun       bool   // a row has taken a value
}

func newReservation(vars scalar.Vars) *reservation {
	n := &reservation{step: 1, offset: 1}
	n.unused = n.room[:0]
	if vars == nil {
		return n
	}
	read := func(name string) uint64 {
		text, _ := vars.SysVar(name, false)
		v, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			return 0
		}
		return v
	}
	n.step, n.insertID = max(read("auto_increment_increment"), 1), read("insert_id")
	n.forced = n.insertID
	if offset := read("auto_increment_offset"); offset <= n.step { // a larger offset is ignored, as in MySQL
		n.offset = max(offset, 1)
	}
	return n
}

// count returns the number of values that are left.
func (n *reservation) count() int { return int(min(n.forced, 1)) + len(n.unused) }

// at returns the value that follows i others.
func (n *reservation) at(i int) uint64 {
	switch {
	case n.forced == 0:
		return n.unused[i]
	case i == 0:
		return n.forced
	}
	return n.unused[i-1]
}

// drop gives up the unused values from least through stored, a value that a row now has.
func (n *reservation) drop(least, stored uint64) {
	if stored == n.forced {
		n.forced = 0
	}
	from, _ := slices.BinarySearch(n.unused, least)
	to := from
	for to < len(n.unused) && n.unused[to] <= stored {
		to++
	}
	if from == 0 && to < len(n.unused) {
		n.unused = n.unused[to:]
	} else {
		n.unused = slices.Delete(n.unused, from, to)
	}
}

// reserve makes sure that the statement has values for a number of rows.
func (tg *target) reserve(ctx context.Context, rows int) error {
	if tg.numbers == nil {
		tg.numbers = newReservation(tg.env.Plan.Vars)
		tg.given.greatest = max(tg.given.greatest, tg.numbers.insertID)
	}
	n := tg.numbers
	for n.count() < rows {
		lack := rows - n.count()
		first, err := tg.allocAutoInc(ctx, uint64(lack))
		if err != nil {
			return err
		}
		n.first, n.last = first, first+uint64(lack-1)*n.step
		tg.given.passed = max(tg.given.passed, n.last)
		n.unused = slices.Grow(n.unused, lack)
		for i := range uint64(lack) {
			// A statement that runs again gets the values of its earlier attempt, in which other rows may have been stored.
			if v := first + i*n.step; v > tg.given.greatest {
				n.unused = append(n.unused, v)
			}
		}
		if n.shard, err = tg.shardBits(n.last); err != nil {
			return err
		}
	}
	return nil
}

// allocAutoInc allocates n AUTO_INCREMENT values that are a step apart, and returns the first.
func (tg *target) allocAutoInc(ctx context.Context, n uint64) (uint64, error) {
	if reads := tg.env.Constraints; reads != nil {
		if err := reads.LockSources(ctx, nil); err != nil {
			return 0, err
		}
	}
	if err := tg.raiseCounter(ctx); err != nil {
		return 0, err
	}
	step := tg.numbers.step
	first, err := tg.env.IDs.NextAutoInc(ctx, tg.table, n*step)
	if err != nil {
		return 0, err
	}
	// Exactly one of any step consecutive values is congruent to offset modulo step.
	return first + (tg.numbers.offset%step+step-first%step)%step, nil
}
