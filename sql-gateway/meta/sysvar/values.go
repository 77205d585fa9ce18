package sysvar

import (
	"maps"
	"strconv"
	"strings"
	"time"
)

// Values are a session's: those that the server had when the session began, and in their place what the session has set
// since. They belong to the session's goroutine.
type Values struct {
	begun    map[string]string // shared with other sessions
	own      map[string]string
	frequent *[frequentCount]Value // the same values of these
}

// Values returns those of a new session.
func (g *Globals) Values() Values {
	v := Values{begun: g.All(), own: make(map[string]string), frequent: new([frequentCount]Value)}
	for f, name := range frequentNames {
		v.frequent[f] = valueOf(v.begun[name])
	}
	return v
}

// At returns a frequent variable. It is good until that is set.
func (v Values) At(f Frequent) *Value { return &v.frequent[f] }

// Get returns a value; ok is false if the variable is unknown and was never set.
func (v Values) Get(name string) (val string, ok bool) {
	if val, ok := v.own[name]; ok {
		return val, true
	}
	val, ok = v.begun[name]
	return val, ok
}

// Text returns a value as text.
func (v Values) Text(name string) string {
	val, _ := v.Get(name)
	return val
}

// Int returns a value that was checked to be a number, without its fraction.
func (v Values) Int(name string) int64 { return toInt(v.Text(name)) }

func toInt(text string) int64 {
	text, _, _ = strings.Cut(text, ".")
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// Decimal returns a value that was checked to be a number.
func (v Values) Decimal(name string) float64 {
	f, err := strconv.ParseFloat(v.Text(name), 64)
	if err != nil {
		return 0
	}
	return f
}

// On reports whether a switch is on.
func (v Values) On(name string) bool { return v.Text(name) == "ON" }

// Seconds returns a number of seconds.
func (v Values) Seconds(name string) time.Duration { return time.Duration(v.Int(name)) * time.Second }

// Clone is a copy that can be changed alone.
func (v Values) Clone() Values {
	frequent := *v.frequent
	return Values{begun: v.begun, own: maps.Clone(v.own), frequent: &frequent}
}

// Set gives a variable a checked value.
func (v Values) Set(name, val string) {
	v.own[name] = val
	if f, ok := frequentByName[name]; ok {
		v.frequent[f] = valueOf(val)
	}
}

// SetLinked is Set for the variable and those that follow from it.
func (v Values) SetLinked(name, val string) {
	v.Set(name, val)
	for other, val := range linked(name, val, v.Text) {
		if definitions[other].Scope != Global {
			v.Set(other, val)
		}
	}
}

// All returns a copy of all values, by name.
func (v Values) All() map[string]string {
	all := maps.Clone(v.begun)
	maps.Copy(all, v.own)
	return all
}
