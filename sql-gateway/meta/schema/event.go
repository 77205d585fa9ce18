package schema

import (
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/internal/sqlquote"
)

// EventKind is the Routine.Kind of an event. An event is a Routine with a Schedule.
const EventKind = "EVENT"

// RunningEventState precedes the name of a running event in the State column of the process list.
const RunningEventState = "Running event "

// Schedule defines when an event runs. Times are Unix microseconds; 0 means unset.
type Schedule struct {
	At int64 `json:"at,omitempty"` // the time of a one-time event
	// Every and Unit are the interval of a recurring event, in the syntax of INTERVAL.
	Every  string `json:"every,omitempty"`
	Unit   string `json:"unit,omitempty"`
	Starts int64  `json:"starts,omitempty"`
	Ends   int64  `json:"ends,omitempty"`
	// TimeZone is the zone in which the times were specified and whose wall clock the runs follow.
	TimeZone string `json:"time_zone"`
	// Preserve keeps the event after its last run (ON COMPLETION PRESERVE).
	Preserve bool   `json:"preserve,omitempty"`
	Status   string `json:"status"` // ENABLED, DISABLED or SLAVESIDE_DISABLED
}

// Interval returns the time between runs. ok is false for a one-time event and for an interval that is not positive.
func (s *Schedule) Interval() (iv value.Interval, ok bool) {
	unit, ok := value.ParseUnit(s.Unit)
	if !ok {
		return iv, false
	}
	iv, ok = value.ParseInterval([]byte(strings.Trim(s.Every, "'")), unit)
	return iv, ok && iv.Months >= 0 && iv.Days >= 0 && iv.Micros >= 0 && iv != (value.Interval{})
}

// Next returns the event's first run time that is later than after. ok is false if there is none.
func (s *Schedule) Next(after time.Time, zone *time.Location) (_ time.Time, ok bool) {
	if s.At != 0 {
		at := time.UnixMicro(s.At)
		return at, at.After(after)
	}
	iv, ok := s.Interval()
	if !ok {
		return time.Time{}, false
	}
	start := time.UnixMicro(s.Starts).In(zone)
	next := start
	if !next.After(after) {
		next = nextOccurrence(iv, start, after, zone)
	}
	return next, s.Ends == 0 || next.UnixMicro() <= s.Ends
}

// nextOccurrence returns the first time in the series start, start + iv, start + 2*iv, ... that is later than after. As in
// MySQL, the series follows the wall clock of the zone, so a daily event keeps its time of day when daylight saving time changes.
// Steps of up to an hour are elapsed time, so that frequent events do not pause in the repeated hour.
func nextOccurrence(iv value.Interval, start, after time.Time, zone *time.Location) time.Time {
	const day = 24 * time.Hour
	step := time.Duration(iv.Micros)*time.Microsecond + time.Duration(iv.Days)*day
	switch {
	case iv.Months == 0 && step <= time.Hour:
		return start.Add((after.Sub(start)/step + 1) * step)
	case iv.Months == 0:
		return nextOnWallClock(step, start, after.In(zone))
	}
	from := value.FromGoTime(start, value.MaxFsp)
	months := int64(after.Year()-start.Year())*12 + int64(after.Month()) - int64(start.Month())
	for n := max(months/iv.Months-1, 1); ; n++ {
		t, ok := from.AddInterval(value.Interval{Months: n * iv.Months})
		next, valid := t.GoTime(zone)
		if !ok || !valid || next.After(after) {
			return next
		}
	}
}

// nextOnWallClock is nextOccurrence for a fixed step. Both times must be in the schedule's zone.
func nextOnWallClock(step time.Duration, start, after time.Time) time.Time {
	wallClock := func(t time.Time) time.Time {
		_, offset := t.Zone()
		return t.UTC().Add(time.Duration(offset) * time.Second)
	}
	first := wallClock(start)
	for wall := first.Add(wallClock(after).Sub(first) / step * step); ; wall = wall.Add(step) {
		next, valid := value.FromGoTime(wall, value.MaxFsp).GoTime(start.Location())
		if !valid {
			return wall
		}
		if next.After(after) {
			return next
		}
	}
}

// Events lists the events of all databases.
func (s *Snapshot) Events() []*Routine {
	list := slices.Collect(s.events.Values())
	slices.SortFunc(list, func(a, b *Routine) int { return strings.Compare(a.DB+"."+a.Name, b.DB+"."+b.Name) })
	return list
}

// CreateEventText formats an event for SHOW CREATE EVENT. zone is the time zone of its schedule.
func CreateEventText(r *Routine, zone *time.Location, style Style) string {
	s, text := r.Schedule, func(micros int64) string { return "'" + time.UnixMicro(micros).In(zone).Format(time.DateTime) + "'" }
	out := "CREATE " + r.definerText() + " EVENT " + sqlquote.Identifier(r.Name) + " ON SCHEDULE "
	if s.At != 0 {
		out += "AT " + text(s.At)
	} else {
		out += "EVERY " + s.Every + " " + s.Unit + " STARTS " + text(s.Starts)
		if s.Ends != 0 {
			out += " ENDS " + text(s.Ends)
		}
	}
	if s.Preserve {
		out += " ON COMPLETION PRESERVE"
	} else {
		out += " ON COMPLETION NOT PRESERVE"
	}
	out += map[string]string{
		"ENABLED": " ENABLE", "DISABLED": " DISABLE", "SLAVESIDE_DISABLED": " DISABLE ON " + style.replicaKeyword(),
	}[s.Status]
	if r.Comment != "" {
		out += " COMMENT " + QuoteText(r.Comment)
	}
	return out + " DO " + r.Body
}

// eventZoneComment begins a logged CREATE EVENT whose times are in another zone than its schedule.
const eventZoneComment = "CREATE /* time zone "

// WithEventZone adds a comment with the name of the event's time zone to a result of CreateEventText.
func WithEventZone(text, zone string) string {
	return eventZoneComment + zone + " */" + strings.TrimPrefix(text, "CREATE")
}

// EventZone returns the zone that WithEventZone has added to a statement, or "".
func EventZone(text string) string {
	rest, found := strings.CutPrefix(text, eventZoneComment)
	if !found {
		return ""
	}
	zone, _, _ := strings.Cut(rest, " */")
	return zone
}
