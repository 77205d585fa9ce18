package syntax

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
)

const bothModes = mysql.ModeNoBackslashEscapes | mysql.ModeANSIQuotes

var kindNames = map[Kind]string{
	Comment: "c", Mark: "m", Hint: "h", Word: "w", Name: "n", String: "s", Number: "d", Variable: "v", Operator: "o",
}

// formatTokens formats each token as kind:text. An ellipsis marks an unterminated token.
func formatTokens(text string, mode mysql.SQLMode) string {
	var out []string
	s := New(text, mode)
	for {
		t := s.Scan()
		if t.Kind == End {
			if t.Form == Open {
				out = append(out, "...")
			}
			return strings.Join(out, " ")
		}
		one := kindNames[t.Kind] + ":" + t.Text
		if t.Form == Open {
			one += "..."
		}
		out = append(out, one)
	}
}

// The expected tokens are those of MySQL 9.7, against which each case was checked.
func TestTokens(t *testing.T) {
	for _, c := range []struct {
		text string
		mode mysql.SQLMode
		want string
	}{
		{"select a,`b``c` from t", 0, "w:select w:a o:, n:`b``c` w:from w:t"},
		{"1.5e+3 1e5 1e .5 1.e2 1a 0x1f 0xg 0b01 0b12 01 1..2 1e3a", 0,
			"d:1.5e+3 d:1e5 w:1e d:.5 d:1.e2 w:1a d:0x1f w:0xg d:0b01 w:0b12 d:01 d:1. d:.2 d:1e3 w:a"},
		{"x'1f' X'' b'01' x'1g' n'a' _utf8mb4 'b'", 0, "d:x'1f' d:X'' d:b'01' w:x s:'1g' w:n s:'a' w:_utf8mb4 s:'b'"},
		{"t.1 t.1e5 t.select t . 1 `t`.5 a.b.5 5.5.5", 0,
			"w:t o:. n:1 w:t o:. n:1e5 w:t o:. n:select w:t o:. d:1 n:`t` o:. n:5 w:a o:. n:b o:. n:5 d:5.5 d:.5"},
		{`'a''b' 'a\'b' "c""d" '\\' `, 0, `s:'a''b' s:'a\'b' s:"c""d" s:'\\'`},
		{`'\' "\" '' `, mysql.ModeNoBackslashEscapes, `s:'\' s:"\" s:''`},
		{`"a\" 'b\'' "c""d".5`, mysql.ModeANSIQuotes, `n:"a\" s:'b\'' n:"c""d" o:. n:5`},
		{"@a.b @'c d' @`e``f` @@global.x @@`y` @ z root@localhost 'r'@'%' u@127.0.0.1", 0,
			"v:@a.b v:@'c d' v:@`e``f` v:@@global.x v:@@`y` v:@ w:z w:root v:@localhost s:'r' v:@'%' w:u v:@127.0.0.1"},
		{"a<=>b->>'$' ->c:=1||2&&3!=4<>5<<6>=7!8:d", 0,
			"w:a o:<=> w:b o:->> s:'$' o:-> w:c o::= d:1 o:|| d:2 o:&& d:3 o:!= d:4 o:<> d:5 o:<< d:6 o:>= d:7 o:! d:8 o:: w:d"},
		{"1--1 1-- 2\n3 --\x01;\n--\t'\n-- ", 0, "d:1 o:- o:- d:1 d:1 c:-- 2\n d:3 c:--\x01;\n c:--\t'\n c:-- "},
		{"1 # ;\n2 --", 0, "d:1 c:# ;\n d:2 c:--"},
		{"1/*/ 2 */3/**/4 /* /* */ 5 */6", 0, "d:1 c:/*/ 2 */ d:3 c:/**/ d:4 c:/* /* */ d:5 o:* o:/ d:6"},
		{"/*!50003 a*//*!b*//*!99999 c /* d */ ; */ /*!999999\\- x */e /*M!100100 f*/", 0,
			"m:/*!50003 w:a m:*/ m:/*! w:b m:*/ c:/*!99999 c /* d */ ; */ c:/*!999999\\- x */ w:e c:/*M!100100 f*/"},
		{"/*!080011 1*/ /*!500001*/ /*!500001 */ /*!100100 1*/ /*!5000 1*/", 0,
			"m:/*!080011 d:1 m:*/ m:/*!50000 d:1 m:*/ c:/*!500001 */ c:/*!100100 1*/ m:/*! d:5000 d:1 m:*/"},
		{"/*!50000 1 /* 2 */ 3 /*!50000 4 */ 5 */", 0, "m:/*!50000 d:1 c:/* 2 */ d:3 m:/*!50000 d:4 m:*/ d:5 o:* o:/"},
		{"/*T![ttl] a */ /*T![nope] b */ /*T! c */ /*TX*/", 0, "m:/*T![ttl] w:a m:*/ c:/*T![nope] b */ m:/*T! w:c m:*/ c:/*TX*/"},
		{"select /*+ a(b) */ 1 /*+ c */ from t.update /*+ d */", 0,
			"w:select h:/*+ a(b) */ d:1 c:/*+ c */ w:from w:t o:. n:update c:/*+ d */"},
		{"'a", 0, "s:'a..."}, {`'a\'`, 0, `s:'a\'...`}, {`'a\`, 0, `s:'a\...`}, {"`a", 0, "n:`a..."}, {"@'a", 0, "v:@'a..."},
		{"a /* b", 0, "w:a c:/* b..."}, {"a /*!99999 /* */", 0, "w:a c:/*!99999 /* */..."}, {"a /*!50000 b", 0, "w:a m:/*!50000 w:b ..."},
		{"a\\G \\", 0, "w:a o:\\ w:G o:\\"}, {"", 0, ""}, {" \v\f", 0, ""}, {"é1 \xff\xa0", 0, "w:é1 w:\xff\xa0"},
	} {
		require.Equal(t, c.want, formatTokens(c.text, c.mode), "%s", c.text)
	}
}

func TestParts(t *testing.T) {
	var out []string
	for _, p := range Parts("SELECT /* ( */ f(A, (`B`)) ;", 0) {
		out = append(out, fmt.Sprintf("%d%s", p.Depth, p.Word))
	}
	require.Equal(t, []string{"0select", "0f", "0(", "1a", "1,", "1(", "2", "1)", "0)", "0;"}, out)
}

func TestIdentifier(t *testing.T) {
	for text, want := range map[string]string{"ab": "ab", "`a``b`": "a`b", `"a""\"`: `a"\`} {
		s := New(text, mysql.ModeANSIQuotes)
		name, ok := s.Next().Identifier()
		require.True(t, ok)
		require.Equal(t, want, name)
	}
	for _, text := range []string{"'a'", "1", "``", "`a", "`", "", "@a"} {
		s := New(text, 0)
		_, ok := s.Next().Identifier()
		require.False(t, ok, text)
	}
}

// checkTokens checks an invariant of every text: the tokens cover it in order, with only white space between them.
func checkTokens(t require.TestingT, text string, mode mysql.SQLMode) {
	s, end := New(text, mode), 0
	for {
		tok := s.Scan()
		require.Empty(t, strings.Trim(text[end:tok.From], " \t\n\v\f\r"))
		require.Equal(t, text[tok.From:tok.To()], tok.Text)
		end = tok.To()
		if tok.Kind == End {
			require.Equal(t, len(text), end)
			require.Equal(t, End, s.Scan().Kind)
			return
		}
		require.NotEmpty(t, tok.Text)
	}
}

// scanByLines scans a text that is supplied one line at a time through More.
func scanByLines(text string, mode mysql.SQLMode) (out []Token) {
	s := New("", mode)
	for end := 0; end < len(text); {
		if n := strings.IndexByte(text[end:], '\n'); n >= 0 {
			end += n + 1
		} else {
			end = len(text)
		}
		s.More(text[:end])
		for t := s.Scan(); t.Kind != End; t = s.Scan() {
			if t.Form != Open || end == len(text) {
				out = append(out, t)
			}
		}
	}
	return out
}

func scanAll(text string, mode mysql.SQLMode) (out []Token) {
	s := New(text, mode)
	for t := s.Scan(); t.Kind != End; t = s.Scan() {
		out = append(out, t)
	}
	return out
}

// fragments are the building blocks of random texts. They include everything that starts, ends or escapes a token.
var fragments = rapid.SampledFrom([]string{
	"'", `"`, "`", `\`, "/*", "*/", "/*!50000", "/*!99999", "/*!", "/*+", "/*T![ttl]", "--", "-- ", "#", "\n", " ",
	"@", "@@", ".", ";", "(", ")", ",", "*", "/", "select", "a", "x", "b", "N", "1", "0x",
	"e", "+", "é", "\x00", "5", "<=", ">", "[", "]",
})

// Scanning a text line by line yields the same tokens as scanning it at once.
func TestIncrementalScanMatchesFullScan(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := strings.Join(rapid.SliceOfN(fragments, 0, 30).Draw(t, "text"), "")
		for _, mode := range []mysql.SQLMode{0, bothModes} {
			checkTokens(t, text, mode)
			require.Equal(t, scanAll(text, mode), scanByLines(text, mode), "%q", text)
		}
	})
}

func FuzzScanner(f *testing.F) {
	for _, text := range []string{
		"select 'a\\'', \"b\", `c` -- d\n", "/*!50000 @@global.a := 0x1f */ /* x", "/*!99999 /* */ */ .5e+1 t.5",
		"/*T![ttl,x] a*/ x'1f' '\\",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, mode := range []mysql.SQLMode{0, mysql.ModeNoBackslashEscapes, mysql.ModeANSIQuotes, bothModes} {
			checkTokens(t, text, mode)
			require.Equal(t, scanAll(text, mode), scanByLines(text, mode))
		}
	})
}

// BenchmarkScanner includes pathological texts, for which scanning must also take linear time.
func BenchmarkScanner(b *testing.B) {
	for _, c := range []struct{ name, text string }{
		{"point", "SELECT c FROM sbtest1 WHERE id=50231"},
		{"join", "SELECT o.id, c.`name`, SUM(l.price * (1 - l.discount)) FROM orders o JOIN customer c ON o.customer = c.id " +
			"JOIN line l ON l.`order` = o.id WHERE c.city = 'Paris' AND o.day >= '2024-01-01' GROUP BY o.id, c.`name` -- report\n"},
		{"escapes", "'" + strings.Repeat(`\\`, 50000) + "'"},
		{"quotes", strings.Repeat("'", 100000)},
		{"comments", strings.Repeat("/*", 50000)},
		{"versions", strings.Repeat("/*!99999", 20000)},
		{"text", "'" + strings.Repeat("a", 100000) + "'"},
	} {
		b.Run(c.name, func(b *testing.B) {
			b.SetBytes(int64(len(c.text)))
			b.ReportAllocs()
			for b.Loop() {
				s := New(c.text, 0)
				for s.Next().Kind != End {
				}
			}
		})
	}
}
