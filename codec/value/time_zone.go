package value

import "time"

// GoTime interprets t as a wall-clock time in loc. ok is false for zero or invalid dates. An ambiguous time, which occurs twice
// when the clocks are set back, resolves to its first occurrence. A time in a daylight-saving gap resolves to the instant of the
// transition, plus its fractional seconds.
func (t Time) GoTime(loc *time.Location) (_ time.Time, ok bool) {
	if !t.IsValid() {
		return time.Time{}, false
	}
	y, m, d := t.Date()
	h, mi, s, us := t.Clock()
	g := time.Date(y, time.Month(m), d, h, mi, s, us*1000, loc)
	if loc == time.UTC {
		return g, true
	}
	if g.Minute() != mi || g.Hour() != h || g.Day() != d {
		return nearestZoneChange(g).Add(time.Duration(us) * time.Microsecond), true
	}
	if back := repeatedClockShift(g); back > 0 {
		g = g.Add(-back)
	}
	return g, true
}

// repeatedClockShift returns how far the clocks were set back if g is the second occurrence of its wall-clock time, and 0
// otherwise.
func repeatedClockShift(g time.Time) time.Duration {
	start, _ := g.ZoneBounds()
	if start.IsZero() {
		return 0
	}
	_, offset := g.Zone()
	_, before := start.Add(-1).Zone()
	if back := time.Duration(before-offset) * time.Second; g.Sub(start) < back {
		return back
	}
	return 0
}

// nearestZoneChange returns the UTC offset transition that is closest to g, before or after it.
func nearestZoneChange(g time.Time) time.Time {
	start, end := g.ZoneBounds()
	if start.IsZero() || !end.IsZero() && end.Sub(g) < g.Sub(start) {
		return end
	}
	return start
}

// In converts the wall-clock time t from one zone to another, as TIMESTAMP values are converted between UTC and the session's zone.
// Zero stays zero. A time in a daylight-saving gap of from returns a partial error together with the instant that GoTime chooses.
func (t Time) In(from, to *time.Location) (Time, error) {
	if from == to || t == 0 {
		return t, nil
	}
	g, ok := t.GoTime(from)
	if !ok {
		return 0, t.incorrectValueError()
	}
	in := FromGoTime(g.In(to), MaxFsp)
	if from != time.UTC && FromGoTime(g, MaxFsp) != t {
		err := t.incorrectValueError()
		err.Partial = true
		return in, err
	}
	return in, nil
}

func (t Time) incorrectValueError() *Error {
	return Errorf(CodeTruncatedWrong, "Incorrect datetime value: '%s'", t.Append(nil, typeDatetime, 0))
}

// Local converts t from UTC to loc. again reports whether the result is the second occurrence of an ambiguous wall-clock time.
// Time.UTC needs it to recover t.
func (t Time) Local(loc *time.Location) (local Time, again bool, err error) {
	if t == 0 || loc == time.UTC {
		return t, false, nil
	}
	g, ok := t.GoTime(time.UTC)
	if !ok {
		return 0, false, t.incorrectValueError()
	}
	g = g.In(loc)
	return FromGoTime(g, MaxFsp), repeatedClockShift(g) > 0, nil
}

// UTC is the inverse of Local.
func (t Time) UTC(loc *time.Location, again bool) (Time, error) {
	utc, err := t.In(loc, time.UTC)
	if err != nil || !again {
		return utc, err
	}
	g, _ := utc.GoTime(time.UTC)
	_, end := g.In(loc).ZoneBounds()
	if end.IsZero() {
		return utc, nil
	}
	_, offset := g.In(loc).Zone()
	_, after := end.Zone()
	if again := g.Add(time.Duration(offset-after) * time.Second); !again.Before(end) {
		return FromGoTime(again, MaxFsp), nil
	}
	return utc, nil
}

// ComesTwice reports whether t is ambiguous in loc: it occurs both before and after the clocks are set back.
func (t Time) ComesTwice(loc *time.Location) bool {
	first, err := t.UTC(loc, false)
	if err != nil {
		return false
	}
	second, _ := t.UTC(loc, true)
	return first != second
}
