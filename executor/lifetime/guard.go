// Package lifetime enforces the lifetime rule of column.Batch while invariants are enabled.
//
// Most producers allocate, so a consumer that breaks the rule usually gets the right values, until it meets a producer that reuses
// its memory. A Guard stands in for the worst producer that the rule allows: it overwrites each array as soon as its lifetime
// ends, and returns the same array object again with the next values.
package lifetime

import (
	"bytes"
	"reflect"
	"slices"

	"github.com/apache/arrow/go/v17/arrow"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/invariants"
)

// Guard lends copies of a producer's arrays until Expire. It is not safe for concurrent use.
type Guard struct {
	memory  [][]byte      // of the copies
	lent    []arrow.Array // the plain copies
	expired []arrow.Array // objects to lend again
	// rows has a copy of each list of picked rows, so that columns that share a list still do.
	rows []pickedRows
}

type pickedRows struct {
	original []int32
	picker   *column.Picker
}

// NewGuard returns nil unless invariants are enabled.
func NewGuard() *Guard {
	if !invariants.Enabled {
		return nil
	}
	return new(Guard)
}

// Expire ends the lifetime of everything that has been lent.
func (g *Guard) Expire() {
	for _, memory := range g.memory {
		invariants.Poison(memory)
	}
	slices.Reverse(g.lent)
	g.expired = append(g.expired, g.lent...)
	g.memory, g.lent, g.rows = nil, g.lent[:0], nil
}

// LendRows returns a copy of a list of rows. It is nil if rows is.
func (g *Guard) LendRows(rows []int32) []int32 {
	rows = slices.Clone(rows)
	g.memory = append(g.memory, arrow.Int32Traits.CastToBytes(rows))
	return rows
}

// Lend returns a copy of a in the same encoding. It is nil if a is.
func (g *Guard) Lend(a arrow.Array) arrow.Array {
	switch a := a.(type) {
	case nil:
		return nil
	case *column.Picked:
		return g.lendPicked(a)
	case *column.Coded:
		return g.lendCoded(a)
	case *column.Packed:
		kind := column.Uint64
		if a.IsSigned() {
			kind = column.Int64
		}
		return column.NewPacked(kind, a.Len(), a.Base, a.Shift, a.Width, g.copyOf(a.Numbers), g.copyOf(column.NullBits(a)), a.NullN())
	}
	a = column.Compact(column.Batch{Cols: []arrow.Array{a}, Rows: a.Len()}).Cols[0]
	for _, buffer := range a.Data().Buffers() {
		if buffer != nil {
			g.memory = append(g.memory, buffer.Bytes())
		}
	}
	if last := len(g.expired) - 1; last >= 0 {
		a, g.expired = reuse(g.expired[last], a), g.expired[:last]
	}
	g.lent = append(g.lent, a)
	return a
}

// reuse gives an expired array the values of a and returns it, or returns a if their types differ.
func reuse(expired, a arrow.Array) arrow.Array {
	if reflect.TypeOf(expired) != reflect.TypeOf(a) {
		return a
	}
	reflect.ValueOf(expired).Elem().Set(reflect.ValueOf(a).Elem())
	return expired
}

// copyOf returns a copy of memory that is aligned for any integer.
func (g *Guard) copyOf(memory []byte) []byte {
	if memory == nil {
		return nil
	}
	out := arrow.Uint64Traits.CastToBytes(make([]uint64, len(memory)/8+1))[:len(memory)]
	copy(out, memory)
	g.memory = append(g.memory, out)
	return out
}

// lendPicked copies only the rows. The source column has its own producer and lifetime.
func (g *Guard) lendPicked(p *column.Picked) arrow.Array {
	_, rows := p.Source()
	at := slices.IndexFunc(g.rows, func(r pickedRows) bool { return column.SameRows(r.original, rows) })
	if at < 0 {
		all := make([]int32, len(rows))
		for i := range all {
			all[i] = int32(i)
		}
		at, g.rows = len(g.rows), append(g.rows, pickedRows{rows, &column.Picker{Rows: all}})
	}
	p = g.rows[at].picker.Pick(p)
	_, rows = p.Source()
	g.memory = append(g.memory, arrow.Int32Traits.CastToBytes(rows))
	return p
}

func (g *Guard) lendCoded(c *column.Coded) arrow.Array {
	lengths, slots, size := make([]byte, c.Entries()), make([]byte, c.Entries()*column.SlotBytes), 0
	for code := range lengths {
		lengths[code] = byte(copy(slots[code*column.SlotBytes:], c.Entry(code)))
	}
	for _, code := range c.Codes {
		size += int(lengths[code])
	}
	g.memory = append(g.memory, slots)
	return column.NewCoded(g.copyOf(c.Codes), lengths, slots, size, g.copyOf(column.NullBits(c)), c.NullN())
}

// Unchanged reports whether a plain array still has the bytes of the copy that Lend has returned for it. Encoded arrays are not
// compared.
func Unchanged(original, lent arrow.Array) bool {
	if original == nil || column.IsEncoded(original) || original.Len() == 0 {
		return true
	}
	for i, buffer := range lent.Data().Buffers() {
		if buffer != nil && !bytes.HasPrefix(original.Data().Buffers()[i].Bytes(), buffer.Bytes()) {
			return false
		}
	}
	return true
}
