package histories

import (
	"regexp"
	"slices"
)

var writtenTable = regexp.MustCompile(`(?:INTO|UPDATE|IGNORE|DELETE FROM) (t\d|log)\b`)

// usage is the tables that a text uses.
type usage struct {
	named    tableSet // directly or through views
	called   tableSet // those that its routines use
	written  tableSet // those that its routines write
	usesView bool
	// materialized has those of named that are read through materialized views.
	materialized tableSet
}

func (s *schema) usageOf(text string) (u usage) {
	for _, name := range identifier.FindAllString(text, -1) {
		for _, t := range s.allTables() {
			if t.name == name {
				u.named |= t.set
			}
		}
		for _, v := range s.views {
			if v.name == name {
				inner := s.usageOf(v.query)
				if v.materialized {
					inner.materialized = inner.named
				}
				u.named, u.materialized, u.usesView = u.named|inner.named, u.materialized|inner.materialized, true
			}
		}
		for _, r := range s.routines {
			if r.name == name {
				used, written := s.effectsOf(r.body)
				u.called, u.written = u.called|used, u.written|written
			}
		}
	}
	return u
}

// effectsOf returns the tables that the body of a program uses, and those that it writes.
func (s *schema) effectsOf(body string) (used, written tableSet) {
	u := s.usageOf(body)
	for _, match := range writtenTable.FindAllStringSubmatch(body, -1) {
		u.written |= s.usageOf(match[1]).named
	}
	return u.named | u.called, u.written
}

// sideEffects returns the tables that cascades and triggers may change when the given ones are changed.
func (s *schema) sideEffects(changed tableSet) (effects tableSet) {
	for {
		before := effects
		for _, t := range s.tables {
			for _, fk := range t.foreignKeys {
				if fk.parent.set.overlaps(changed | effects) {
					effects |= t.set
				}
			}
			for _, tr := range t.triggers {
				if t.set.overlaps(changed | effects) {
					_, written := s.effectsOf(tr.body)
					effects |= written
				}
			}
		}
		if effects == before {
			return effects
		}
	}
}

// sideEffectsOf returns the tables that a statement may change by other means than its own assignments.
func (s *schema) sideEffectsOf(d *draft, u usage) tableSet {
	first := u.written
	for _, t := range s.tablesOf(d.targets) {
		for _, tr := range t.triggers {
			if d.fires(tr.event) {
				_, written := s.effectsOf(tr.body)
				first |= written
			}
		}
		cascades := d.deletes || slices.ContainsFunc(d.assigned, func(c *column) bool { return slices.Contains(t.key, c) })
		for _, child := range s.tables {
			if cascades && child.references(t.set) {
				first |= child.set
			}
		}
	}
	return first | s.sideEffects(first)
}

// lockedByChanging returns the tables in which the changes of the given ones, with their side effects, may lock rows.
func (s *schema) lockedByChanging(changed tableSet) tableSet {
	locked := changed
	for _, t := range s.tablesOf(changed) {
		for _, fk := range t.foreignKeys {
			locked |= fk.parent.set
		}
		for _, tr := range t.triggers {
			used, _ := s.effectsOf(tr.body)
			locked |= used
		}
	}
	return locked
}
