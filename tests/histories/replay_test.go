package histories

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// failure is the first difference of a history.
type failure struct {
	check  string // what differs; shrinking keeps it
	silent bool   // no error of a statement shows it
	step   step
	detail string
}

func (f *failure) String() string {
	return fmt.Sprintf("%s, after %q in session %d\n%s\n%s", f.check, f.step.feature, f.step.session, f.step.sql, f.detail)
}

// replay runs steps on a new subject and a new reference, until they differ.
type replay struct {
	cluster            *cluster
	subject, reference *database
	schedule           schedule
	script             []step
	failure            *failure
	rivals, waits      int // the steps with a rival, and those of them that have waited

	contents map[string]rows // what the current session has last read of the subject's tables, while that is certain to be valid
}

func newReplay(c *cluster) (*replay, error) {
	subject, err := c.newSubject()
	if err != nil {
		return nil, err
	}
	reference, err := c.newReference()
	if err != nil {
		return nil, errors.Join(err, subject.drop())
	}
	return &replay{cluster: c, subject: subject, reference: reference,
		contents: map[string]rows{}}, nil
}

func (r *replay) close() error {
	if r.cluster.unresponsive.Load() {
		return errors.Join(r.subject.disconnect(), r.reference.disconnect())
	}
	return errors.Join(r.subject.drop(), r.reference.drop())
}

// verdict is the result of a step for the generator.
type verdict int

const (
	succeeded verdict = iota
	refused           // by both sides
	differed
)

func (r *replay) run(s step) verdict {
	if r.failure != nil {
		return differed
	}
	if n := len(r.script); n > 0 && r.script[n-1].session != s.session || s.kind > query {
		clear(r.contents)
	}
	s.failed = false
	r.script = append(r.script, s)
	r.schedule.advance(s)
	var ours outcome
	switch s.kind {
	case lockProbe:
		r.probeLocks(s)
	case maintenance, checkTable, assertion:
		r.checkSubject(s)
	default:
		ours = r.compare(s)
	}
	switch {
	case r.failure != nil:
		return differed
	case ours.err != nil:
		r.script[len(r.script)-1].failed = true
		return refused
	}
	return succeeded
}

func (r *replay) fail(check string, silent bool, format string, args ...any) {
	if r.failure == nil {
		r.failure = &failure{check, silent, r.script[len(r.script)-1], fmt.Sprintf(format, args...)}
	}
}

// agree reports whether both sides have answered, and have both succeeded or both failed in the same way.
func (r *replay) agree(ours, theirs outcome) bool {
	switch {
	case !ours.answered() || !theirs.answered():
		r.cluster.unresponsive.Store(true)
		r.fail("no answer", false, "subject:   %v\nreference: %v", ours.err, theirs.err)
	case !equivalentErrors(ours.code(), theirs.code()) || slices.Contains(unexpectedErrors, ours.code()):
		check := fmt.Sprintf("error %d for %d", ours.code(), theirs.code())
		r.fail(check, false, "subject:   %v\nreference: %v", ours.err, theirs.err)
	}
	return r.failure == nil
}

func (r *replay) compare(s step) outcome {
	var ours outcome
	if s.rival != "" {
		ours = r.runContended(s)
	} else {
		ours = r.subject.connections[s.session].run(s, s.sql)
	}
	theirs := r.reference.connections[s.session].run(s, s.referenceSQL())
	if !r.agree(ours, theirs) {
		return ours
	}
	if s.kind == query && ours.err == nil {
		r.compareRows("rows", normalize(ours.results[0], s), normalize(theirs.results[0], s))
	}
	idle := s.kind == change && ours.err == nil && ours.affected+theirs.affected == 0 && !s.nested && len(s.writes.names()) == 1
	if s.writes != 0 && !idle && !r.schedule[s.session].tablesLocked {
		r.compareTables(s, ours.err != nil)
	}
	if s.kind == change && !s.uncounted && ours.affected != theirs.affected {
		r.fail("affected rows", true, "subject:   %d\nreference: %d", ours.affected, theirs.affected)
	}
	return ours
}

// compareTables reads, in one round trip, the tables that a step may have changed.
func (r *replay) compareTables(s step, failed bool) {
	suffix := ""
	if r.schedule[s.session].uncertain().overlaps(s.writes) {
		suffix = " FOR SHARE"
		clear(r.contents)
		defer clear(r.contents)
	}
	names := s.writes.names()
	text := "SELECT * FROM " + strings.Join(names, suffix+"; SELECT * FROM ") + suffix
	ours, theirs := r.subject.connections[s.session].query(text), r.reference.connections[s.session].query(text)
	if !r.agree(ours, theirs) || ours.err != nil { // shrinking may have removed a table
		return
	}
	when := ""
	if failed {
		when = " after an error"
	}
	for i, name := range names {
		now := ours.results[i].sorted()
		if before, known := r.contents[name]; known && failed && s.kind != command {
			r.compareRows("a failed statement has changed "+name, now, before)
		}
		r.compareRows("contents of "+name+when, now, theirs.results[i].sorted())
		r.contents[name] = now
	}
}

func (r *replay) compareRows(check string, ours, theirs rows) {
	if !slices.Equal(ours, theirs) {
		r.fail(check, true, "only in the subject:   %q\nonly in the reference: %q\nsubject: %q",
			subtract(ours, theirs), subtract(theirs, ours), ours)
	}
}

// ask runs queries that must succeed on the subject alone.
func (r *replay) ask(session int, text string) (result rows) {
	ours := r.subject.connections[session].query(text)
	if !r.agree(ours, outcome{}) {
		return nil
	}
	return slices.Concat(ours.results...)
}

func (r *replay) checkSubject(s step) {
	if s.kind == maintenance {
		r.agree(r.subject.connections[s.session].exec(s.sql), outcome{})
		return
	}
	found := r.ask(s.session, s.sql)
	if s.kind == checkTable {
		found = slices.DeleteFunc(found, func(row string) bool { return strings.HasSuffix(row, "|status|OK") })
	}
	if len(found) > 0 {
		r.fail(s.feature, true, "%q", found)
	}
}

var spellings = strings.NewReplacer("á", "a", " ", "")

func normalize(result rows, s step) rows {
	if s.folded {
		for i, row := range result {
			result[i] = spellings.Replace(strings.ToLower(row))
		}
	}
	if s.ordered {
		return result
	}
	return result.sorted()
}

// subtract returns the difference of two multisets.
func subtract(a, b rows) rows {
	rest := slices.Clone(a)
	for _, row := range b {
		if i := slices.Index(rest, row); i >= 0 {
			rest = slices.Delete(rest, i, i+1)
		}
	}
	return rest
}
