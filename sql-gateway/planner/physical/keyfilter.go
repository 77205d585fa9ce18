package physical

import (
	"math"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// KeyFilter keeps rows away from a join that cannot find a partner there: once the smaller side is read, its keys go into a reader
// below the other side, under whatever aggregations and joins there are, so that the stores drop the rows. Few keys are an IN
// list, more a semi join.
type KeyFilter struct {
	join   *Join
	Key    *scalar.Expr   // the smaller side's key, a column
	Column *scalar.Column // of the reader's scan
}

const (
	MaxFilterKeys = 1 << 14 // values of an IN list
	MaxFilterRows = 1 << 24 // rows in which they are looked for, if memory allows
	filterScan    = 4096    // rows of a scan for which a filter is worth while
	filterShare   = 0.5     // of the values that are expected to pass, at most
	filterJoined  = 4       // times as much may pass as by a join that the reader has in any case: few rows are left after that
)

// filterKeys gives a hash join its key filters. The side whose rows are dropped must be one that only matters where it
// matches.
func (pl *Planner) filterKeys(j *Join, n *logical.Join) {
	gathered, filtered, keys, targets := j.Right, j.Left, j.RightKeys, j.LeftKeys
	small := pl.Estimate(n.Right)
	if j.BuildLeft {
		gathered, filtered, keys, targets = j.Left, j.Right, j.LeftKeys, j.RightKeys
		small = pl.Estimate(n.Left)
	}
	switch {
	case j.Lookup != nil || j.NullAware || small.Rows > MaxFilterRows || !pl.Enabled(optimization.RuntimeFilter):
		return
	case j.Kind == logical.JoinInner || j.Kind == logical.JoinSemi:
	case (j.Kind == logical.JoinLeft || j.Kind == logical.JoinAnti) && j.BuildLeft:
	default:
		return
	}
	joined := pl.joinedShare(j, n)
	for i, key := range keys {
		if !key.IsCol() || !targets[i].IsCol() || !filterable(key.Type, targets[i].Type) {
			continue
		}
		for _, at := range filterPlaces(filtered, targets[i].Col) {
			share := pl.passing(at.reader, at.column, key.Col, small)
			if pl.ValuesOf([]*scalar.Column{at.column}) > 0 {
				share = math.Min(share, joined)
			}
			if share >= filterShare || share > filterJoined*at.reader.joinedShare(j) || at.reader.Scan.Rows < pl.MinRows(filterScan) {
				continue
			}
			f := &KeyFilter{join: j, Key: key, Column: at.column}
			if j.broadcast && len(keys) == 1 && Node(at.reader) == filtered && len(at.reader.Joins()) == 0 {
				j.impliedFilter, j.impliedShare = f, share // the join itself comes next
				continue
			}
			pl.addFilter(at.reader, f)
			if at.beside == nil {
				at.beside = filtered
			}
			reduce(at.beside, at.reader.Scan, share)
			j.Filters = append(j.Filters, f)
		}
	}
	j.Gathered = gathered
}

// wholeFiltered is how many rows the inner side of an index join has at least for filters to be ready.
const wholeFiltered = 64 << 10

// wholePerOuterRow is the ratio of inner to outer rows from which a filter costs little beside the scan, even if it drops nothing.
const wholePerOuterRow = 16

// filterWhole gives an index join key filters for the case that it has too many keys to look them up, and reads all of the inner side: those that it has may
// still be few of all. Such a scan also replaces lookups that would be cheaper only if all their rows were cached.
func (pl *Planner) filterWhole(j *Join) {
	side, keys, targets := j.Lookup, j.LeftKeys, j.RightKeys
	if side.Inner == j.Left {
		keys, targets = targets, keys
	}
	limit := side.Path.Limit
	for i, key := range keys {
		if !key.IsCol() || !targets[i].IsCol() || !filterable(key.Type, targets[i].Type) {
			continue
		}
		most := math.Min(filterShare*pl.ValuesOf([]*scalar.Column{targets[i].Col}), MaxFilterRows)
		for _, at := range filterPlaces(side.Whole, targets[i].Col) {
			s, rows := at.reader.Scan, most
			if len(keys) > 1 { // many outer rows may have few values in each column
				rows = max(rows, min(s.Rows/wholePerOuterRow, MaxFilterRows))
			}
			if s.Rows < pl.MinRows(wholeFiltered) || rows <= side.Path.Limit || !pl.Enabled(optimization.RuntimeFilter) {
				continue
			}
			f := &KeyFilter{join: j, Key: key, Column: at.column}
			pl.addFilter(at.reader, f)
			side.Filters, side.FilterRows = append(side.Filters, f), max(side.FilterRows, int(rows))
			if most > side.Path.Limit && !s.Scan.Hints.Lookup && !pl.LocksRanges {
				limit = min(limit, cost.ColdLookupsMax(pl.ScanCost(s.Scan), s.Rows, side.Path.Share, len(s.Scan.Cols)))
			}
		}
	}
	side.Path.Limit = limit
}

// filterable tells keys that are equal if their words are: integers of one sign, and dates or times of one type.
func filterable(key, target *tipb.FieldType) bool {
	if scalar.EvalOf(key) == scalar.EvalTime {
		return key.Tp == target.Tp
	}
	return scalar.EvalOf(key) == scalar.EvalInt && scalar.EvalOf(target) == scalar.EvalInt && scalar.IsUnsigned(key) == scalar.IsUnsigned(target)
}

// joinedShare is the part of the filtered side's rows that the join gives, at most: rows that pass the filter of a single key find a partner.
func (pl *Planner) joinedShare(j *Join, n *logical.Join) float64 {
	filtered := n.Left
	if j.BuildLeft {
		filtered = n.Right
	}
	if j.Kind != logical.JoinInner && (j.Kind != logical.JoinSemi || j.BuildLeft) || len(j.LeftKeys) != 1 || len(j.Other) > 0 {
		return 1
	}
	return math.Min(pl.Estimate(n).Rows/math.Max(pl.Estimate(filtered).Rows, 1), 1)
}

// joinedShare is the part of the rows that one of the joins before another one leaves, the one that drops most of them.
func (p *Reader) joinedShare(before *Join) float64 {
	joins, share := p.Joins(), 1.0
	for _, j := range joins[slices.Index(joins, before)+1:] {
		share = math.Min(share, j.Rows/math.Max(j.Left.Basics().Rows, 1))
	}
	return share
}

// passing is the part of a reader's rows that a filter lets pass: as many as the small side has of the column's values.
func (pl *Planner) passing(r *Reader, col, key *scalar.Column, small *cost.Estimate) float64 {
	s := r.Scan.Scan
	keys := small.Rows
	if n := small.NdvOf(key); n > 0 {
		keys = n
	}
	if col == key { // the same table is on both sides, with the same conditions
		return keys / math.Max(pl.Estimate(s).NdvOf(col), 1)
	}
	domain := pl.ValuesOf([]*scalar.Column{col})
	if domain == 0 {
		domain = small.Ndv[key]
		for i, c := range s.Cols {
			if c == col {
				domain = math.Max(domain, pl.ColumnNDV(s.Table, s.Offsets[i]))
			}
		}
	}
	if domain == 0 { // unknown
		rows, _ := pl.TableRows(s.Table)
		domain = math.Pow(rows, 0.75)
	}
	return keys / domain
}

// reduce lowers the estimates between p and a scan below it, of whose rows a filter lets a share pass. It gives the share of p's rows that are
// left; 0 if the scan is not below p.
func reduce(p Node, scan *Scan, share float64) (left float64) {
	if p == Node(scan) {
		return share
	}
	for _, below := range p.Inputs() {
		if s := reduce(below, scan, share); s > 0 {
			left = s
		}
	}
	if left == 0 {
		return 0
	}
	b := p.Basics()
	if u, ok := p.(*Union); ok {
		rows := 0.0
		for _, part := range u.Parts {
			rows += part.Basics().Rows
		}
		left = rows / math.Max(b.Rows, 1)
	}
	b.Rows = math.Max(b.Rows*left, 1)
	return left
}

// filterPlace is a column of a reader's scan.
type filterPlace struct {
	reader *Reader
	column *scalar.Column
	// beside is the side of a join that the reader is on, if others decide how many rows the join gives; else nil.
	beside Node
}

// filterPlaces finds the readers under p that a column comes from, or that are joined with it, if dropping rows there is the same as dropping them
// from p.
func filterPlaces(p Node, c *scalar.Column) (places []filterPlace) {
	switch p := p.(type) {
	case *Reader:
		if !p.Scan.Path.Loose { // a filter would make it read all keys
			return filterInside(p, p.Child, c)
		}
	case *Select:
		return filterPlaces(p.Child, c)
	case *Project:
		for i, out := range p.Cols {
			if out == c && p.Exprs[i].IsCol() {
				return filterPlaces(p.Child, p.Exprs[i].Col)
			}
		}
	case *Aggregate:
		if k := p.keyOf(c); k != nil {
			return filterPlaces(p.Child, k)
		}
	case *Window:
		if hasColumn(p.Node.Partition, c) {
			return filterPlaces(p.Child, c)
		}
	case *Sort:
		if !p.TopN && !p.Ranked || hasColumn(OrderExprs(p.By[:p.Keys]), c) {
			return filterPlaces(p.Child, c)
		}
	case *Union:
		i := slices.Index(p.Cols, c)
		for _, part := range p.Parts {
			if cols := part.Basics().Cols; i >= 0 && i < len(cols) && filterable(c.Type, cols[i].Type) {
				places = append(places, filterPlaces(part, cols[i])...)
			}
		}
	case *Join:
		return filterSides(p, c, p.placesInSide)
	}
	return places
}

// placesInSide is filterPlaces for a side of the join. It includes the plan by which an index join reads all of its inner side.
func (p *Join) placesInSide(side Node, c *scalar.Column) []filterPlace {
	places := filterPlaces(side, c)
	if p.Lookup != nil && p.Lookup.Inner == side {
		places = append(places, filterPlaces(p.Lookup.Whole, c)...)
	}
	return places
}

func hasColumn(list []*scalar.Expr, c *scalar.Column) bool {
	return slices.ContainsFunc(list, func(e *scalar.Expr) bool { return e.IsCol() && e.Col == c })
}

// filterSides finds the places on both sides of a join: rows of its left side that are dropped need no partners on the right.
func filterSides(p *Join, c *scalar.Column, onLeft func(Node, *scalar.Column) []filterPlace) (places []filterPlace) {
	inLeft := scalar.SetOf(p.Left.Basics().Cols)[c]
	if p.Kind == logical.JoinFull || !inLeft && p.Kind != logical.JoinInner {
		return nil
	}
	own, other := p.RightKeys, p.LeftKeys
	if inLeft {
		own, other = p.LeftKeys, p.RightKeys
		places = onLeft(p.Left, c)
	} else {
		places = p.placesInSide(p.Right, c)
	}
	if p.NullAware || len(p.InEq) > 0 { // which rows there are matters also to those that do not find them
		return places
	}
	for i, key := range own {
		if !key.IsCol() || key.Col != c || !other[i].IsCol() || !filterable(key.Type, other[i].Type) {
			continue
		}
		side, more := p.Right, []filterPlace(nil)
		if inLeft {
			more = p.placesInSide(side, other[i].Col)
		} else {
			side, more = p.Left, onLeft(p.Left, other[i].Col)
		}
		for _, at := range more {
			if at.beside == nil {
				at.beside = side
			}
			places = append(places, at)
		}
	}
	return places
}

// keyOf is the input column that a grouping gives as c; nil if c is something else.
func (p *Aggregate) keyOf(c *scalar.Column) *scalar.Column {
	for i, k := range p.Keys {
		if p.Cols[len(p.Aggs)+i] == c && k.IsCol() {
			return k.Col
		}
	}
	return nil
}

// filterInside is filterPlaces within the pushed plan of r.
func filterInside(r *Reader, p Node, c *scalar.Column) []filterPlace {
	switch p := p.(type) {
	case *Scan:
		if scalar.SetOf(p.Cols)[c] {
			return []filterPlace{{reader: r, column: c}}
		}
	case *Select:
		return filterInside(r, p.Child, c)
	case *Aggregate:
		if k := p.keyOf(c); k != nil {
			return filterInside(r, p.Child, k)
		}
	case *Join:
		return filterSides(p, c, func(left Node, c *scalar.Column) []filterPlace { return filterInside(r, left, c) })
	}
	return nil
}

// addFilter puts a filter next to the conditions on a reader's scan.
func (pl *Planner) addFilter(r *Reader, f *KeyFilter) {
	optimization.RuntimeFilter.Applied()
	at := &r.Child
	for {
		switch p := (*at).(type) {
		case *Aggregate:
			at = &p.Child
			continue
		case *Join:
			at = &p.Left
			continue
		case *Select:
			if _, ok := p.Child.(*Scan); !ok {
				at = &p.Child
				continue
			}
			p.Filters = append(p.Filters, f)
			return
		}
		scan := (*at).Basics()
		*at = &Select{Base: pl.newBase("Selection", scan.Cols, scan.Rows), Child: *at, Filters: []*KeyFilter{f}}
		return
	}
}
