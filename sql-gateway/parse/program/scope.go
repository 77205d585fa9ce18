package program

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// scope holds the names that a block declares.
type scope struct {
	parent *scope
	names  map[any]any // from nameOf[T] to T, and from a Condition to its handler
	label  string
	loops  bool
	// barrier is true for the scope of a handler body. LEAVE and ITERATE cannot refer to labels outside it.
	barrier bool
}

// enter pushes a nested scope and returns a function that pops it.
func (p *parser) enter(inner *scope) (leave func()) {
	outer := p.scope
	if outer == nil {
		return func() {}
	}
	if inner.label != "" && outer.hasLabel(inner.label, false) {
		p.Fail(sqlerr.New(mysql.ErrSpLabelRedefine, inner.label))
	}
	inner.parent, p.scope = outer, inner
	return func() { p.scope = outer }
}

// hasLabel reports whether label names a visible enclosing block or loop. If loops is true, it must name a loop.
func (s *scope) hasLabel(label string, loops bool) bool {
	for ; s != nil && !s.barrier; s = s.parent {
		if s.label != "" && strings.EqualFold(s.label, label) {
			return s.loops || !loops
		}
	}
	return false
}

// nameOf is the lower-case name of a T. Variables, cursors and conditions have separate names.
type nameOf[T any] string

// define declares a name in the current scope. If that has it already, the parser fails with the code duplicate.
func define[T any](p *parser, name string, meaning T, duplicate uint16) {
	if !p.scope.add(nameOf[T](strings.ToLower(name)), meaning) {
		p.Fail(sqlerr.New(duplicate, name))
	}
}

// add sets an entry of names, and reports whether it is new.
func (s *scope) add(key, meaning any) bool {
	if s.names == nil {
		s.names = make(map[any]any)
	}
	_, had := s.names[key]
	s.names[key] = meaning
	return !had
}

// lookUp resolves a name, innermost scope first. It returns the zero value if there is no such name.
func lookUp[T any](p *parser, name string) (meaning T) {
	found := false
	for s := p.scope; s != nil && !found; s = s.parent {
		meaning, found = s.names[nameOf[T](strings.ToLower(name))].(T)
	}
	return meaning
}

// reference parses a name that must be declared. Otherwise the parser fails with the code undeclared.
func reference[T comparable](p *parser, undeclared uint16) T {
	var none T
	name := p.Identifier()
	meaning := lookUp[T](p, name)
	if meaning == none && p.scope != nil {
		p.Fail(sqlerr.New(undeclared, name))
	}
	return meaning
}

// findVariable returns nil if there is no such variable.
func (p *parser) findVariable(name string) *Variable { return lookUp[*Variable](p, name) }

// rowColumn resolves NEW.name or OLD.name in a trigger. ok is false for other qualifiers and outside triggers.
func (p *parser) rowColumn(row, name string) (at Place, ok bool, err error) {
	kind := NewRow
	if strings.EqualFold(row, "OLD") {
		kind = OldRow
	} else if !strings.EqualFold(row, "NEW") {
		return Place{}, false, nil
	}
	if p.header.Kind != Trigger {
		return Place{}, false, nil
	}
	if kind == NewRow && p.header.On == "DELETE" || kind == OldRow && p.header.On == "INSERT" {
		return Place{}, false, sqlerr.New(mysql.ErrTrgNoSuchRowInTrg, strings.ToUpper(row), "on "+p.header.On)
	}
	offset := slices.IndexFunc(p.Columns, func(c *Variable) bool { return !c.Hidden && strings.EqualFold(c.Name, name) })
	if offset < 0 {
		return Place{}, false, sqlerr.New(mysql.ErrBadField, name, strings.ToUpper(row))
	}
	return Place{Kind: kind, Index: offset}, true, nil
}

// checkAssignable rejects an assignment to OLD, or to NEW in an AFTER trigger.
func (p *parser) checkAssignable(at Place) error {
	switch {
	case at.Kind == OldRow:
		return sqlerr.New(mysql.ErrTrgCantChangeRow, "OLD", "")
	case at.Kind == NewRow && p.header.Timing == "AFTER":
		return sqlerr.New(mysql.ErrTrgCantChangeRow, "NEW", "after ")
	}
	return nil
}

// tryTarget parses an assignment target: a local variable, a column of NEW or OLD, or a user variable. ok is false for anything
// else.
func (p *parser) tryTarget() (at Place, ok bool) {
	if name, found := p.userVariable(); found {
		if p.program != nil {
			p.program.Uses.Assigned = append(p.program.Uses.Assigned, name)
		}
		return Place{Kind: UserVar, User: name}, true
	}
	if _, isName := p.Peek(0).Identifier(); !isName {
		return Place{}, false
	}
	n := p.name()
	if p.Err != nil {
		return Place{}, false
	}
	if n.DB != "" {
		if p.header.Kind == Trigger && strings.EqualFold(n.DB, "OLD") {
			return Place{Kind: OldRow}, true // checkAssignable rejects it
		}
		at, ok, err := p.rowColumn(n.DB, n.Name)
		p.Fail(err)
		return at, ok
	}
	if v := p.findVariable(n.Name); v != nil {
		return Place{Index: v.Slot}, true
	}
	return Place{}, false
}

// userVariable parses @name, @'name' or @`name`.
func (p *parser) userVariable() (name string, ok bool) {
	if name, ok = p.Peek(0).UserVariable(); ok {
		p.Next()
	}
	return strings.ToLower(name), ok
}

// target is like tryTarget, but fails for anything else.
func (p *parser) target() Place {
	start := p.Pos
	at, ok := p.tryTarget()
	if !ok && p.Err == nil && p.scope != nil {
		p.Pos = start
		p.Fail(sqlerr.New(mysql.ErrSpUndeclaredVar, p.Identifier()))
	}
	return at
}

// targets parses the variable list of an INTO clause.
func (p *parser) targets() (list []Place) {
	for more := true; more; more = p.Accept(",") {
		at := p.target()
		if list = append(list, at); p.scope != nil {
			p.Fail(p.checkAssignable(at))
		}
	}
	return list
}
