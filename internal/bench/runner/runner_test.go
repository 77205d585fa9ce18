package runner

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/bench/answer"
)

func TestOnlyPlainQueriesAreAccepted(t *testing.T) {
	for _, text := range []string{"-- x\nSELECT 'update;', t.delete FROM t; # y", "(SELECT 1)", "WITH a AS (SELECT 1) TABLE a"} {
		require.NoError(t, parse(text, "").checkReadOnly(), text)
	}
	for _, text := range []string{
		"-- x", "DROP TABLE t", "COMMIT", "CALL p()", "SELECT 1; DROP TABLE t", "WITH a AS (SELECT 1) DELETE FROM t",
		"SELECT 1 /*! INTO OUTFILE 'f' */", "TABLE t FOR UPDATE", "TABLE t FOR SHARE", "SELECT * FROM t LOCK IN SHARE MODE",
	} {
		require.Error(t, parse(text, "").checkReadOnly(), text)
	}
}

func TestTablesOfQuery(t *testing.T) {
	s := parse("SELECT x, y FROM A, `o p`.b JOIN (SELECT x, y FROM (c, e)) t ON 1, f ORDER BY x, y", "")
	require.Equal(t, [][2]string{{"d", "a"}, {"o p", "b"}, {"d", "c"}, {"d", "e"}, {"d", "f"}}, s.tables("D"))
}

func TestRewrites(t *testing.T) {
	require.Equal(t, `SELECT "a""b", 'it''s'`, standardQuotes("SELECT `a\"b`, \"it\\'s\" # c", ""))
	require.Equal(t, "SELECT 5- -1", standardQuotes("SELECT 5--1 -- c", ""))
	require.Equal(t, "strip_accents(t.a) NOT ILIKE strip_accents('é') OR f(a) ILIKE 'b'",
		parse("t.a NOT LIKE 'é' OR f(a) LIKE 'b'", standardMode).foldLike())
	for text, want := range map[string]string{
		"(TABLE t ORDER BY a LIMIT 1);":     "(TABLE t ORDER BY a, 1 ASC, 2 ASC LIMIT 1);",
		"SELECT f() OVER (ORDER BY a) -- x": "SELECT f() OVER (ORDER BY a) ORDER BY 1 ASC, 2 ASC -- x",
	} {
		require.Equal(t, want, parse(text, "").breakTies(2, "ASC"))
	}
	columns := []answer.Column{{Name: "a"}, {Name: "SUM(b)"}, {Name: "c"}}
	require.Equal(t, []int{2, 1, 0}, parse("TABLE t ORDER BY 3, sum(b) DESC, x, `A` LIMIT 1, 2", "").sortColumns(columns))
}

func FuzzParseLiterals(f *testing.F) {
	for _, text := range []string{"", "NULL", "'", "a,\n'b'\r\n", "\x00é"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		rows, err := parseLiterals(literal(text) + ",NULL\n")
		require.NoError(t, err)
		require.Equal(t, []answer.Row{{{String: text, Valid: true}, {}}}, rows)
		_, _ = parseLiterals(text) // it must not panic
	})
}

// Only the pauses count, and stolen time is busy.
func TestBusyMeter(t *testing.T) {
	readings := []string{
		"", // another system
		"cpu  10 0 10 100 5 0 0 0 7 0\ncpu0 1", "cpu  11 0 10 108 6 0 0 0 8 0\ncpu0 1",
		"cpu  900 0 10 108 6 0 0 0 8 0\n", "cpu  902 1 11 109 6 0 0 5 8 0\n",
	}
	m := &busyMeter{stat: func() (text string) {
		text, readings = readings[0], readings[1:]
		return text
	}}
	for _, want := range []*float64{nil, new(0.1), new(0.5)} {
		require.NoError(t, m.sample(t.Context()))
		require.Equal(t, want, m.share())
	}
}

func TestWarningsAreNoErrors(t *testing.T) {
	for messages, want := range map[string]string{
		"": "",
		"\x1b[90mWARNING:\n\x1b[00mThis is deprecated.\nUse that.\n\nWarning: another\n": "",
		"Warning: slow\nBinder Error: no column x\n\nLINE 1: x\n":                        "Binder Error: no column x",
		"Invalid Input Error: WARNING: x\n":                                              "Invalid Input Error: WARNING: x",
	} {
		require.Equal(t, want, errorIn(messages))
	}
}
