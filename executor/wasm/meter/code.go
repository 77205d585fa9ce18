package meter

import "fmt"

// Opcodes that need more than copying, and the bounds of their ranges.
const (
	opUnreachable  = 0x00
	opNop          = 0x01
	opBlock        = 0x02
	opLoop         = 0x03
	opIf           = 0x04
	opElse         = 0x05
	opEnd          = 0x0b
	opBr           = 0x0c
	opBrIf         = 0x0d
	opBrTable      = 0x0e
	opReturn       = 0x0f
	opCall         = 0x10
	opCallIndirect = 0x11
	opDrop         = 0x1a
	opSelect       = 0x1b
	opTypedSelect  = 0x1c
	opLocalGet     = 0x20
	opLocalSet     = 0x21
	opLocalTee     = 0x22
	opGlobalGet    = 0x23
	opGlobalSet    = 0x24
	opTableGet     = 0x25
	opTableSet     = 0x26
	opFirstAccess  = 0x28 // i32.load
	opLastAccess   = 0x3e // i64.store32
	opMemorySize   = 0x3f
	opMemoryGrow   = 0x40
	opI32Const     = 0x41
	opI64Const     = 0x42
	opF32Const     = 0x43
	opF64Const     = 0x44
	opFirstNumeric = 0x45 // i32.eqz
	opI32LessThan  = 0x48
	opI32Sub       = 0x6b
	opI32Or        = 0x72
	opI32ShiftU    = 0x76
	opLastNumeric  = 0xc4 // i64.extend32_s
	opRefNull      = 0xd0
	opRefIsNull    = 0xd1
	opRefFunc      = 0xd2
	opBulkPrefix   = 0xfc
	opSIMDPrefix   = 0xfd

	emptyBlockType = 0x40
)

const (
	// hostCallCost is the fuel for memory.grow, which leaves the guest.
	hostCallCost = 256
	// frameBytes and localBytes estimate a stack frame. Each instruction adds a byte, for spilled values, which also bounds the
	// work that is left to do when a deep recursion returns.
	frameBytes = 64
	localBytes = 8
	// costBytes is the fixed length of a cost, which is written before it is known.
	costBytes = 5
)

// function instruments one function body.
type function struct {
	*module
	// stackLocal is an added local with the remaining stack below this frame. The input's locals come before it.
	stackLocal uint32
	// blocks has, for each open block, the region that its instructions are charged to.
	blocks       []*region
	instructions uint32
}

// region is a function or loop body without its nested loops. It is charged in full each time it begins.
type region struct {
	cost  uint32
	at    int // the offset of the cost in the output
	depth int // of the block that began it
}

func (m *module) code() {
	n := m.copyCount("functions", entriesMax)
	if int(n) != len(m.functions) {
		m.failf("%d bodies for %d functions", n, len(m.functions))
		return
	}
	for i, index := range m.functions {
		body := m.readName()
		if len(body) > bodyBytesMax {
			m.failf("function %d exceeds %d bytes", i, bodyBytesMax)
		}
		if m.err != nil {
			return
		}
		outer := m.transcoder
		m.transcoder = transcoder{in: body}
		(&function{module: m, stackLocal: m.params[index]}).instrument()
		if m.err != nil {
			outer.fail(fmt.Errorf("function %d: %w", i, m.err))
		}
		outer.writeName(m.out)
		m.transcoder = outer
	}
}

func (f *function) instrument() {
	f.copyLocals()
	// A callee does not restore the stack global, which saves rewriting its exits. Its caller does, from the local.
	f.writeOp(opGlobalGet, f.globals+globalStack)
	frameAt := f.reserveCost()
	f.write(opI32Sub)
	f.writeOp(opLocalTee, f.stackLocal)
	f.writeOp(opGlobalSet, f.globals+globalStack)
	f.beginRegion(true)
	for len(f.blocks) > 0 && f.err == nil {
		f.instructions++
		f.blocks[len(f.blocks)-1].cost++
		f.instruction(f.readByte())
	}
	if len(f.in) > 0 {
		f.failf("%d bytes after the end", len(f.in))
	}
	f.setCost(frameAt, frameBytes+localBytes*f.stackLocal+f.instructions)
}

func (f *function) copyLocals() {
	groups := f.readCount("locals", localsMax)
	f.writeU32(groups + 1)
	for range groups {
		n := min(f.readU32(), localsMax+1)
		f.writeU32(n)
		f.copyValueType()
		f.stackLocal += n
	}
	f.write(1, typeI32)
	if f.locals += f.stackLocal; f.stackLocal > localsMax || f.locals > totalLocalsMax {
		f.failf("locals exceed the limit of %d in a function or %d in all", localsMax, totalLocalsMax)
	}
}

// reserveCost writes an i32.const whose value setCost fills in.
func (f *function) reserveCost() (at int) {
	f.write(opI32Const)
	f.write(make([]byte, costBytes)...)
	return len(f.out) - costBytes
}

func (f *function) setCost(at int, cost uint32) {
	for i := range costBytes - 1 {
		f.out[at+i] = byte(cost) | 0x80
		cost >>= 7
	}
	f.out[at+costBytes-1] = byte(cost)
}

func (f *function) beginRegion(checkStack bool) {
	f.writeOp(opGlobalGet, f.globals+globalFuel)
	f.blocks = append(f.blocks, &region{at: f.reserveCost(), depth: len(f.blocks)})
	f.charge(checkStack)
}

// charge consumes the fuel and a cost from the operand stack, stores their difference, and calls Refuel if that is negative.
func (f *function) charge(checkStack bool) {
	fuel := f.globals + globalFuel
	f.write(opI32Sub)
	f.writeOp(opGlobalSet, fuel)
	f.writeOp(opGlobalGet, fuel)
	if checkStack {
		f.writeOp(opLocalGet, f.stackLocal)
		f.write(opI32Or)
	}
	f.writeConst(0)
	f.write(opI32LessThan, opIf, emptyBlockType)
	f.writeOp(opLocalGet, f.stackLocal)
	f.writeOp(opCall, f.imports)
	f.writeOp(opGlobalSet, fuel)
	f.write(opEnd)
}

func (f *function) instruction(op byte) {
	if op == opBulkPrefix {
		f.bulkInstruction()
		return
	}
	f.write(op)
	switch op {
	case opUnreachable, opNop, opElse, opReturn, opDrop, opSelect, opRefIsNull:
	case opBlock, opIf, opLoop, opEnd:
		f.structure(op)
	case opBr, opBrIf, opTableGet, opTableSet:
		f.copyU32()
	case opBrTable:
		for range f.copyCount("branch targets", entriesMax) + 1 {
			f.copyU32()
		}
	case opCall, opCallIndirect:
		f.call(op)
	case opTypedSelect:
		for range f.copyCount("results of select", 1) {
			f.copyValueType()
		}
	case opLocalGet, opLocalSet, opLocalTee:
		f.writeU32(f.readIndex("local", f.stackLocal))
	case opGlobalGet, opGlobalSet:
		f.writeU32(f.readIndex("global", f.globals))
	case opMemorySize, opMemoryGrow:
		f.writeU32(f.readIndex("memory", 1))
		if op == opMemoryGrow {
			f.blocks[len(f.blocks)-1].cost += hostCallCost
		}
	case opI32Const, opI64Const, opF32Const, opF64Const, opRefNull, opRefFunc:
		f.copyConstant(op)
	case opSIMDPrefix:
		f.fail(errSIMD)
	default:
		if opFirstAccess <= op && op <= opLastAccess {
			f.writeU32(f.readIndex("alignment", 4))
			f.copyU32()
		} else if op < opFirstNumeric || op > opLastNumeric {
			f.failf("instruction %#x is not supported", op)
		}
	}
}

func (f *function) structure(op byte) {
	current := f.blocks[len(f.blocks)-1]
	if op == opEnd {
		if f.blocks = f.blocks[:len(f.blocks)-1]; current.depth == len(f.blocks) {
			f.setCost(current.at, current.cost)
		}
		return
	}
	if len(f.in) > 0 && (f.in[0] == emptyBlockType || isValueType(f.in[0])) {
		f.write(f.readByte())
	} else {
		f.writeSigned(f.readType())
	}
	if op == opLoop {
		f.beginRegion(false)
	} else {
		f.blocks = append(f.blocks, current)
	}
}

func (f *function) call(op byte) {
	if op == opCall {
		f.copyFunction()
	} else {
		f.writeU32(f.readType())
		f.copyU32()
	}
	f.writeOp(opLocalGet, f.stackLocal)
	f.writeOp(opGlobalSet, f.globals+globalStack)
}

// bulkOps describes the instructions after opBulkPrefix. The first eight are saturating conversions.
var bulkOps = [...]struct {
	indexes int
	sized   bool // the last operand is a length
}{
	8:  {2, true},  // memory.init
	9:  {1, false}, // data.drop
	10: {2, true},  // memory.copy
	11: {1, true},  // memory.fill
	12: {2, true},  // table.init
	13: {1, false}, // elem.drop
	14: {2, true},  // table.copy
	15: {1, true},  // table.grow
	16: {1, false}, // table.size
	17: {1, true},  // table.fill
}

// bulkInstruction charges an eighth of an operation's length before it runs.
func (f *function) bulkInstruction() {
	op := f.readIndex("bulk instruction", uint32(len(bulkOps)))
	if f.err != nil {
		return
	}
	if bulkOps[op].sized {
		length := f.globals + globalScratch
		f.writeOp(opGlobalSet, length)
		f.writeOp(opGlobalGet, f.globals+globalFuel)
		f.writeOp(opGlobalGet, length)
		f.writeConst(3)
		f.write(opI32ShiftU)
		f.charge(false)
		f.writeOp(opGlobalGet, length)
	}
	f.writeOp(opBulkPrefix, op)
	for range bulkOps[op].indexes {
		f.writeU32(f.readIndex("segment or table", 2*entriesMax))
	}
}
