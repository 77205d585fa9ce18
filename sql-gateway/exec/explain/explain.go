// Package explain formats plans as the results of EXPLAIN.
package explain

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/executor/dagjson"
	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Target returns the statement that EXPLAIN has to plan. It is nil for DESCRIBE and for INSERT ... VALUES, which has no plan.
func Target(stmt *ast.ExplainStmt) (ast.Node, error) {
	if stmt.Explore {
		return nil, sqlerr.NotSupported("EXPLAIN EXPLORE")
	}
	switch of := stmt.Stmt.(type) {
	case nil:
		return nil, sqlerr.NotSupported("EXPLAIN of a digest")
	case *ast.ShowStmt:
		return nil, nil
	case *ast.InsertStmt:
		if of.Select == nil {
			return nil, nil
		}
		return of, nil
	case *ast.SelectStmt, *ast.SetOprStmt, *ast.UpdateStmt, *ast.DeleteStmt:
		return of, nil
	default:
		return nil, sqlerr.NotSupported("EXPLAIN %T", of)
	}
}

// InsertValues explains a statement that reads nothing.
func InsertValues(stmt *ast.InsertStmt, format string) (*show.Result, error) {
	if format == "traditional" {
		return traditionalTable(exec.ExplainInsertTraditional(explainedChange(stmt))), nil
	}
	if format == "json" {
		text, err := exec.ExplainInsert(bind.InsertedTable(stmt).Name.O)
		if err != nil {
			return nil, err
		}
		return explainText(text), nil
	}
	header := []string{"id", "estRows", "task", "access object", "operator info"}
	return explainTable(header, [][]string{{"Insert_1", "N/A", "root", "", "N/A"}}), nil
}

// Layout shows a plan; stats is nil without ANALYZE.
type Layout func(q *exec.Query, stats *exec.RunStats) (*show.Result, error)

// Format returns the statement's format in lower case. Without a FORMAT clause it is setting, the value of explain_format. MySQL's
// formats other than TREE have no place for measurements, so EXPLAIN ANALYZE has TREE under them.
func Format(stmt *ast.ExplainStmt, setting string) string {
	if stmt.Format != "" {
		return strings.ToLower(stmt.Format)
	}
	format := strings.TrimSuffix(strings.ToLower(setting), "_strict")
	if stmt.Analyze && format != "row" {
		return "tree"
	}
	return format
}

// explainedChange returns the operation of a DML statement and the target of an INSERT. Both are empty for a query.
func explainedChange(stmt ast.StmtNode) (change, into string) {
	switch of := stmt.(type) {
	case *ast.UpdateStmt:
		change = "update"
	case *ast.DeleteStmt:
		change = "delete"
	case *ast.InsertStmt:
		if change = "insert"; of.IsReplace {
			change = "replace"
		}
		into = bind.InsertedTable(of).Name.O
	}
	return change, into
}

// traditionalTable returns the result of EXPLAIN FORMAT=TRADITIONAL, with MySQL's column types.
func traditionalTable(rows [][]any) *show.Result {
	header := slices.Clone(exec.TraditionalColumns)
	for _, name := range []string{"id", "rows"} {
		header[slices.Index(header, name)] = "#" + name
	}
	t := show.NewResult(header...)
	for _, row := range rows {
		t.Add(row...)
	}
	return t
}

// LayoutOf returns the layout of a format, or nil if there is none of that name.
func LayoutOf(stmt *ast.ExplainStmt, format string) Layout {
	change, into := explainedChange(stmt.Stmt)
	if format == "traditional" && !stmt.Analyze {
		return func(q *exec.Query, _ *exec.RunStats) (*show.Result, error) {
			return traditionalTable(q.ExplainTraditional(change, into)), nil
		}
	}
	if format != "json" {
		return layouts[format]
	}
	return func(q *exec.Query, stats *exec.RunStats) (*show.Result, error) {
		if stats != nil {
			return nil, sqlerr.NotSupported("EXPLAIN ANALYZE FORMAT='json': FORMAT='tidb_json' shows what operators did")
		}
		text, err := q.ExplainMySQL(change, into)
		return explainText(text), err
	}
}

// layouts are the formats of EXPLAIN, but for MySQL's json. traditional is here for EXPLAIN ANALYZE.
var layouts = map[string]Layout{
	"": explainRows, "row": explainRows, "brief": explainRows, "traditional": explainRows,
	"verbose": func(q *exec.Query, stats *exec.RunStats) (*show.Result, error) {
		return explainTable(q.ExplainVerbose(stats)), nil
	},
	"named": func(q *exec.Query, stats *exec.RunStats) (*show.Result, error) {
		return explainTable(q.ExplainNamed(stats)), nil
	},
	"dag": DAGLayout(nil),
	"tidb_json": func(q *exec.Query, stats *exec.RunStats) (*show.Result, error) {
		text, err := q.ExplainJSON(stats)
		return explainText(text), err
	},
	"tree": func(q *exec.Query, stats *exec.RunStats) (*show.Result, error) {
		return explainText(q.ExplainText(stats)), nil
	},
}

func explainRows(q *exec.Query, stats *exec.RunStats) (*show.Result, error) {
	return explainTable(q.ExplainRows(stats)), nil
}

func explainTable(header []string, rows [][]string) *show.Result {
	t := show.NewResult(header...)
	for _, row := range rows {
		vals := make([]any, len(row))
		for i, v := range row {
			vals[i] = validText(v)
		}
		t.Add(vals...)
	}
	return t
}

func explainText(text string) *show.Result {
	t := show.NewResult("EXPLAIN")
	t.Add(validText(text))
	return t
}

// validText replaces the bytes that a client could not decode. A range may show binary keys, such as those of a FULLTEXT index.
func validText(text string) string { return strings.ToValidUTF8(text, "\uFFFD") }

// DAGLayout is the format dag, with the argument of exec.Query.ExplainDAG.
func DAGLayout(amend func(*dagjson.Document)) Layout {
	return func(q *exec.Query, _ *exec.RunStats) (*show.Result, error) {
		t := show.NewResult("DAG")
		docs, err := q.ExplainDAG(amend)
		for _, d := range docs {
			t.Add(d)
		}
		return t, err
	}
}
