package arrowfile

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	flatbuffers "github.com/google/flatbuffers/go"
)

// depthMax bounds the nesting of fields.
const depthMax = 200

// Field holds those properties of an Arrow field that a Parquet column lacks.
type Field struct {
	Name string
	// Type is the name of the type in Arrow's Schema.fbs. Integers have their sign and width, as in UInt128.
	Type string
	// DurationUnit is the unit of a duration, such as "seconds", and TimeZone the zone of a timestamp.
	DurationUnit, TimeZone string
	// Extension is the name of an extension type, and Parameters its serialized metadata.
	Extension, Parameters string
	Children              []Field
}

// arrowTypes has the members of the union Type in Arrow's Schema.fbs.
var arrowTypes = strings.Fields(`NONE Null Int FloatingPoint Binary Utf8 Bool Decimal Date Time Timestamp Interval List Struct Union
	FixedSizeBinary FixedSizeList Map Duration LargeBinary LargeUtf8 LargeList RunEndEncoded BinaryView Utf8View
	ListView LargeListView`)

// Fields decodes a schema message with its length prefix. Unlike the Arrow library, it accepts types that are newer than itself.
func Fields(message []byte) (fields []Field, err error) {
	const lengthSize = 4
	if message = bytes.TrimPrefix(message, []byte(StreamMagic)); len(message) < lengthSize {
		return nil, errBounds
	}
	err = decode(message[lengthSize:], func(root flatTable) { fields = root.table(messageHeader).schema() })
	return fields, err
}

var errBounds = fmt.Errorf("%w: its metadata is not valid", ErrDamaged)

// decode calls fn with the root table of a buffer. It fails if fn reads outside the buffer, or reads much more than its size.
func decode(buffer []byte, fn func(root flatTable)) (err error) {
	defer func() {
		if recover() != nil { // package flatbuffers leaves offsets to Go's bounds checks
			err = errBounds
		}
	}()
	whole := flatTable{flatbuffers.Table{Bytes: slices.Clip(buffer)}, new(4 * len(buffer))}
	if fn(whole.follow(0)); *whole.budget < 0 {
		return errBounds
	}
	return nil
}

// flatTable is a table of FlatBuffers. One at position 0 is absent, and has no fields.
type flatTable struct {
	flatbuffers.Table
	// budget is the number of bytes left to read. It bounds the work for offsets that share their targets.
	budget *int
}

// offset returns the place of a field within the table, or 0.
func (t flatTable) offset(field flatbuffers.VOffsetT) flatbuffers.UOffsetT {
	if t.Pos == 0 || *t.budget < 0 {
		return 0
	}
	return flatbuffers.UOffsetT(t.Offset(4 + 2*field))
}

// follow returns the table that the offset at a position refers to.
func (t flatTable) follow(at flatbuffers.UOffsetT) flatTable {
	*t.budget -= 16 // the offset and the least that is read of a table
	return flatTable{flatbuffers.Table{Bytes: t.Bytes, Pos: t.Indirect(at)}, t.budget}
}

func (t flatTable) table(field flatbuffers.VOffsetT) flatTable {
	if at := t.offset(field); at != 0 {
		return t.follow(t.Pos + at)
	}
	return flatTable{budget: t.budget}
}

func (t flatTable) text(field flatbuffers.VOffsetT) (text string) {
	if at := t.offset(field); at != 0 {
		text = t.String(t.Pos + at)
	}
	*t.budget -= len(text)
	return text
}

// each calls fn with the tables of a field that is a vector.
func (t flatTable) each(field flatbuffers.VOffsetT, fn func(flatTable)) {
	for i, at := 0, t.offset(field); at != 0 && i < t.VectorLen(at) && *t.budget >= 0; i++ {
		fn(t.follow(t.Vector(at) + 4*flatbuffers.UOffsetT(i)))
	}
}

// vector returns the bytes of a field that is a vector of scalars or structs of the given size.
func (t flatTable) vector(field flatbuffers.VOffsetT, size int) []byte {
	at := t.offset(field)
	if at == 0 {
		return nil
	}
	data := t.Bytes[t.Vector(at):][:size*t.VectorLen(at)]
	*t.budget -= len(data)
	return data
}

// schema reads the table Schema in Arrow's Schema.fbs. It visits all that the Arrow library allocates for.
func (t flatTable) schema() []Field {
	const fields, metadata = 1, 2
	t.each(metadata, func(pair flatTable) { _, _ = pair.text(0), pair.text(1) })
	return t.fields(fields, 0)
}

// fields reads a vector of the table Field in Arrow's Schema.fbs.
func (t flatTable) fields(vector flatbuffers.VOffsetT, depth int) (fields []Field) {
	const name, typeTag, typeTable, children, metadata = 0, 2, 3, 5, 6
	const integer, timestamp, union, duration = 2, 10, 14, 18
	if depth > depthMax {
		*t.budget = -1
	}
	t.each(vector, func(field flatTable) {
		f := Field{Name: field.text(name), Children: field.fields(children, depth+1)}
		tag := int(field.GetByteSlot(4+2*typeTag, 0))
		if f.Type = fmt.Sprintf("number %d", tag); tag < len(arrowTypes) {
			f.Type = arrowTypes[tag]
		}
		const first, second = 4, 6 // the slots of a type's fields
		switch typ := field.table(typeTable); tag {
		case integer:
			if f.Type = fmt.Sprintf("Int%d", typ.GetUint32Slot(first, 0)); !typ.GetBoolSlot(second, false) {
				f.Type = "U" + f.Type
			}
		case timestamp:
			f.TimeZone = typ.text(1)
		case union:
			typ.vector(1, 4)
		case duration:
			f.DurationUnit = [...]string{"seconds", "milliseconds", "microseconds", "nanoseconds"}[typ.GetUint16Slot(first, 1)&3]
		}
		field.each(metadata, func(pair flatTable) {
			switch key, value := pair.text(0), pair.text(1); key {
			case "ARROW:extension:name":
				f.Extension = value
			case "ARROW:extension:metadata":
				f.Parameters = value
			}
		})
		fields = append(fields, f)
	})
	return fields
}
