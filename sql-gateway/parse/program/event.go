package program

import "strings"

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
	// Zone, if not empty, is the zone that the schedule follows in place of the session's. Only replication sets it.
	Zone string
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
	for p.Err == nil {
		switch {
		case p.Accept("on", "schedule", "at"):
			e.At = p.textUntil(eventKeywords...)
		case p.Accept("on", "schedule", "every"):
			start := p.Pos
			p.skipTo(eventUnits...)
			e.Every = p.Between(start, p.Pos)
			e.Unit = p.OneOf(eventUnits...)
		case e.Every != "" && p.Accept("starts"):
			e.Starts = p.textUntil(eventKeywords...)
		case e.Every != "" && p.Accept("ends"):
			e.Ends = p.textUntil(eventKeywords...)
		case p.Accept("on", "completion", "preserve"):
			e.Preserve = "PRESERVE"
		case p.Accept("on", "completion", "not", "preserve"):
			e.Preserve = "NOT PRESERVE"
		case p.Accept("rename", "to"):
			e.RenameTo = p.name()
		case p.Accept("enable"):
			e.Status = "ENABLED"
		case p.Accept("disable"):
			e.Status = "DISABLED"
			if p.Accept("on") {
				p.OneOf("slave", "replica")
				e.Status = "SLAVESIDE_DISABLED"
			}
		case p.Accept("comment"):
			e.HasComment, h.Comment = true, p.StringValue()
		default:
			return
		}
	}
}

// Quoted reports whether the EVERY interval is displayed in quotes, which is the case for compound units such as DAY_HOUR.
func (e *EventClauses) Quoted() bool { return strings.Contains(e.Unit, "_") }
