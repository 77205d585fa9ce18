package expr

import (
	"bytes"
	"encoding/binary"
	"math"
	"strconv"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/simd"
)

func vectorFunctions() functions {
	copyRow := function{spec: "v:v", row: copyString}
	text := function{spec: "v:s", row: vectorTextRow}
	parse := function{spec: "s:v", row: parseVectorRow}
	return functions{
		tipb.ScalarFuncSig_VecAsTextSig:                     text,
		tipb.ScalarFuncSig_CastVectorFloat32AsString:        text,
		tipb.ScalarFuncSig_CastVectorFloat32AsVectorFloat32: copyRow,
		tipb.ScalarFuncSig_VectorFloat32AnyValue:            copyRow,
		tipb.ScalarFuncSig_VecFromTextSig:                   parse,
		tipb.ScalarFuncSig_CastStringAsVectorFloat32:        parse,
		tipb.ScalarFuncSig_VectorFloat32IsNull: {spec: "v:i", nulls: true, row: func(f *frame, i int) error {
			f.out.setBool(i, f.a[0].null(i))
			return nil
		}},
		tipb.ScalarFuncSig_VecDimsSig:                 {spec: "f:i", row: func(f *frame, i int) error { return f.setInt(i, len(f.a[0].str(i))/4) }},
		tipb.ScalarFuncSig_VecL2NormSig:               {spec: "f:r", row: vectorNormRow},
		tipb.ScalarFuncSig_VecL1DistanceSig:           {spec: "ff:r", row: distanceRow(l1Distance)},
		tipb.ScalarFuncSig_VecL2DistanceSig:           {spec: "ff:r", row: distanceRow(l2Distance)},
		tipb.ScalarFuncSig_VecCosineDistanceSig:       {spec: "ff:r", row: distanceRow(simd.CosineDistance)},
		tipb.ScalarFuncSig_VecNegativeInnerProductSig: {spec: "ff:r", row: distanceRow(negativeDot)},
	}
}

// vectorBody is the elements of a vector; of a damaged one, those that are there.
func vectorBody(v []byte) []byte {
	if len(v) < 4 {
		return nil
	}
	n := min(uint64(binary.LittleEndian.Uint32(v)), uint64(len(v)-4)/4)
	return v[4 : 4+4*n]
}

func vectorConstant(c *constNode, val []byte) error {
	if c.ft.Tp != column.TypeVector {
		return errMismatch
	}
	if len(val) < 4 || len(vectorBody(val)) != len(val)-4 {
		return errShort
	}
	c.notNull().setStr(0, val)
	return nil
}

// compareVectors orders by the first element that differs, then by length.
func compareVectors(a, b []byte) int {
	a, b = vectorBody(a), vectorBody(b)
	for k := 0; 4*k < min(len(a), len(b)); k++ {
		if x, y := simd.Element(a, k), simd.Element(b, k); x != y {
			return int(b2i(x > y) - b2i(x < y))
		}
	}
	return int(b2i(len(a) > len(b)) - b2i(len(a) < len(b)))
}

func vectorTextRow(f *frame, i int) error {
	body := vectorBody(f.a[0].str(i))
	f.out.data = append(f.out.data, '[')
	for k := range len(body) / 4 {
		if k > 0 {
			f.out.data = append(f.out.data, ',')
		}
		f.out.data = strconv.AppendFloat(f.out.data, simd.Element(body, k), 'g', -1, 32)
	}
	f.out.data = append(f.out.data, ']')
	return f.endCast(i)
}

// parseVectorRow reads [1,2.5,...].
func parseVectorRow(f *frame, i int) error {
	text := trimSpaces(f.a[0].str(i))
	bad := value.Errorf(value.CodeTruncatedWrong, "Invalid vector text: %s", text)
	if len(text) < 2 || text[0] != '[' || text[len(text)-1] != ']' {
		return bad
	}
	var items [][]byte
	if inner := trimSpaces(text[1 : len(text)-1]); len(inner) > 0 {
		items = bytes.Split(inner, []byte{','})
	}
	if len(items) > value.MaxVectorDimensions {
		return value.Errorf(value.CodeTruncatedWrong, "vector cannot have more than %d dimensions", value.MaxVectorDimensions)
	}
	out := binary.LittleEndian.AppendUint32(nil, uint32(len(items)))
	for _, item := range items {
		x, err := strconv.ParseFloat(string(trimSpaces(item)), 32)
		if err != nil || math.IsInf(x, 0) || math.IsNaN(x) {
			return bad
		}
		out = value.AppendVectorElement(out, float32(x))
	}
	return f.put(i, out)
}

func vectorNormRow(f *frame, i int) error {
	body := f.a[0].str(i)
	return f.real(i, math.Sqrt(simd.Dot(body, body)))
}

// distanceRow needs vectors of equal dimensions; a distance that is no number is NULL.
func distanceRow(distance func(a, b []byte) float64) rowFn {
	return func(f *frame, i int) error {
		a, b := f.a[0].str(i), f.a[1].str(i)
		if len(a) != len(b) {
			return value.Errorf(value.CodeWrongArguments, "vectors have different dimensions: %d and %d", len(a)/4, len(b)/4)
		}
		d := distance(a, b)
		if math.IsNaN(d) {
			return f.setNull(i)
		}
		return f.real(i, d)
	}
}

func l1Distance(a, b []byte) (sum float64) {
	for k := range len(a) / 4 {
		sum += math.Abs(simd.Element(a, k) - simd.Element(b, k))
	}
	return sum
}

func negativeDot(a, b []byte) float64 { return -simd.Dot(a, b) }
func l2Distance(a, b []byte) float64  { return math.Sqrt(simd.SquaredDistance(a, b)) }
