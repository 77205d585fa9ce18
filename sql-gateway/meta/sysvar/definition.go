package sysvar

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Scope defines where a variable can be set.
type Scope uint8

const (
	Both     Scope = iota // globally and for a session
	Global                // globally only
	Session               // for a session only
	ReadOnly              // nowhere
)

type kind uint8

const (
	kindText kind = iota
	kindBool
	kindInt
	kindDecimal
	kindOneOf
	kindDuration
)

// Class says how Scree treats the values of a variable. None is accepted and ignored if it would change a result, a stored value or
// a protection.
type Class uint8

const (
	Obeyed  Class = iota // code reads the variable
	Tuning               // no value would change any of those, so all are accepted
	Limited              // only the values that describe what Scree does are accepted
)

// Definition describes a system variable.
type Definition struct {
	Name    string // lower case
	Default string
	Scope   Scope
	Class   Class

	kind     kind
	min, max int64
	oneOf    []string
	// validate, if set, runs after the type check. It rejects unsupported values and returns the others in canonical form.
	validate func(name, val string) (string, error)
	// isList is true if the value is a set of names, separated by commas.
	isList bool
	// merge, if set, returns the whole new value for an assignment that may name only what changes.
	merge func(current, val string) string
	// alias is another name of the same variable.
	alias string
	// gc is true for a garbage collection setting, which is stored with the other GC settings.
	gc bool
	// reason is the subject of a Tuning variable. For a Limited one, it says what Scree does or offers instead.
	reason string
	// others are the values of a Limited variable besides its default.
	others []string
}

// Lookup returns the definition of a variable. name must be in lower case.
func Lookup(name string) (*Definition, bool) {
	d, ok := definitions[name]
	return d, ok
}

// Names returns the names of all variables, in no particular order.
func Names() []string {
	return slices.Collect(maps.Keys(definitions))
}

// IsText reports whether SELECT @@name returns a string, even if the value looks numeric. Other variables return numbers; booleans
// return 0 or 1.
func (d *Definition) IsText() bool {
	return d.kind == kindText || d.kind == kindOneOf || d.kind == kindDuration
}

// CheckScope returns an error if the variable cannot be set globally (if global is true) or for a session (otherwise).
func (d *Definition) CheckScope(global bool) error {
	switch {
	case d.Scope == ReadOnly:
		return sqlerr.New(mysql.ErrIncorrectGlobalLocalVar, d.Name, "read only")
	case d.Scope == Global && !global:
		return sqlerr.Newf(mysql.ErrGlobalVariable, "Variable '%s' is a GLOBAL variable and should be set with SET GLOBAL", d.Name)
	case d.Scope == Session && global:
		return sqlerr.Newf(mysql.ErrLocalVariable, "Variable '%s' is a SESSION variable and can't be used with SET GLOBAL", d.Name)
	}
	return nil
}

// definitions maps each variable's name to its definition.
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

// The lists of variables that no code reads. They exist because client programs read or set them.
var (
	//go:embed mysql.cnf
	mysqlVariables string
	//go:embed tidb.cnf
	tidbVariables string
)

var sections = map[string]Scope{"[read only]": ReadOnly, "[global]": Global, "[both]": Both, "[session]": Session}

// parseList parses a list of variables in the form that mysql.cnf describes. The type is inferred from the default.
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
		class := Tuning
		line, reason, tunes := strings.Cut(line, " # ")
		if !tunes {
			class = Limited
			line, reason, _ = strings.Cut(line, " ! ")
		}
		name, def, ok := strings.Cut(line, "=")
		if !ok {
			panic(fmt.Sprintf("sysvar: invalid variable definition: %q", line))
		}
		values := strings.Split(strings.TrimSpace(def), " | ")
		d := &Definition{Name: strings.TrimSpace(name), Default: values[0], Scope: scope, Class: class}
		d.reason, d.others = reason, values[1:]
		d.kind = kindOf(d.Default)
		d.Default = strings.Trim(d.Default, "'")
		list = append(list, d)
	}
	return list
}

func kindOf(def string) kind {
	switch {
	case def == "ON" || def == "OFF":
		return kindBool
	case isNumber(def):
		return kindDecimal
	default:
		return kindText
	}
}
