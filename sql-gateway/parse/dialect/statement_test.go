package dialect

import (
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	_ "github.com/pingcap/tidb/pkg/parser/test_driver"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
)

func parseOrNil(text string) ast.StmtNode {
	stmt, _ := new(Parser).Parse(text) // nil after an error
	return stmt
}

// TestStatement checks each resulting AST by printing it with the parser.
func TestStatement(t *testing.T) {
	for text, want := range map[string]string{
		"show storage engines":                             "SHOW ENGINES",
		"set local /* x */ transaction read only":          "SET @@SESSION.`tx_read_only`=_UTF8MB4'1'",
		"alter user u default role none; -- c":             "SET DEFAULT ROLE NONE TO `u`@`%`",
		"reset persist wait_timeout":                       "SET @@GLOBAL.`wait_timeout`=DEFAULT",
		"RESET PERSIST IF EXISTS `wait_timeout`;":          "SET @@GLOBAL.`wait_timeout`=DEFAULT",
		"rollback work to savepoint s":                     "ROLLBACK TO s",
		"DESCRIBE t 'a%'":                                  "SHOW COLUMNS IN `t` LIKE _UTF8MB4'a%'",
		"/* app */ desc `d`.`t t` \"it's\" ; ":             "SHOW COLUMNS IN `d`.`t t` LIKE _UTF8MB4'it''s'",
		"explain extended select 1":                        "EXPLAIN FORMAT = '' SELECT 1",
		"explain format=tree select * from tree -- a tree": "EXPLAIN FORMAT = 'tree' SELECT * FROM `tree`",
		"EXPLAIN ANALYZE FORMAT = TREE select 1":           "EXPLAIN ANALYZE FORMAT = 'tree' SELECT 1",
	} {
		stmt := parseOrNil(text)
		require.NotNil(t, stmt, text)
		require.Equal(t, text, stmt.Text())
		var got strings.Builder
		require.NoError(t, stmt.Restore(format.NewRestoreCtx(format.DefaultRestoreFlags, &got)))
		require.Equal(t, want, got.String(), text)
	}
	for text, want := range map[string][]string{
		"check table t, d.quick": {".t", "d.quick"}, "Checksum table quick, t extended;": {".quick", ".t"},
		"repair local table `a``;b` quick use_frm": {".a`;b"}, "refresh materialized view d.v complete": {"d.v"},
	} {
		var got []string
		astutil.Each(parseOrNil(text), func(n *ast.TableName) { got = append(got, n.Schema.O+"."+n.Name.O) })
		require.Equal(t, want, got, text)
	}
	require.Equal(t, []string{"for", "upgrade"}, parseOrNil("check table t for upgrade").(*TableStmt).Options)
	require.Equal(t, "checksum", parseOrNil("checksum table t").(*TableStmt).Op)
	require.Equal(t, ShowEngineStatus, parseOrNil("show engine innodb status;").(*ast.ShowStmt).Tp)
	for _, text := range []string{"", ";", "describe", "describe 'a'", "describe t 'a' 'b'", "check table",
		"check table t quick slow", "check table t; drop table t",
		"show engine innodb status from t", "show storage engines, engines", "selec 1", "explain format=tree", "'", "/*", "desc t '",
		"start transaction read only, read write", "start transaction read only,", "start transaction with consistent snapshot read only",
		"begin work 1"} {
		_, err := new(Parser).parseStatement(text)
		require.Error(t, err, text)
	}
}

// The tree has the clauses that TiDB's parser drops.
func TestDroppedClauses(t *testing.T) {
	for text, want := range map[string]*BeginStmt{
		"begin work": {}, "begin pessimistic": {Mode: ast.Pessimistic}, "start transaction read /* only */ write": {ReadWrite: true},
		"/*!40100 start transaction with consistent snapshot */":         {ConsistentSnapshot: true},
		"start transaction with consistent snapshot, /* , */ read only;": {ReadOnly: true, ConsistentSnapshot: true},
		"START TRANSACTION READ WRITE, WITH CONSISTENT SNAPSHOT":         {ReadWrite: true, ConsistentSnapshot: true},
	} {
		want.SetText(nil, text)
		require.Equal(t, want, parseOrNil(text), text)
	}
	for text, want := range map[string]ast.CompletionType{
		"": ast.CompletionTypeDefault, "work and no chain": CompletionTypeNone, "no release": CompletionTypeNone,
		"and no chain release": ast.CompletionTypeRelease, "and chain no release": ast.CompletionTypeChain,
	} {
		require.Equal(t, want, parseOrNil("commit "+text).(*ast.CommitStmt).CompletionType, text)
		require.Equal(t, want, parseOrNil("rollback "+text).(*ast.RollbackStmt).CompletionType, text)
	}
	for text, want := range map[string]string{"": "", "analyze": "", "format = row": "row", "analyze format = 'brief'": "brief"} {
		require.Equal(t, want, strings.ToLower(parseOrNil("explain "+text+" select format(1, 2)").(*ast.ExplainStmt).Format), text)
	}
	require.True(t, parseOrNil("reset persist if exists a").(*SetStmt).IfExists)
	require.False(t, parseOrNil("reset persist a").(*SetStmt).IfExists)
}

// FuzzStatement checks that Parse does not panic, and that a returned statement keeps the original text.
func FuzzStatement(f *testing.F) {
	for _, text := range []string{
		"describe t 'a'", "check table t quick", "explain format=tree select 1", "repair table `", "/*", "-- x\n#\n'\\",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if stmt, err := new(Parser).Parse(text); err != nil {
			require.NotZero(t, errorCode(t, err))
		} else {
			require.Equal(t, text, stmt.Text())
		}
	})
}
