package agg

import (
	"encoding/binary"
	"errors"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
)

// The state of a GROUP_CONCAT with ORDER BY is its rows in arrival order. Each is the lengths of its identity (empty
// without DISTINCT), its sort key and its text, as little-endian uint32, followed by the three. Only spill files hold this
// state: it is not part of the DAG protocol.

const concatRowHeaderBytes = 12

var errConcatState = errors.New("spilled state of GROUP_CONCAT is damaged")

// IsOrderedConcat reports whether f is a GROUP_CONCAT with ORDER BY whose state can be spilled. args are as for New. JSON values
// have no keys, so DISTINCT cannot compare them in that state.
func IsOrderedConcat(f *tipb.Expr, args []*tipb.FieldType) bool {
	isJSON := func(ft *tipb.FieldType) bool { return ft.GetTp() == column.TypeJSON }
	return f.Tp == tipb.ExprType_GroupConcat && len(f.OrderBy) > 0 && (!f.HasDistinct || !slices.ContainsFunc(args, isJSON))
}

// orderedConcatMerger is a concat whose Merge reads the state of a GROUP_CONCAT with ORDER BY.
type orderedConcatMerger struct {
	*concat
	seen map[string]struct{} // with DISTINCT: the group number and the identity of each row
	key  []byte              // reusable buffer
}

// seenEntryBytes is the memory of an entry of orderedConcatMerger.seen, without the bytes of its string.
const seenEntryBytes = 40

// NewOrderedConcatMerger returns the accumulator that merges the spilled state of f, a GROUP_CONCAT with ORDER BY. args are as for
// New.
func NewOrderedConcatMerger(f *tipb.Expr, args []*tipb.FieldType, ctx *expr.Context) (Accumulator, error) {
	c, err := newConcat(f, args, ctx)
	if err != nil {
		return nil, err
	}
	return &orderedConcatMerger{concat: c, seen: map[string]struct{}{}}, nil
}

func (c *orderedConcatMerger) Merge(groups []uint32, state []arrow.Array) error {
	if _, ok := state[0].(*array.Binary); !ok {
		return errConcatState
	}
	return eachState(groups, state[0], "rows", c.appendRows)
}

// appendRows adds the rows of a state to a group.
func (c *orderedConcatMerger) appendRows(group uint32, state []byte) error {
	g := &c.groups[group]
	for len(state) > 0 {
		if len(state) < concatRowHeaderBytes {
			return errConcatState
		}
		key := int64(binary.LittleEndian.Uint32(state))
		text := key + int64(binary.LittleEndian.Uint32(state[4:]))
		end := text + int64(binary.LittleEndian.Uint32(state[8:]))
		if state = state[concatRowHeaderBytes:]; end > int64(len(state)) {
			return errConcatState
		}
		row := state[:end]
		if state = state[end:]; c.identifies && !c.isFirst(group, row[:key]) {
			continue
		}
		before, from := g.bytes(), len(g.data)
		g.data = append(g.data, row...)
		if err := c.endRow(g, from+int(key), from+int(text), before); err != nil {
			return err
		}
	}
	return nil
}

// isFirst records an identity, and reports whether it is new to the group.
func (c *orderedConcatMerger) isFirst(group uint32, identity []byte) bool {
	c.key = append(binary.LittleEndian.AppendUint32(c.key[:0], group), identity...)
	if _, ok := c.seen[string(c.key)]; ok {
		return false
	}
	c.seen[string(c.key)] = struct{}{}
	c.size += int64(len(c.key) + seenEntryBytes)
	return true
}

// orderedState returns the state of groups [from, to).
func (c *concat) orderedState(from, to int) (arrow.Array, error) {
	b := column.NewBuilder(c.out, to-from)
	var state []byte
	for _, g := range c.groups[from:to] {
		state = state[:0]
		for _, r := range g.rows {
			state = binary.LittleEndian.AppendUint32(state, r.key-r.identity)
			state = binary.LittleEndian.AppendUint32(state, r.text-r.key)
			state = binary.LittleEndian.AppendUint32(state, r.end-r.text)
			state = append(state, g.data[r.identity:r.end]...)
		}
		if n := len(b.Data) + len(state); n > column.MaxData {
			return nil, c.checkLen(n)
		}
		b.AppendBytes(state)
	}
	return b.Detach(), nil
}
