package agg

import (
	"bytes"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// bitwiseBytes implements BIT_AND, BIT_OR and BIT_XOR over binary strings of equal length. The result for a group without values
// has the length of the type, with all bits set for BIT_AND and none otherwise. Its partial state is NULL.
type bitwiseBytes struct {
	op    tipb.ExprType
	out   *tipb.FieldType
	state [][]byte // by group; nil if the group has no value yet
	size  int64
}

func (b *bitwiseBytes) Bytes() int64      { return b.size + int64(24*cap(b.state)) }
func (b *bitwiseBytes) Resize(groups int) { b.state = grow(b.state, groups) }

func (b *bitwiseBytes) Update(groups []uint32, args []arrow.Array) error {
	a := args[0].(*array.Binary)
	valid := column.NullBits(a)
	for i, g := range groups {
		if !column.IsValid(valid, i) {
			continue
		}
		v, state := a.Value(i), b.state[g]
		switch {
		case state == nil:
			b.state[g] = append(make([]byte, 0, len(v)), v...)
			b.size += int64(len(v))
			continue
		case len(v) != len(state):
			return value.Errorf(value.CodeBitwiseSize, "Binary operands of bitwise operators must be of equal length")
		}
		for k, c := range v {
			switch b.op {
			case tipb.ExprType_Agg_BitAnd:
				state[k] &= c
			case tipb.ExprType_Agg_BitOr:
				state[k] |= c
			default:
				state[k] ^= c
			}
		}
	}
	return nil
}

func (b *bitwiseBytes) Merge(groups []uint32, state []arrow.Array) error {
	return b.Update(groups, state)
}

func (b *bitwiseBytes) Partial(from, to int) ([]arrow.Array, error) {
	return []arrow.Array{stringColumn(b.out, b.state[from:to])}, nil
}

func (b *bitwiseBytes) Final(from, to int) (arrow.Array, error) {
	vals := append([][]byte(nil), b.state[from:to]...)
	for i, v := range vals {
		if v == nil {
			fill := byte(0)
			if b.op == tipb.ExprType_Agg_BitAnd {
				fill = 0xff
			}
			vals[i] = bytes.Repeat([]byte{fill}, int(min(max(b.out.Flen, 0), maxBitwiseBytes)))
		}
	}
	return stringColumn(b.out, vals), nil
}

// maxBitwiseBytes is the length of the longest binary string that MySQL's bitwise aggregates accept.
const maxBitwiseBytes = 511
