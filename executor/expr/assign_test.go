package expr

import (
	"math/rand/v2"
	"testing"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
)

func assignTypes() (list []*tipb.FieldType) {
	for _, flag := range []uint32{0, column.FlagUnsigned} {
		for _, tp := range []int32{column.TypeTiny, column.TypeLong, column.TypeLongLong, column.TypeFloat, column.TypeDouble} {
			list = append(list, &tipb.FieldType{Tp: tp, Flag: flag, Flen: -1, Decimal: -1})
		}
		for _, shape := range [][2]int32{{3, 0}, {5, 2}, {10, 2}, {18, 4}, {18, 18}, {30, 6}, {60, 2}, {65, 30}} {
			list = append(list, &tipb.FieldType{Tp: column.TypeDecimal, Flag: flag, Flen: shape[0], Decimal: shape[1]})
		}
	}
	for _, tp := range []int32{column.TypeVarchar, column.TypeString, column.TypeBlob} {
		for _, length := range []int32{3, 40} {
			list = append(list, &tipb.FieldType{Tp: tp, Flen: length, Charset: "utf8mb4", Collate: -46})
		}
	}
	return append(list, &tipb.FieldType{Tp: column.TypeDouble, Flen: 6, Decimal: 2}, &tipb.FieldType{Tp: column.TypeDate},
		&tipb.FieldType{Tp: column.TypeDatetime}, &tipb.FieldType{Tp: column.TypeDatetime, Decimal: 3},
		&tipb.FieldType{Tp: column.TypeYear}, &tipb.FieldType{Tp: column.TypeVarchar, Flen: 40, Charset: "binary", Collate: -63})
}

var assignTexts = []string{
	"0", "1", "-1", "0.5", "-0.5", "1.5", "2.5", "-0.004", "0.005", "-1.005", "0.1", "127", "127.5", "128", "-128", "-128.5", "255.49",
	"256", "999.994", "999.995", "-999.5", "2147483647", "2147483648", "4294967296", "9007199254740993", "99999999999999.99995",
	"9223372036854775807", "9223372036854775808", "-9223372036854775808", "18446744073709551615", "1e30", "123456.789012",
	"", "ab ", "äöü", "äöüß", "abc  ", "a\xff", "2024-02-29", "2024-02-29 23:59:59.5", "2024-00-10", "0000-00-00",
}

func intChild(n int64) *tipb.Expr {
	return &tipb.Expr{Tp: tipb.ExprType_Int64, Val: memcmp.AppendInt64(nil, n), FieldType: etypes[etInt].null}
}

func assignCall(arg *tipb.Expr, to *tipb.FieldType) *tipb.Expr {
	e := call(SigAssign, to)
	e.Children = []*tipb.Expr{arg, {Tp: tipb.ExprType_String, Val: []byte("x"), FieldType: etypes[etString].null}}
	return e
}

// SigAssign has the values, errors and warnings of the converter, on its fast paths too.
func TestAssignMatchesConverter(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for _, from := range assignTypes() {
		source, err := assign.NewTarget("source", from)
		require.NoError(t, err)
		lenient, values := assign.New(nil, 0, nil, nil, false), []datum.Datum{{}}
		for _, text := range assignTexts {
			d, err := lenient.Assign(&source, datum.NewString(text), nil)
			require.NoError(t, err)
			values = append(values, d.Clone())
		}
		for _, to := range assignTypes() {
			for _, d := range values {
				mode := uint64(rng.IntN(2))*dag.ModeStrictAllTables | uint64(rng.IntN(2))*(dag.ModeNoZeroDate|dag.ModeNoZeroInDate)
				checkAssign(t, from, to, mode, []datum.Datum{d, values[rng.IntN(len(values))], d})
			}
		}
	}
}

func checkAssign(t *testing.T, from, to *tipb.FieldType, mode uint64, rows []datum.Datum) {
	target, err := assign.NewTarget("x", to)
	require.NoError(t, err)
	input, want, warnings := column.NewBuilder(from, len(rows)), []string(nil), &Warnings{Limit: 1}
	converter := assign.New(nil, mode, warnings, nil, mode&dag.ModeStrictAllTables != 0)
	var failure error
	for _, d := range rows {
		require.NoError(t, d.AppendTo(input))
		if failure == nil {
			d, failure = converter.Assign(&target, d, from)
			want = append(want, exactText(d, to))
		}
	}
	ctx := &Context{SQLMode: mode, Warnings: &Warnings{Limit: 1}}
	x, err := Compile(assignCall(colRef(0), to), []*tipb.FieldType{from}, ctx)
	require.NoError(t, err)
	b := column.Batch{Rows: len(rows)}
	b.Cols = append(b.Cols, input.Array())
	out, err := x.Eval(b)
	require.Equal(t, failure, err, "%v from %v to %v", want, from, to)
	require.Equal(t, warnings, ctx.Warnings, "%v from %v to %v", want, from, to)
	for i := 0; err == nil && i < len(rows); i++ {
		require.Equal(t, want[i], exactText(datum.FromColumn(out, i, to), to), "from %v to %v", from, to)
	}
}

func exactText(d datum.Datum, ft *tipb.FieldType) string {
	switch d.Kind() {
	case datum.Null:
		return "NULL"
	case datum.Float64:
		ft = etypes[etReal].null
	}
	return string(d.AppendText(nil, ft))
}

func TestMalformedInlinedCalls(t *testing.T) {
	bigint := etypes[etInt].null
	with := func(sig tipb.ScalarFuncSig, children ...*tipb.Expr) *tipb.Expr {
		e := call(sig, bigint)
		e.Children = children
		return e
	}
	name, mode, arg := intChild(0), intChild(0), assignCall(colRef(0), bigint)
	for message, e := range map[string]*tipb.Expr{
		"without a type, name":          with(SigInlinedCall, name, mode),
		"not an integer constant":       with(SigInlinedCall, name, nil, arg, intChild(1)),
		"not one of the 1":              with(SigInlinedCall, name, mode, arg, with(SigParameter, intChild(1))),
		"not one of the 0":              with(SigParameter, intChild(0)),
		"parameter with 0 arguments":    with(SigInlinedCall, name, mode, arg, with(SigParameter)),
		"does not have the call's type": with(SigInlinedCall, name, mode, assignCall(intChild(1), etypes[etReal].null)),
		"is not a constant":             with(SigAssign, colRef(0), with(tipb.ScalarFuncSig_HexIntArg, colRef(0))),
	} {
		if e.Sig == SigAssign {
			e.Children[1].FieldType = etypes[etString].null
		}
		_, err := Compile(e, []*tipb.FieldType{bigint}, nil)
		require.ErrorContains(t, err, message)
	}
}
