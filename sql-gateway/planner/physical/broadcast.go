package physical

import (
	"strconv"
	"strings"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// BroadcastLimits bound the build sides of joins that run on the stores: what a plan expects of them, and what a run lets
// them have.
type BroadcastLimits struct {
	Rows  int // 0: no joins on the stores
	Bytes int64
}

// Variables of BroadcastLimits.
const (
	VarBroadcast      = "tidb_opt_broadcast_join"
	VarBroadcastRows  = "tidb_broadcast_join_threshold_count"
	VarBroadcastBytes = "tidb_broadcast_join_threshold_size"
)

// BroadcastLimitsOf reads the limits from a session's variables.
func BroadcastLimitsOf(vars scalar.Vars) BroadcastLimits {
	l := BroadcastLimits{sysvar.BroadcastRows, sysvar.BroadcastBytes}
	if vars == nil {
		return l
	}
	if text, ok := vars.SysVar(VarBroadcastRows, false); ok {
		if n, err := strconv.Atoi(text); err == nil {
			l.Rows = n
		}
	}
	if text, ok := vars.SysVar(VarBroadcastBytes, false); ok {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			l.Bytes = n
		}
	}
	if text, ok := vars.SysVar(VarBroadcast, false); ok && (text == "0" || strings.EqualFold(text, "OFF")) {
		l.Rows = 0
	}
	return l
}

// broadcastRows returns BroadcastLimits.Rows. It reads the variables on demand, so that only plans with joins depend on them.
func (pl *Planner) broadcastRows() float64 { return float64(BroadcastLimitsOf(pl.Ctx.Vars).Rows) }

// broadcastScan is the number of rows of a scan below which a join on the stores is not worth waiting for its build side.
const broadcastScan = 4096

// broadcast makes a hash join an operator of the reader on its probe side, if there is one: the stores join what they read
// with the rows of the build side, which are gathered first and go to all of them. What stands above the join can follow it
// to the stores. It gives nil where a build side is expected to be too large, where that would cost more (BroadcastPays), or
// where rows of the build side are put out for what they did not meet.
func (pl *Planner) broadcast(j *Join, n *logical.Join) Node {
	l, r := pl.Estimate(n.Left).Rows, pl.Estimate(n.Right).Rows
	probe, built, probeRows, build := j.Left, j.Right, l, r
	if j.BuildLeft {
		probe, built, probeRows, build = j.Right, j.Left, r, l
	}
	reader := pushTarget(probe)
	switch {
	case reader == nil || reader.Order != nil || reader.Scan.Rows < pl.MinRows(broadcastScan):
		return nil
	case len(built.Basics().Cols) == 0: // rows without columns have no wire format
		return nil
	case !cost.BroadcastPays(probeRows, build, j.Rows, pl.reduced):
		return nil
	case j.Lookup != nil || j.Kind == logical.JoinFull || j.BuildLeft && j.Kind != logical.JoinInner,
		build > pl.broadcastRows():
		return nil
	case !pl.pushable(j.LeftKeys) || !pl.pushable(j.RightKeys) || !pl.pushable(j.Other) || !pl.pushable(j.InEq):
		return nil
	case !pl.Apply(optimization.BroadcastJoin):
		return nil
	}
	j.broadcast = true
	pl.filterKeys(j, n)
	if j.BuildLeft {
		j.Left, j.Right, j.LeftKeys, j.RightKeys = j.Right, j.Left, j.RightKeys, j.LeftKeys
		j.BuildLeft = false
	}
	outputs := joinColumns(j, n.Mark)
	j.Left = reader.Child
	j.Cols = joinColumns(j, n.Mark)
	reader.Child, reader.Rows = j, j.Rows
	reader.Cols = outputs[:0]
	for _, c := range outputs {
		if n.Needed[c] {
			reader.Cols = append(reader.Cols, c)
		}
	}
	if len(reader.Cols) == 0 {
		reader.Cols = outputs[:1]
	}
	return reader
}

// Joins are the broadcast joins in a reader's pushed plan, the one above first.
func (p *Reader) Joins() []*Join { return JoinsOf(p.Child) }

// JoinsOf lists the broadcast joins of a pushed plan, the one above first.
func JoinsOf(pushed Node) (list []*Join) {
	for p := pushed; p != nil; p = firstInput(p) {
		if j, ok := p.(*Join); ok {
			if _, isShuffle := j.Right.(*Exchange); !isShuffle {
				list = append(list, j)
			}
		}
	}
	return list
}
