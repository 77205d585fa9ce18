package sysvar

import (
	"maps"
	"strconv"
	"strings"
	"time"
)

// Values holds a session's variables: the global values at the start of the session, overridden by those that the session has set.
// Only the session's goroutine may use it.
type Values struct {
	initial   map[string]string // the globals at session start; shared and read-only
	overrides map[string]string
	frequent  *[frequentCount]Value // parsed values of the Frequent variables, kept in sync by Set
}

// Values returns the variables for a new session.
func (g *Globals) Values() Values {
	v := Values{initial: g.All(), overrides: make(map[string]string), frequent: new([frequentCount]Value)}
	for f, name := range frequentNames {
		v.frequent[f] = valueOf(v.initial[name])
	}
	return v
}

// At returns the value of a frequent variable. The result is valid until the variable is set.
func (v Values) At(f Frequent) *Value { return &v.frequent[f] }

// Get returns a value; ok is false if the variable is unknown and was never set.
func (v Values) Get(name string) (val string, ok bool) {
	if val, ok := v.overrides[name]; ok {
		return val, true
	}
	val, ok = v.initial[name]
	return val, ok
}

// Text returns a value as text.
func (v Values) Text(name string) string {
	val, _ := v.Get(name)
	return val
}

// Int returns the integer part of a numeric variable.
func (v Values) Int(name string) int64 { return toInt(v.Text(name)) }

func toInt(text string) int64 {
	text, _, _ = strings.Cut(text, ".")
	if text == "" || text[0] > '9' { // a word, for which ParseInt would allocate an error
		return 0
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0
	}
	return n
}

// Decimal returns the value of a numeric variable.
func (v Values) Decimal(name string) float64 {
	f, err := strconv.ParseFloat(v.Text(name), 64)
	if err != nil {
		return 0
	}
	return f
}

// On reports whether a boolean variable is ON.
func (v Values) On(name string) bool { return v.Text(name) == "ON" }

// Seconds interprets a variable as a duration in seconds.
func (v Values) Seconds(name string) time.Duration { return time.Duration(v.Int(name)) * time.Second }

// Clone returns an independent copy.
func (v Values) Clone() Values {
	frequent := *v.frequent
	return Values{initial: v.initial, overrides: maps.Clone(v.overrides), frequent: &frequent}
}

// Set sets a variable to a validated value.
func (v Values) Set(name, val string) {
	v.overrides[name] = val
	if f, ok := frequentByName[name]; ok {
		v.frequent[f] = valueOf(val)
	}
}

// SetLinked is like Set, but also sets the linked variables that are not global-only.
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
	all := maps.Clone(v.initial)
	maps.Copy(all, v.overrides)
	return all
}
