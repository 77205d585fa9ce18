package dialect

import (
	"bytes"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

func TestLift(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"SELECT c FROM t WHERE id = 5", "SELECT c FROM t WHERE id = ?|5"},
		{
			"select 1, 'x' from t where a in (1,  2.50) and b='it''s' limit 3",
			"select 1, 'x' from t where a in (?, ?) and b=? limit 3|1|2.50|'it's",
		},
		{
			"UPDATE t SET n = n + 1, c = 'x' WHERE id BETWEEN 1 AND 2;",
			"UPDATE t SET n = n + ?, c = ? WHERE id BETWEEN ? AND ?;|1|'x|1|2",
		},
		{"INSERT INTO t (a, b) VALUES (1, 'x')", "INSERT INTO t (a, b) VALUES (?, ?)|1|'x"},
		{
			"INSERT INTO t VALUES (1, 2) ON DUPLICATE KEY UPDATE a = 3, b = 4",
			"INSERT INTO t VALUES (?, ?) ON DUPLICATE KEY UPDATE a = ?, b = ?|1|2|3|4",
		},
		{
			"SELECT a FROM t WHERE d = DATE '2024-01-01' AND e = -5 AND f = x'1f' AND g = 1e3 AND a = 1",
			"SELECT a FROM t WHERE d = DATE '2024-01-01' AND e = -5 AND f = x'1f' AND g = 1e3 AND a = ?|1",
		},
		{"SELECT a FROM t WHERE a > 1e+30 AND b < 2E-5 AND c = 1", "SELECT a FROM t WHERE a > 1e+30 AND b < 2E-5 AND c = ?|1"},
		{"INSERT INTO t VALUES (1), (2)", ""},
		{"SELECT a FROM t WHERE b = (SELECT 1) AND c = 2", "SELECT a FROM t WHERE b = (SELECT 1) AND c = ?|2"},
		{
			"DELETE FROM t WHERE b IN (SELECT a+1 FROM (SELECT a FROM u WHERE c=2) d WHERE (a=3) GROUP BY a, 1) AND c=4",
			"DELETE FROM t WHERE b IN (SELECT a+1 FROM (SELECT a FROM u WHERE c=2) d WHERE (a=?) GROUP BY a, 1) AND c=?|3|4",
		},
		{
			"UPDATE t SET a=(SELECT b FROM u ORDER BY CAST(c AS CHAR CHARACTER SET gbk), 1 LIMIT 2, 1), b=3",
			"UPDATE t SET a=(SELECT b FROM u ORDER BY CAST(c AS CHAR CHARACTER SET gbk), 1 LIMIT 2, 1), b=?|3",
		},
		{"SELECT a) FROM t WHERE b = 1", ""},
		{"SELECT (SELECT a FROM u WHERE b = 1) FROM t WHERE c = 2", "SELECT (SELECT a FROM u WHERE b = 1) FROM t WHERE c = ?|2"},
		{" SELECT a  +\n1 FROM t WHERE  b = 2", "SELECT a  +\n1 FROM t WHERE b = ?|2"},
		{"SELECT a FROM t WHERE b = @v", ""},
		{"SELECT a FROM t WHERE b = 1 -- one", ""},
		{"SELECT a FROM t WHERE b = 'a\\'b'", "SELECT a FROM t WHERE b = 'a\\'b'"},
		{"SELECT a FROM t WHERE j->'$.a' = 1", ""},
		{"SELECT a FROM t WHERE MATCH (a) AGAINST ('one')", ""},
		{"SELECT a FROM t WHERE b = 1; SELECT 2", ""},
		{"SELECT a + 1 FROM t", "SELECT a + 1 FROM t"},
		{"CREATE TABLE t (a INT DEFAULT 5)", ""},
	} {
		var l Lifted
		got := ""
		if l.Lift(c.text, 0) {
			got = string(l.Form)
			for _, lit := range l.Literals {
				got += "|" + strings.Repeat("'", map[bool]int{true: 1}[lit.String]) + lit.Text
			}
		}
		require.Equal(t, c.want, got, c.text)
	}
}

// unlift substitutes the literals for the question marks of a parameterized text.
func unlift(form []byte, literals []Literal) string {
	var out strings.Builder
	for _, lit := range literals {
		at := bytes.IndexByte(form, '?')
		out.Write(form[:at])
		form = form[at+1:]
		if lit.String {
			out.WriteString("'" + strings.ReplaceAll(lit.Text, "'", "''") + "'")
		} else {
			out.WriteString(lit.Text)
		}
	}
	out.Write(form)
	return out.String()
}

// Substituting the literals into the parameterized text yields the original statement, except for white space.
func FuzzLift(f *testing.F) {
	for _, s := range []string{
		"SELECT c FROM t WHERE id = 5 AND b = 'it''s'", "UPDATE t SET a=1.5,b='' WHERE c>2", "INSERT INTO t VALUES(1,'a b')",
		"delete from t where `a` in(1,2)",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var l Lifted
		if !l.Lift(text, mysql.ModeNoBackslashEscapes) || strings.ContainsAny(text, "`?") ||
			bytes.Count(l.Form, []byte("?")) != len(l.Literals) {
			return
		}
		space := strings.NewReplacer(" ", "", "\t", "", "\n", "", "\r", "", "\v", "", "\f", "")
		require.Equal(t, space.Replace(text), space.Replace(unlift(l.Form, l.Literals)))
	})
}

func BenchmarkLift(b *testing.B) {
	for name, text := range map[string]string{
		"point": "SELECT c FROM sbtest1 WHERE id=50231",
		"insert": "INSERT INTO sbtest1 (id, k, c, pad) VALUES (0, 4992833, " +
			"'83868641912-28773972837-60736120486-75162659906-27563526494', '67847967377-48000963322-62604785301')",
		"update": "UPDATE orders SET state = 'paid', total = total + 12.50 WHERE id = 77 AND customer = 5 AND `day` = '2024-01-01'",
	} {
		b.Run(name, func(b *testing.B) {
			var l Lifted
			b.ReportAllocs()
			for b.Loop() {
				if !l.Lift(text, 0) {
					b.Fatal("not lifted")
				}
			}
		})
	}
}
