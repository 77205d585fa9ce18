package shell

import (
	"bytes"
	"database/sql"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/files/export"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// TestSplit feeds texts in one piece and line by line: the statements must be the same.
func TestSplit(t *testing.T) {
	for _, c := range []struct {
		name, in string
		want     []statement
	}{
		{"two", "select 1; select 2;", []statement{{text: "select 1"}, {text: "select 2"}}},
		{"no end mark", "select 1", []statement{{text: "select 1"}}},
		{"quotes", `select ';', "a;b", ` + "`c;d`;", []statement{{text: `select ';', "a;b", ` + "`c;d`"}}},
		{"escaped quote", `select 'it\'s;';x`, []statement{{text: `select 'it\'s;'`}, {text: "x"}}},
		{"doubled quote", `select 'it''s;';x`, []statement{{text: `select 'it''s;'`}, {text: "x"}}},
		{"comments", "select 1 -- a;b\n, 2 # c;d\n, /* e;f */ 3;", []statement{{text: "select 1 -- a;b\n, 2 # c;d\n, /* e;f */ 3"}}},
		{"vertical", `select 1\G select 2\g`, []statement{{text: "select 1", vertical: true}, {text: "select 2"}}},
		{"comment first", "-- a;b\nselect 1;\n-- the end\n", []statement{{text: "-- a;b\nselect 1"}}},
		{"tab comment", "select 1 --\t;'\n;select 2--1;", []statement{{text: "select 1 --\t;'"}, {text: "select 2--1"}}},
		{"long string", "select 'a;\n\\';\nb'';\n';select 2;", []statement{{text: "select 'a;\n\\';\nb'';\n'"}, {text: "select 2"}}},
		{"delimiter", "delimiter //\nbegin; end//\nDELIMITER $$\nx; end$$ delimiter ;\nselect 1;", []statement{{text: "begin; end"}, {text: "x; end"}, {text: "select 1"}}},
		{"psql", "\\dt+ a\n\\timing\n\\l\ndo 1;", []statement{{command: `\dt`}, {command: `\timing`}, {command: `\l`}, {text: "do 1"}}},
		{"short delimiter", "\\d//\na; b//\n\\d go\nc; d go", []statement{{text: "a; b"}, {text: "c; d"}}},
		{"cleared", "select 'a' \\c select 2;", []statement{{text: "select 2"}}},
		{"empty ones", ";;select 1;;", []statement{{text: "select 1"}}},
		{"lines", "select\n1\n;\n", []statement{{text: "select\n1"}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			require.Equal(t, c.want, split(c.in, 0, false))
			require.Equal(t, c.want, split(c.in, 0, true))
		})
	}
	require.Equal(t, []statement{{text: "select 1"}, {command: quitCommand}}, split("select 1; \\q select 2", 0, true))
	require.Equal(t, []statement{{command: quitCommand}}, split("exit\nselect 1;", 0, true))
	require.Equal(t, []statement{{text: "select 1"}, {command: quitCommand}}, split("select 1; -- the end\nQUIT;\nselect 1;", 0, true))
}

// split reads a text line by line, or in one piece.
func split(text string, mode sqlMode, lines bool) (out []statement) {
	var s splitter
	pieces := []string{text}
	if lines {
		pieces = strings.SplitAfter(text, "\n")
	}
	for i, piece := range pieces {
		if s.add(piece); i == len(pieces)-1 {
			s.finish()
		}
		for st, ok := s.next(mode); ok; st, ok = s.next(mode) {
			st.first, st.line = "", 0
			if out = append(out, st); st.command == quitCommand {
				return out
			}
		}
	}
	return out
}

// Each statement is read in the mode that the one before it has left.
func TestSplitModes(t *testing.T) {
	const text = "set sql_mode = 'no_backslash_escapes'; select '\\'; select 'it''s \\\\'; select 1;"
	var s splitter
	s.add(text)
	st, ok := s.next(0)
	require.True(t, ok)
	require.Equal(t, "SET", st.first)
	for _, want := range []string{`select '\'`, `select 'it''s \\'`, "select 1"} {
		st, ok = s.next(syntax.ModeOf("NO_BACKSLASH_ESCAPES,OF_THE_FUTURE"))
		require.True(t, ok)
		require.Equal(t, want, st.text)
	}
	require.False(t, s.pending())
	s.add("select 'a\n")
	_, ok = s.next(0)
	require.False(t, ok)
	require.True(t, s.pending())
}

func TestBox(t *testing.T) {
	var out bytes.Buffer
	b := &boxPrinter{out: &out}
	require.NoError(t, b.Head([]export.Column{{Name: "n", Kind: "INT"}, {Name: "text", Kind: "VARCHAR"}}))
	require.NoError(t, b.Row([]sql.RawBytes{[]byte("1"), []byte("日本")}))
	require.NoError(t, b.Row([]sql.RawBytes{[]byte("100"), []byte("abc")}))
	require.NoError(t, b.End())
	require.Equal(t, `+-----+------+
| n   | text |
+-----+------+
|   1 | 日本 |
| 100 | abc  |
+-----+------+
`, out.String())
}
