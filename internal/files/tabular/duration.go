package tabular

import (
	"bytes"
	"fmt"
	"strconv"
	"time"
)

// A Parquet duration is an integer, unless its column gets the type TIME. The type can change after the survey, so the column keeps
// statistics for both readings.

// durationUnits maps the values of parquet.ArrowField.DurationUnit to their lengths.
var durationUnits = map[string]time.Duration{
	"seconds": time.Second, "milliseconds": time.Millisecond, "microseconds": time.Microsecond, "nanoseconds": time.Nanosecond,
}

// asTime returns cell i of a record in the notation of TIME if it is a duration, and otherwise unchanged.
func (l *layout) asTime(i int, c cell) cell {
	unit := l.durations[i]
	if unit == 0 || c.form != numeric {
		return c
	}
	digits, negative := bytes.CutPrefix(c.text, []byte("-"))
	n, err := strconv.ParseUint(string(digits), 10, 64)
	if err != nil {
		return c
	}
	var text []byte
	if negative {
		text = append(text, '-')
	}
	perSecond := uint64(time.Second / unit)
	seconds := n / perSecond
	withinHour := time.Unix(int64(seconds%3600), int64(n%perSecond)*int64(unit)).UTC()
	return cell{withinHour.AppendFormat(fmt.Appendf(text, "%02d", seconds/3600), ":04:05.999999999"), dated}
}

// addDurationFile prepares column c for cell i of the file's records. TIME needs durations in the column's first file.
func (p *partSurvey) addDurationFile(c *column, i int) {
	if p.durations[i] != 0 {
		c.unitFindings = append(c.unitFindings, fmt.Sprintf("%s: column %s has durations, which are stored as numbers of %s",
			p.file.Name, shorten(p.names[i]), p.units[i]))
		if len(c.files) == 1 {
			c.asTime = newColumn(c.name, c.calendar)
		}
	}
	if c.asTime != nil {
		c.asTime.part, c.asTime.files = p.layout, append(c.asTime.files, fileEvidence{part: p.layout})
	}
}

// assignColumn is like assign, but reads durations as times if the type is TIME.
func (in *inferrer) assignColumn(out *Column, sqlType string) ([]string, error) {
	c := out.values
	if c.asTime == nil || parseType(sqlType).name != "TIME" {
		findings, err := in.assign(out, sqlType)
		return append(findings, c.unitFindings...), err
	}
	out.values = c.asTime
	findings, err := in.assign(out, sqlType)
	out.values, out.durations = c, true
	return findings, err
}
