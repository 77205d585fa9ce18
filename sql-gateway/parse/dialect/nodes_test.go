package dialect

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/format"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/program"
)

// extendedQueries are written as PrintQuery prints them.
var extendedQueries = []string{
	"SELECT INSERT(`a`, 1, 2, CHAR(13, `b`)),CHAR(`a` USING `latin1`) FROM `t`",
	"SELECT SUM(`a`) FILTER (WHERE `b` IN (1,2)),MEDIAN(DISTINCT `a`) FROM `t` GROUP BY ALL QUALIFY `a`>1 ORDER BY 1",
	"SELECT PERCENTILE_CONT(0.5) WITHIN GROUP (ORDER BY `a` DESC) FILTER (WHERE `b`) OVER `w` FROM `t` QUALIFY (`a`) WINDOW `w` AS ()",
	"SELECT COUNT(DISTINCT `a`, `b`) OVER (),CORR(`a`, `b`) OVER (ORDER BY `a` NULLS LAST) FROM `t` HAVING `b` QUALIFY `a`",
	"SELECT MAX(`a`) FILTER (WHERE EXISTS (SELECT MIN(`b`) FILTER (WHERE `c`) FROM `u` QUALIFY `d`)) FROM `t` QUALIFY `e`",
	"SELECT * FROM (`t`) JOIN GENERATE_SERIES(`a`, `b`, INTERVAL 2 DAY) AS `s`(`n`)",
	"SELECT * FROM READ_CSV(['a', CONCAT('b', 'c')], escape = '\"', types = {'it''s': 'INT', 'B': 'DATE'}) AS `f`(`a`, `b`)",
	"SELECT * FROM (GENERATE_SERIES(1, 2) AS `s`) JOIN JSON_TABLE(`n`, '$[*]' COLUMNS (a int path '$.A')) AS `j`",
	"SELECT * FROM ((`a` FULL OUTER JOIN `b` ON `c` OR `d`) FULL OUTER JOIN `e` USING (`f`)) LEFT JOIN `g` ON 1",
	"SELECT 1 FROM `t` GROUP BY GROUPING SETS(ROW(`a`,`b`), (), ROLLUP(`a`), CUBE(`b`, ())) ORDER BY 1 DESC NULLS FIRST",
	"SELECT `a` LIKE `b` ESCAPE (`c`),_GBK X'B0A1',DATE_ADD(`a`, INTERVAL (1+2) DAY),DATE_ADD(`a`, INTERVAL ((SELECT 1)) DAY)",
	"SELECT JSON_VALUE(`a`, '$.A' RETURNING DECIMAL(4, 2) DEFAULT 'x' ON EMPTY ERROR ON ERROR) FROM `t`",
	"SELECT /*+ MV_REWRITE(`a`)*/ * FROM (SELECT 1) AS `d`(`a`)",
	"SELECT 1 AS `x` FROM DUAL WHERE 1 HAVING `x` WINDOW `w` AS ()",
}

var extendedStatements = []string{
	"SELECT a SOUNDS LIKE b, Json_Value(a, '$' RETURNING JSON), a + INTERVAL (1) DAY FROM t",
	"INSERT INTO t VALUES (1) AS n (a) ON DUPLICATE KEY UPDATE b = n.a RETURNING a LIKE b ESCAPE c",
	"CREATE TABLE t (a INT DEFAULT (1 + 1) INVISIBLE, b INT AS (_gbk'a' LIKE a ESCAPE a), FOREIGN KEY k (a) REFERENCES p (a))",
	"ALTER TABLE t ALTER a SET VISIBLE, ALTER b SET INVISIBLE, ALTER c SET DEFAULT (1), ADD FOREIGN KEY k (a) REFERENCES p (a), " +
		"ADD (d INT INVISIBLE, FOREIGN KEY l (d) REFERENCES p (a)), MODIFY e INT DEFAULT (a) INVISIBLE",
	"CREATE TABLE t (point POINT NOT NULL SRID 0, SPATIAL KEY k (point) COMMENT 'c')",
	"ALTER TABLE t ADD (g GEOMETRY SRID 1), CHANGE a b POLYGON SRID 2 FIRST, ADD SPATIAL (g)",
	"CREATE MATERIALIZED VIEW v AS SELECT 1 FROM t QUALIFY a", "EXPLAIN UPDATE t SET a = _gbk'a' ORDER BY a NULLS LAST",
	"CREATE INDEX k ON t ((JSON_VALUE(a, '$' RETURNING SIGNED)))", "SET @a = _gbk'a'", "SHOW TABLES WHERE a LIKE b ESCAPE c",
	"CREATE TABLE t (a DATE) PARTITION BY RANGE (TO_DAYS(a + INTERVAL (1) DAY)) (PARTITION p VALUES LESS THAN (_gbk'1'))",
	"CREATE TABLE t (a DATE, CHECK (a + INTERVAL (1) DAY))", "CALL p(_gbk'a')", "KILL _gbk'1'",
	"LOAD DATA INFILE 'f' INTO TABLE t SET a = _gbk'a'", "SPLIT TABLE t BY (_gbk'a')", "SELECT * FROM t AS OF TIMESTAMP _gbk'a'",
	"START TRANSACTION READ ONLY AS OF TIMESTAMP NOW() - INTERVAL (1) DAY", "FLASHBACK CLUSTER TO TIMESTAMP '1'",
	"SELECT SUM(a) OVER (ORDER BY a RANGE INTERVAL (1) DAY PRECEDING), GROUP_CONCAT(a ORDER BY a NULLS LAST) FROM t",
	"(SELECT 1) UNION ((SELECT 2 UNION SELECT 3) ORDER BY 1 NULLS LAST) ORDER BY 1 NULLS LAST",
}

// No internal form is left anywhere in a syntax tree, and the statements above have all of those that the package has.
func TestInternalFormsDoNotLeave(t *testing.T) {
	rewritten := ""
	for _, text := range append(extendedStatements, extendedQueries...) {
		stmt, err := new(Parser).Parse(text)
		require.NoError(t, err, text)
		if err := findInternal(reflect.ValueOf(stmt), "", map[uintptr]bool{}); err != nil {
			t.Errorf("%s: %v", text, err)
		}
		rewritten += rewrite(translateHints(text, 0).String(), 0, analytical).String() +
			rewrite(text, 0, clauses).String()
	}
	files, err := os.ReadDir(".")
	require.NoError(t, err)
	for _, f := range files {
		if strings.HasSuffix(f.Name(), "_test.go") {
			continue
		}
		source, err := os.ReadFile(f.Name())
		require.NoError(t, err)
		for _, name := range regexp.MustCompile(`scree_\w+`).FindAllString(string(source), -1) {
			require.Contains(t, rewritten, name, "no statement of this test has the internal form of %s", f.Name())
		}
	}
}

// findInternal searches all fields, including those that the parser's visitors skip, for the name of an internal form.
func findInternal(v reflect.Value, path string, seen map[uintptr]bool) (err error) {
	switch v.Kind() {
	case reflect.String:
		if strings.HasPrefix(v.String(), "scree_") && !strings.Contains(path, ".node.") { // those fields have the text
			return fmt.Errorf("%s is %s", path, v)
		}
	case reflect.Pointer:
		if v.IsNil() || seen[v.Pointer()] {
			return nil
		}
		seen[v.Pointer()] = true
		return findInternal(v.Elem(), path, seen)
	case reflect.Interface:
		return findInternal(v.Elem(), path, seen)
	case reflect.Slice, reflect.Array:
		for i := 0; i < v.Len() && err == nil; i++ {
			err = findInternal(v.Index(i), path, seen)
		}
	case reflect.Struct:
		if v.Type() == reflect.TypeFor[ast.FuncCallExpr]() && v.FieldByName("Args").Len() == 7 {
			return fmt.Errorf("%s is the internal form of JSON_VALUE", path)
		}
		for i := 0; i < v.NumField() && err == nil; i++ {
			err = findInternal(v.Field(i), path+"."+v.Type().Field(i).Name, seen)
		}
	}
	return err
}

// A statement that extends one of the parser's is visited as that one. No other statement is.
func TestStatementsAreNotDisguised(t *testing.T) {
	for text, want := range map[string]ast.Node{
		"DROP PROCEDURE p": &DropRoutineStmt{}, "DROP TRIGGER g": &DropRoutineStmt{}, "ALTER FUNCTION f": &AlterRoutineStmt{},
		"FLUSH HOSTS, STATUS": &FlushListStmt{}, "REFRESH MATERIALIZED VIEW v": &RefreshViewStmt{},
		"INSERT INTO t VALUES (1) RETURNING a": &ReturningStmt{}, "CREATE PROCEDURE p() DO 1": &program.CreateStmt{},
		"COPY t TO 'a.csv'": &CopyStmt{},
	} {
		visited := astutil.Rewrite[ast.Node](parseOrNil(text), nil, func(n ast.Node) ast.Node { return n })
		require.IsType(t, want, visited, text)
	}
	insert := parseOrNil("INSERT INTO t VALUES (1) AS n (a)").(*ast.InsertStmt)
	require.Empty(t, insert.Table.TableRefs.Left.(*ast.TableSource).AsName)
	require.Equal(t, "n", RowAliasOf(insert).Name.O)
}

// PrintQuery prints the user's syntax, and leaves the tree as it was.
func TestPrintQuery(t *testing.T) {
	for _, text := range extendedQueries {
		for _, parse := range []func(string) (ast.StmtNode, error){new(Parser).Parse, ParseStored} {
			stmt, err := parse(text)
			require.NoError(t, err, text)
			for range 2 {
				printed, err := PrintQuery(stmt, "")
				require.NoError(t, err)
				require.Equal(t, text, printed)
			}
		}
	}
}

// The views of earlier releases are stored as the parser prints the internal forms.
func TestShowQueryOfEarlierRelease(t *testing.T) {
	for _, text := range extendedQueries {
		internal := rewrite(rewrite(translateHints(text, 0).String(), 0, analytical).String(), 0, clauses).String()
		stmt, err := parser.New().ParseOneStmt(internal, "", "")
		require.NoError(t, err, internal)
		var stored strings.Builder
		require.NoError(t, stmt.Restore(format.NewRestoreCtx(format.DefaultRestoreFlags|format.RestoreStringWithoutCharset, &stored)))
		if !strings.Contains(internal, notLateral) { // that one was never stored
			require.Equal(t, text, ShowQuery(stored.String()))
		}
	}
}

// FuzzAnalytical checks that neither the rewrite nor the printing panics.
func FuzzAnalytical(f *testing.F) {
	for _, text := range extendedQueries {
		f.Add(text)
	}
	f.Add("from generate_series() qualify f(distinct) within group (order by) filter (where) over x(ignore nulls) over")
	f.Fuzz(func(t *testing.T, text string) { ShowQuery(rewrite(text, 0, analytical).String()) })
}
