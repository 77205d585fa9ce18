package dml

import (
	"cmp"
	"context"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	driver "github.com/pingcap/tidb/pkg/parser/test_driver"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/privilege"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// rowMaker makes complete rows of the values that a statement gives for some of the columns.
type rowMaker struct {
	ctx      context.Context // of the statement
	tg       *target
	conv     *convert.Converter
	columns  []int         // that the statement names, in its order
	defaults []datum.Datum // of the others
	isNamed  []bool
	eval     *evaluator // made when an expression needs it
	// rowByRow is set once a value has called a stored function, and if ON DUPLICATE KEY UPDATE reads what a row assigns.
	rowByRow bool
}

// newRowMaker checks the column list; names nil stands for all columns.
func newRowMaker(ctx context.Context, tg *target, conv *convert.Converter, columns []int) (*rowMaker, error) {
	m := &rowMaker{ctx: ctx, tg: tg, conv: conv, columns: columns}
	m.isNamed, m.defaults = tg.work.flags.alloc(len(tg.fields)), tg.work.datums.alloc(len(tg.fields))
	for _, c := range columns {
		if m.isNamed[c] {
			return nil, errorf(mysql.ErrFieldSpecifiedTwice, tg.fields[c].Name)
		}
		m.isNamed[c] = true
	}
	for i, f := range tg.fields {
		if m.isNamed[i] {
			continue
		}
		if f.DefaultGenerated != "" {
			tg.rules.exprFor(i).allRows = true
			continue
		}
		var err error
		if m.defaults[i], err = tg.defaultValue(conv, f); err != nil {
			return nil, err
		}
	}
	return m, m.startWithDefaults()
}

// start is a row of defaults, with NULL in the named columns.
func (m *rowMaker) start(dst []datum.Datum) []datum.Datum { return append(dst, m.defaults...) }

// list fills a row from one parenthesis of VALUES. row counts from 1.
func (m *rowMaker) list(r []datum.Datum, exprs []ast.ExprNode, row int) error {
	if len(exprs) == 0 && len(m.columns) == len(m.tg.table.Listed()) { // VALUES ()
		return m.allDefaults(r)
	}
	if len(exprs) != len(m.columns) {
		return errorf(mysql.ErrWrongValueCountOnRow, row)
	}
	m.conv.Row = row
	for i, e := range exprs {
		if err := m.set(r, m.columns[i], e); err != nil {
			return err
		}
	}
	return nil
}

func (m *rowMaker) allDefaults(r []datum.Datum) error {
	for i := range m.tg.fields {
		if err := m.tg.setDefault(r, i, m.conv); err != nil {
			return err
		}
	}
	return nil
}

// set computes one column of a row.
func (m *rowMaker) set(r []datum.Datum, col int, e ast.ExprNode) error {
	f := m.tg.fields[col]
	if f.Generated != nil && !m.tg.overrideGenerated(f) {
		return m.tg.requireDefault(f, e)
	}
	d, ok := convert.Literal(&f.Field, e)
	if ok && m.readsAsBytes(&f.Field, e) {
		return m.assign(r, col, d, scalar.BinaryType(len(d.Bytes())))
	}
	if ok {
		return m.assign(r, col, d, nil)
	}
	switch n := e.(type) {
	case *ast.DefaultExpr:
		return m.setDefault(r, col, n)
	case *driver.ParamMarkerExpr:
		if p := m.tg.env.Plan; n.Order < len(p.Params) {
			d := p.Params[n.Order]
			if n.Order < len(p.ParamTypes) {
				return m.assign(r, col, d, p.ParamTypes[n.Order])
			}
			return m.assign(r, col, d, nil)
		}
	}
	return m.setExpr(r, col, e)
}

// readsAsBytes reports whether e is a literal of a binary connection that must be decoded in the character set of f.
func (m *rowMaker) readsAsBytes(f *convert.Field, e ast.ExprNode) bool {
	v, ok := astutil.Unparen(e).(*driver.ValueExpr)
	return ok && v.Kind() == driver.KindString && v.Type.GetCollate() == "binary" && f.Recodes()
}

func (m *rowMaker) setDefault(r []datum.Datum, col int, n *ast.DefaultExpr) error {
	of := col
	if n.Name != nil {
		var err error
		if of, err = m.tg.bound.Column(m.tg.env.Plan, n.Name, account.Select, privilege.Named); err != nil {
			return err
		}
		if m.tg.fields[of].isComputed() {
			return errDefaultOf
		}
	}
	if of == col {
		return m.tg.setDefault(r, col, m.conv)
	}
	d, err := m.tg.defaultValue(m.conv, m.tg.fields[of])
	if err != nil {
		return err
	}
	return m.assign(r, col, d, m.tg.fields[of].ft)
}

// setExpr evaluates; columns in the expression are those of the row so far.
func (m *rowMaker) setExpr(r []datum.Datum, col int, e ast.ExprNode) error {
	if m.eval == nil {
		m.eval = newEvaluator(m.ctx, m.tg, false)
	}
	compiled, err := m.eval.compile(e, m.tg.fields[col].ft)
	if err != nil {
		return err
	}
	m.rowByRow = m.rowByRow || compiled.callsStoredFunction()
	var readErr error
	d, err := compiled.eval(func(place int) datum.Datum {
		d, err := m.read(r, place, col)
		readErr = cmp.Or(readErr, err)
		return d
	})
	if err = cmp.Or(readErr, err); err != nil {
		return err
	}
	return m.assign(r, col, d, compiled.ft)
}

// read returns column place of r as the value for column col sees it. A column that is not assigned yet has its default, and an
// AUTO_INCREMENT value that is not generated yet is 0.
func (m *rowMaker) read(r []datum.Datum, place, col int) (datum.Datum, error) {
	switch f := m.tg.fields[place]; {
	case !r[place].IsNull():
	case place == m.tg.autoInc:
		return convert.ImplicitDefault(&f.Field), nil
	case slices.Index(m.columns, place) >= slices.Index(m.columns, col):
		return m.tg.provisionalValue(m.conv, f)
	}
	return r[place], nil
}

// assign converts a value and stores it. NULL is let through to AUTO_INCREMENT, which replaces it.
func (m *rowMaker) assign(r []datum.Datum, col int, d datum.Datum, src *fieldType) (err error) {
	f := m.tg.fields[col]
	if d.IsNull() && f.ft.Flag&column.FlagAutoIncr != 0 {
		r[col] = d
		return nil
	}
	if m.tg.isAmbiguousCopy(f, d, src) {
		m.tg.warnAmbiguous(f, d, m.conv.Row)
	}
	r[col], err = m.conv.Assign(&f.Field, d, src)
	return err
}
