package dialect

import (
	"testing"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	_ "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
	"github.com/scree-db/scree/sql-gateway/parse/syntax/syntaxtest"
)

// TestRewrite checks the rewrites of syntax that the parser lacks. An empty expectation means that the text is unchanged. Every
// rewritten text must parse.
func TestRewrite(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{`select a like b escape concat('', '!') from t`, `select a like scree_like_pattern(b, concat('', '!')) from t`},
		{`select 'a' like ('x' || b) escape ? and 1`, `select 'a' like scree_like_pattern(('x' || b), ?) and 1`},
		{`SET PERSIST a = 1`, `SET GLOBAL a = 1`},
		{` set  persist a = ', persist b',persist b = "x"`, ` set  GLOBAL a = ', persist b',GLOBAL b = "x"`},
		{`SELECT persist a`, ``},
		{
			`set /* x */ persist a = 1, /* , persist */ persist /* y */ b = 2, c = (1, persist)`,
			`set /* x */ GLOBAL a = 1, /* , persist */ GLOBAL /* y */ b = 2, c = (1, persist)`,
		},
		{`select 1 order by cast(a as nchar) nulls first`, `select 1 order by cast(a as CHAR)`},
		{`select a like 'b' escape '!'`, ``},
		{`(select a from t) for update`, `(select a from t for update) `},
		{`((select (a) from (t))) order by (a) for share nowait;`, `((select (a) from (t) for share nowait)) order by (a) ;`},
		{`select 1 union (select a from t) lock in share mode`, `select 1 union (select a from t lock in share mode) `},
		{`(select 1) union select a from (t) for update`, ``},
		{`select a from t where a in (select 1) for update`, ``},
		{`create table t (a char(3) ascii, ascii text)`, `create table t (a char(3) CHARACTER SET latin1, ascii text)`},
		{`alter table t change text ascii int`, ``},
		{`load data infile 'f' into table t charset gbk (charset)`, `load data infile 'f' into table t CHARACTER SET gbk (charset)`},
		{`load data infile 'f' into table d.charset charset gbk`, `load data infile 'f' into table d.charset CHARACTER SET gbk`},
		{`alter table t add d date default date'2020-01-02'`, `alter table t add d date default  '2020-01-02'`},
		{`alter table t add unique if not exists (a)`, `alter table t add unique   (a)`},
		{`select 'x escape y', a -- like escape b`, ``},
		{`select a from t where a sounds like 'b' and c`, `select a from t where a LIKE scree_sounds_like('b') and c`},
		{`select json_value(a, '$.b')`, ``},
		{
			`select json_value(a, '$.b' returning decimal(4,2))`,
			`select json_value(a, '$.b' , CAST(NULL AS decimal(4,2)), 'null', NULL, 'null', NULL)`,
		},
		{
			`select json_value(a, '$' default '1' on empty error on error), 2`,
			`select json_value(a, '$' , NULL, 'default', '1', 'error', NULL), 2`,
		},
		{
			`select json_value(a, '$' returning json null on error)`,
			`select json_value(a, '$' , CAST(NULL AS json), 'null', NULL, 'null', NULL)`,
		},
		{`select now() + interval (1 + 2) day`, `select now() + interval scree_value(1 + 2) day`},
		{`select interval(1, 2, 3) day`, ``},
		{`select match(a, b) against('x') > 0 from t`, `select (match(a, b) against('x')) > 0 from t`},
		{`select match(a) against('x') from t`, ``},
		{`select match t.a,t.b against('x') > 0 from t`, `select (match (t.a,t.b) against('x')) > 0 from t`},
		{`select a from (values row(1)) as t (a)`, `select a from  LATERAL (values row(1)) as t (scree_not_lateral, a)`},
		{
			`select * from a full outer join b on a.c = b.c or a.d where 1`,
			`select * from a LEFT JOIN b on scree_full_join() OR a.c = b.c or a.d where 1`,
		},
		{
			`select * from a full outer join (b join c on 1) using (d)`,
			`select * from a LEFT JOIN (b join c on 1) using (scree_full_join, d)`,
		},
		{
			`select * from a full outer join b left join c on 1 on 2`,
			`select * from a LEFT JOIN b left join c on 1 on scree_full_join() OR 2`,
		},
		{`select * from a full join b on a.c = b.c`, ``},
		{
			`select a from t order by f(a, 1) nulls last, b desc nulls last, 1`,
			`select a from t order by scree_null_order(f(a, 1)), b DESC, 1`,
		},
		{
			`select a from t order by 1 desc nulls first limit 1`,
			`select a from t order by scree_null_order(1) DESC limit 1`,
		},
		{
			`select cast(a as int), cast(b as varchar(3)), c as integers from t`,
			`select cast(a as SIGNED), cast(b as CHAR(3)), c as integers from t`,
		},
		{
			`select a from t group by grouping sets ((a, b), (), rollup (a))`,
			`select a from t group by scree_grouping_sets ((a, b), scree_no_keys(), scree_rollup (a))`,
		},
		{`select 1 from t where a in (select 1) and (b) escape`, ``},
		{`select cast('a' as nchar(3))`, `select cast('a' as CHAR(3))`},
		{
			`select json_value(json_value(a, '$' returning json), '$.a' null on empty)`,
			`select json_value(json_value(a, '$' , CAST(NULL AS json), 'null', NULL, 'null', NULL), ` +
				`'$.a' , NULL, 'null', NULL, 'null', NULL)`,
		},
		{
			`select a like json_value(b, '$.c' returning char) escape lower('|')`,
			`select a like scree_like_pattern(json_value(b, '$.c' , CAST(NULL AS char), 'null', NULL, 'null', NULL), lower('|'))`,
		},
	} {
		out, changed, err := rewriteClauses(c.text, 0)
		require.NoError(t, err)
		require.Equal(t, c.want != "", changed, c.text)
		if !changed {
			continue
		}
		require.Equal(t, c.want, out)
		stmt, err := new(Parser).Parse(c.text)
		require.NoError(t, err, out)
		if query, ok := stmt.(*ast.SelectStmt); ok {
			require.Contains(t, c.text, query.Fields.Fields[0].Text(), "column labels must keep their original spelling")
		}
	}
}

// FuzzRewrite checks that rewrite does not panic on arbitrary text, or on its own output.
func FuzzRewrite(f *testing.F) {
	for _, seed := range []string{
		`a like b escape (`, `json_value(a returning`, `interval (a) day`, `sounds like`, "'`\"", `json_value(a,b null on empty`,
	} {
		f.Add(seed, false)
	}
	f.Fuzz(func(t *testing.T, text string, noEscapes bool) {
		for range 4 {
			out, changed, err := rewriteClauses(text, escapeMode(noEscapes))
			if err != nil || !changed {
				return
			}
			text = out
		}
	})
}

// JSON_TABLE is rewritten to an internal function, and ShowQuery restores the original text.
func TestJSONTable(t *testing.T) {
	const text = "SELECT * FROM `t` JOIN JSON_TABLE(`t`.`a`, '$[*]' COLUMNS " +
		"(a int path '$.\\\"x y\\\"' default '\"it''s\"' on empty, nested path '$' columns (n for ordinality))) AS `j`"
	out, changed, err := rewriteClauses(text, 0)
	require.NoError(t, err)
	require.True(t, changed)
	stmt, err := parser.New().ParseOneStmt(out, "", "")
	require.NoError(t, err, out)
	require.NotNil(t, stmt)
	require.Equal(t, text, ShowQuery(out))
	_, err = ParseStored(text)
	require.NoError(t, err)
	columns, err := JSONColumns(`(a int path '$."x y"' default '"it''s"' on empty, nested path '$' columns (n for ordinality))`)
	require.NoError(t, err)
	require.Equal(t, `$."x y"`, columns[0].Path)
	require.Equal(t, `"it's"`, *columns[0].OnEmpty.Default)
	require.Equal(t, "n", columns[1].Nested[0].Name)
}

func escapeMode(noEscapes bool) mysql.SQLMode {
	if noEscapes {
		return mysql.ModeNoBackslashEscapes
	}
	return 0
}

// The parsed columns of JSON_TABLE do not depend on white space, comments, quoting or the SQL mode.
func TestJSONColumnsIgnoreSpelling(t *testing.T) {
	const text = `(a int path '$."x y"' default '"it''s"' on empty, nested path '$\\' columns (n for ordinality, ` +
		"`b c`" + ` char(3) path '$.b'))`
	want, err := JSONColumns(text)
	require.NoError(t, err)
	rapid.Check(t, func(t *rapid.T) {
		mode := rapid.SampledFrom([]mysql.SQLMode{0, mysql.ModeNoBackslashEscapes, mysql.ModeANSIQuotes}).Draw(t, "mode")
		other := syntaxtest.Variant(t, text, mode)
		got, err := JSONColumns(syntax.Portable(other, mode))
		require.NoError(t, err, "%q", other)
		require.Equal(t, want, got)
	})
}

// misread detects the texts that the parser would interpret differently from MySQL, and rewrites can be combined.
func TestMisread(t *testing.T) {
	const modes = mysql.ModeANSIQuotes | mysql.ModeNoBackslashEscapes
	for _, c := range []struct {
		text    string
		mode    mysql.SQLMode
		want    string
		misread bool
	}{
		{`select N'x' /* 'z' */ 'y', _utf8mb4 'a' "b'" from t`, 0, `select N'xy', _utf8mb4 'ab''' from t`, true},
		{`select _utf8mb4'\' ''''`, modes, `select _utf8mb4'\'''`, true},
		{`select _gbk'a' 'b'`, 0, `select scree_introduced('gbk', _binary'ab')`, true},
		{`select _gbk 0x61`, 0, `select scree_introduced('gbk', _binary 0x61)`, false},
		{`select a from t where b > now() - interval (1) day`, 0, `select a from t where b > now() - interval scree_value(1) day`, true},
		{`select "a\"`, modes, "select `a\\`", true},
		{`select "a\\"`, 0, ``, false},
		{`select 'x' 'y', N 'x'`, 0, ``, false},
		{`select a from lateral (select 1) a, json_table('[]', '$' columns (b int path '$')) b`, 0,
			`select a from lateral (select 1) a, LATERAL (SELECT scree_json_table('[]', '$', '(b int path ''$'')')) b`, false},
	} {
		out, changed, err := rewriteClauses(c.text, c.mode)
		require.NoError(t, err)
		require.Equal(t, c.want != "", changed, c.text)
		require.Equal(t, c.want, out)
		require.Equal(t, c.misread, misread(c.text, c.mode), c.text)
		if changed {
			p := parser.New()
			p.SetSQLMode(c.mode)
			_, _, err = p.Parse(out, "", "")
			require.NoError(t, err, out)
		}
	}
}

// rewriteClauses returns the rewritten text, or "" if nothing was rewritten.
func rewriteClauses(text string, mode mysql.SQLMode) (out string, changed bool, err error) {
	r := rewrite(text, mode, clauses)
	if len(r.edits) == 0 {
		return "", false, r.err
	}
	return r.String(), true, r.err
}
