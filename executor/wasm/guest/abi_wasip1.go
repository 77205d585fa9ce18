package guest

import "unsafe"

// request, descriptor and response are the structures of the ABI. Addresses are offsets in the module's memory.
type (
	request struct {
		op, name, nameLength, rows uint32
		result                     Type
		columns                    uint32
	}
	descriptor struct {
		typ                           Type
		rows, validity, offsets, data uint32
	}
	response struct{ status, validity, offsets, data, dataLength uint32 }
)

// The buffers of the current call.
var (
	input   []uint64
	columns []Column
	result  Result
	reply   response
)

func addressOf[T any](s []T) uint32 { return uint32(uintptr(unsafe.Pointer(unsafe.SliceData(s)))) }

// at returns n values at an address within input.
func at[T any](address, n uint32) []T {
	if address == 0 || n == 0 {
		return nil
	}
	return unsafe.Slice((*T)(unsafe.Add(unsafe.Pointer(&input[0]), address-addressOf(input))), n)
}

//go:wasmexport scree_v1_alloc
func alloc(size uint32) uint32 {
	if words := int(size)/8 + 1; words > len(input) {
		input = make([]uint64, words+words/4)
	}
	return addressOf(input)
}

//go:wasmexport scree_v1_call
func call(address uint32) uint32 {
	r := &at[request](address, 1)[0]
	columns = columns[:0]
	for _, d := range at[descriptor](address+uint32(unsafe.Sizeof(*r)), r.columns) {
		c, size := Column{typ: d.typ, rows: int(d.rows), validity: at[byte](d.validity, (d.rows+7)/8)}, 8*d.rows
		if d.typ.hasOffsets() {
			c.offsets = at[uint32](d.offsets, d.rows+1)
			size = c.offsets[d.rows]
		}
		c.data = at[byte](d.data, size)
		columns = append(columns, c)
	}
	result.reset(r.result, int(r.rows))
	reply = response{}
	if err := dispatch(r.op, at[byte](r.name, r.nameLength), columns, &result); err != nil {
		reply.status, result.data = 1, append(result.data[:0], err.Error()...)
	}
	reply.validity, reply.offsets = addressOf(result.validity), addressOf(result.offsets)
	reply.data, reply.dataLength = addressOf(result.data), uint32(len(result.data))
	return uint32(uintptr(unsafe.Pointer(&reply)))
}
