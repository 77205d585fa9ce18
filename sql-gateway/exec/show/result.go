package show

import (
	"fmt"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/meta/infoschema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
)

// Result is a result set that is built in memory.
type Result struct {
	Fields []logical.Field
	rows   []infoschema.Row
	like   int // index of the column that LIKE matches
	// conds are the filter conditions that Operator applies to the rows.
	conds   []ast.ExprNode
	context *bind.Context // used to plan conds
}

// NewResult returns an empty result with the named columns. A prefix selects the column type: "#" for BIGINT, "~" for DOUBLE and
// "@" for DATETIME. Other columns are VARCHAR.
func NewResult(names ...string) *Result {
	t := &Result{Fields: make([]logical.Field, len(names))}
	for i, name := range names {
		ft := textType()
		switch name[0] {
		case '#':
			name, ft = name[1:], numberType(column.TypeLongLong, 21)
		case '~':
			name, ft = name[1:], numberType(column.TypeDouble, 22)
		case '@':
			name, ft = name[1:], numberType(column.TypeDatetime, 19)
		}
		t.Fields[i] = logical.Field{Name: name, OrigName: name, Type: ft, Yields: ft.Tp == column.TypeVarchar}
	}
	return t
}

// caselessCollation is utf8mb4_general_ci. It makes the WHERE and LIKE clauses of SHOW case-insensitive.
const caselessCollation = -45

func textType() *tipb.FieldType {
	return &tipb.FieldType{
		Tp: column.TypeVarchar, Flen: 512, Decimal: column.UnspecifiedLength, Charset: "utf8mb4", Collate: caselessCollation,
	}
}

func numberType(tp, flen int32) *tipb.FieldType {
	return &tipb.FieldType{Tp: tp, Flen: flen, Flag: column.FlagBinary, Charset: "binary", Collate: -63}
}

// Add appends a row. The values have the same types as in infoschema.Row.
func (t *Result) Add(vals ...any) { t.rows = append(t.rows, vals) }

// filter records the LIKE and WHERE clauses of stmt as filter conditions.
func (t *Result) filter(ctx *bind.Context, stmt *ast.ShowStmt) {
	t.context = ctx
	if p := stmt.Pattern; p != nil {
		like := *p
		like.Expr = &ast.ColumnNameExpr{Name: &ast.ColumnName{Name: ast.NewCIStr(t.Fields[t.like].Name)}}
		t.conds = append(t.conds, &like)
	}
	if where, _ := dialect.ShowClauses(stmt); where != nil {
		t.conds = append(t.conds, where)
	}
}

// Operator returns an operator that produces the rows that pass the filter conditions.
func (t *Result) Operator() (executor.Operator, error) {
	types := make([]*tipb.FieldType, len(t.Fields))
	for i := range t.Fields {
		types[i] = t.Fields[i].Type
	}
	for _, row := range t.rows {
		if len(row) != len(types) {
			return nil, fmt.Errorf("result with first column %s has a row of %d values, want %d", t.Fields[0].Name, len(row), len(types))
		}
	}
	b, err := infoschema.Batch(types, t.rows)
	if err != nil {
		return nil, err
	}
	for _, cond := range t.conds {
		if b, err = t.apply(cond, types, b); err != nil {
			return nil, err
		}
	}
	return executor.NewValues(types, b), nil
}

func (t *Result) apply(cond ast.ExprNode, types []*tipb.FieldType, b column.Batch) (column.Batch, error) {
	e, err := bind.BuildScalar(t.context, cond, t.Fields, nil)
	if err != nil {
		return b, err
	}
	f, err := expr.NewFilter([]*tipb.Expr{e}, types, t.context.Expr)
	if err != nil || b.Len() == 0 {
		return b, err
	}
	b.Sel, err = f.Apply(b)
	return b, err
}
