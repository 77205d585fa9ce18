package bind

import (
	"slices"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// A plan has TIMESTAMPs as wall-clock times, which stand for two instants when clocks are set back. Where the instant matters, the
// statement therefore reads the column a second time, in UTC: to identify a row, to store a copy, to sort, and for UNIX_TIMESTAMP
// and AT TIME ZONE. Comparisons, grouping and all other functions use the wall-clock time, as in MySQL.

// Instants maps the position of a TIMESTAMP in the output of a query to the position of the same value in UTC.
type Instants map[int]int

// AddInstants appends the UTC columns for the given positions to the output. It leaves out those that are not copies of a table's
// column.
func (b *Bound) AddInstants(positions []int) Instants {
	if !b.Context.zoneShifts() {
		return nil
	}
	instants, columns := Instants{}, utcColumns{Builder: b.Exprs, unions: true}
	for _, at := range positions {
		if b.Cols[at].Type.Tp != column.TypeTimestamp || instants[at] != 0 {
			continue
		}
		if utc := columns.expose(b.Node, b.Cols[at]); utc != nil {
			if !slices.Contains(b.Cols, utc) {
				b.Cols = append(slices.Clip(b.Cols), utc)
			}
			instants[at] = slices.Index(b.Cols, utc)
		}
	}
	return instants
}

// identifyingTimes returns the offsets of the TIMESTAMP columns that may decide the record key of a row, by its handle or its
// partition. A plan that changes or locks rows reads them in UTC, because a wall-clock time can stand for two keys.
func (ctx *Context) identifyingTimes(t *schema.Table) (offsets []int) {
	handle := t.HandleColumns() // it includes the columns of the partitioning, unless it is a hidden row ID
	for i, c := range t.Columns {
		if c.Type.Tp == column.TypeTimestamp && !c.IsVirtual() && ctx.zoneShifts() &&
			(slices.Contains(handle, i) || len(handle) == 0 && t.Partitioning != nil) {
			offsets = append(offsets, i)
		}
	}
	return offsets
}

// zoneShifts reports whether the session's time zone has ever changed its offset.
func (ctx *Context) zoneShifts() bool {
	if ctx.Expr == nil || ctx.Expr.Location == nil {
		return false
	}
	start, end := time.Unix(0, 0).In(ctx.Expr.Location).ZoneBounds()
	return !start.IsZero() || !end.IsZero()
}

// localTimestamp adds to n a column like c, which has the instants of c, a wall-clock time in zone, in the statement's zone.
// instant, if not nil, is the UTC column of c. It is NULL for an operand of a union that has none.
func (b *builder) localTimestamp(n logical.Node, c *scalar.Column, zone *time.Location, instant *scalar.Column) (
	logical.Node, *scalar.Column, error,
) {
	local := b.NewColumn(c.Type, c.Name)
	local.Instant = utcColumns{Builder: b.Builder}.utcColumn(c)
	local.Instant.InUTC = true
	utc, err := b.ConvertZone(scalar.Ref(c), zone, time.UTC, local.Instant.Type)
	if err == nil && instant != nil {
		utc, err = b.IfNull(scalar.Ref(instant), utc)
	}
	if err != nil {
		return nil, nil, err
	}
	e, err := b.ConvertZone(scalar.Ref(local.Instant), time.UTC, b.ctx.Expr.Location, c.Type)
	if err != nil {
		return nil, nil, err
	}
	return logical.WithColumn(logical.WithColumn(n, local.Instant, utc), local, e), local, nil
}

// utcColumns adds the UTC values of TIMESTAMP columns to a plan.
type utcColumns struct {
	*scalar.Builder
	// unions allows columns of UNION ALL. Their UTC value is NULL in the rows of an operand that has none.
	unions bool
	// groups allows columns that have one value in each group of an aggregation.
	groups bool
}

// expose adds the UTC value of column c to the columns of n. It returns nil, and changes nothing, if c is computed or if rows
// are merged on its way.
func (b utcColumns) expose(n logical.Node, c *scalar.Column) *scalar.Column {
	at := slices.Index(n.Columns(), c)
	if at < 0 || c.Type.Tp != column.TypeTimestamp {
		return nil
	}
	switch n := n.(type) {
	case *logical.Scan:
		if n.Table.IsGenerated() {
			return nil
		}
		for i, have := range n.Cols {
			if have.InUTC && n.Offsets[i] == n.Offsets[at] {
				return have
			}
		}
		utc := b.utcColumn(c)
		utc.InUTC, n.Cols, n.Offsets = true, append(slices.Clip(n.Cols), utc), append(slices.Clip(n.Offsets), n.Offsets[at])
		return utc
	case *logical.Project:
		utc := c.Instant // if n converts it
		if n.Exprs[at].IsCol() {
			utc = b.expose(n.Child, n.Exprs[at].Col)
		}
		if utc != nil && !slices.Contains(n.Out, utc) {
			n.Exprs, n.Out = append(slices.Clip(n.Exprs), scalar.Ref(utc)), append(slices.Clip(n.Out), utc)
		}
		return utc
	case *logical.Aggregate:
		return b.exposeGrouped(n, c)
	case *logical.Union:
		if !b.unions {
			return nil
		}
		utc := b.utcColumn(c)
		for i, child := range n.Children {
			cols, last, value := slices.Clone(child.Columns()), b.utcColumn(c), scalar.Const(datum.Datum{}, utc.Type)
			if own := b.expose(child, cols[at]); own != nil {
				value = scalar.Ref(own)
			}
			n.Children[i] = passColumns(logical.WithColumn(child, last, value), append(cols, last))
		}
		n.Out = append(slices.Clip(n.Out), utc)
		return utc
	case *logical.Select, *logical.Sort, *logical.Limit, *logical.Lock, *logical.Window, *logical.Join, *logical.Apply:
		for _, input := range n.Inputs() {
			if slices.Contains(input.Columns(), c) {
				return b.expose(input, c)
			}
		}
	}
	return nil
}

// exposeGrouped is expose for an aggregation. A key may stand for two instants, unless the other keys determine it.
func (b utcColumns) exposeGrouped(n *logical.Aggregate, c *scalar.Column) *scalar.Column {
	if !b.groups {
		return nil
	}
	var from *scalar.Expr
	if i := slices.Index(n.KeyCols, c); i >= 0 {
		var all dependencies
		all.gather(n.Child)
		if all.determine(scalar.SetOf(slices.Delete(slices.Clone(n.KeyCols), i, i+1)), c) {
			from = n.Keys[i]
		}
	} else if f := n.Aggs[slices.Index(n.Columns(), c)]; f.Tp == tipb.ExprType_First {
		from = f.Args[0]
	}
	if from == nil || !from.IsCol() {
		return nil
	}
	utc := b.expose(n.Child, from.Col)
	if utc != nil && !slices.Contains(n.Columns(), utc) {
		n.Aggs = append(n.Aggs, logical.FirstRow(utc))
	}
	return utc
}

func (b utcColumns) utcColumn(c *scalar.Column) *scalar.Column {
	stored := *c.Type
	stored.Tp, stored.Flag = column.TypeDatetime, stored.Flag&^column.FlagNotNull
	return b.NewColumn(&stored, c.Name)
}
