package show

import (
	"slices"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// This file adapts the statements of SHOW CREATE to the session.

func (q *request) variable(name string) string {
	val, _ := q.PlanContext().Vars.SysVar(name, false)
	return val
}

// hasMode reports whether the session's sql_mode has a name.
func (q *request) hasMode(name string) bool {
	return slices.Contains(strings.Split(q.variable("sql_mode"), ","), name)
}

func (q *request) quoting(double bool) schema.Quoting {
	return schema.Quoting{Double: double, IfNeeded: q.variable("sql_quote_show_create") == "OFF"}
}

// quoted returns a statement with the session's quotes.
func (q *request) quoted(text string) string {
	return q.quoting(q.hasMode("ANSI_QUOTES")).Apply(text, 0, -1)
}

// headerNames counts the names with which the statement for a program begins: the definer's user and host, and its own.
const headerNames = 3

// programText requotes the first names of the statement for a program; the rest is the creator's text.
func (q *request) programText(text string, o *schema.Origin, double bool, names int) string {
	mode := syntax.ModeOf(o.SQLMode)
	return q.quoting(double).Apply(text, mode, names)
}
