package dml

import (
	"context"
	"strconv"

	"github.com/scree-db/scree/sql-gateway/planner"
)

// numbering is how the session wants AUTO_INCREMENT values to be: offset, offset + step, offset + 2 step, ...
type numbering struct {
	step, offset uint64 // auto_increment_increment and auto_increment_offset
	// next is insert_id, the value of the statement's first row; 0: it is chosen as the others are.
	next uint64
}

func numberingOf(vars planner.Vars) *numbering {
	n := &numbering{step: 1, offset: 1}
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
	if offset := read("auto_increment_offset"); offset <= n.step { // a greater one is ignored, as in MySQL
		n.offset = max(offset, 1)
	}
	return n
}

// nextNumbers returns the first of n new values, which are step apart.
func (tg *target) nextNumbers(ctx context.Context, n uint64) (first, step uint64, err error) {
	step = tg.numbers.step
	if first, err = tg.env.IDs.NextAutoInc(ctx, tg.table, n*step); err != nil || step == 1 {
		return first, step, err
	}
	// Of step consecutive values one is offset more than a multiple of step.
	return first + (tg.numbers.offset%step+step-first%step)%step, step, nil
}
