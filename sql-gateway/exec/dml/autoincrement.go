package dml

import (
	"context"
	"strconv"

	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// autoIncSettings holds the session variables that control AUTO_INCREMENT. Generated values have the form offset + n*step.
type autoIncSettings struct {
	step, offset uint64 // auto_increment_increment and auto_increment_offset
	// next is insert_id, the value for the statement's first row. If it is 0, that value is generated like the others.
	next uint64
	// nextUsed is set once a row has got next.
	nextUsed bool
}

func readAutoIncSettings(vars scalar.Vars) *autoIncSettings {
	n := &autoIncSettings{step: 1, offset: 1}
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
	n.step, n.next = max(read("auto_increment_increment"), 1), read("insert_id")
	if offset := read("auto_increment_offset"); offset <= n.step { // a larger offset is ignored, as in MySQL
		n.offset = max(offset, 1)
	}
	return n
}

// allocAutoInc allocates n AUTO_INCREMENT values that are step apart, and returns the first.
func (tg *target) allocAutoInc(ctx context.Context, n uint64) (first, step uint64, err error) {
	if reads := tg.env.Constraints; reads != nil {
		if err := reads.LockSources(ctx); err != nil {
			return 0, 0, err
		}
	}
	step = tg.numbers.step
	if first, err = tg.env.IDs.NextAutoInc(ctx, tg.table, n*step); err != nil || step == 1 {
		return first, step, err
	}
	// Exactly one of any step consecutive values is congruent to offset modulo step.
	return first + (tg.numbers.offset%step+step-first%step)%step, step, nil
}
