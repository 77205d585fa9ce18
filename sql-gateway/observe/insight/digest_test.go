package insight

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

func TestShape(t *testing.T) {
	for text, want := range map[string]string{
		"SELECT  a1 FROM t2\n WHERE b = 12.5":    "SELECT a1 FROM t2 WHERE b = 0",
		`x='it''s' AND y="a\"b" AND 1`:           "x='' AND y='' AND 0",
		"SELECT `a 1`, 1e5, 0x1F, 2nd, x'1f'":    "SELECT `a 1`, 0, 0, 2nd, 0",
		"/* trace 17 */ SELECT /*+ h(1) */ 1":    "SELECT 0",
		"unfinished 'string 1":                   "unfinished ''",
		"'a'\"b\"1e3a":                           "'' '' 0 a",
		"select 1 order by 2, a, (3) limit 4":    "select 0 order by 2, a, (3) limit 0",
		"a /*!50000 b*/ /*!99999 c */ -- d\n -1": "a b -0",
	} {
		require.Equal(t, want, string(appendShape(nil, text, 0)), text)
	}
	require.Equal(t, "a='' and `b`=''", string(appendShape(nil, `a='\' and "b"='x'`, mysql.ModeNoBackslashEscapes|mysql.ModeANSIQuotes)))
}

// A shape has the digest that the parser finds for the text, whatever pieces it is made of.
func TestShapeHasDigest(t *testing.T) {
	pieces := []string{
		"select", " ", "\n", "a", "t1", "`q 1`", "1", "23.5", "1e5", "0x1f", "1a", "'x'", "'it''s'", `"y"`, `'\''`, "=", "-", "+",
		"(", ")", ",", "/* c */", "/*+ h() */", "--", "in", "from", "?", "@v", "x'1f'", "*",
	}
	rng := rand.New(rand.NewPCG(1, 2))
	for range 20_000 {
		var text strings.Builder
		for range 1 + rng.IntN(8) {
			text.WriteString(pieces[rng.IntN(len(pieces))] + " ")
		}
		if rng.IntN(2) == 0 {
			text.WriteString("order by 1, a, 2 limit 3")
		}
		want, _ := parser.NormalizeDigest(text.String())
		shape := string(appendShape(nil, text.String(), 0))
		got, _ := parser.NormalizeDigest(shape)
		require.Equal(t, want, got, "%q %q", text.String(), shape)
	}
}

func TestDigest(t *testing.T) {
	d := newDigests()
	one := d.of("SELECT * FROM t WHERE a = 1 AND b IN ('x', 'y')", 0)
	require.Equal(t, "select * from `t` where `a` = ? and `b` in ( ... )", one.Text)
	require.Same(t, one, d.of("SELECT * FROM t WHERE a = 22 AND b IN ('z', 'it''s')", 0))
	require.Len(t, one.Hash, 64)
	for i := range shapesMax + 10 {
		d.of("SELECT c"+strings.Repeat("x", i%100)+" FROM t"+strings.Repeat("y", i/100), 0)
	}
	require.LessOrEqual(t, len(d.byShape), shapesMax)
	d.of("SELECT '"+strings.Repeat("long ", 1<<16), 0)
}

func BenchmarkDigest(b *testing.B) {
	d := newDigests()
	const text = "SELECT c FROM sbtest1 WHERE id=499284 AND k BETWEEN 100 AND 200 AND pad='abcdefghijklmnop'"
	b.Run("shape", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			d.of(text, 0)
		}
	})
	b.Run("parser", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			parser.NormalizeDigest(text)
		}
	})
}
