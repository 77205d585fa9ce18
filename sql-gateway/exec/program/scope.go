package program

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// scope has the names that a block declares.
type scope struct {
	parent     *scope
	variables  []*Variable
	cursors    []*Cursor
	conditions map[string]Condition // by lower-case name
	label      string
	loops      bool
	// barrier: statements cannot jump out of it, as those of a handler.
	barrier bool
}

// enter begins a scope inside the present one, until the function is called that it returns.
func (p *parser) enter(inner *scope) (leave func()) {
	outer := p.scope
	if outer == nil {
		return func() {}
	}
	if inner.label != "" && outer.hasLabel(inner.label, false) {
		p.fail(sqlerr.New(mysql.ErrSpLabelRedefine, inner.label))
	}
	inner.parent, p.scope = outer, inner
	return func() { p.scope = outer }
}

// hasLabel reports whether a statement can leave a block or loop, or begin a loop again.
func (s *scope) hasLabel(label string, loops bool) bool {
	for ; s != nil && !s.barrier; s = s.parent {
		if s.label != "" && strings.EqualFold(s.label, label) {
			return s.loops || !loops
		}
	}
	return false
}

// variable finds one of the scope's own.
func (s *scope) variable(name string) *Variable {
	if i := slices.IndexFunc(s.variables, func(v *Variable) bool { return strings.EqualFold(v.Name, name) }); i >= 0 {
		return s.variables[i]
	}
	return nil
}

func (s *scope) cursor(name string) *Cursor {
	if i := slices.IndexFunc(s.cursors, func(c *Cursor) bool { return strings.EqualFold(c.Name, name) }); i >= 0 {
		return s.cursors[i]
	}
	return nil
}

// findVariable finds the variable that a name means.
func (p *parser) findVariable(name string) *Variable {
	for s := p.scope; s != nil; s = s.parent {
		if v := s.variable(name); v != nil {
			return v
		}
	}
	return nil
}

func (p *parser) findCursor(name string) *Cursor {
	for s := p.scope; s != nil; s = s.parent {
		if c := s.cursor(name); c != nil {
			return c
		}
	}
	p.fail(sqlerr.New(mysql.ErrSpCursorMismatch, name))
	return nil
}

// rowColumn is a column of NEW or OLD. ok is false for other names.
func (p *parser) rowColumn(row, name string) (at Place, ok bool, err error) {
	kind := NewRow
	if strings.EqualFold(row, "OLD") {
		kind = OldRow
	} else if !strings.EqualFold(row, "NEW") {
		return Place{}, false, nil
	}
	if p.kind != Trigger {
		return Place{}, false, nil
	}
	if kind == NewRow && p.Event == "DELETE" || kind == OldRow && p.Event == "INSERT" {
		return Place{}, false, sqlerr.New(mysql.ErrTrgNoSuchRowInTrg, strings.ToUpper(row), "on "+p.Event)
	}
	col := p.Table.Column(name)
	if col == nil || col.Hidden {
		return Place{}, false, sqlerr.New(mysql.ErrBadField, name, strings.ToUpper(row))
	}
	return Place{Kind: kind, Index: col.Offset}, true, nil
}

// assignable refuses to change a row that a trigger cannot change.
func (p *parser) assignable(at Place) error {
	switch {
	case at.Kind == OldRow:
		return sqlerr.New(mysql.ErrTrgCantChangeRow, "OLD", "")
	case at.Kind == NewRow && p.Timing == "AFTER":
		return sqlerr.New(mysql.ErrTrgCantChangeRow, "NEW", "after ")
	}
	return nil
}

// tryPlace reads what can be assigned: a variable, a column of NEW, or a user variable. ok is false for anything else.
func (p *parser) tryPlace() (at Place, ok bool) {
	if name, found := p.userVariable(); found {
		return Place{Kind: UserVar, User: name}, true
	}
	if _, isName := p.part(0).Identifier(); !isName {
		return Place{}, false
	}
	n := p.name()
	if p.err != nil {
		return Place{}, false
	}
	if n.DB != "" {
		if p.kind == Trigger && strings.EqualFold(n.DB, "OLD") {
			return Place{Kind: OldRow}, true // which nothing can be assigned to
		}
		at, ok, err := p.rowColumn(n.DB, n.Name)
		if err != nil {
			p.fail(err)
		}
		return at, ok
	}
	if v := p.findVariable(n.Name); v != nil {
		return Place{Index: v.slot}, true
	}
	return Place{}, false
}

// userVariable reads @name, @'name' or @`name`.
func (p *parser) userVariable() (name string, ok bool) {
	if name, ok = p.part(0).UserVariable(); ok {
		p.next()
	}
	return strings.ToLower(name), ok
}

// places reads a list of variables that get values.
func (p *parser) places() (list []Place) {
	for {
		start := p.at
		at, ok := p.tryPlace()
		if p.err != nil {
			return nil
		}
		if !ok && p.scope != nil {
			p.at = start
			p.fail(sqlerr.New(mysql.ErrSpUndeclaredVar, p.identifier()))
			return nil
		}
		if err := p.assignable(at); p.scope != nil && err != nil {
			p.fail(err)
			return nil
		}
		list = append(list, at)
		if !p.accept(",") {
			return list
		}
	}
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }
