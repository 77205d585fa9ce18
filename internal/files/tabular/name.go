package tabular

import (
	"fmt"
	"strings"
	"unicode"
)

// nameMax is MySQL's maximum length of a column name, in characters.
const nameMax = 64

// nameColumns gives each column a valid name that no other has, and reports those that differ from the file's.
func (s *survey) nameColumns() {
	prefixes := make(map[string]int)
	for _, c := range s.columns {
		prefixes[strings.ToLower(truncate(c.name, nameMax))]++
	}
	names, owner := make([]string, len(s.columns)), make(map[string]*column)
	for i, c := range s.columns {
		// Names cannot have characters outside the Basic Multilingual Plane.
		name := []rune(strings.Map(func(r rune) rune {
			if r > 0xffff {
				return '_'
			}
			return r
		}, c.name))
		names[i] = truncate(string(name), nameMax)
		if len(name) > nameMax && prefixes[strings.ToLower(truncate(c.name, nameMax))] > 1 { // the end distinguishes them
			names[i] = string(name[:nameMax/2-1]) + "…" + string(name[len(name)-nameMax/2:])
		}
		if key := strings.ToLower(names[i]); owner[key] == nil || c.named && !owner[key].named {
			owner[key] = c
		}
	}
	suffixes := make(map[string]int)
	for i, c := range s.columns {
		name, key := names[i], strings.ToLower(names[i])
		for owner[strings.ToLower(name)] != c {
			suffixes[key]++
			suffix := fmt.Sprintf("_%d", suffixes[key]+1)
			if name = truncate(names[i], nameMax-len(suffix)) + suffix; owner[strings.ToLower(name)] == nil {
				owner[strings.ToLower(name)] = c
			}
		}
		column := Column{Name: name, values: c}
		if !strings.HasPrefix(name, c.name) {
			column.FullName = c.name
			s.report("column %s has another name than in the file, which is too long or not valid; its comment has the original", name)
		} else if name != c.name && c.named {
			s.report("the name %s occurs more than once; column %d is named %s", c.name, i+1, name)
		}
		s.table.Columns = append(s.table.Columns, column)
	}
}

func (s *survey) report(format string, args ...any) {
	s.table.Findings = append(s.table.Findings, fmt.Sprintf(format, args...))
}

func truncate(name string, most int) string {
	if r := []rune(name); len(r) > most {
		return strings.TrimSpace(string(r[:most]))
	}
	return name
}

var (
	dateWords = setOf("date dates day datum data fecha tag time timestamp born birth birthday birthdate dob created updated " +
		"start end due expires expiry since from until when geburtsdatum geboren")
	durationWords = setOf("length duration runtime pace lap split elapsed score result ratio verse dauer")
	codeWords     = setOf("version versions ver release revision build firmware section chapter clause code")
)

// nameHas reports whether a column name contains one of the words. Words end at anything but a letter, and where camel case begins
// another.
func nameHas(name string, words map[string]bool) bool {
	var word []rune
	previous := ' '
	for _, r := range name + " " {
		if !unicode.IsLetter(r) || unicode.IsUpper(r) && unicode.IsLower(previous) {
			if words[string(word)] {
				return true
			}
			word = word[:0]
		}
		if previous = r; unicode.IsLetter(r) {
			word = append(word, unicode.ToLower(r))
		}
	}
	return false
}

func isKeyName(name string) bool {
	name = strings.ToLower(name)
	return name == "id" || strings.HasSuffix(name, "_id") || strings.HasSuffix(name, " id") || strings.HasSuffix(name, "key")
}
