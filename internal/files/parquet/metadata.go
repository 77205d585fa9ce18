package parquet

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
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
func ArrowFields(metadata string) ([]ArrowField, error) {
	message, err := base64.StdEncoding.DecodeString(metadata)
	if err != nil {
		return nil, err
	}
	const continuation, messageHeader, schemaFields = 0xffffffff, 2, 1
	b := &flatBuffer{data: message, budget: 4 * int64(len(message))}
	root := int64(4) // after the length
	if b.uint(0, 4) == continuation {
		root += 4
	}
	fields := b.fields(b.reference(b.reference(b.follow(root), messageHeader), schemaFields), 0)
	if b.invalid {
		return nil, errors.New("an offset, a length or the nesting is out of bounds")
	}
	return fields, nil
}

// flatBuffer reads FlatBuffers. The position 0 stands for an absent value. After a read out of bounds, all reads return zeros.
type flatBuffer struct {
	data []byte
	// budget is the number of bytes left to read. It bounds the work for offsets that share their targets.
	budget  int64
	invalid bool
}

func (b *flatBuffer) bytes(at, n int64) []byte {
	if b.budget -= n; b.invalid || b.budget < 0 || at < 0 || at+n > int64(len(b.data)) {
		b.invalid = true
		return nil
	}
	return b.data[at : at+n]
}

func (b *flatBuffer) uint(at, size int64) int64 {
	var room [4]byte
	copy(room[:], b.bytes(at, size))
	return int64(binary.LittleEndian.Uint32(room[:]))
}

func (b *flatBuffer) follow(at int64) int64 {
	if at == 0 {
		return 0
	}
	return at + b.uint(at, 4)
}

// slot returns the position of a table's field.
func (b *flatBuffer) slot(table, field int64) int64 {
	if table == 0 {
		return 0
	}
	vtable, entry := table-int64(int32(b.uint(table, 4))), 4+2*field
	if entry >= b.uint(vtable, 2) {
		return 0
	}
	if offset := b.uint(vtable+entry, 2); offset != 0 {
		return table + offset
	}
	return 0
}

func (b *flatBuffer) reference(table, field int64) int64 { return b.follow(b.slot(table, field)) }

func (b *flatBuffer) scalar(table, field, size, otherwise int64) int64 {
	if at := b.slot(table, field); at != 0 {
		return b.uint(at, size)
	}
	return otherwise
}

func (b *flatBuffer) text(table, field int64) string {
	if at := b.reference(table, field); at != 0 {
		return string(b.bytes(at+4, b.uint(at, 4)))
	}
	return ""
}

func (b *flatBuffer) eachTable(vector int64, fn func(table int64)) {
	if vector == 0 {
		return
	}
	for i, n := int64(0), b.uint(vector, 4); i < n && !b.invalid; i++ {
		fn(b.follow(vector + 4 + 4*i))
	}
}

// fields reads a vector of the table Field in Arrow's Schema.fbs.
func (b *flatBuffer) fields(vector int64, depth int) (fields []ArrowField) {
	const name, typeTag, typeTable, children, metadata = 0, 2, 3, 5, 6
	const integer, timestamp, duration = 2, 10, 18
	b.invalid = b.invalid || depth > depthMax
	b.eachTable(vector, func(field int64) {
		f := ArrowField{Name: b.text(field, name), Children: b.fields(b.reference(field, children), depth+1)}
		tag := b.scalar(field, typeTag, 1, 0)
		if f.Type = fmt.Sprintf("number %d", tag); tag < int64(len(arrowTypes)) {
			f.Type = arrowTypes[tag]
		}
		switch t := b.reference(field, typeTable); tag {
		case integer:
			if f.Type = fmt.Sprintf("Int%d", b.scalar(t, 0, 4, 0)); b.scalar(t, 1, 1, 0) == 0 {
				f.Type = "U" + f.Type
			}
		case timestamp:
			f.TimeZone = b.text(t, 1)
		case duration:
			f.DurationUnit = [...]string{"seconds", "milliseconds", "microseconds", "nanoseconds"}[b.scalar(t, 0, 2, 1)&3]
		}
		b.eachTable(b.reference(field, metadata), func(pair int64) {
			switch b.text(pair, 0) {
			case "ARROW:extension:name":
				f.Extension = b.text(pair, 1)
			case "ARROW:extension:metadata":
				f.Parameters = b.text(pair, 1)
			}
		})
		fields = append(fields, f)
	})
	return fields
}
