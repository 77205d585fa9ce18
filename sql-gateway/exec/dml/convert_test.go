package dml

import (
	"bytes"
	"io"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/codec/datum"
)

// conversions are a table with a column of every type, and texts that people put there.
type conversions struct {
	env *Env
	tg  *target
}

func newConversions(t testing.TB) conversions {
	w := newWorld(t)
	table := w.create(`CREATE TABLE t (a TINYINT, b BIGINT, c BIGINT UNSIGNED, d DECIMAL(5,2), e DECIMAL(65,30) UNSIGNED, f DOUBLE, g FLOAT, h DATE, i DATETIME(3),
		j TIMESTAMP(6), k TIME(2), l YEAR, m CHAR(3), n VARCHAR(3), o BLOB, p BIT(9), q ENUM('x','y'), r SET('x','y'), s JSON)`)
	env := w.env(t.Context())
	tg, err := newTarget(env, table)
	require.NoError(t, err)
	return conversions{env, tg}
}

// check holds three conversions of a text against each other. A strict one fails only where the lenient one warns, else both store the
// same; and what is stored can be written as text and stored again.
func (c conversions) check(t require.TestingT, col int, text []byte) {
	f := c.tg.fields[col%len(c.tg.fields)]
	show := func(d datum.Datum) string { return string(d.AppendText(nil, f.ft)) }
	lenient := newConverter(c.env, false)
	strictly := newConverter(c.env, true)
	strictly.mode = lenient.mode // dates without a day are no errors of either
	before := c.env.warnings()
	lax, err := lenient.convert(f, datum.NewBytes(text), nil)
	warned := c.env.warnings() > before
	if err != nil {
		require.Equal(t, "s", f.Name, "only JSON is refused")
		return
	}
	if strict, err := strictly.convert(f, datum.NewBytes(text), nil); err != nil {
		require.True(t, warned, "%q in %s: %v", text, f.Name, err)
	} else {
		require.Equal(t, show(lax), show(strict), "%q in %s", text, f.Name)
	}
	if f.Name == "q" && lax.Uint64() == 0 {
		return // the empty value of an ENUM stands for an error
	}
	again, err := strictly.convert(f, datum.NewBytes([]byte(show(lax))), nil)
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
		c.check(t, rapid.IntRange(0, len(c.tg.fields)-1).Draw(t, "column"), []byte(text.Draw(t, "text")))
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

// A file is text whatever it was saved in, and columns of bytes have its bytes.
func TestLoadText(t *testing.T) {
	name := func(s string) *string { return &s }
	for _, c := range []struct {
		charset  *string
		in, want string
	}{
		{nil, "né", "né"}, {nil, "", ""}, {nil, "\xEF\xBB\xBFné", "né"}, {name("latin1"), "\xEF\xBB\xBFné", "né"}, {nil, "\xFF\xFEn\x00\xE9\x00", "né"}, {nil, "\xFE\xFF\x00n\x00\xE9", "né"},
		{name("Latin1"), "n\xE9 \x80\x81", "né €\u0081"}, {name("gbk"), "\xD6\xD0\x95\x5C", "中昞"}, {name("binary"), "\xEF\xBB\xBFn\xE9", "\xEF\xBB\xBFn\xE9"},
	} {
		text, err := newLoadText(bytes.NewReader([]byte(c.in)), c.charset)
		require.NoError(t, err)
		got, err := io.ReadAll(text)
		require.NoError(t, err)
		require.Equal(t, c.want, string(got), "%q", c.in)
	}
}

func FuzzLoadText(f *testing.F) {
	f.Add([]byte("\x80\x81\xFF,a"))
	f.Fuzz(func(t *testing.T, in []byte) {
		in = append([]byte("a,b"), in...) // so that it has no mark
		charset := "latin1"
		text, err := newLoadText(iotest.OneByteReader(bytes.NewReader(in)), &charset)
		require.NoError(t, err)
		got, err := io.ReadAll(text)
		require.NoError(t, err)
		back, ok := text.from.AppendEncoded(nil, got)
		require.True(t, ok)
		require.Equal(t, in, back)
	})
}
