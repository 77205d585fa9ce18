// Package meter instruments WebAssembly modules with fuel counters, so that the host can interrupt them and bound their stack.
//
// Compiled guest code cannot be preempted: a loop in it would block Go's garbage collector, and with it the process. The
// instrumented module counts down fuel at each function entry, loop iteration and bulk operation, and calls the host when it runs
// out. It also counts an estimate of its stack.
//
// Instrument decodes every section and encodes it again. The compiler therefore sees exactly the instructions that were
// metered, and no length that exceeds the input. Types are left for the compiler to validate.
package meter

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
)

const (
	// HostModule and Refuel name the function that an instrumented module imports. It takes the remaining stack in bytes, which
	// is negative after an overflow, and returns new fuel, roughly in instructions. Both are i32.
	HostModule = "scree"
	Refuel     = "refuel"
	// StackGlobal names the exported global with the remaining stack. The host sets it before each call.
	StackGlobal = "scree.stack"
	// StackBytes is the initial value of StackGlobal.
	StackBytes = 8 << 20
	// WASIModule is the only module that the input may import from.
	WASIModule = "wasi_snapshot_preview1"
)

// Limits of a module.
const (
	entriesMax      = 100_000 // of a section
	importsMax      = 100
	valuesMax       = 100 // parameters or results of a function
	localsMax       = 10_000
	totalLocalsMax  = 2_000_000
	tablesMax       = 4
	tableEntriesMax = 1 << 17
	bodyBytesMax    = 1 << 20
)

// Section IDs.
const (
	sectionCustom = iota
	sectionType
	sectionImport
	sectionFunction
	sectionTable
	sectionMemory
	sectionGlobal
	sectionExport
	sectionStart
	sectionElement
	sectionCode
	sectionData
	sectionDataCount
)

// Kinds of imports and exports.
const (
	kindFunction = 0
	kindGlobal   = 3
)

var preamble = []byte("\x00asm\x01\x00\x00\x00")

// module is the state of Instrument. The counts are those of the input. The additions come after them, so only the indexes of
// defined functions change.
type module struct {
	transcoder
	params    []uint32 // the number of parameters of each type
	imports   uint32
	functions []uint32 // the type of each defined function
	globals   uint32
	locals    uint32 // of all functions so far
}

// The globals that are added, as offsets from module.globals.
const (
	globalFuel = iota
	globalStack
	globalScratch
	addedGlobals
)

type section struct {
	id        byte
	name      string
	transcode func(*module)
	// extended sections get new entries, and are created if the input lacks them.
	extended bool
}

// sections is in the order that the binary format prescribes.
var sections = []section{
	{sectionType, "type", (*module).types, true},
	{sectionImport, "import", (*module).importedFunctions, true},
	{sectionFunction, "function", (*module).functionTypes, false},
	{sectionTable, "table", (*module).tables, false},
	{sectionMemory, "memory", (*module).memories, false},
	{sectionGlobal, "global", (*module).globalDefinitions, true},
	{sectionExport, "export", (*module).exports, true},
	{sectionStart, "start", (*module).copyFunction, false},
	{sectionElement, "element", (*module).elements, false},
	{sectionDataCount, "data count", (*module).copyU32, false},
	{sectionCode, "code", (*module).code, false},
	{sectionData, "data", (*module).data, false},
}

// Instrument returns a module in the binary format with metering added and custom sections removed. It supports WebAssembly 2.0
// without SIMD.
func Instrument(binary []byte) ([]byte, error) {
	contents, err := split(binary)
	if err != nil {
		return nil, err
	}
	m, result := new(module), transcoder{out: slices.Clone(preamble)}
	for _, s := range sections {
		content, present := contents[s.id]
		if !present && !s.extended {
			continue
		}
		if !present {
			content = []byte{0}
		}
		m.transcoder = transcoder{in: content}
		if s.transcode(m); len(m.in) > 0 {
			m.failf("%d bytes after the last entry", len(m.in))
		}
		if m.err != nil {
			return nil, fmt.Errorf("%s section: %w", s.name, m.err)
		}
		result.write(s.id)
		result.writeName(m.out)
	}
	return result.out, nil
}

// split returns the contents of the sections by ID.
func split(binary []byte) (map[byte][]byte, error) {
	rest, ok := bytes.CutPrefix(binary, preamble)
	if !ok {
		return nil, errors.New("not in the WebAssembly binary format, version 1")
	}
	contents, t, allowed := map[byte][]byte{}, transcoder{in: rest}, sections
	for len(t.in) > 0 {
		id, content := t.readByte(), t.readName()
		if id == sectionCustom {
			continue
		}
		at := slices.IndexFunc(allowed, func(s section) bool { return s.id == id })
		if at < 0 {
			t.failf("section %d is unknown or out of order", id)
		}
		contents[id], allowed = content, allowed[at+1:]
	}
	return contents, t.err
}

func (m *module) types() {
	const functionType = 0x60
	n := m.readCount("types", entriesMax)
	m.writeU32(n + 1)
	values := func() uint32 {
		n := m.copyCount("parameters or results", valuesMax)
		for range n {
			m.copyValueType()
		}
		return n
	}
	for range n {
		if m.readByte() != functionType {
			m.failf("only function types are supported")
		}
		m.write(functionType)
		m.params = append(m.params, values())
		values()
	}
	m.write(functionType, 1, typeI32, 1, typeI32) // of Refuel
}

func (m *module) readType() uint32 { return m.readIndex("type", uint32(len(m.params))) }

func (m *module) importedFunctions() {
	m.imports = m.readCount("imports", importsMax)
	m.writeU32(m.imports + 1)
	for range m.imports {
		from, name := m.readName(), m.readName()
		if m.readByte() != kindFunction || string(from) != WASIModule {
			m.failf("%.64q of %.64q is not available: only functions of %s are", name, from, WASIModule)
		}
		m.writeName(from)
		m.writeName(name)
		m.writeOp(kindFunction, m.readType())
	}
	m.writeName([]byte(HostModule))
	m.writeName([]byte(Refuel))
	m.writeOp(kindFunction, uint32(len(m.params)))
}

func (m *module) functionTypes() {
	for range m.copyCount("functions", entriesMax) {
		index := m.readType()
		m.writeU32(index)
		m.functions = append(m.functions, index)
	}
}

// copyFunction copies a function index. The import of Refuel moves all defined functions up by one.
func (m *module) copyFunction() {
	index := m.readIndex("function", m.imports+uint32(len(m.functions)))
	if index >= m.imports {
		index++
	}
	m.writeU32(index)
}

// copyLimits copies the size range of a table or memory. Without a maximum, that is limit.
func (m *module) copyLimits(what string, limit uint32) {
	flags := m.readByte()
	if flags > 1 {
		m.failf("shared and 64-bit memories and tables are not supported")
	}
	least, most := m.readU32(), limit
	if flags == 1 {
		most = min(m.readU32(), limit)
	}
	if least > limit {
		m.failf("%d %s exceed the limit of %d", least, what, limit)
	}
	m.write(1)
	m.writeU32(least)
	m.writeU32(most)
}

func (m *module) tables() {
	for range m.copyCount("tables", tablesMax) {
		m.copyValueType()
		m.copyLimits("table entries", tableEntriesMax)
	}
}

// PageBytes is the unit of a module's memory, and MemoryPagesMax the size beyond which memory.grow fails.
const (
	PageBytes      = 64 << 10
	MemoryPagesMax = 4096
)

func (m *module) memories() {
	for range m.copyCount("memories", 1) {
		m.copyLimits("memory pages", MemoryPagesMax)
	}
}

func (m *module) globalDefinitions() {
	m.globals = m.readCount("globals", entriesMax)
	m.writeU32(m.globals + addedGlobals)
	for range m.globals {
		m.copyValueType()
		m.write(m.readByte()) // mutability
		m.constantExpression()
	}
	for _, initial := range [addedGlobals]uint32{globalStack: StackBytes} {
		m.write(typeI32, 1)
		m.writeConst(initial)
		m.write(opEnd)
	}
}

func (m *module) constantExpression() {
	switch op := m.readByte(); op {
	case opI32Const, opI64Const, opF32Const, opF64Const, opRefNull, opRefFunc:
		m.write(op)
		m.copyConstant(op)
	default:
		m.failf("instruction %#x is not supported in a constant expression", op)
	}
	if m.readByte() != opEnd {
		m.failf("a constant expression must have one instruction")
	}
	m.write(opEnd)
}

// copyConstant copies the immediate of an instruction that yields a constant.
func (m *module) copyConstant(op byte) {
	switch op {
	case opI32Const:
		m.write(m.readLEB(5)...)
	case opI64Const:
		m.write(m.readLEB(10)...)
	case opF32Const:
		m.write(m.readBytes(4)...)
	case opF64Const:
		m.write(m.readBytes(8)...)
	case opRefNull:
		m.copyValueType()
	case opRefFunc:
		m.copyFunction()
	}
}

func (m *module) exports() {
	n := m.readCount("exports", entriesMax)
	m.writeU32(n + 1)
	for range n {
		m.writeName(m.readName())
		kind := m.readByte()
		switch m.write(kind); kind {
		case kindFunction:
			m.copyFunction()
		case kindGlobal:
			m.writeU32(m.readIndex("global", m.globals))
		default:
			m.copyU32()
		}
	}
	m.writeName([]byte(StackGlobal))
	m.writeOp(kindGlobal, m.globals+globalStack)
}

func (m *module) elements() {
	const inactive, explicitTable, expressions = 1, 2, 4
	for range m.copyCount("element segments", entriesMax) {
		flags := m.readIndex("kind of element segment", 8)
		m.writeU32(flags)
		if flags&(inactive|explicitTable) == explicitTable {
			m.copyU32()
		}
		if flags&inactive == 0 {
			m.constantExpression()
		}
		switch {
		case flags&(inactive|explicitTable) == 0:
		case flags&expressions != 0:
			m.copyValueType()
		default:
			m.writeU32(m.readIndex("element kind", 1))
		}
		for range m.copyCount("elements", tableEntriesMax) {
			if flags&expressions != 0 {
				m.constantExpression()
			} else {
				m.copyFunction()
			}
		}
	}
}

func (m *module) data() {
	const passive, explicitMemory = 1, 2
	for range m.copyCount("data segments", 2*entriesMax) {
		flags := m.readIndex("kind of data segment", 3)
		if m.writeU32(flags); flags == explicitMemory {
			m.writeU32(m.readIndex("memory", 1))
		}
		if flags != passive {
			m.constantExpression()
		}
		m.writeName(m.readName())
	}
}
