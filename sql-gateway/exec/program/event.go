package program

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/parse/syntax"
)

// EventClauses are what CREATE EVENT and ALTER EVENT say before the body. Times are expressions; what is not said is empty.
type EventClauses struct {
	At, Every, Unit, Starts, Ends string
	// Preserve is PRESERVE or NOT PRESERVE.
	Preserve string
	// Status is ENABLED, DISABLED or SLAVESIDE_DISABLED.
	Status string
	// RenameTo is ALTER EVENT's.
	RenameTo Name
	// HasComment: there is a COMMENT, which Traits has.
	HasComment bool
}

// eventUnits are the units of EVERY.
var eventUnits = []string{
	"year", "quarter", "month", "day", "hour", "minute", "week", "second", "year_month", "day_hour", "day_minute", "day_second", "hour_minute", "hour_second",
	"minute_second",
}

// eventWords may follow a time.
var eventWords = []string{"starts", "ends", "on", "rename", "enable", "disable", "comment", "do"}

func (p *parser) eventHeader(h *Header) {
	e := &h.EventClauses
	time := func() string {
		start := p.at
		p.skipTo(eventWords...)
		if start == p.at {
			p.unexpected()
		}
		return p.between(start, p.at)
	}
	for p.err == nil {
		switch {
		case p.accept("on", "schedule", "at"):
			e.At = time()
		case p.accept("on", "schedule", "every"):
			start := p.at
			p.skipTo(eventUnits...)
			e.Every = p.between(start, p.at)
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

// ReadAlterEvent reads ALTER EVENT, of which Body may be empty. The statement is nil for other texts.
func ReadAlterEvent(text string, o Options) (*CreateStmt, error) {
	p := newParser(text, o)
	i := slices.IndexFunc(p.parts[:min(len(p.parts), 12)], func(part syntax.Part) bool { return part.Word == "event" })
	if !p.is("alter", "event") && !p.is("alter", "definer") || i < 0 {
		return nil, nil
	}
	h := &Header{Kind: Event, Alters: true}
	p.definer(h, i)
	p.at = i + 1
	h.Name = p.name()
	p.eventHeader(h)
	if p.accept("do") {
		start := p.at
		p.statement()
		h.Body = p.between(start, p.at)
	}
	if !p.atEnd() && !(p.accept(";") && p.atEnd()) {
		p.unexpected()
	}
	s := &CreateStmt{&ast.DropProcedureStmt{}, h}
	s.SetText(nil, text)
	return s, p.err
}

// Quoted reports whether the interval of EVERY is to be shown in quotes, as those of two units are.
func (e *EventClauses) Quoted() bool { return strings.Contains(e.Unit, "_") }
