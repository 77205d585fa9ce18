package program

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// EventClauses holds the clauses of CREATE EVENT or ALTER EVENT that precede the body. Times are the text of expressions. Omitted
// clauses are empty.
type EventClauses struct {
	At, Every, Unit, Starts, Ends string
	// Preserve is PRESERVE or NOT PRESERVE.
	Preserve string
	// Status is ENABLED, DISABLED or SLAVESIDE_DISABLED.
	Status string
	// RenameTo is the new name in ALTER EVENT ... RENAME TO.
	RenameTo Name
	// HasComment is true if there is a COMMENT clause. Its text is in Header.Traits.
	HasComment bool
}

// eventUnits are the interval units of EVERY.
var eventUnits = []string{
	"year", "quarter", "month", "day", "hour", "minute", "week", "second",
	"year_month", "day_hour", "day_minute", "day_second", "hour_minute", "hour_second",
	"minute_second",
}

// eventKeywords are the keywords that can follow a time expression.
var eventKeywords = []string{"starts", "ends", "on", "rename", "enable", "disable", "comment", "do"}

func (p *parser) eventHeader(h *Header) {
	e := &h.EventClauses
	time := func() string {
		start := p.pos
		p.skipTo(eventKeywords...)
		if start == p.pos {
			p.unexpected()
		}
		return p.between(start, p.pos)
	}
	for p.err == nil {
		switch {
		case p.accept("on", "schedule", "at"):
			e.At = time()
		case p.accept("on", "schedule", "every"):
			start := p.pos
			p.skipTo(eventUnits...)
			e.Every = p.between(start, p.pos)
			e.Unit = p.oneOf(eventUnits...)
		case e.Every != "" && p.accept("starts"):
			e.Starts = time()
		case e.Every != "" && p.accept("ends"):
			e.Ends = time()
		case p.accept("on", "completion", "preserve"):
			e.Preserve = "PRESERVE"
		case p.accept("on", "completion", "not", "preserve"):
			e.Preserve = "NOT PRESERVE"
		case p.accept("rename", "to"):
			e.RenameTo = p.name()
		case p.accept("enable"):
			e.Status = "ENABLED"
		case p.accept("disable"):
			e.Status = "DISABLED"
			if p.accept("on") {
				p.oneOf("slave", "replica")
				e.Status = "SLAVESIDE_DISABLED"
			}
		case p.accept("comment"):
			e.HasComment, h.Comment = true, p.stringValue()
		default:
			return
		}
	}
}

// ReadAlterEvent parses ALTER EVENT, whose Body may be empty. It returns nil if text is another statement.
func ReadAlterEvent(text string, o Options) (*CreateStmt, error) {
	if s := syntax.New(text, o.Mode); !s.Next().Is("alter") {
		return nil, nil
	}
	p := newParser(text, o)
	i := slices.IndexFunc(p.parts[:min(len(p.parts), 12)], func(part syntax.Part) bool { return part.Word == "event" })
	if !p.is("alter", "event") && !p.is("alter", "definer") || i < 0 {
		return nil, nil
	}
	h := &Header{Kind: Event, Alters: true}
	p.definer(h, i)
	p.pos = i + 1
	h.Name = p.name()
	p.eventHeader(h)
	if p.accept("do") {
		start := p.pos
		p.statement()
		h.Body = p.between(start, p.pos)
	}
	if !p.atEnd() && !(p.accept(";") && p.atEnd()) {
		p.unexpected()
	}
	s := &CreateStmt{&ast.DropProcedureStmt{}, h}
	s.SetText(nil, text)
	return s, p.err
}

// Quoted reports whether the EVERY interval is displayed in quotes, which is the case for compound units such as DAY_HOUR.
func (e *EventClauses) Quoted() bool { return strings.Contains(e.Unit, "_") }
