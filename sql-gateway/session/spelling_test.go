package session

import (
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/parse/redact"
	"github.com/scree-db/scree/sql-gateway/parse/syntax/syntaxtest"
)

// rewrittenStatements are statements that some part of the gateway rewrites, translates or splits.
var rewrittenStatements = []string{
	"select a, `b``c` from t where d = 'it''s; /* x */' and e in (1, 2.5, x'1f')",
	"select /*+ JOIN_ORDER(a, b) INDEX(a i) */ 1 from a join b",
	"select N'x', _utf8mb4 'a\\\\b', 'c' 'd', 1 - -1 from t",
	"select now() + interval (1 + 2) day, json_value(a, '$.b' returning decimal(4,2)) from t",
	"select x.a, k.n from t k, lateral (select k.a) x where x.a > k.n",
	"insert into t (a, b) values (1, '\\\\'), (2, 'b;') as n on duplicate key update a = n.a",
	"update t set a = 1 where b = '/*+ INDEX(x) */' order by 1 limit 5",
	"set global a = 1, b = concat(',', 'x'), session c = 2, @d = 3, e = 4",
	"set transaction read only", "set session transaction isolation level read committed, read only",
	"set persist a = 1, persist b = 'persist c'",
	"start transaction with consistent snapshot, read only", "commit and no chain", "rollback work",
	"create or replace view v as select a from t where a > 1 with check option",
	"create table t (a int default (1 + 2), b varchar(9) default ';' comment 'it''s')",
	"create procedure p(a int) begin declare b int default 1; select ';', b into @c, @d; end",
	"show create function f", "check table t, u quick", "explain format = tree select 1", "select 1 into @a, @b",
}

// canonicalForm parses text and returns its restored SQL, which does not depend on the spelling, and its syntax tree.
func canonicalForm(t *rapid.T, p *sqlParser, text string) (string, ast.StmtNode) {
	node, err := p.parse(text, "utf8mb4", "utf8mb4_bin")
	require.NoError(t, err, "%q", text)
	if create, ok := node.(*program.CreateStmt); ok {
		return string(create.Kind) + " " + create.Name.Name, node
	}
	var out strings.Builder
	if err := node.Restore(format.NewRestoreCtx(format.DefaultRestoreFlags, &out)); err != nil {
		out.WriteString(err.Error())
	}
	return out.String(), node
}

// The spelling of a statement and the SQL mode do not affect its syntax tree, its boundaries in a multi-statement text, or its
// digest.
func TestSpellingDoesNotAffectParsing(t *testing.T) {
	t.Parallel()
	rec, err := insight.New(insight.Options{})
	require.NoError(t, err)
	rapid.Check(t, func(t *rapid.T) {
		plain, p := new(sqlParser), new(sqlParser)
		var mode mysql.SQLMode
		for _, flag := range []mysql.SQLMode{mysql.ModeNoBackslashEscapes, mysql.ModeANSIQuotes} {
			if rapid.Bool().Draw(t, "flag") {
				mode |= flag
			}
		}
		p.mode = mode
		texts := rapid.SliceOfN(rapid.SampledFrom(rewrittenStatements), 1, 3).Draw(t, "texts")
		script := ""
		for _, text := range texts {
			script += syntaxtest.Variant(t, text, mode) + ";"
		}
		for i, text := range texts {
			var first string
			first, script = program.Cut(script, p.mode)
			require.Equal(t, i == len(texts)-1, script == "", "%q", first)
			want, _ := canonicalForm(t, plain, text)
			got, node := canonicalForm(t, p, first)
			require.Equal(t, want, got, "%q", first)
			require.Equal(t, first, node.Text())
			require.Equal(t, rec.Digest(text+";", 0).Text, rec.Digest(first, mode).Text, "%q", first)
		}
	})
}

// A password is redacted regardless of how its statement is spelled.
func TestSpellingDoesNotAffectRedaction(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		p := new(sqlParser)
		mode := rapid.SampledFrom([]mysql.SQLMode{0, mysql.ModeNoBackslashEscapes, mysql.ModeANSIQuotes}).Draw(t, "mode")
		p.mode = mode
		text := syntaxtest.Variant(t, rapid.SampledFrom([]string{
			"create user u identified by 'hunter2'", "set password for u = 'hunter2'", "set @a = 'alter user u identified by ''hunter2'''",
			"set @a = 'x\\\\', @b = 'set password = ''hunter2'''", "prepare s from 'alter user u identified by ''hunter2'''",
			"import into t from 's3://b/f?a=1&secret-access-key=hunter2&b=2'",
			"import into t from 's3://b/day=1/f?secret-access-key=hunter2'",
			"load data infile 's3://b/a=1?session_token=hunter2' into table t",
			"explain import into t from 's3://b/f?secret-access-key=hunter2'",
			"restore database a as b from 's3://b/x=1?access-key=hunter2'",
			"prepare s from 'import into t from ''s3://b/f?secret-access-key=hunter2'''",
			"set @a = concat('?secret-access-key=', 'hunter2')",
			"backup database * to 's3://b/f?secret\\-access-key=hunter2'",
			"trace load data infile 's3://b?access-key=hunter2' into table t",
		}).Draw(t, "text"), mode)
		_, node := canonicalForm(t, p, text)
		st := &statement{node: node, text: text}
		st.text = redact.Statement(st.node, st.text, mode)
		require.NotContains(t, st.text, "hunter2", "%q", text)
	})
}
