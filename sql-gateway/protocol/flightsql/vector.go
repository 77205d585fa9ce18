package flightsql

import (
	"fmt"
	"strconv"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/scree-db/scree/codec/value"
)

// floatList is an Arrow list of floats, which stands for a vector.
type floatList []float64

// floatListOf converts a list that is not NULL.
func floatListOf(a array.ListLike, row int) (any, error) {
	var element func(int) float64
	switch values := a.ListValues().(type) {
	case *array.Float16:
		element = func(i int) float64 { return float64(values.Value(i).Float32()) }
	case *array.Float32:
		element = func(i int) float64 { return float64(values.Value(i)) }
	case *array.Float64:
		element = values.Value
	default:
		return nil, status.Errorf(codes.InvalidArgument, "parameters of type %s are not supported", a.DataType())
	}
	start, end := a.ValueOffsets(row)
	if start < 0 || start > end || end > int64(a.ListValues().Len()) {
		return nil, status.Errorf(codes.InvalidArgument, "a list has offsets beyond its elements")
	}
	list := make(floatList, 0, end-start)
	for i := int(start); i < int(end); i++ {
		if a.ListValues().IsNull(i) {
			return nil, status.Errorf(codes.InvalidArgument, "a vector cannot have a NULL element")
		}
		list = append(list, element(i))
	}
	return list, nil
}

// String returns the list as a JSON array, which is also the text of a vector.
func (l floatList) String() string {
	text := []byte{'['}
	for i, x := range l {
		if i > 0 {
			text = append(text, ',')
		}
		text = strconv.AppendFloat(text, x, 'g', -1, 64)
	}
	return string(append(text, ']'))
}

// toVector accepts lists whose elements are exactly FLOATs. The server checks dimensions, text and bytes in every mode.
func (*targetColumn) toVector(v sourceValue) (any, bool) {
	list, ok := v.value.(floatList)
	if !ok {
		return v.value, true
	}
	vector := make([]byte, 0, 4*len(list))
	for _, x := range list {
		if float64(float32(x)) != x {
			return nil, false
		}
		vector = value.AppendVectorElement(vector, float32(x))
	}
	return vector, true
}

// vectorColumnType returns the column type for lists of floats of up to 32 bits, and "" for other types.
func vectorColumnType(t arrow.DataType) string {
	list, ok := t.(arrow.ListLikeType)
	if !ok || list.Elem().ID() != arrow.FLOAT32 && list.Elem().ID() != arrow.FLOAT16 {
		return ""
	}
	if fixed, ok := t.(*arrow.FixedSizeListType); ok {
		return fmt.Sprintf("VECTOR(%d)", fixed.Len())
	}
	return "VECTOR"
}
