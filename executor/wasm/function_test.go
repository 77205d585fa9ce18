package wasm

import (
	"bytes"
	"math"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/executor/wasm/wasmtest"
)

// probe is the module in testdata/probe, which is written with package guest.
type probe struct {
	env    *Env
	digest string
}

func TestGoGuest(t *testing.T) {
	module := wasmtest.Build(t, "./testdata/probe")
	p := probe{newEnv(t, module), Digest(module)}
	t.Run("values survive a round trip", p.testRoundTrip)
	t.Run("arguments that do not fit", p.testBadArguments)
	t.Run("the host is invisible", p.testSandbox)
	t.Run("signatures are checked", p.testCheck)
	t.Run("large states", p.testAggregate)
}

func arrayOf(t *testing.T, ft *tipb.FieldType, values ...datum.Datum) arrow.Array {
	b := column.NewBuilder(ft, 0)
	for _, v := range values {
		require.NoError(t, v.AppendTo(b))
	}
	return b.Detach()
}

func (p probe) call(t *testing.T, name string, param, returns, arg *tipb.FieldType, values ...datum.Datum) (arrow.Array, error) {
	f := &Function{Name: "d." + name, Module: p.digest, Params: []*tipb.FieldType{param}, Returns: returns}
	s, err := NewScalar(f, []*tipb.FieldType{arg}, p.env)
	require.NoError(t, err)
	out := column.NewBuilder(returns, 0)
	if err := s.Call([]arrow.Array{arrayOf(t, arg, values...)}, len(values), out); err != nil {
		return nil, err
	}
	return out.Array(), nil
}

var (
	unsigned = &tipb.FieldType{Tp: column.TypeLongLong, Flag: column.FlagUnsigned}
	datetime = &tipb.FieldType{Tp: column.TypeDatetime, Decimal: 6}
	money    = &tipb.FieldType{Tp: column.TypeDecimal, Flen: 18, Decimal: 2}
)

func decimal(t *testing.T, s string) datum.Datum {
	d, _, err := value.ParseDecimal([]byte(s))
	require.NoError(t, err)
	return datum.NewDecimal(d)
}

func (p probe) testRoundTrip(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, c := range []struct {
		name   string
		ft     *tipb.FieldType
		random func() datum.Datum
	}{
		{"int", bigint, func() datum.Datum { return datum.NewInt64(int64(r.Uint64())) }},
		{"uint", unsigned, func() datum.Datum { return datum.NewUint64(r.Uint64()) }},
		{"float", double, func() datum.Datum { return datum.NewFloat64(r.NormFloat64()) }},
		{"decimal", money, func() datum.Datum { return datum.NewDecimal(value.DecimalFromInt64(r.Int64N(2e15) - 1e15)) }},
		{"time", datetime, func() datum.Datum {
			return datum.NewTime(value.MakeTime(1+r.IntN(9999), 1+r.IntN(12), 1+r.IntN(28), r.IntN(24), r.IntN(60), 59, r.IntN(1e6)))
		}},
		{"text", text, func() datum.Datum { return datum.NewBytes([]byte(strings.Repeat("é😀", r.IntN(4)))) }},
		{"bytes", blob, func() datum.Datum { return datum.NewBytes(bytes.Repeat([]byte{byte(r.Int())}, r.IntN(5000))) }},
	} {
		for _, nulls := range []float64{0, 0.3} {
			values := make([]datum.Datum, 5003) // more than one call
			for i := range values {
				if r.Float64() >= nulls {
					values[i] = c.random()
				}
			}
			got, err := p.call(t, "echo_"+c.name, c.ft, c.ft, c.ft, values...)
			require.NoError(t, err, c.name)
			require.True(t, array.Equal(arrayOf(t, c.ft, values...), got), c.name)
		}
	}
	got, err := p.call(t, "micros", datetime, bigint, datetime,
		datum.NewTime(value.MakeTime(1969, 12, 31, 23, 59, 59, 999999)), datum.NewTime(value.MakeTime(2001, 9, 9, 1, 46, 40, 5)))
	require.NoError(t, err)
	require.Equal(t, []int64{-1, 1e15 + 5}, got.(*array.Int64).Int64Values())
}

func (p probe) testBadArguments(t *testing.T) {
	wide := &tipb.FieldType{Tp: column.TypeDecimal, Flen: 65}
	for _, c := range []struct {
		name       string
		param, arg *tipb.FieldType
		value      datum.Datum
		code       uint16
	}{
		{"int", &tipb.FieldType{Tp: column.TypeLong}, bigint, datum.NewInt64(1 << 31), value.CodeDataOutOfRangeCol},
		{"int", bigint, unsigned, datum.NewUint64(1 << 63), value.CodeDataOutOfRangeCol},
		{"int", bigint, wide, decimal(t, "9223372036854775808"), value.CodeDataOutOfRangeCol},
		{"int", bigint, wide, decimal(t, "-9223372036854775809"), value.CodeDataOutOfRangeCol},
		{"uint", unsigned, bigint, datum.NewInt64(-1), value.CodeDataOutOfRangeCol},
		{"uint", unsigned, wide, decimal(t, "18446744073709551616"), value.CodeDataOutOfRangeCol},
		{"text", text, blob, datum.NewBytes([]byte{0xff}), value.CodeWrongValueForField},
		{"time", datetime, datetime, datum.NewTime(0), value.CodeTruncatedWrong},
	} {
		_, err := p.call(t, "echo_"+c.name, c.param, c.param, c.arg, c.value)
		requireCode(t, err, c.code, "Argument 1 of function d.echo_"+c.name)
	}
	got, err := p.call(t, "echo_uint", unsigned, unsigned, wide, decimal(t, "18446744073709551615"))
	require.NoError(t, err)
	require.Equal(t, uint64(math.MaxUint64), got.(*array.Uint64).Value(0))
}

func (p probe) testSandbox(t *testing.T) {
	ask := func(what datum.Datum) (string, error) {
		got, err := p.call(t, "probe", text, text, text, what)
		if err != nil {
			return "", err
		}
		return got.(*array.Binary).ValueString(0), nil
	}
	file := t.TempDir() + "/secret"
	require.NoError(t, os.WriteFile(file, []byte("secret"), 0o600))
	for what, message := range map[string]string{file: "open " + file, "error": "failed; refused", "panic": `"panic: on purpose"`} {
		_, err := ask(datum.NewBytes([]byte(what)))
		requireCode(t, err, CodeFailed, message)
	}
	for what, want := range map[string]string{"year": "1970", "environment": "0", "random": strings.Repeat("A", 26)} {
		got, err := ask(datum.NewBytes([]byte(what)))
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	got, err := ask(datum.Datum{})
	require.NoError(t, err)
	require.Equal(t, "nothing", got)
}

func (p probe) testCheck(t *testing.T) {
	check := func(name string, aggregate bool, param, returns *tipb.FieldType) error {
		f := &Function{Name: "d." + name, Module: p.digest, Aggregate: aggregate, Params: []*tipb.FieldType{param}, Returns: returns}
		return f.Check(p.env)
	}
	require.NoError(t, check("Echo_Text", false, text, text))
	require.NoError(t, check("total_length", true, blob, bigint))
	require.ErrorContains(t, check("other", false, text, text), "the module has no function other")
	require.ErrorContains(t, check("echo_text", false, blob, text), "declares FUNCTION echo_text(TEXT) RETURNS TEXT")
	require.ErrorContains(t, check("echo_text", true, text, text), "declares FUNCTION")
	require.ErrorContains(t, check("total_length", false, blob, bigint), "declares AGGREGATE FUNCTION")
	require.ErrorContains(t, check("total_length", true, blob, double), "declares AGGREGATE FUNCTION")
}

func (p probe) testAggregate(t *testing.T) {
	const groups = 40 // the last has no rows, and the one before it only NULL
	f := &Function{Name: "d.total_length", Module: p.digest, Aggregate: true, Params: []*tipb.FieldType{blob}, Returns: bigint}
	start := func(merges bool) *Aggregate {
		a, err := NewAggregate(f, []*tipb.FieldType{blob}, merges, p.env)
		require.NoError(t, err)
		a.Resize(groups)
		return a
	}
	r, merged, sums := rand.New(rand.NewPCG(3, 4)), start(true), make([]int64, groups-2)
	all := make([]uint32, groups)
	for i := range all {
		all[i] = uint32(i)
	}
	for range 2 {
		ids, values := []uint32{groups - 2}, []datum.Datum{{}}
		for range 1000 {
			g, size := r.IntN(groups-2), r.IntN(20_000)
			ids, values, sums[g] = append(ids, uint32(g)), append(values, datum.NewBytes(make([]byte, size))), sums[g]+int64(size)
		}
		part := start(false)
		require.NoError(t, part.Update(ids, []arrow.Array{arrayOf(t, blob, values...)}))
		require.Greater(t, part.Bytes(), int64(2*callBytes))
		states, err := part.Partial(0, groups)
		require.NoError(t, err)
		require.NoError(t, merged.Merge(all, states))
	}
	got, err := merged.Final(0, groups)
	require.NoError(t, err)
	require.Equal(t, sums, got.(*array.Int64).Int64Values()[:groups-2])
	require.Equal(t, 2, got.NullN())
}
