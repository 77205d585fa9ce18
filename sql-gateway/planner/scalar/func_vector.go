package scalar

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// vectorFunctions are those of MySQL, MariaDB and TiDB, in that order.
func vectorFunctions() map[string]fnDef {
	fromText := fnDef{"x", func(b *Builder, name string, a []*Expr) (*Expr, error) { return b.asVector(a[0], name) }}
	dimensions := ofVectors("x", tipb.ScalarFuncSig_VecDimsSig, IntType)
	l2 := ofVectors("xx", tipb.ScalarFuncSig_VecL2DistanceSig, RealType)
	cosine := ofVectors("xx", tipb.ScalarFuncSig_VecCosineDistanceSig, RealType)
	dot := ofVectors("xx", tipb.ScalarFuncSig_VecNegativeInnerProductSig, RealType)
	distance := byMetric(map[string]fnDef{"EUCLIDEAN": l2, "COSINE": cosine, "DOT": dot})
	return map[string]fnDef{
		"string_to_vector": fromText, "to_vector": fromText, "vector_dim": dimensions, "distance": distance, "vector_distance": distance,
		"vector_to_string": vectorToText(value.VectorScientific), "from_vector": vectorToText(value.VectorScientific),

		"vec_fromtext": fromText, "vec_totext": vectorToText(value.VectorRounded),
		"vec_distance_euclidean": l2, "vec_distance_cosine": cosine,

		"vec_from_text": fromText, "vec_as_text": vectorToText(value.VectorExact), "vec_dims": dimensions,
		"vec_l2_distance": l2, "vec_cosine_distance": cosine, "vec_negative_inner_product": dot,
		"vec_l1_distance": ofVectors("xx", tipb.ScalarFuncSig_VecL1DistanceSig, RealType),
		"vec_l2_norm":     ofVectors("x", tipb.ScalarFuncSig_VecL2NormSig, RealType),
	}
}

// ofVectors is a function whose arguments are all vectors.
func ofVectors(args string, sig tipb.ScalarFuncSig, ft func() *tipb.FieldType) fnDef {
	return fnDef{args, func(b *Builder, name string, a []*Expr) (*Expr, error) {
		a, err := b.asVectors(a, name)
		if err != nil {
			return nil, err
		}
		return b.vectorCall(sig, name, ft(), a...)
	}}
}

// byMetric is DISTANCE(a, b, metric).
func byMetric(metrics map[string]fnDef) fnDef {
	return fnDef{"xxs", func(b *Builder, name string, a []*Expr) (*Expr, error) {
		if a[2].IsConst() && a[2].ValueKind() == datum.Bytes {
			if metric, ok := metrics[strings.ToUpper(string(a[2].Value().Bytes()))]; ok {
				return metric.make(b, name, a[:2])
			}
		}
		if a[2].IsNull() { // also a parameter of a statement that is being prepared
			return Const(datum.Datum{}, RealType()), nil
		}
		return nil, sqlerr.New(mysql.ErrWrongArguments, name+": want the metric 'COSINE', 'DOT' or 'EUCLIDEAN'")
	}}
}

func vectorToText(format value.VectorFormat) fnDef {
	return fnDef{"x", func(b *Builder, name string, a []*Expr) (*Expr, error) {
		return b.vectorText(a[0], name, format)
	}}
}

func (b *Builder) vectorText(e *Expr, name string, format value.VectorFormat) (*Expr, error) {
	const elementLen = 50 // of the smallest numbers without an exponent, with a comma
	v, err := b.asVector(e, name)
	if err != nil {
		return nil, err
	}
	n := column.Dimensions(v.Type)
	if n == 0 {
		n = value.MaxVectorDimensions
	}
	return b.vectorCall(expr.SigVectorText, name, StringType(n*elementLen+1, b.ConnType), v, IntConst(int64(format)))
}

// vectorCall is Call for a function that takes vectors. Its type does not depend on the lengths of the arguments, so one plan
// serves all texts of a parameter.
func (b *Builder) vectorCall(sig tipb.ScalarFuncSig, name string, ft *tipb.FieldType, args ...*Expr) (*Expr, error) {
	e := &Expr{Kind: KindFunc, Type: ft, Sig: sig, Name: name, Args: args, Coercion: 4}
	if EvalOf(ft) != EvalString {
		e.Coercion = 5
	}
	return b.Fold(e)
}

// asVector converts bytes, text or a JSON array to a vector, as an argument of the named function.
func (b *Builder) asVector(e *Expr, name string) (*Expr, error) {
	if column.IsVector(e.Type) {
		return e, nil
	}
	return b.toVector(e, name, column.VectorType(0))
}

func (b *Builder) asVectors(list []*Expr, name string) (_ []*Expr, err error) {
	list = slices.Clone(list)
	for i, e := range list {
		if list[i], err = b.asVector(e, name); err != nil {
			return nil, err
		}
	}
	return list, nil
}

func (b *Builder) toVector(e *Expr, name string, ft *tipb.FieldType) (*Expr, error) {
	switch class := EvalOf(e.Type); {
	case e.IsNull() || e.Type.Tp == column.TypeNull:
		return Const(datum.Datum{}, Nullable(ft)), nil
	case class != EvalString && class != EvalJSON:
		return nil, sqlerr.New(mysql.ErrWrongArguments, name)
	}
	s, err := b.As(e, EvalString)
	if err != nil {
		return nil, err
	}
	return b.vectorCall(expr.SigToVector, "to_vector", ft, s)
}

// castVector is Cast from or to a vector. A vector becomes its bytes, its text or a JSON array.
func (b *Builder) castVector(e *Expr, ft *tipb.FieldType) (*Expr, error) {
	switch class := EvalOf(ft); {
	case column.IsVector(ft):
		return b.toVector(e, "cast", ft)
	case IsBinaryString(ft):
		return b.vectorCall(tipb.ScalarFuncSig_CastStringAsString, "cast", ft, e)
	case class != EvalString && class != EvalJSON:
		return nil, sqlerr.New(mysql.ErrWrongArguments, "a function or operator: a VECTOR is not a number or a time")
	}
	text, err := b.vectorText(e, "vec_as_text", value.VectorExact)
	if err != nil {
		return nil, err
	}
	if EvalOf(ft) == EvalJSON {
		ft = WithFlag(ft, column.FlagParseToJSON, 0)
	}
	return b.Cast(text, ft)
}

// mergeVectors is MergeTypes if a or b is a vector. Values of the other type are converted, or fail.
func mergeVectors(a, b *tipb.FieldType) *tipb.FieldType {
	if a.Tp == b.Tp && a.Flen == b.Flen {
		return column.VectorType(column.Dimensions(a))
	}
	return column.VectorType(0)
}

// vectorTakers are the other functions that accept a vector: those that pass it on, test it for equality, or encode its bytes.
// The rest would compute nonsense from the bytes, so MySQL refuses them.
var vectorTakers = map[string]bool{
	"eq": true, "ne": true, "nulleq": true, "in": true, "isnull": true,
	"if": true, "ifnull": true, "nullif": true, "coalesce": true, "case": true, "any_value": true,
	"length": true, "octet_length": true, "char_length": true, "character_length": true, "bit_length": true,
	"hex": true, "to_base64": true, "crc32": true, "md5": true, "sha": true, "sha1": true, "sha2": true,
	"aes_encrypt": true, "compress": true,
	"count": true, "firstrow": true, "approx_count_distinct": true, "max_by": true, "min_by": true, "arg_max": true, "arg_min": true,
	"json_arrayagg": true, "json_objectagg": true,
}

// CheckVectorArguments refuses vectors as arguments of a function that is not made for them.
func CheckVectorArguments(name string, args []*Expr) error {
	if slices.ContainsFunc(args, isVector) && !vectorTakers[name] {
		return sqlerr.New(mysql.ErrWrongArguments, name)
	}
	return nil
}

func isVector(e *Expr) bool { return column.IsVector(e.Type) }
