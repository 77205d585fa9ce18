package wasm

import (
	"encoding/binary"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/bitutil"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// stateBytesMax is the size limit of one group's state.
const stateBytesMax = 16 << 20

// StateType returns the type of an aggregate's partial results.
func StateType() *tipb.FieldType {
	return &tipb.FieldType{Tp: column.TypeLongBlob, Flen: stateBytesMax, Flag: column.FlagBinary, Charset: "binary", Collate: -63}
}

var stateType = []sqlType{newSQLType(StateType())}

// Aggregate holds the states of an aggregate function for all groups. It implements agg.Accumulator. A group without a state has
// the result NULL.
type Aggregate struct {
	*caller
	states [][]byte
	bytes  int64

	// slots has for each group 1 + its position in touched, or 0. touched lists the groups of the current call.
	slots, touched   []uint32
	packed, rowSlots vector
}

// NewAggregate binds f to arguments of the given types, which are one column of states if merges is set. With a nil env, calls
// fail.
func NewAggregate(f *Function, args []*tipb.FieldType, merges bool, env *Env) (*Aggregate, error) {
	a := &Aggregate{caller: newCaller(f, env)}
	switch {
	case !f.Aggregate || len(f.Params) == 0:
		return nil, fmt.Errorf("WebAssembly function %s is not an aggregate with parameters", f.Name)
	case !merges:
		return a, a.checkArguments(args)
	case len(args) != 1 || column.KindOf(args[0]) != column.Bytes:
		return nil, fmt.Errorf("WebAssembly function %s merges one column of binary strings", f.Name)
	}
	return a, nil
}

// Resize makes room for a number of groups.
func (a *Aggregate) Resize(groups int) {
	if n := groups - len(a.states); n > 0 {
		a.states, a.slots = append(a.states, make([][]byte, n)...), append(a.slots, make([]uint32, n)...)
	}
}

// Bytes returns the memory that the states take.
func (a *Aggregate) Bytes() int64 { return a.bytes + int64(24*cap(a.states)+4*cap(a.slots)) }

// Update adds rows to their groups.
func (a *Aggregate) Update(groups []uint32, args []arrow.Array) error {
	return a.add(opUpdate, a.params, groups, args)
}

// Merge adds partial states to their groups.
func (a *Aggregate) Merge(groups []uint32, state []arrow.Array) error {
	return a.add(opMerge, stateType, groups, state)
}

func (a *Aggregate) add(op operation, types []sqlType, groups []uint32, args []arrow.Array) error {
	for from := 0; from < len(groups); {
		to := from + a.assignSlots(groups[from:callEnd(args, from, len(groups))])
		if err := a.step(op, types, args, from, to); err != nil {
			return err
		}
		from = to
	}
	return nil
}

// assignSlots numbers the distinct groups of the first rows, until their states fill a call. It returns the number of those rows.
func (a *Aggregate) assignSlots(groups []uint32) (rows int) {
	for _, g := range a.touched {
		a.slots[g] = 0
	}
	a.touched, a.rowSlots.data = a.touched[:0], a.rowSlots.data[:0]
	size := 0
	for i, g := range groups {
		if a.slots[g] == 0 {
			if size += len(a.states[g]); size > callBytes && i > 0 {
				return i
			}
			a.touched = append(a.touched, g)
			a.slots[g] = uint32(len(a.touched))
		}
		a.rowSlots.data = binary.LittleEndian.AppendUint64(a.rowSlots.data, uint64(a.slots[g]-1))
	}
	return len(groups)
}

// step applies the rows [from, to) to the states of the touched groups.
func (a *Aggregate) step(op operation, types []sqlType, args []arrow.Array, from, to int) error {
	a.rowSlots.typ, a.rowSlots.rows = typeInt64, to-from
	states := a.pack(len(a.touched), func(i int) []byte { return a.states[a.touched[i]] })
	a.request.columns = append(a.request.columns[:0], states, a.rowSlots)
	if err := a.addArguments(types, args, from, to); err != nil {
		return err
	}
	return a.send(op, len(a.touched), &stateType[0], func(v *vector) error {
		for i, g := range a.touched {
			a.bytes -= int64(cap(a.states[g]))
			switch state := v.bytes(i); {
			case v.isNull(i):
				a.states[g] = nil
			case len(state) > stateBytesMax:
				return fmt.Errorf("a state of %d bytes exceeds the limit of %d", len(state), stateBytesMax)
			case a.states[g] == nil:
				a.states[g] = append([]byte{}, state...)
			default:
				a.states[g] = append(a.states[g][:0], state...)
			}
			a.bytes += int64(cap(a.states[g]))
		}
		return nil
	})
}

// pack returns n states as a column.
func (a *Aggregate) pack(n int, state func(i int) []byte) vector {
	v := &a.packed
	v.typ, v.rows, v.data = typeBinary, n, v.data[:0]
	v.validity = append(v.validity[:0], make([]byte, (n+7)/8)...)
	v.offsets = binary.LittleEndian.AppendUint32(v.offsets[:0], 0)
	for i := range n {
		bitutil.SetBitTo(v.validity, i, state(i) != nil)
		v.data = append(v.data, state(i)...)
		v.offsets = binary.LittleEndian.AppendUint32(v.offsets, uint32(len(v.data)))
	}
	return *v
}

// Partial returns the states of the groups [from, to).
func (a *Aggregate) Partial(from, to int) ([]arrow.Array, error) {
	b := column.NewBuilder(StateType(), to-from)
	for _, state := range a.states[from:to] {
		switch {
		case state == nil:
			b.AppendNull()
		case len(b.Data)+len(state) > column.MaxData:
			return nil, value.Errorf(value.CodeMemoryQuota, "the states of function %s exceed %d bytes", a.Name, column.MaxData)
		default:
			b.AppendBytes(state)
		}
	}
	return []arrow.Array{b.Detach()}, nil
}

// Final returns the results of the groups [from, to).
func (a *Aggregate) Final(from, to int) (arrow.Array, error) {
	b := column.NewBuilder(a.Returns, to-from)
	for states := a.states[from:to]; len(states) > 0; {
		n, size := 0, 0
		for ; n < min(len(states), column.BatchSize) && states[n] != nil && size < callBytes; n++ {
			size += len(states[n])
		}
		if n == 0 {
			b.AppendNull()
			n++
		} else if err := a.finish(states[:n], b); err != nil {
			return nil, err
		}
		states = states[n:]
	}
	return b.Detach(), nil
}

func (a *Aggregate) finish(states [][]byte, out *column.Builder) error {
	a.request.columns = append(a.request.columns[:0], a.pack(len(states), func(i int) []byte { return states[i] }))
	return a.send(opFinal, len(states), &a.result, func(v *vector) error { return a.appendResult(v, out) })
}
