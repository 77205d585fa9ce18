package bind

import (
	"slices"
	"time"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// A plan has TIMESTAMPs as wall-clock times, which stand for two instants when clocks are set back. A statement that stores a copy
// of such a column therefore reads it a second time, in UTC.

// Instants maps the position of a TIMESTAMP in the output of a query to the position of the same value in UTC.
type Instants map[int]int

// AddInstants appends the UTC columns for the given positions to the output. It leaves out those that are not copies of a table's
// column.
func (b *Bound) AddInstants(positions []int) Instants {
	if x := b.Context.Expr; x == nil || x.Location == nil || hasFixedOffset(x.Location) {
		return nil
	}
	instants := Instants{}
	for _, at := range positions {
		if b.Cols[at].Type.Tp != column.TypeTimestamp || instants[at] != 0 {
			continue
		}
		if utc := b.exposeUTC(b.Node, b.Cols[at]); utc != nil {
			instants[at], b.Cols = len(b.Cols), append(slices.Clip(b.Cols), utc)
		}
	}
	return instants
}

func hasFixedOffset(zone *time.Location) bool {
	start, end := time.Unix(0, 0).In(zone).ZoneBounds()
	return start.IsZero() && end.IsZero()
}

// exposeUTC adds the UTC value of column c to the columns of n. It returns nil, and changes nothing, if c is computed or if rows
// are merged on its way.
func (b *Bound) exposeUTC(n logical.Node, c *scalar.Column) *scalar.Column {
	at := slices.Index(n.Columns(), c)
	if at < 0 || c.Type.Tp != column.TypeTimestamp {
		return nil
	}
	switch n := n.(type) {
	case *logical.Scan:
		if n.Table.Virtual {
			return nil
		}
		utc := b.utcColumn(c)
		utc.InUTC, n.Cols, n.Offsets = true, append(slices.Clip(n.Cols), utc), append(slices.Clip(n.Offsets), n.Offsets[at])
		return utc
	case *logical.Project:
		if !n.Exprs[at].IsCol() {
			return nil
		}
		utc := b.exposeUTC(n.Child, n.Exprs[at].Col)
		if utc != nil {
			n.Exprs, n.Out = append(slices.Clip(n.Exprs), scalar.Ref(utc)), append(slices.Clip(n.Out), utc)
		}
		return utc
	case *logical.Union:
		utc := b.utcColumn(c)
		for i, child := range n.Children {
			cols, last, value := slices.Clone(child.Columns()), b.utcColumn(c), scalar.Const(datum.Datum{}, utc.Type)
			if own := b.exposeUTC(child, cols[at]); own != nil {
				value = scalar.Ref(own)
			}
			n.Children[i] = passColumns(logical.WithColumn(child, last, value), append(cols, last))
		}
		n.Out = append(slices.Clip(n.Out), utc)
		return utc
	case *logical.Select, *logical.Sort, *logical.Limit, *logical.Lock, *logical.Window, *logical.Join, *logical.Apply:
		for _, input := range n.Inputs() {
			if slices.Contains(input.Columns(), c) {
				return b.exposeUTC(input, c)
			}
		}
	}
	return nil
}

func (b *Bound) utcColumn(c *scalar.Column) *scalar.Column {
	stored := *c.Type
	stored.Tp, stored.Flag = column.TypeDatetime, stored.Flag&^column.FlagNotNull
	return b.Exprs.NewColumn(&stored, c.Name)
}
