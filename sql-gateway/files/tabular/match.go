package tabular

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Different names in files can yield one column name: nameColumns then adds suffixes, which depend on the order of the names. This
// file maps names to the columns of an existing table without relying on that order.

// ExistingColumn is a column of the table that receives the rows.
type ExistingColumn struct {
	Name string
	// Comment has the original name and the unit, if an import has created the column.
	Comment string
}

var nameSuffix = regexp.MustCompile(`_([2-9]|[1-9][0-9]+)$`)

// derivation reports whether nameColumns can turn a file's name into a column name, and whether that takes a suffix.
func derivation(original, name string, equal func(a, b string) bool) (derived, suffixed bool) {
	valid := withinBMP(normalizeName(original))
	forms := []string{original, truncate(valid, nameMax), elide(valid)}
	if slices.ContainsFunc(forms, func(form string) bool { return equal(form, name) }) {
		return true, false
	}
	suffix := nameSuffix.FindString(name)
	suffixed = suffix != "" && len(suffix) < nameMax &&
		slices.ContainsFunc(forms, func(form string) bool { return equal(truncate(form, nameMax-len(suffix))+suffix, name) })
	return suffixed, suffixed
}

// parseComment returns the original name that the comment records, if any, and the rest of the comment.
func (e ExistingColumn) parseComment() (original, rest string) {
	original = e.Comment
	if quoted, err := strconv.QuotedPrefix(original); err == nil {
		rest = strings.TrimSpace(original[len(quoted):])
		if original, err = strconv.Unquote(quoted); err != nil {
			return "", e.Comment
		}
	} else if at := strings.LastIndexByte(original, ' '); at > 0 && isKnownUnit(original[at+1:]) {
		original, rest = original[:at], original[at+1:]
	}
	if derived, _ := derivation(original, e.Name, func(a, b string) bool { return a == b }); !derived || original == e.Name {
		return "", e.Comment
	}
	return original, rest
}

// candidate is an existing column that a name in a file may stand for.
type candidate struct {
	name string
	// origin is the name that the column was presumably made from, and recorded is true if its comment says so.
	origin             string
	recorded, suffixed bool
}

// nameMatcher maps the names of files to existing columns.
type nameMatcher struct {
	table *Table
	// byPrefix indexes the existing columns by matchKey.
	byPrefix map[string][]ExistingColumn
	// inFiles has the lower-case names that the files have.
	inFiles map[string]bool
}

// matchKey returns a value that is the same for a name and for all column names that are derived from it.
func matchKey(name string) string {
	key := strings.ToLower(withinBMP(normalizeName(name)))
	return strings.TrimRight(truncate(key, nameMax/2-1), "_0123456789 ")
}

// candidates returns the columns that a name may stand for. It fails if the only ones were made from other names.
func (m *nameMatcher) candidates(original string) (found []candidate, err error) {
	for _, e := range m.byPrefix[matchKey(original)] {
		derived, suffixed := derivation(original, e.Name, strings.EqualFold)
		if !derived {
			continue
		}
		c := candidate{name: e.Name, origin: e.Name, suffixed: suffixed}
		recorded, _ := e.parseComment()
		if whole := truncate(commentName(original), CommentMax); recorded != "" && (e.Comment == whole || recorded == whole) {
			recorded = original // it ends like a unit, or is longer than a comment
		}
		if c.recorded = recorded != ""; c.recorded {
			c.origin = recorded
		} else if suffixed {
			c.origin = nameSuffix.ReplaceAllString(e.Name, "")
		}
		switch {
		case suffixed && recorded != original && m.inFiles[strings.ToLower(e.Name)]:
		case c.recorded && !strings.EqualFold(normalizeName(recorded), normalizeName(original)) && !strings.EqualFold(e.Name, original):
			err = fmt.Errorf("column %s of the table was made from another name, which its comment has", e.Name)
		default:
			found = append(found, c)
		}
	}
	if slices.ContainsFunc(found, func(c candidate) bool { return !c.suffixed || c.recorded }) {
		return found, nil
	}
	return nil, err // a suffix alone does not show that a column was made from this name
}

// match returns the existing column for one spelling of a column's name. It returns the column's own name if the table has none.
func (m *nameMatcher) match(c *Column, original string) (string, error) {
	all, err := m.candidates(original)
	if len(all) == 0 {
		return c.Name, err
	}
	var repeats []*Column // the columns with this spelling
	var rivals []string   // the other spellings that yield the same name
	for i := range m.table.Columns {
		switch other := &m.table.Columns[i]; {
		case other.renamed:
		case slices.Contains(other.values.spellings, original):
			repeats = append(repeats, other)
		case strings.EqualFold(other.values.name, c.values.name):
			rivals = append(rivals, other.values.spellings...)
		}
	}
	exact := slices.DeleteFunc(slices.Clone(all), func(e candidate) bool { return e.origin != original })
	if slices.ContainsFunc(exact, func(e candidate) bool { return e.recorded }) {
		exact = slices.DeleteFunc(exact, func(e candidate) bool { return e.suffixed && !e.recorded })
	}
	uniform := !slices.ContainsFunc(all, func(e candidate) bool { return e.origin != all[0].origin })
	if len(exact) == 0 && len(rivals) == 0 && (len(all) == 1 || uniform && strings.EqualFold(all[0].origin, original)) {
		exact = all
	}
	// A suffix without a comment is evidence only if the column without it belongs to another name of the files.
	taken := slices.ContainsFunc(all, func(e candidate) bool { return !e.suffixed && slices.Contains(rivals, e.origin) })
	plain := slices.IndexFunc(exact, func(e candidate) bool { return !e.suffixed })
	switch {
	case len(repeats) == 1 && plain >= 0:
		return exact[plain].name, nil
	case len(repeats) == len(exact) && (plain >= 0 || exact[0].recorded || taken):
		for _, r := range repeats {
			if !slices.ContainsFunc(exact, func(e candidate) bool { return strings.EqualFold(e.name, r.Name) }) {
				return exact[slices.Index(repeats, c)].name, nil
			}
		}
		return c.Name, nil
	case len(all) == 1:
		return "", fmt.Errorf("it is one of several names for column %s of the table", all[0].name)
	}
	var names []string
	for _, e := range all {
		names = append(names, e.name)
	}
	return "", fmt.Errorf("it can mean column %s of the table", strings.Join(names, " or "))
}

// matchNames gives the columns the names that they have in the existing table, and fails if one is ambiguous.
func (t *Table) matchNames(existing []ExistingColumn) error {
	if len(existing) == 0 {
		return nil
	}
	m := nameMatcher{table: t, byPrefix: make(map[string][]ExistingColumn), inFiles: make(map[string]bool)}
	for _, e := range existing {
		m.byPrefix[matchKey(e.Name)] = append(m.byPrefix[matchKey(e.Name)], e)
	}
	for _, c := range t.Columns {
		if c.renamed {
			m.inFiles[strings.ToLower(c.Name)] = true
		} else {
			m.inFiles[strings.ToLower(c.values.name)] = true
		}
	}
	names, used := make([]string, len(t.Columns)), make(map[string]bool)
	for i := range t.Columns {
		c := &t.Columns[i]
		name, err := m.matchSpellings(c)
		if err == nil && used[strings.ToLower(name)] {
			err = fmt.Errorf("it is one of several names for column %s of the table", name)
		}
		if err != nil {
			return fmt.Errorf("%s: cannot match the name %q: %w; use the names of the table's columns",
				c.values.file().file.Name, c.values.spellings[0], err)
		}
		names[i], used[strings.ToLower(name)] = name, true
	}
	for i, name := range names {
		if c := &t.Columns[i]; !strings.EqualFold(c.Name, name) {
			t.Findings = slices.DeleteFunc(t.Findings, func(finding string) bool { return finding == c.values.nameFinding })
			t.report("the name %q is matched to column %s of the table", c.values.spellings[0], name)
			c.Name = name
		}
	}
	return nil
}

// matchSpellings returns the existing column that all files' spellings of a column's name stand for.
func (m *nameMatcher) matchSpellings(c *Column) (name string, err error) {
	if c.renamed {
		return c.Name, nil
	}
	for _, spelling := range c.values.spellings {
		own, err := m.match(c, spelling)
		if err != nil {
			return "", err
		}
		if name = cmp.Or(name, own); !strings.EqualFold(name, own) {
			return "", fmt.Errorf("it means column %s, but %q in another file means column %s", name, spelling, own)
		}
	}
	return name, nil
}

// mergeCandidate returns the column of earlier files that a name of this file belongs to, or nil. The same spelling takes
// precedence.
func (p *partSurvey) mergeCandidate(name, original string) (*column, error) {
	var free []*column
	for _, c := range p.s.byName[strings.ToLower(name)] {
		switch f, same := c.file(), slices.Contains(c.spellings, original); {
		case f.layout != p.layout && same:
			return c, nil
		case f.layout != p.layout:
			if !slices.ContainsFunc(p.names, func(own string) bool { return slices.Contains(c.spellings, own) }) {
				free = append(free, c)
			}
		case same && f.spelling != original: // a JSON key that an earlier object lacked
			return nil, fmt.Errorf("%s: the names %q and %q can both mean column %s of another file",
				p.file.Name, f.spelling, original, c.name)
		}
	}
	if len(free) > 1 {
		return nil, fmt.Errorf("%s: the name %q can mean %q or %q of another file",
			p.file.Name, original, free[0].file().spelling, free[1].file().spelling)
	}
	return cmp.Or(free...), nil
}
