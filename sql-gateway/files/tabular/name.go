package tabular

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// nameMax is MySQL's maximum length of a column name, in characters.
const nameMax = 64

// CommentMax is MySQL's maximum length of a column's comment, in characters.
const CommentMax = 1024

// normalizeName replaces control characters and runs of white space by single spaces, and trims the name.
func normalizeName(name string) string {
	return strings.Join(strings.Fields(printable(name, len(name))), " ")
}

// withinBMP replaces the characters outside the Basic Multilingual Plane, which names cannot have.
func withinBMP(name string) string {
	return strings.Map(func(r rune) rune {
		if r > 0xffff {
			return '_'
		}
		return r
	}, name)
}

// elide shortens a name that is too long by leaving out its middle.
func elide(name string) string {
	if r := []rune(name); len(r) > nameMax {
		return string(r[:nameMax/2-1]) + "…" + string(r[len(r)-nameMax/2:])
	}
	return name
}

// commentName returns a file's name as a comment records it: in quotes if its white space or a leading quote would be misread.
func commentName(original string) string {
	if original != normalizeName(original) || strings.IndexAny(original, "\"'`") == 0 {
		return strconv.Quote(original)
	}
	return original
}

// nameColumns gives each column a valid name that no other has, and reports those that differ from the file's.
func (s *survey) nameColumns() {
	prefixes := make(map[string]int)
	for _, c := range s.columns {
		prefixes[strings.ToLower(truncate(c.name, nameMax))]++
	}
	names, owner := make([]string, len(s.columns)), make(map[string]*column)
	for i, c := range s.columns {
		names[i] = truncate(withinBMP(c.name), nameMax)
		if prefixes[strings.ToLower(truncate(c.name, nameMax))] > 1 { // the end distinguishes them
			names[i] = elide(withinBMP(c.name))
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
		// An append needs the original to tell this column from those whose names differ only in case or white space.
		if original := c.spellings[0]; (name != c.name || original != name) && s.hasOtherSpelling(i, names) {
			column.FullName = commentName(original)
		}
		if !strings.HasPrefix(name, c.name) {
			column.FullName = cmp.Or(column.FullName, commentName(c.name))
			c.nameFinding = fmt.Sprintf(
				"column %s has another name than in the file, which is too long or not valid; its comment has the original", name)
		} else if name != c.name && c.named {
			c.nameFinding = fmt.Sprintf("the name %s occurs more than once; column %d is named %s", c.name, i+1, name)
		}
		if c.nameFinding != "" {
			s.Findings = append(s.Findings, c.nameFinding)
		}
		s.Columns = append(s.Columns, column)
	}
}

// hasOtherSpelling reports whether another spelling yields the same name as that of column i. names lacks the suffixes.
func (s *survey) hasOtherSpelling(i int, names []string) bool {
	for j, other := range s.columns {
		if other.spellings[0] != s.columns[i].spellings[0] && strings.EqualFold(names[j], names[i]) {
			return true
		}
	}
	return false
}

func truncate(name string, most int) string {
	if r := []rune(name); len(r) > most {
		return strings.TrimSpace(string(r[:most]))
	}
	return name
}

func isKeyName(name string) bool {
	name = strings.ToLower(name)
	return name == "id" || strings.HasSuffix(name, "_id") || strings.HasSuffix(name, " id") || strings.HasSuffix(name, "key")
}
