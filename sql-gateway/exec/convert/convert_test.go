package convert_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/exec/dml/dmltest"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
)

// conversions are a table with a column of every type, and texts that people put there.
type conversions struct {
	plan   *bind.Context
	fields []*convert.Field
}

func fieldsOf(t testing.TB, table *schema.Table) (fields []*convert.Field) {
	for _, c := range table.Columns {
		f, err := convert.NewField(c)
		require.NoError(t, err)
		fields = append(fields, &f)
	}
	return fields
}

func newConversions(t testing.TB) conversions {
	w := dmltest.New(t)
	table := w.Create(`CREATE TABLE t (a TINYINT, b BIGINT, c BIGINT UNSIGNED, d DECIMAL(5,2), e DECIMAL(65,30) UNSIGNED, f DOUBLE, g FLOAT, h DATE, i DATETIME(3),
		j TIMESTAMP(6), k TIME(2), l YEAR, m CHAR(3), n VARCHAR(3), o BLOB, p BIT(9), q ENUM('x','y'), r SET('x','y'), s JSON)`)
	plan, fields := w.Plan(), fieldsOf(t, table)
	return conversions{plan, fields}
}

// check holds three conversions of a text against each other. A strict one fails only where the lenient one warns, else both store the
// same; and what is stored can be written as text and stored again.
func (c conversions) check(t require.TestingT, col int, text []byte) {
	f := c.fields[col%len(c.fields)]
	show := func(d datum.Datum) string { return string(d.AppendText(nil, f.Type)) }
	lenient := convert.New(c.plan.Expr, c.plan.Vars, false)
	strictly := convert.New(c.plan.Expr, c.plan.Vars, true)
	strictly.Mode = lenient.Mode // dates without a day are no errors of either
	before := c.plan.Expr.Warnings.Count
	lax, err := lenient.Convert(f, datum.NewBytes(text), nil)
	warned := c.plan.Expr.Warnings.Count > before
	if err != nil {
		require.Equal(t, "s", f.Name, "only JSON is refused")
		return
	}
	if strict, err := strictly.Convert(f, datum.NewBytes(text), nil); err != nil {
		require.True(t, warned, "%q in %s: %v", text, f.Name, err)
	} else {
		require.Equal(t, show(lax), show(strict), "%q in %s", text, f.Name)
	}
	if f.Name == "q" && lax.Uint64() == 0 {
		return // the empty value of an ENUM stands for an error
	}
	again, err := strictly.Convert(f, datum.NewBytes([]byte(show(lax))), nil)
	require.NoError(t, err, "%q in %s: %q", text, f.Name, show(lax))
	require.Equal(t, show(lax), show(again), "%q in %s", text, f.Name)
}

func TestConvertTexts(t *testing.T) {
	c := newConversions(t)
	text := rapid.OneOf(
		rapid.StringMatching(`[ \t]?[+-]?[0-9]{0,22}(\.[0-9]{0,9})?(e[+-]?[0-9]{1,3})?[ x]?`),
		rapid.StringMatching(`[0-9]{1,5}[-/.:][0-9]{1,2}[-/.:][0-9]{1,4}([ T][0-9]{1,3}:[0-9]{2}(:[0-9]{2}(\.[0-9]{0,8})?)?)?(Z|\+0[0-9]:30)?`),
		rapid.StringMatching(`-?([0-9]{1,3} )?[0-9]{1,4}:[0-9]{2}(:[0-9]{2}(\.[0-9]{0,8})?)?`),
		rapid.StringMatching(`[xyé ,]{0,5}`),
	)
	rapid.Check(t, func(t *rapid.T) {
		c.check(t, rapid.IntRange(0, len(c.fields)-1).Draw(t, "column"), []byte(text.Draw(t, "text")))
	})
}

func FuzzConvert(f *testing.F) {
	for i, s := range []string{"-129", "-99999999999999999999", "18446744073709551615", "999.995", "1e40", "-1e400", " 1.5 ", "25/12/2020", "2020-02-29 23:59:59.9999", "9999-12-31 23:59:59.9999",
		"-838:59:59.999", "2050-01-01x", "0000", "äöü ", "", "\x01\xFF", "x,y", "0", "[1, {}]", "0000-00-00"} {
		f.Add(byte(i), []byte(s))
		f.Add(byte(i*7), []byte(s))
	}
	c := newConversions(f)
	f.Fuzz(func(t *testing.T, col byte, text []byte) { c.check(t, int(col), text) })
}

func TestQuickConversionAgreesWithTheFull(t *testing.T) {
	w := dmltest.New(t)
	table := w.Create(`CREATE TABLE t (a TINYINT NOT NULL, b BIGINT UNSIGNED NOT NULL, c DECIMAL(5,2) NOT NULL, d DECIMAL(18,3) UNSIGNED NOT NULL,
		e DECIMAL(40,20) NOT NULL, f CHAR(3) NOT NULL, g VARCHAR(4) NOT NULL, h VARBINARY(3) NOT NULL, i DATE NOT NULL)`)
	plan, fields := w.Plan(), fieldsOf(t, table)
	rapid.Check(t, func(t *rapid.T) {
		text := []byte(rapid.OneOf(rapid.StringMatching(`-?[0-9]{0,20}(\.[0-9]{0,5})?`), rapid.StringMatching(`[a-zé .-]{0,5}`), rapid.StringMatching(`[0-9]{4}-[01][0-9]-[0-3][0-9]`)).Draw(t, "text"))
		f := fields[rapid.IntRange(0, len(fields)-1).Draw(t, "column")]
		var quick datum.Datum
		if !f.ParseFast(&quick, text) {
			return
		}
		before := plan.Expr.Warnings.Count
		full, err := convert.New(plan.Expr, plan.Vars, false).Convert(f, datum.NewBytes(text), nil)
		require.NoError(t, err)
		require.Equal(t, before, plan.Expr.Warnings.Count, "%q in %s", text, f.Name)
		require.Equal(t, full, quick, "%q in %s", text, f.Name)
	})
}
