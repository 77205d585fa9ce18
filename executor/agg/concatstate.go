package agg

import (
	"encoding/binary"
	"errors"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
)

// The state of a GROUP_CONCAT with ORDER BY is its rows in arrival order. Each is the length of its sort key and of its
// text, as little-endian uint32, followed by both. Only spill files hold this state: it is not part of the DAG protocol.

const concatRowHeaderBytes = 8

var errConcatState = errors.New("spilled state of GROUP_CONCAT is damaged")

// orderedConcatMerger is a concat whose Merge reads the state of a GROUP_CONCAT with ORDER BY.
type orderedConcatMerger struct{ *concat }

// NewOrderedConcatMerger returns the accumulator that merges the spilled state of f, a GROUP_CONCAT with ORDER BY. args are as for
// New.
func NewOrderedConcatMerger(f *tipb.Expr, args []*tipb.FieldType, ctx *expr.Context) (Accumulator, error) {
	c, err := newConcat(f, args, ctx)
	if err != nil {
		return nil, err
	}
	return orderedConcatMerger{c}, nil
}

func (c orderedConcatMerger) Merge(groups []uint32, state []arrow.Array) error {
	rows, ok := state[0].(*array.Binary)
	if !ok {
		return errConcatState
	}
	for i, g := range groups {
		if rows.IsNull(i) {
			continue
		}
		if err := c.appendRows(&c.groups[g], rows.Value(i)); err != nil {
			return err
		}
	}
	return nil
}

// appendRows adds the rows of a state to g.
func (c *concat) appendRows(g *concatGroup, state []byte) error {
	for len(state) > 0 {
		if len(state) < concatRowHeaderBytes {
			return errConcatState
		}
		key, text := int64(binary.LittleEndian.Uint32(state)), int64(binary.LittleEndian.Uint32(state[4:]))
		if state = state[concatRowHeaderBytes:]; key+text > int64(len(state)) {
			return errConcatState
		}
		before, from := g.bytes(), len(g.data)
		g.data, state = append(g.data, state[:key+text]...), state[key+text:]
		if err := c.endRow(g, from, from+int(key), before); err != nil {
			return err
		}
	}
	return nil
}

// orderedState returns the state of groups [from, to).
func (c *concat) orderedState(from, to int) (arrow.Array, error) {
	b := column.NewBuilder(c.out, to-from)
	var state []byte
	for _, g := range c.groups[from:to] {
		state = state[:0]
		for _, r := range g.rows {
			state = binary.LittleEndian.AppendUint32(state, r.text-r.key)
			state = binary.LittleEndian.AppendUint32(state, r.end-r.text)
			state = append(state, g.data[r.key:r.end]...)
		}
		if n := len(b.Data) + len(state); n > column.MaxData {
			return nil, c.checkLen(n)
		}
		b.AppendBytes(state)
	}
	return b.Detach(), nil
}
