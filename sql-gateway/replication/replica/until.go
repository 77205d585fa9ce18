package replica

import (
	"context"
	"errors"

	binlog "github.com/go-mysql-org/go-mysql/mysql"
)

// Until is the stop condition of START REPLICA UNTIL. Only one of the position, Before and After is set.
type Until struct {
	// File and Pos are a position in the source's log. The channel stops when everything before it is applied, including a
	// transaction that spans it.
	File string `json:"file,omitempty"`
	Pos  uint32 `json:"pos,omitempty"`
	// Before and After are GTID sets. The channel stops before the first transaction in Before, or when all transactions in After
	// are applied.
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

// stopCondition evaluates an Until. A nil stopCondition is never met.
type stopCondition struct {
	*Until
	before, after binlog.GTIDSet
	applied       binlog.GTIDSet // applied or submitted to the applier
}

func newStopCondition(u *Until, at Position) (*stopCondition, error) {
	if u == nil {
		return nil, nil
	}
	g := &stopCondition{Until: u}
	var errs [3]error
	g.before, errs[0] = parseGTIDs(u.Before)
	g.after, errs[1] = parseGTIDs(u.After)
	g.applied, errs[2] = parseGTIDs(at.GTIDs)
	return g, errors.Join(errs[:]...)
}

// stopsBefore reports whether the channel must stop without applying t.
func (g *stopCondition) stopsBefore(t *Transaction) bool {
	if g == nil || g.before == nil || t.GTID == "" {
		return false
	}
	own, err := parseGTIDs(t.GTID)
	return err == nil && g.before.Contain(own)
}

// observe records that t was submitted.
func (g *stopCondition) observe(t *Transaction) (err error) {
	switch {
	case g == nil || t.GTID == "":
		return nil
	case g.applied == nil:
		g.applied, err = parseGTIDs(t.GTID)
		return err
	}
	return g.applied.Update(t.GTID)
}

// reachedAt reports whether the channel must stop at a position, given the transactions observed so far.
func (g *stopCondition) reachedAt(at Position) bool {
	switch {
	case g == nil:
		return false
	case g.File != "":
		return at.compare(Position{File: g.File, Pos: g.Pos}) >= 0
	}
	return g.after != nil && g.applied != nil && g.applied.Contain(g.after)
}

// stopAtUntil waits until all submitted transactions are applied and then stops the channel. On success it returns ErrTakenOver,
// which ends the runner.
func (r *runner) stopAtUntil(ctx context.Context, a *applier) error {
	err := r.saveWith(ctx, a, func(_ *Edit, ch *Channel) error {
		ch.Run = false
		return nil
	})
	if err == nil {
		r.m.o.Logger.Info("replication reached its UNTIL condition", "channel", r.ch.Name)
		err = ErrTakenOver
	}
	return err
}
