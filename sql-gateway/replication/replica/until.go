package replica

import (
	"cmp"
	"context"
	"errors"
	"strings"

	binlog "github.com/go-mysql-org/go-mysql/mysql"
)

// Until is where a channel stops by itself, as START REPLICA UNTIL says. One of its parts is set.
type Until struct {
	// File and Pos are a place in the source's log: the channel stops when everything before it is applied, and what goes on beyond it.
	File string `json:"file,omitempty"`
	Pos  uint32 `json:"pos,omitempty"`
	// Before are GTIDs, at the first of which the channel stops without applying it, and After those that are to be applied all.
	Before string `json:"before,omitempty"`
	After  string `json:"after,omitempty"`
}

// goal watches for the end. A nil one never comes.
type goal struct {
	*Until
	before, after binlog.GTIDSet
	applied       binlog.GTIDSet // what is, or is about to be
}

func newGoal(u *Until, at Position) (*goal, error) {
	if u == nil {
		return nil, nil
	}
	g := &goal{Until: u}
	var errs [3]error
	g.before, errs[0] = parseGTIDs(u.Before)
	g.after, errs[1] = parseGTIDs(u.After)
	g.applied, errs[2] = parseGTIDs(at.GTIDs)
	return g, errors.Join(errs[:]...)
}

// excludes reports whether the channel stops before a transaction.
func (g *goal) excludes(t *Transaction) bool {
	if g == nil || g.before == nil || t.GTID == "" {
		return false
	}
	own, err := parseGTIDs(t.GTID)
	return err == nil && g.before.Contain(own)
}

// pass notes a transaction.
func (g *goal) pass(t *Transaction) (err error) {
	switch {
	case g == nil || t.GTID == "":
		return nil
	case g.applied == nil:
		g.applied, err = parseGTIDs(t.GTID)
		return err
	}
	return g.applied.Update(t.GTID)
}

// reachedAt reports whether the channel stops at a position, with what has passed.
func (g *goal) reachedAt(at Position) bool {
	switch {
	case g == nil:
		return false
	case g.File != "":
		return cmp.Or(compareFiles(at.File, g.File), cmp.Compare(at.Pos, g.Pos)) >= 0
	}
	return g.after != nil && g.applied != nil && g.applied.Contain(g.after)
}

// compareFiles puts the files of a log in order, whose numbers get longer.
func compareFiles(a, b string) int {
	number := func(name string) string { return strings.TrimLeft(name[strings.LastIndexByte(name, '.')+1:], "0") }
	x, y := number(a), number(b)
	return cmp.Or(cmp.Compare(len(x), len(y)), cmp.Compare(x, y))
}

// arrive stops the channel when everything that it was given is applied.
func (r *run) arrive(ctx context.Context, a *applier) error {
	if err := a.drained(ctx); err != nil {
		return err
	}
	err := a.save(ctx, func(do func(*Edit) error) error {
		return r.edit(ctx)(func(e *Edit) error {
			ch, err := e.Get(r.ch.Name)
			if err != nil {
				return err
			}
			ch.Run = false
			return errors.Join(e.Put(ch), do(e))
		})
	})
	if err == nil {
		r.m.o.Logger.Info("replication has come to where it was to end", "channel", r.ch.Name)
		err = ErrTakenOver
	}
	return err
}
