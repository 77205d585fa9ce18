package sysvar

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Target is the session that executes SET.
type Target interface {
	// Eval evaluates the right-hand side of an assignment.
	Eval(ast.ExprNode) (datum.Datum, *tipb.FieldType, error)
	// SetUser sets a user variable.
	SetUser(name string, val datum.Datum, ft *tipb.FieldType)
	// Apply sets a session variable to a validated value and applies its side effects.
	Apply(name, val string) error
	// SetNext implements SET TRANSACTION: it sets a characteristic for the next transaction only. name is the corresponding session
	// variable, and val is a validated value.
	SetNext(name, val string) error
	// SetNextTime implements SET TRANSACTION READ ONLY AS OF TIMESTAMP.
	SetNextTime(ast.ExprNode) error
	// Get returns the value of a session variable.
	Get(name string) string
	// Warn adds a warning.
	Warn(code uint16, message string)
}

// Set executes SET. All values are computed and checked before the first one takes effect, as in MySQL.
func (g *Globals) Set(ctx context.Context, stmt *dialect.SetStmt, to Target) error {
	if stmt.IfExists {
		if _, known := Lookup(strings.ToLower(stmt.Variables[0].Name)); !known {
			return nil
		}
	}
	s := setExecution{globals: g, to: to}
	for i, scope := range stmt.Scopes {
		if err := s.assign(ctx, stmt.Variables[i], scope); err != nil {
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

// DropRefused removes the assignments of constants that Set would refuse from stmt, and returns the reason for one of them.
func DropRefused(stmt *dialect.SetStmt) (refusal error) {
	for i, a := range slices.Backward(stmt.Variables) {
		d, known := Lookup(strings.ToLower(a.Name))
		if !known || !a.IsSystem {
			continue
		}
		var val string
		switch n := a.Value.(type) {
		case *ast.ColumnNameExpr:
			val = n.Name.Name.O
		case ast.ValueExpr:
			val = fmt.Sprint(n.GetValue())
		default:
			continue
		}
		if _, _, err := d.Check(val); IsRefusal(err) {
			stmt.Variables, stmt.Scopes, refusal = slices.Delete(stmt.Variables, i, i+1), slices.Delete(stmt.Scopes, i, i+1), err
		}
	}
	return refusal
}

// setExecution is a SET statement in progress. effects holds the validated assignments, which run after all have been checked.
type setExecution struct {
	globals *Globals
	to      Target
	effects []func() error
}

func (s *setExecution) queue(effect func() error) { s.effects = append(s.effects, effect) }

func (s *setExecution) assign(ctx context.Context, a *ast.VariableAssignment, to dialect.Scope) error {
	switch {
	case a.Name == ast.SetNames || a.Name == ast.SetCharset:
		return s.names(a)
	case !a.IsSystem:
		val, ft, err := s.to.Eval(a.Value)
		s.queue(func() error { s.to.SetUser(strings.ToLower(a.Name), val, ft); return nil })
		return err
	}
	name := strings.ToLower(a.Name)
	if rest, ok := strings.CutPrefix(name, "persist."); ok {
		name, to = rest, dialect.ForGlobal
	}
	switch name {
	case "tx_read_ts":
		s.queue(func() error { return s.to.SetNextTime(a.Value) })
		return nil
	case "tx_isolation_one_shot":
		name, to = "transaction_isolation", dialect.ForNext
	}
	d, known := Lookup(name)
	if !known {
		return sqlerr.New(mysql.ErrUnknownSystemVariable, a.Name)
	}
	if err := d.CheckScope(to == dialect.ForGlobal || to == dialect.ForInstance); err != nil {
		return err
	}
	return s.system(ctx, d, a.Value, to)
}

// system validates the value for a system variable and queues the assignment.
func (s *setExecution) system(ctx context.Context, d *Definition, node ast.ExprNode, to dialect.Scope) error {
	if _, isDefault := node.(*ast.DefaultExpr); isDefault && to == dialect.ForGlobal && !d.gc && d.Name != schema.DefaultCollations {
		s.queue(func() error { return s.globals.reset(ctx, d.Name) })
		return nil
	}
	val, null, err := s.value(d, node, to)
	if err != nil {
		return err
	}
	if null {
		if d.Name != "character_set_results" || to != dialect.ForSession {
			return WrongValue(d.Name, "NULL")
		}
		s.queue(func() error { return s.to.Apply(d.Name, "") }) // NULL disables the conversion of results
		return nil
	}
	out, err := s.check(d, val, to)
	if err != nil {
		return err
	}
	s.queue(func() error {
		switch to {
		case dialect.ForNext:
			return s.to.SetNext(d.Name, out)
		case dialect.ForSession:
			return s.to.Apply(d.Name, out)
		default:
			return s.globals.set(ctx, d, out, to)
		}
	})
	return nil
}

// check validates an assignment. It warns of a clamped value, and of an attempt to tune the whole server.
// Drivers and dumps, which tune their sessions, get no warning.
func (s *setExecution) check(d *Definition, val string, to dialect.Scope) (string, error) {
	global, current := to == dialect.ForGlobal || to == dialect.ForInstance, s.to.Get
	if global {
		current = s.globals.text
	}
	out, clipped, err := d.CheckChange(current(d.Name), val)
	switch {
	case err != nil:
		return "", err
	case clipped:
		s.to.Warn(mysql.ErrTruncatedWrongValue, fmt.Sprintf("Truncated incorrect %s value: '%s'", d.Name, val))
	case d.Class == Tuning && global && !strings.EqualFold(out, d.Default):
		s.to.Warn(schema.CodeNoEffect, fmt.Sprintf("setting %s has no effect in Scree", d.Name))
	}
	return out, nil
}

// value evaluates the right-hand side of an assignment: DEFAULT, a bare word such as ON or utf8mb4, or an expression.
func (s *setExecution) value(d *Definition, node ast.ExprNode, to dialect.Scope) (val string, null bool, err error) {
	switch n := node.(type) {
	case *ast.DefaultExpr:
		if to == dialect.ForGlobal || to == dialect.ForInstance {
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

// names handles SET NAMES and SET CHARACTER SET.
func (s *setExecution) names(a *ast.VariableAssignment) error {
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
	connection := cs
	if a.Name == ast.SetCharset { // the connection follows the database
		if connection, collate, err = schema.ResolveCharset("", s.to.Get("collation_database"), cs, ""); err != nil {
			return err
		}
	}
	for _, pair := range [][2]string{
		{"character_set_client", cs}, {"character_set_results", cs},
		{"character_set_connection", connection}, {"collation_connection", collate},
	} {
		s.queue(func() error { return s.to.Apply(pair[0], pair[1]) })
	}
	return nil
}
