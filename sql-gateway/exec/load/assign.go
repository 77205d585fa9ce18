package load

import (
	"slices"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/sql-gateway/exec/convert"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/bind"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// loadAssigner runs the SET clause of LOAD DATA. The variables that fields go to are columns behind those of the table, so that
// its expressions are translated once and not for each record.
type loadAssigner struct {
	builder *dml.RowBuilder
	table   *dml.Table
	input   *loadText
	vars    []datum.Datum
	names   []string             // of vars
	text    scalar.TextCollation // of vars
	varType *tipb.FieldType
	// inSession marks the variables that SET assigns too. They are read from the session, which then gets the fields of each record.
	inSession []bool
	set       []loadAssignment
	group     loadGroup
	kept      map[int]bool // stored generated columns that the statement supplies; see keepStored
}

type loadAssignment struct {
	column int
	def    *ast.DefaultExpr // instead of value
	value  *dml.Expr
	// rebind, if not nil, replaces value for each record, because that reads a variable which changes.
	rebind func() (*dml.Expr, error)
	// copied is the variable whose text the column gets, -1 for other values. emptied: it gets NULL where that is empty.
	copied  int
	emptied bool
	// grouped: value is computed for many records at once, see loadGroup. values are those of the group at hand, nil if it has to be done record by record.
	grouped bool
	values  arrow.Array
	isText  bool // of the session's character set
}

// nameOf returns the name that a user variable has in names.
func (a *loadAssigner) nameOf(v *ast.VariableExpr) string { return "@" + compat.FoldName(v.Name) }

// variable is the place of a user variable among those that fields go to. name is in lower case, and begins with @.
func (a *loadAssigner) variable(name string) int {
	if i := slices.Index(a.names, name); i >= 0 {
		return i
	}
	a.names, a.vars = append(a.names, name), append(a.vars, datum.Datum{})
	return len(a.names) - 1
}

// store assigns a field to a variable, which aliases its text.
func (a *loadAssigner) store(variable int, from loadField) {
	if a.vars[variable] = (datum.Datum{}); !from.null {
		a.vars[variable] = datum.NewBytes(from.text)
	}
}

// setCollation gives the variables their type. set is the result of loadText.charsetName.
func (a *loadAssigner) setCollation(vars scalar.Vars, set string) (err error) {
	if a.text, err = scalar.CollationOf(scalar.FromFile, set, scalar.TextSettings{Vars: vars}); err != nil {
		return err
	}
	like := a.text.Type
	a.varType = &tipb.FieldType{Tp: column.TypeVarString, Flen: -1, Decimal: -1, Collate: like.Collate, Charset: like.Charset}
	return nil
}

// ignoredField is the variable that receives the fields for generated columns. A user variable has no capital letters.
const ignoredField = "@Ignored"

// publish assigns the fields of the current record to the variables of the session, which may be nil.
func (a *loadAssigner) publish(session expr.Session) {
	for i, name := range a.names {
		if session != nil && name != ignoredField {
			session.SetUserVar(name[1:], a.vars[i].Clone(), a.varType)
		}
	}
}

// compile translates the clause, of which columns are the targets.
func (a *loadAssigner) compile(table *dml.Table, builder *dml.RowBuilder, stmt *ast.LoadDataStmt, columns []int) error {
	clause := stmt.ColumnAssignments
	if len(clause) == 0 {
		return nil
	}
	a.table, a.builder = table, builder
	var variables []logical.Field
	for _, name := range a.names {
		a.inSession = append(a.inSession, bind.AssignsVariable(stmt, name[1:]))
		variables = append(variables, logical.Field{Name: name, Type: a.varType, Yields: a.text.Yields})
	}
	for i, item := range clause {
		next := loadAssignment{column: columns[i], copied: a.copyOf(item.Expr)}
		if next.copied < 0 {
			next.copied = a.emptyAsNull(item.Expr)
			next.emptied = next.copied >= 0
		}
		f := table.Fields[next.column]
		if f.Generated != nil && !a.kept[next.column] {
			if err := builder.CheckGenerated(next.column, item.Expr); err != nil {
				return err
			}
			continue
		}
		if def, ok := item.Expr.(*ast.DefaultExpr); ok {
			next.def = def
		} else {
			node := astutil.Rewrite(item.Expr, nil, a.variableToColumn)
			var err error
			if next.value, err = builder.Compile(convert.AssignedExpr(f, node), variables); err != nil {
				return err
			}
			ft := next.value.Type
			next.isText = ft.Tp == column.TypeVarString && ft.Charset == "utf8mb4"
			if err := a.followVariables(&next, node, stmt); err != nil {
				return err
			}
			next.grouped = next.copied < 0 && next.rebind == nil && a.group.addInputs(next.value, len(table.Fields))
		}
		a.set = append(a.set, next)
	}
	return nil
}

// followVariables makes s see what the statement assigns to the variables that its expression, node, reads.
func (a *loadAssigner) followVariables(s *loadAssignment, node ast.ExprNode, stmt *ast.LoadDataStmt) error {
	readsField := astutil.Contains(node, func(v *ast.VariableExpr) bool {
		return !v.IsSystem && v.Value == nil && slices.Contains(a.names, a.nameOf(v))
	})
	switch {
	case !readsField && !bind.ReadsAssigned(node, stmt):
	case s.value.Plain == nil:
		return notSupported("a subquery in SET of LOAD DATA beside a variable that the statement assigns")
	default:
		s.rebind, s.isText = a.builder.Rebinder(node, a.table.Fields[s.column].Type), false
	}
	return nil
}

// variableToColumn replaces a variable that a field goes to with its column.
func (a *loadAssigner) variableToColumn(n ast.Node) ast.Node {
	if v, ok := n.(*ast.VariableExpr); ok {
		if i := a.copyOf(v); i >= 0 {
			return &ast.ColumnNameExpr{Name: &ast.ColumnName{Name: ast.NewCIStr(a.names[i])}}
		}
	}
	return n
}

// emptyAsNull is the place of the variable that NULLIF compares with an empty text, as files without a word for NULL are loaded column by column; -1
// for other expressions.
func (a *loadAssigner) emptyAsNull(e ast.ExprNode) int {
	call, ok := e.(*ast.FuncCallExpr)
	if !ok || call.FnName.L != ast.Nullif || len(call.Args) != 2 {
		return -1
	}
	empty, ok := call.Args[1].(ast.ValueExpr)
	if !ok {
		return -1
	}
	if text, ok := empty.GetValue().(string); !ok || text != "" {
		return -1
	}
	return a.copyOf(call.Args[0])
}

// copyOf is the place of the variable that an expression consists of, -1 for others.
func (a *loadAssigner) copyOf(e ast.ExprNode) int {
	switch v := e.(type) {
	case *ast.VariableExpr:
		if !v.IsSystem && v.Value == nil {
			if i := slices.Index(a.names, a.nameOf(v)); i >= 0 && !a.inSession[i] {
				return i
			}
		}
	case *ast.ColumnNameExpr: // the loader of another part has been here, see variableToColumn
		return slices.Index(a.names, v.Name.Name.L)
	}
	return -1
}

// copyText assigns the text of a variable, without an expression. It reports false for text that some collation may take for an empty one, such as spaces.
func (a *loadAssigner) copyText(r []datum.Datum, s *loadAssignment) (done bool, err error) {
	if s.copied < 0 {
		return false, nil
	}
	from := a.vars[s.copied]
	if from.IsNull() || s.emptied && len(from.Bytes()) == 0 {
		return true, a.builder.Assign(r, s.column, datum.Datum{}, s.value.Type)
	}
	if s.emptied && !hasLetter(from.Bytes()) {
		return false, nil
	}
	return true, a.assign(r, s, from)
}

// assign brings a value to the column.
func (a *loadAssigner) assign(r []datum.Datum, s *loadAssignment, d datum.Datum) error {
	if f := a.table.Fields[s.column]; s.isText && d.Kind() == datum.Bytes {
		if f.ParseFast(&r[s.column], d.Bytes()) {
			return nil
		}
		if err := a.input.check(f, d.Bytes()); err != nil {
			return err
		}
	}
	return a.builder.Assign(r, s.column, d, s.value.Type)
}

// hasLetter tells text with an ASCII letter or digit: no collation ignores these.
func hasLetter(text []byte) bool {
	return slices.ContainsFunc(text, func(c byte) bool { return c-'0' <= 9 || c|0x20-'a' < 26 })
}

// independent reports whether the rows of a part of the file can be made without those before them.
func (a *loadAssigner) independent() bool {
	return !slices.ContainsFunc(a.set, func(s loadAssignment) bool {
		return s.rebind != nil || s.copied < 0 && s.def == nil && !isOwn(s.value)
	})
}

// run assigns to a record's row. Expressions see what those before them have assigned.
func (a *loadAssigner) run(r []datum.Datum) error {
	for i := range a.set {
		if err := a.runOne(r, &a.set[i]); err != nil {
			return err
		}
	}
	return nil
}

func (a *loadAssigner) runOne(r []datum.Datum, s *loadAssignment) error {
	if done, err := a.copyText(r, s); done || err != nil {
		return err
	}
	if s.def != nil {
		return a.builder.AssignDefault(r, s.column, s.def)
	}
	if s.values != nil {
		return a.assign(r, s, a.group.value(s))
	}
	if s.rebind != nil {
		var err error
		if s.value, err = s.rebind(); err != nil {
			return err
		}
	}
	d, err := s.value.Eval(r, a.vars)
	if err != nil {
		return err
	}
	return a.assign(r, s, d)
}

// isOwn reports whether the value depends on the row alone.
func isOwn(e *dml.Expr) bool {
	return e.Plain != nil && (e.Plain.IsConstant() || e.Plain.IsFunctionOf(func(int) bool { return true }))
}
