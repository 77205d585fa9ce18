package scalar

import (
	"cmp"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

func otherFunctions() map[string]fnDef {
	return map[string]fnDef{
		"inet_aton": fixed("s", tipb.ScalarFuncSig_InetAton, UintType), "inet_ntoa": textual("i", tipb.ScalarFuncSig_InetNtoa, lenFixed(15)),
		"inet6_aton": fixed("s", tipb.ScalarFuncSig_Inet6Aton, binaryOf(16)), "inet6_ntoa": {"s", inet6Text},
		"is_ipv4": addressTest(tipb.ScalarFuncSig_IsIPv4), "is_ipv6": addressTest(tipb.ScalarFuncSig_IsIPv6),
		"is_ipv4_compat": addressTest(tipb.ScalarFuncSig_IsIPv4Compat),
		"is_ipv4_mapped": addressTest(tipb.ScalarFuncSig_IsIPv4Mapped),
		"is_uuid":        fixed("s", tipb.ScalarFuncSig_IsUUID, IntType), "uuid_version": fixed("s", tipb.ScalarFuncSig_UUIDVersion, IntType),
		"uuid_timestamp": fixed("s", tipb.ScalarFuncSig_UUIDTimestamp, func() *tipb.FieldType { return DecimalType(18, 6) }),
		"random_bytes": {"i", func(b *Builder, name string, a []*Expr) (*Expr, error) {
			return b.volatileCall(tipb.ScalarFuncSig_RandomBytes, name, BinaryType(1024), a...)
		}},
		"password":            textual("s", tipb.ScalarFuncSig_Password, lenFixed(41)),
		"uuid":                uuidFunc(tipb.ScalarFuncSig_UUID),
		"compress":            sizedBinary("s", tipb.ScalarFuncSig_Compress, lenCompressed),
		"uncompress":          fixed("s", tipb.ScalarFuncSig_Uncompress, binaryOf(maxBlobLen)),
		"uncompressed_length": fixed("s", tipb.ScalarFuncSig_UncompressedLength, IntType),
		"charset": {"x", func(b *Builder, _ string, a []*Expr) (*Expr, error) {
			return b.TextFrom(FromDescription, b.spelled(cmp.Or(b.describedType(a[0]).Charset, "binary"))), nil
		}},
		"collation": {"x", func(b *Builder, _ string, a []*Expr) (*Expr, error) {
			return b.TextFrom(FromDescription, b.spelled(collationName(b.describedType(a[0]).Collate))), nil
		}},
		"coercibility": {"x", func(b *Builder, _ string, a []*Expr) (*Expr, error) { return IntConst(coercibility(a[0])), nil }},
		"convert": {"xs", func(b *Builder, _ string, a []*Expr) (*Expr, error) {
			if !a[1].IsConst() || a[1].ValueKind() != datum.Bytes {
				return nil, sqlerr.New(mysql.ErrWrongArguments, "convert")
			}
			return b.ConvertUsing(FromConversion, a[0], string(a[1].Value().Bytes()))
		}},
		"extractvalue": textual("ss", expr.SigExtractValue, lenUnknown), "updatexml": textual("sss", expr.SigUpdateXML, lenUnknown),
		"name_const": {"xx", func(b *Builder, _ string, a []*Expr) (*Expr, error) { return a[1], nil }},
	}
}

// describedType is the type that CHARSET and COLLATION describe. That of a comparison has the collation in which it compares.
func (b *Builder) describedType(e *Expr) *tipb.FieldType {
	_, isMarker := e.MarkerNumber()
	switch {
	case e.isClientMarker() && e.IsNull():
		return b.CollationOf(FromConnection).Type
	case IsNumeric(e.Type):
		return IntType()
	case EvalOf(e.Type) == EvalJSON && !e.IsCol() && !isMarker && !b.Frozen:
		return b.CollationOf(FromJSON).Type
	}
	return b.MarkerAsText(e).Type
}

// coercibility is COERCIBILITY(e): a value that is no string would become one by conversion.
func coercibility(e *Expr) int64 {
	switch et := EvalOf(e.Type); {
	case e.isClientMarker() && e.IsNull():
		return 4
	case et == EvalString || isPlainNull(e):
		return int64(e.Coercion)
	case et == EvalJSON || e.Type.Tp == column.TypeBit:
		return 2
	}
	return 5
}

// addressTest is IS_IPV4 and its relatives. Their signatures return 0 for NULL, and MySQL returns NULL.
func addressTest(sig tipb.ScalarFuncSig) fnDef {
	return fnDef{"s", func(b *Builder, name string, a []*Expr) (*Expr, error) {
		test, err := b.Call(sig, name, IntType(), a...)
		if err != nil {
			return nil, err
		}
		return b.nullIfNull(a[0], test)
	}}
}

// nullIfNull is IF(e IS NULL, NULL, result).
func (b *Builder) nullIfNull(e, result *Expr) (*Expr, error) {
	null, err := b.IsNull(e)
	if err != nil {
		return nil, err
	}
	ft := Nullable(result.Type)
	return b.Call(ifSigs[EvalOf(ft)], "if", ft, null, Const(datum.Datum{}, ft), result)
}

// inet6Text is INET6_NTOA: an address is bytes, and text is none.
func inet6Text(b *Builder, name string, a []*Expr) (*Expr, error) {
	if !IsBinaryString(a[0].Type) && !a[0].Hex {
		var err error
		if a[0], err = b.nullIfNull(a[0], b.TextConst("")); err != nil { // an invalid address, for the warning
			return nil, err
		}
	}
	return b.Call(tipb.ScalarFuncSig_Inet6Ntoa, name, StringType(39, b.ConnType), a[0])
}

// ConvertUsing is CONVERT(e USING charset), or the same part of CHAR(... USING charset).
func (b *Builder) ConvertUsing(origin Origin, e *Expr, charset string) (*Expr, error) {
	e, err := b.As(e, EvalString)
	if err != nil {
		return nil, err
	}
	like, err := CollationOf(origin, charset, b.TextSettings())
	if err != nil {
		return nil, err
	}
	ft := StringType(LenAs(e.Type, like.Type), like.Type)
	if !IsBinaryString(ft) {
		if e, err = b.FromBytes(e, ft); err != nil {
			return nil, err
		}
	}
	if e, err = b.Call(tipb.ScalarFuncSig_CastStringAsString, "convert", ft, e); err != nil {
		return nil, err
	}
	return like.Apply(e), nil
}

// spelled returns the name of a character set or a collation as MySQL spells it.
func (b *Builder) spelled(name string) string {
	if b.Frozen {
		return name
	}
	return compat.Charset(name)
}
