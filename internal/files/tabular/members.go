package tabular

import (
	"bytes"
	"cmp"
	"strings"
)

// memberCheck finds the cells that an ENUM or SET column would not store as they are written.
type memberCheck struct {
	sqlType    string
	isSet      bool
	keepSpaces bool
	index      map[string]int // positive, and increasing in the order of the members
	inexact    tally
}

// newMemberCheck returns the check for the named column, or nil if the options do not make it an ENUM or SET.
func newMemberCheck(name string, o *Options) *memberCheck {
	sqlType := cmp.Or(o.Existing[strings.ToLower(name)], o.Types[strings.ToLower(name)])
	if o.Target != nil && o.Target.find(name) != nil {
		sqlType = o.Target.find(name).Type
	}
	t := parseType(sqlType)
	if t.name != "ENUM" && t.name != "SET" {
		return nil
	}
	m := &memberCheck{sqlType: sqlType, isSet: t.name == "SET", keepSpaces: o.AllText || o.Target != nil}
	m.index = make(map[string]int)
	pieces, member := strings.Split(sqlType, "'"), ""
	for i := 1; i+1 < len(pieces); i += 2 { // the odd pieces are within quotes
		if member += pieces[i]; pieces[i+1] == "" { // a doubled quote
			member += "'"
		} else {
			m.index[member], member = i, ""
		}
	}
	return m
}

func (m *memberCheck) add(v cell, at *position) {
	if v.form == bare && !m.keepSpaces {
		v.text = trim(v.text)
	}
	if len(v.text) > 0 && !m.isExact(v.text) {
		m.inexact.add(v.text, at)
	}
}

// isExact reports whether a value is a member, or for a SET a list of distinct members in their order.
func (m *memberCheck) isExact(value []byte) bool {
	if !m.isSet {
		return m.index[string(value)] > 0
	}
	last := 0
	for member := range bytes.SplitSeq(value, []byte(",")) {
		index := m.index[string(member)]
		if index <= last {
			return false
		}
		last = index
	}
	return true
}

// explainMembers reports what an ENUM or SET column does to its cells.
func explainMembers(out *Column, report func(string, ...any)) {
	const effect = "stored in the spelling and order of the members that match by the column's collation"
	switch m := out.values.memberCheck; {
	case out.members == "":
	case m == nil || m.sqlType != out.members: // the type was chosen after the survey
		report(": values are %s", effect)
	case m.inexact.n > 0:
		report(": %s not written as in the type, such as %s; these are %s", count(m.inexact.n, "value"), m.inexact.example(), effect)
	}
}
