package expr

import (
	"fmt"
	"testing"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/dag"
)

// unquoteSteps returns the three calls that column->>path consists of. Each reads the result of the previous one as its input
// column.
func unquoteSteps(t testing.TB, path string) (steps []*tipb.Expr, types []*tipb.FieldType) {
	json, text := ft(t, "json"), &tipb.FieldType{Tp: column.TypeLongBlob, Flen: 1 << 30, Collate: -46, Charset: "utf8mb4"}
	return []*tipb.Expr{
		call(tipb.ScalarFuncSig_JsonExtractSig, json, colRef(0), strConst(path, ft(t, "varchar"))),
		call(tipb.ScalarFuncSig_CastJsonAsString, text, colRef(0)),
		call(tipb.ScalarFuncSig_JsonUnquoteSig, text, colRef(0)),
	}, []*tipb.FieldType{json, json, text}
}

// nested combines the steps into one expression.
func nested(steps []*tipb.Expr) *tipb.Expr {
	whole := steps[0]
	for _, step := range steps[1:] {
		whole = call(step.Sig, step.FieldType, whole)
	}
	return whole
}

// stepwise evaluates the steps one after another.
func stepwise(t testing.TB, steps []*tipb.Expr, types []*tipb.FieldType) func(docs arrow.Array) arrow.Array {
	list := make([]Expr, len(steps))
	for i, step := range steps {
		var err error
		list[i], err = Compile(step, types[i:i+1], &Context{})
		require.NoError(t, err)
	}
	return func(a arrow.Array) arrow.Array {
		for _, x := range list {
			var err error
			a, err = x.Eval(column.Batch{Cols: []arrow.Array{a}, Rows: a.Len()})
			require.NoError(t, err)
		}
		return a
	}
}

// The fused form of ->> returns the same result as its three steps evaluated separately.
func TestFusedUnquoteMatchesSeparateSteps(t *testing.T) {
	docs := buildColumn(t, ft(t, "json"), []string{
		`{"kind":"login","n":1,"list":["a","b\"c",{"kind":"inner"}]}`, `{"kind":"with \"quotes\" and \\ and \n","n":-1.5}`,
		`{"kind":"\"quoted\""}`,
		`{"kind":null,"n":true}`, `{"kind":{"kind":"x"},"n":[1,"2"]}`, `["a"]`, `"\"kind\""`, `1`, `NULL`, `{}`,
		`{"kind":"","n":1e100}`, `{"kind":"grün 漢字 \u0001","n":12345678901234567890}`,
	})
	for _, path := range []string{
		"$", "$.kind", "$.n", "$.list[1]", "$.list[last].kind", "$[0]", "$.none", "$.*", "$**.kind", "$.list[0 to 1]",
	} {
		steps, types := unquoteSteps(t, path)
		want := stepwise(t, steps, types)(docs)
		x, err := Compile(nested(steps), types[:1], &Context{})
		require.NoError(t, err)
		got, err := x.Eval(column.Batch{Cols: []arrow.Array{docs}, Rows: docs.Len()})
		require.NoError(t, err)
		for i := range docs.Len() {
			require.Equal(t, show(want, x.Type(), i), show(got, x.Type(), i), "%s of row %d", path, i)
		}
	}
	steps, types := unquoteSteps(t, "$.kind")
	steps[1].FieldType = ft(t, "varchar(3)") // a truncating cast is not fused
	x, err := Compile(nested(steps), types[:1], &Context{Flags: dag.FlagTruncateAsWarning, Warnings: &Warnings{}})
	require.NoError(t, err)
	got, err := x.Eval(column.Batch{Cols: []arrow.Array{docs}, Rows: 1})
	require.NoError(t, err)
	require.Equal(t, `"\"lo"`, show(got, x.Type(), 0))
}

// BenchmarkUnquote measures column->>'$.kind' on 150-byte documents, fused and in three steps.
func BenchmarkUnquote(b *testing.B) {
	batch := benchRows(b, "json", func(i int) string {
		return fmt.Sprintf(`{"kind":"%s","amount":%d.5,"user":{"id":%d,"name":"customer"},`+
			`"tags":["one","two"],"session":"0123456789abcdef"}`,
			[]string{"login", "logout", "purchase", "refund"}[i%4], i%1000, i)
	})
	steps, types := unquoteSteps(b, "$.kind")
	b.Run("in place", func(b *testing.B) {
		x, err := Compile(nested(steps), types[:1], &Context{})
		require.NoError(b, err)
		benchEval(b, x, batch)
	})
	b.Run("in steps", func(b *testing.B) {
		eval := stepwise(b, steps, types)
		b.ReportAllocs()
		for b.Loop() {
			eval(batch.Cols[0])
		}
		b.ReportMetric(float64(batch.Rows)*float64(b.N)/b.Elapsed().Seconds()/1e6, "Mrows/s")
	})
}
