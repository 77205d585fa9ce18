package physical

import (
	"math"
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// Pace keeps the operators below a limit from reading ahead, because a scan with range locks locks all that it reads. It returns a
// plan with the same columns.
//
// It sets Base.Needed on the path from each limit down to the scans, as far as operators return rows before they have read all of
// their input. A join that would gather its outer side first gets that side in parts instead.
//
//	Limit(IndexJoin(a, b))  =>  Limit(BatchedJoin(a, IndexJoin(Part of a, b)))
func (pl *Planner) Pace(p Node) Node {
	if !pl.LocksRanges {
		return p
	}
	return pl.pace(p, 0)
}

// pace is Pace for a node whose consumer may stop once it has so many rows. With 0 it takes them all.
func (pl *Planner) pace(p Node, needed uint64) Node {
	if needed > 0 && !pl.readsLocked(p) {
		needed = 0
	}
	switch p := p.(type) {
	case *Limit:
		if needed = min(p.Count, math.MaxInt32) + min(p.Offset, math.MaxInt32); p.Found == logical.FoundAll {
			needed = 0
		}
		p.Child = pl.pace(p.Child, needed)
	case *Reader:
		p.Needed = needed
	case *Lookup:
		if _, limited := p.Index.Child.(*Limit); !limited && p.Limit == nil {
			p.Needed = needed
		}
		for _, r := range append([]*Reader{p.Index}, p.Merged...) {
			r.Needed = needed
		}
	case *Project:
		p.Child = pl.pace(p.Child, needed)
	case *Select:
		p.Child = pl.pace(p.Child, needed)
	case *Union:
		for i, part := range p.Parts {
			p.Parts[i] = pl.pace(part, min(needed, 1))
		}
	case *Aggregate:
		if !p.Streams {
			needed = 0
		}
		p.Child = pl.pace(p.Child, needed)
	case *Stepwise:
		p.Child = pl.pace(p.Child, min(max(needed, p.Count), 1))
	case *Lock:
		if locksAllRows(p.Node) {
			p.Needed = needed
		}
		p.Child = pl.pace(p.Child, max(p.Needed, min(p.Node.Expected, 1)))
	case *BatchedJoin:
		p.Needed = outerRowsNeeded(p.Joined, needed)
		p.Outer, p.Joined = pl.pace(p.Outer, p.Needed), pl.pace(p.Joined, min(needed, 1))
	case *Apply:
		p.Right = pl.pace(p.Right, 0)
		return pl.inParts(p, &p.Left, needed)
	case *Join:
		return pl.paceJoin(p, needed)
	default: // it takes all rows, so its inputs keep their top nodes
		for _, in := range p.Inputs() {
			pl.pace(in, 0)
		}
	}
	return p
}

func (pl *Planner) paceJoin(p *Join, needed uint64) Node {
	build, probe := &p.Right, &p.Left
	if p.BuildLeft || p.Lookup != nil && p.Lookup.Inner == p.Right {
		build, probe = probe, build
	}
	if p.Lookup == nil {
		pl.pace(*build, 0)
		if p.Gathered != nil {
			needed = 0
		}
		*probe = pl.pace(*probe, min(needed, 1))
		return p
	}
	// A semi-join that looks up its left side takes its right side at once: a row could have matches in several parts.
	looksUpMembers := p.Kind == logical.JoinSemi && p.Lookup.Inner == p.Left
	if p.Lookup.Part == nil && (looksUpMembers || p.Kind.RightColumns() && !p.Lookup.Path.IsUnique()) {
		pl.pace(*probe, min(needed, 1))
	}
	if looksUpMembers {
		needed = 0
	}
	return pl.inParts(p, build, needed)
}

// inParts returns a plan that runs the join p for one part of its outer side at a time.
func (pl *Planner) inParts(p Node, outer *Node, needed uint64) Node {
	needed = outerRowsNeeded(p, needed)
	rows := pl.pace(*outer, needed)
	if _, isPart := rows.(*Part); needed == 0 || isPart {
		*outer = rows
		return p
	}
	part := &logical.Part{Out: rows.Basics().Cols, Rows: float64(needed)}
	*outer = &Part{Base: pl.newBase("BatchScan", part.Out, part.Rows), Of: part}
	batched := &BatchedJoin{Base: pl.newBase("BatchedJoin", p.Basics().Cols, p.Basics().Rows), Outer: rows, Joined: p, Part: part}
	batched.Needed = needed
	return batched
}

// outerRowsNeeded returns the least number of outer rows from which the joins in p can make so many rows.
func outerRowsNeeded(p Node, rows uint64) uint64 {
	switch p := p.(type) {
	case *Part:
		return rows
	case *Project, *Select:
		return outerRowsNeeded(p.Inputs()[0], rows)
	case *Apply:
		if !p.Kind().RightColumns() || p.Node.Scalar {
			return outerRowsNeeded(p.Left, rows)
		}
	case *Join:
		if l := p.Lookup; l != nil && (l.Part == nil && l.Path.IsUnique() || !p.Kind.RightColumns() && l.Inner == p.Right) {
			return outerRowsNeeded(p.Outer(), rows)
		}
	case *Reader, *Lookup, *Lock:
		return rows
	}
	return min(rows, 1)
}

// readsLocked reports whether p has a scan with range locks.
func (pl *Planner) readsLocked(p Node) bool {
	if s, ok := p.(*Scan); ok {
		return pl.Locks(s.Scan)
	}
	return slices.ContainsFunc(p.Inputs(), pl.readsLocked)
}

// SeparateRows returns the number of outer rows for which small parts are worth their cost; see access.Path.Separate.
func (p *BatchedJoin) SeparateRows() float64 { return separateRows(p.Joined) }

func separateRows(p Node) float64 {
	rows := math.Inf(1)
	if j, ok := p.(*Join); ok && j.Lookup != nil && j.Lookup.Path.Separate > 0 {
		rows = j.Lookup.Path.Separate
	}
	for _, in := range p.Inputs() {
		rows = min(rows, separateRows(in))
	}
	return rows
}
