package parquet

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	flatbuffers "github.com/google/flatbuffers/go"
)

// Keys of the metadata in which Arrow and pandas keep what Parquet's schema cannot express.
const (
	ArrowKey  = "ARROW:schema"
	PandasKey = "pandas"
)

// RangeIndex is the index of a pandas data frame whose values are evenly spaced. Only the metadata has it.
type RangeIndex struct {
	// Name is empty if the index has none.
	Name              string
	Start, Stop, Step int64
}

// PandasRangeIndex returns the range index that the value of PandasKey describes, or nil if there is none.
func PandasRangeIndex(metadata string) (*RangeIndex, error) {
	var frame struct {
		Indexes []json.RawMessage `json:"index_columns"`
	}
	if err := json.Unmarshal([]byte(metadata), &frame); err != nil {
		return nil, err
	}
	if len(frame.Indexes) != 1 || frame.Indexes[0][0] != '{' { // a string is the name of a stored column
		return nil, nil
	}
	var index struct {
		Kind              string
		Name              any
		Start, Stop, Step int64
	}
	if err := json.Unmarshal(frame.Indexes[0], &index); err != nil {
		return nil, err
	}
	if index.Kind != "range" || index.Step == 0 {
		return nil, errors.New("the index is not a valid range")
	}
	r := &RangeIndex{Start: index.Start, Stop: index.Stop, Step: index.Step}
	if index.Name != nil {
		r.Name = fmt.Sprint(index.Name)
	}
	return r, nil
}

// Len returns the number of values.
func (r *RangeIndex) Len() uint64 {
	switch {
	case r.Step > 0 && r.Start < r.Stop:
		return (uint64(r.Stop-r.Start)-1)/uint64(r.Step) + 1
	case r.Step < 0 && r.Start > r.Stop:
		return (uint64(r.Start-r.Stop)-1)/uint64(-r.Step) + 1
	}
	return 0
}

// ArrowField holds those properties of an Arrow field that its Parquet column lacks.
type ArrowField struct {
	Name string
	// Type is the name of the type in Arrow's Schema.fbs. Integers have their sign and width, as in UInt128.
	Type string
	// DurationUnit is the unit of a duration, such as "seconds", and TimeZone the zone of a timestamp.
	DurationUnit, TimeZone string
	// Extension is the name of an extension type, and Parameters its serialized metadata.
	Extension, Parameters string
	Children              []ArrowField
}

// arrowTypes has the members of the union Type in Arrow's Schema.fbs.
var arrowTypes = strings.Fields(`NONE Null Int FloatingPoint Binary Utf8 Bool Decimal Date Time Timestamp Interval List Struct Union
	FixedSizeBinary FixedSizeList Map Duration LargeBinary LargeUtf8 LargeList RunEndEncoded BinaryView Utf8View
	ListView LargeListView`)

// ArrowFields decodes the value of ArrowKey, a schema message of Arrow's IPC format. The Arrow library is not used, because it
// allocates and recurses by the lengths in the message, and rejects types that are newer than itself.
func ArrowFields(metadata string) (fields []ArrowField, err error) {
	message, err := base64.StdEncoding.DecodeString(metadata)
	if err != nil {
		return nil, err
	}
	defer func() {
		if recover() != nil { // package flatbuffers leaves offsets to Go's bounds checks
			fields, err = nil, errBounds
		}
	}()
	const continuation, lengthSize, messageHeader, schemaFields = "\xff\xff\xff\xff", 4, 2, 1
	message = slices.Clip(bytes.TrimPrefix(message, []byte(continuation)))[lengthSize:]
	whole := flatTable{flatbuffers.Table{Bytes: message}, new(4 * len(message))}
	if fields = whole.follow(0).table(messageHeader).fields(schemaFields, 0); *whole.budget < 0 {
		return nil, errBounds
	}
	return fields, nil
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

// fields reads a vector of the table Field in Arrow's Schema.fbs.
func (t flatTable) fields(vector flatbuffers.VOffsetT, depth int) (fields []ArrowField) {
	const name, typeTag, typeTable, children, metadata = 0, 2, 3, 5, 6
	const integer, timestamp, duration = 2, 10, 18
	if depth > depthMax {
		*t.budget = -1
	}
	t.each(vector, func(field flatTable) {
		f := ArrowField{Name: field.text(name), Children: field.fields(children, depth+1)}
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
		case duration:
			f.DurationUnit = [...]string{"seconds", "milliseconds", "microseconds", "nanoseconds"}[typ.GetUint16Slot(first, 1)&3]
		}
		field.each(metadata, func(pair flatTable) {
			switch pair.text(0) {
			case "ARROW:extension:name":
				f.Extension = pair.text(1)
			case "ARROW:extension:metadata":
				f.Parameters = pair.text(1)
			}
		})
		fields = append(fields, f)
	})
	return fields
}
