package expr

import (
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/value"
)

// Signatures that convert to and from SQL's VECTOR (column.TypeMySQLVector). It lacks the header of TiDB's vectors.
const (
	SigToVector   tipb.ScalarFuncSig = 1_000_070 // bytes or text; the call's type may demand dimensions
	SigVectorText tipb.ScalarFuncSig = 1_000_071 // vector, value.VectorFormat
)

func vectorTypeFunctions() functions {
	return functions{
		SigToVector: {spec: "s:s", row: toVectorRow},
		SigVectorText: {spec: "fi:s", row: func(f *frame, i int) error {
			return f.putAppended(i, value.AppendVectorText(f.out.data, f.a[0].str(i), value.VectorFormat(f.a[1].int(i))))
		}},
	}
}

func toVectorRow(f *frame, i int) error {
	v, err := assign.ToVector(f.a[0].str(i), f.args[0])
	if err != nil {
		return err
	}
	if want := column.Dimensions(f.expr.FieldType); want > 0 && len(v) != 4*want {
		return value.Errorf(value.CodeIncorrectVector, "The vector has %d dimensions, want %d", len(v)/4, want)
	}
	return f.put(i, v)
}

// withoutHeader turns TiDB's vectors into SQL's.
func withoutHeader(n node) node {
	strip := func(f *frame, i int) error { return f.put(i, vectorBody(f.a[0].str(i))) }
	return newUnary(&function{spec: "v:s", row: strip}, column.VectorType(0), n)
}
