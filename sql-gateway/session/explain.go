package session

import (
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/show"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// explained is what EXPLAIN has to plan, nil for DESCRIBE and for INSERT ... VALUES, which has no plan.
func explained(stmt *ast.ExplainStmt) (ast.Node, error) {
	if stmt.Explore {
		return nil, errNotSupported("EXPLAIN EXPLORE")
	}
	switch of := stmt.Stmt.(type) {
	case nil:
		return nil, errNotSupported("EXPLAIN of a digest")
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
		return nil, errNotSupported("EXPLAIN %T", of)
	}
}

// explanation runs EXPLAIN, EXPLAIN ANALYZE and, for DESCRIBE, SHOW COLUMNS.
type explanation struct {
	*execution
	of *plan
}

func (e explanation) run(stmt *ast.ExplainStmt) (*result, error) {
	if show, ok := stmt.Stmt.(*ast.ShowStmt); ok {
		return e.show(show)
	}
	format := e.explainFormat(stmt)
	layout := layoutOf(stmt, format)
	if layout == nil {
		return nil, errNotSupported("EXPLAIN FORMAT='%s'", stmt.Format)
	}
	if insert, ok := stmt.Stmt.(*ast.InsertStmt); ok && !stmt.Analyze {
		if _, _, err := planner.InsertTarget(e.planContext(), insert); err != nil {
			return nil, err
		}
		if insert.Select == nil {
			return e.insertValues(insert, format)
		}
	}
	var stats *planner.RunStats
	if stmt.Analyze {
		if effects[reflect.TypeOf(stmt.Stmt)] == writesRows {
			return nil, errNotSupported("EXPLAIN ANALYZE of a data change")
		}
		var err error
		if stats, err = e.analyze(); err != nil {
			return nil, err
		}
	}
	t, err := layout(e.of.Query, stats)
	if err != nil {
		return nil, err
	}
	if format == "dag" && !e.of.IsOneDAG() {
		e.s.warn("Note", mysql.ErrUnknown, "The DAG requests are only a fragment of the query: "+
			"the gateway merges their results and runs the operators that EXPLAIN shows with the task root")
	}
	return memoryResult(t)
}

// insertValues explains a statement that reads nothing.
func (e explanation) insertValues(stmt *ast.InsertStmt, format string) (*result, error) {
	if format == "traditional" {
		return memoryResult(traditionalTable(planner.ExplainInsertTraditional(explainedChange(stmt))))
	}
	if format == "json" {
		text, err := planner.ExplainInsert(planner.InsertedTable(stmt).Name.O)
		if err != nil {
			return nil, err
		}
		return memoryResult(explainText(text))
	}
	return memoryResult(explainTable([]string{"id", "estRows", "task", "access object", "operator info"}, [][]string{{"Insert_1", "N/A", "root", "", "N/A"}}))
}

// describeExplain gives the columns of EXPLAIN and DESCRIBE.
func (e *execution) describeExplain(c *planner.Context, stmt *ast.ExplainStmt) ([]wire.Column, error) {
	if inner, ok := stmt.Stmt.(*ast.ShowStmt); ok {
		fields, err := show.Fields(source{e}, inner)
		return wireColumns(fields), err
	}
	layout := layoutOf(stmt, e.explainFormat(stmt))
	node, err := explained(stmt)
	if err != nil || layout == nil {
		return nil, err
	}
	p, err := e.optimize(c, node)
	if err != nil {
		return nil, err
	}
	var stats *planner.RunStats
	if stmt.Analyze {
		stats = planner.NewRunStats(time.Now)
	}
	t, err := layout(p.Query, stats)
	if err != nil {
		return nil, err
	}
	return wireColumns(t.Fields), nil
}

// explainLayout shows a plan; stats is nil without ANALYZE.
type explainLayout func(q *planner.Query, stats *planner.RunStats) (*show.Result, error)

// explainFormat returns the statement's format in lower case. Without a FORMAT clause it is that of explain_format. MySQL's formats
// other than TREE have no place for measurements, so EXPLAIN ANALYZE keeps the default format under them.
func (e *execution) explainFormat(stmt *ast.ExplainStmt) string {
	if dialect.HasExplainFormat(stmt, e.s.parser.mode) {
		return strings.ToLower(stmt.Format)
	}
	format := strings.TrimSuffix(strings.ToLower(e.s.vars.Text("explain_format")), "_strict")
	if stmt.Analyze && format != "tree" {
		return "row"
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
		into = planner.InsertedTable(of).Name.O
	}
	return change, into
}

// traditionalTable returns the result of EXPLAIN FORMAT=TRADITIONAL, with MySQL's column types.
func traditionalTable(rows [][]any) *show.Result {
	header := slices.Clone(planner.TraditionalColumns)
	for _, name := range []string{"id", "rows"} {
		header[slices.Index(header, name)] = "#" + name
	}
	t := show.NewResult(header...)
	for _, row := range rows {
		t.Add(row...)
	}
	return t
}

// layoutOf returns the layout of a format, or nil if there is none of that name.
func layoutOf(stmt *ast.ExplainStmt, format string) explainLayout {
	change, into := explainedChange(stmt.Stmt)
	if format == "traditional" && !stmt.Analyze {
		return func(q *planner.Query, _ *planner.RunStats) (*show.Result, error) {
			return traditionalTable(q.ExplainTraditional(change, into)), nil
		}
	}
	if format != "json" {
		return explainLayouts[format]
	}
	return func(q *planner.Query, stats *planner.RunStats) (*show.Result, error) {
		if stats != nil {
			return nil, errNotSupported("EXPLAIN ANALYZE FORMAT='json': FORMAT='tidb_json' shows what operators did")
		}
		text, err := q.ExplainMySQL(change, into)
		return explainText(text), err
	}
}

// explainLayouts are the formats of EXPLAIN, but for MySQL's json. traditional is here for EXPLAIN ANALYZE.
var explainLayouts = map[string]explainLayout{
	"": explainRows, "row": explainRows, "brief": explainRows, "traditional": explainRows,
	"verbose": func(q *planner.Query, stats *planner.RunStats) (*show.Result, error) {
		return explainTable(q.ExplainVerbose(stats)), nil
	},
	"named": func(q *planner.Query, stats *planner.RunStats) (*show.Result, error) {
		return explainTable(q.ExplainNamed(stats)), nil
	},
	"dag": explainDAG,
	"tidb_json": func(q *planner.Query, stats *planner.RunStats) (*show.Result, error) {
		text, err := q.ExplainJSON(stats)
		return explainText(text), err
	},
	"tree": func(q *planner.Query, stats *planner.RunStats) (*show.Result, error) {
		return explainText(q.ExplainText(stats)), nil
	},
}

func explainRows(q *planner.Query, stats *planner.RunStats) (*show.Result, error) {
	return explainTable(q.ExplainRows(stats)), nil
}

func explainTable(header []string, rows [][]string) *show.Result {
	t := show.NewResult(header...)
	for _, row := range rows {
		vals := make([]any, len(row))
		for i, v := range row {
			vals[i] = v
		}
		t.Add(vals...)
	}
	return t
}

func explainText(text string) *show.Result {
	t := show.NewResult("EXPLAIN")
	t.Add(text)
	return t
}

func explainDAG(q *planner.Query, _ *planner.RunStats) (*show.Result, error) {
	t := show.NewResult("DAG")
	docs, err := q.ExplainDAG()
	for _, d := range docs {
		t.Add(d)
	}
	return t, err
}

// analyze runs the query and drops its rows. If it locks some, they are locked.
func (e explanation) analyze() (stats *planner.RunStats, err error) {
	if !e.of.locks() {
		return e.measure()
	}
	if err := e.beginLocking(); err != nil {
		return nil, err
	}
	return stats, e.lockRows(record.ExclusiveLock(e.s.vars), nil, func() (none record.Keys, err error) {
		stats, err = e.measure()
		return none, err
	})
}

func (e explanation) measure() (*planner.RunStats, error) {
	stats := planner.NewRunStats(time.Now)
	op, err := e.of.Analyze(e.ctx, &e.reads, stats)
	if err != nil {
		return nil, err
	}
	for err == nil {
		_, err = op.Next(e.ctx)
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return stats, errors.Join(err, op.Close())
}
