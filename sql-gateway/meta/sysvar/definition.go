package sysvar

import (
	_ "embed"
	"fmt"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Scope says where a variable can be set.
type Scope uint8

// The scopes.
const (
	Both     Scope = iota // globally and for a session
	Global                // globally only
	Session               // for a session only
	ReadOnly              // nowhere
)

type kind uint8

const (
	kindText kind = iota
	kindSwitch
	kindInt
	kindDecimal
	kindOneOf
	kindDuration
)

// Definition describes a system variable.
type Definition struct {
	Name    string // lower case
	Default string
	Scope   Scope

	kind     kind
	min, max int64
	oneOf    []string
	// meaning refuses values of the right form that cannot be had, and brings the others into their final form.
	meaning func(name, val string) (string, error)
	// unless names a switch that makes a warning of the error of meaning.
	unless string
	// alias is another name of the same variable.
	alias string
	// gc: the value is a setting of the garbage collection, and stored with those.
	gc bool
	// noEffect: nothing depends on the value.
	noEffect bool
	// remark says why any value of a variable without effect is right; empty: it is not, and a new value comes with a warning.
	remark string
	// instead is what the warning says beside, of what Scree does or offers.
	instead string
}

// Lookup finds a definition by the variable's name in lower case.
func Lookup(name string) (*Definition, bool) {
	d, ok := definitions[name]
	return d, ok
}

// Names lists all variables, in no order.
func Names() []string {
	names := make([]string, 0, len(definitions))
	for name := range definitions {
		names = append(names, name)
	}
	return names
}

// NoEffect reports whether nothing depends on the variable.
func (d *Definition) NoEffect() bool { return d.noEffect }

// IsText reports whether SELECT @@name gives text, whatever the value looks like. Others are numbers, and switches 0 or 1.
func (d *Definition) IsText() bool {
	return d.kind == kindText || d.kind == kindOneOf || d.kind == kindDuration
}

// CheckScope refuses to set the variable for a session, or globally, if it cannot be set so.
func (d *Definition) CheckScope(global bool) error {
	switch {
	case d.Scope == ReadOnly:
		return sqlerr.New(mysql.ErrIncorrectGlobalLocalVar, d.Name, "read only")
	case d.Scope == Global && !global:
		return errorf(mysql.ErrGlobalVariable, "Variable '%s' is a GLOBAL variable and should be set with SET GLOBAL", d.Name)
	case d.Scope == Session && global:
		return errorf(mysql.ErrLocalVariable, "Variable '%s' is a SESSION variable and can't be used with SET GLOBAL", d.Name)
	}
	return nil
}

// definitions are the variables by name.
var definitions = func() map[string]*Definition {
	all := make(map[string]*Definition)
	add := func(d *Definition) {
		if all[d.Name] != nil {
			panic("sysvar: defined twice: " + d.Name)
		}
		all[d.Name] = d
	}
	for _, list := range [][]*Definition{effective, computed, parseList(mysqlVariables), parseList(tidbVariables)} {
		for _, d := range list {
			add(d)
		}
	}
	return all
}()

// Variables without effect, which programs look up or set.
var (
	//go:embed mysql.cnf
	mysqlVariables string
	//go:embed tidb.cnf
	tidbVariables string
)

var sections = map[string]Scope{"[read only]": ReadOnly, "[global]": Global, "[both]": Both, "[session]": Session}

// parseList reads a list of variables without effect. The form of their values follows from the default; a quoted one is text. Behind # is a
// remark, behind ! what the warning says beside.
func parseList(text string) (list []*Definition) {
	scope := ReadOnly
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		if s, ok := sections[line]; ok {
			scope = s
			continue
		}
		line, remark, _ := strings.Cut(line, " # ")
		line, instead, _ := strings.Cut(line, " ! ")
		name, def, ok := strings.Cut(line, "=")
		if !ok {
			panic(fmt.Sprintf("sysvar: no variable: %q", line))
		}
		d := &Definition{Name: strings.TrimSpace(name), Default: strings.TrimSpace(def), Scope: scope, noEffect: true,
			remark: strings.TrimSpace(remark), instead: strings.TrimSpace(instead)}
		d.kind = kindOf(d.Default)
		d.Default = strings.Trim(d.Default, "'")
		list = append(list, d)
	}
	return list
}

func kindOf(def string) kind {
	switch {
	case def == "ON" || def == "OFF":
		return kindSwitch
	case isNumber(def):
		return kindDecimal
	default:
		return kindText
	}
}
