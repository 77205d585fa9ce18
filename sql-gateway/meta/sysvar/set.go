package sysvar

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Target is the session that executes SET.
type Target interface {
	// Eval computes the value of an assignment.
	Eval(ast.ExprNode) (datum.Datum, *tipb.FieldType, error)
	// SetUser gives a user variable its value.
	SetUser(name string, val datum.Datum, ft *tipb.FieldType)
	// Apply gives a system variable a checked value in the session, with all that follows from it.
	Apply(name, val string) error
	// SetNext is SET TRANSACTION: it gives the next transaction a characteristic. name is that of the variable which holds for all
	// transactions, val a checked value.
	SetNext(name, val string) error
	// SetNextTime is SET TRANSACTION READ ONLY AS OF TIMESTAMP.
	SetNextTime(ast.ExprNode) error
	// Get reads a variable of the session.
	Get(name string) string
	// Warn adds a warning.
	Warn(code uint16, message string)
}

// Set executes SET. All values are computed and checked before the first one takes effect, as in MySQL.
func (g *Globals) Set(ctx context.Context, stmt *ast.SetStmt, text string, mode mysql.SQLMode, to Target) error {
	s := setting{globals: g, to: to}
	for i, target := range targetsOf(stmt, text, mode) {
		if err := s.assign(ctx, stmt.Variables[i], target); err != nil {
			return err
		}
	}
	for _, effect := range s.effects {
		if err := effect(); err != nil {
			return err
		}
	}
	return nil
}

// setting is a SET statement under way.
type setting struct {
	globals *Globals
	to      Target
	effects []func() error
}

func (s *setting) then(effect func() error) { s.effects = append(s.effects, effect) }

func (s *setting) assign(ctx context.Context, a *ast.VariableAssignment, to target) error {
	switch {
	case a.Name == ast.SetNames || a.Name == ast.SetCharset:
		return s.names(a)
	case !a.IsSystem:
		val, ft, err := s.to.Eval(a.Value)
		s.then(func() error { s.to.SetUser(strings.ToLower(a.Name), val, ft); return nil })
		return err
	}
	name := strings.ToLower(a.Name)
	if rest, ok := strings.CutPrefix(name, "persist."); ok {
		name, to = rest, forGlobal
	}
	switch name {
	case "tx_read_ts":
		s.then(func() error { return s.to.SetNextTime(a.Value) })
		return nil
	case "tx_isolation_one_shot":
		name, to = "transaction_isolation", forNext
	}
	d, known := Lookup(name)
	if !known {
		return sqlerr.New(mysql.ErrUnknownSystemVariable, a.Name)
	}
	if err := d.CheckScope(to == forGlobal || to == forInstance); err != nil {
		return err
	}
	return s.system(ctx, d, a.Value, to)
}

// system checks a value, and has it take effect later.
func (s *setting) system(ctx context.Context, d *Definition, node ast.ExprNode, to target) error {
	if _, isDefault := node.(*ast.DefaultExpr); isDefault && to == forGlobal && !d.gc {
		s.then(func() error { return s.globals.reset(ctx, d.Name) })
		return nil
	}
	val, null, err := s.value(d, node, to)
	if err != nil {
		return err
	}
	if null {
		if d.Name != "character_set_results" || to != forSession {
			return WrongValue(d.Name, "NULL")
		}
		s.then(func() error { return s.to.Apply(d.Name, "") }) // results are not converted
		return nil
	}
	out, err := s.check(d, val)
	if err != nil {
		return err
	}
	s.then(func() error {
		switch to {
		case forNext:
			return s.to.SetNext(d.Name, out)
		case forSession:
			return s.to.Apply(d.Name, out)
		default:
			return s.globals.set(ctx, d, out, to)
		}
	})
	return nil
}

// check is Definition.Check with its warnings.
func (s *setting) check(d *Definition, val string) (string, error) {
	out, clipped, err := d.Check(val)
	var refused *sqlerr.Error
	switch {
	case err != nil && d.unless != "" && out != "" && s.to.Get(d.unless) == "ON" && errors.As(err, &refused):
		s.to.Warn(refused.Code, refused.Message)
	case err != nil:
		return "", err
	case clipped:
		s.to.Warn(mysql.ErrTruncatedWrongValue, fmt.Sprintf("Truncated incorrect %s value: '%s'", d.Name, val))
	case d.Name == "sql_mode" && strings.Contains(out, "PAD_CHAR_TO_FULL_LENGTH"):
		s.to.Warn(schema.CodeNoEffect, "sql_mode PAD_CHAR_TO_FULL_LENGTH has no effect in Scree: use RPAD() to pad CHAR values")
	case d.noEffect && d.remark == "" && !strings.EqualFold(out, d.Default):
		text := fmt.Sprintf("setting %s has no effect in Scree", d.Name)
		if d.instead != "" {
			text += ": " + d.instead
		}
		s.to.Warn(schema.CodeNoEffect, text)
	}
	return out, nil
}

// value is that of an assignment: DEFAULT, a bare word such as ON or utf8mb4, or an expression.
func (s *setting) value(d *Definition, node ast.ExprNode, to target) (val string, null bool, err error) {
	switch n := node.(type) {
	case *ast.DefaultExpr:
		if to == forGlobal || to == forInstance {
			return d.Default, false, nil
		}
		val, _ = s.globals.Get(d.Name)
		return val, false, nil
	case *ast.ColumnNameExpr:
		return n.Name.Name.O, false, nil
	}
	v, ft, err := s.to.Eval(node)
	if err != nil || v.IsNull() {
		return "", true, err
	}
	return string(v.AppendText(nil, ft)), false, nil
}

// names is SET NAMES and SET CHARACTER SET.
func (s *setting) names(a *ast.VariableAssignment) error {
	cs, collate := mysql.DefaultCharset, ""
	if _, isDefault := a.Value.(*ast.DefaultExpr); !isDefault {
		val, ft, err := s.to.Eval(a.Value)
		if err != nil || val.IsNull() {
			return sqlerr.New(mysql.ErrUnknownCharacterSet, "")
		}
		cs = string(val.AppendText(nil, ft))
	}
	if a.ExtendValue != nil {
		collate = a.ExtendValue.GetString()
	}
	cs, err := checkCharset("character_set_client", cs)
	if err != nil {
		return err
	}
	if collate == "" {
		co, err := schema.DefaultCollation(cs, s.to.Get)
		if err != nil {
			return err
		}
		collate = co.Name
	} else if cs, collate, err = schema.ResolveCharset(cs, collate, cs, ""); err != nil {
		return err
	}
	for _, pair := range [][2]string{
		{"character_set_client", cs}, {"character_set_results", cs}, {"character_set_connection", cs}, {"collation_connection", collate},
	} {
		s.then(func() error { return s.to.Apply(pair[0], pair[1]) })
	}
	return nil
}
