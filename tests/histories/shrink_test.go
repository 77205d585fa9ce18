package histories

import (
	"slices"
	"time"
)

// shrinker removes steps from a failed script while its last step fails in the same way.
type shrinker struct {
	cluster  *cluster
	deadline time.Time
	script   []step
	failure  *failure
	err      error
}

// shrink returns the smallest script that it finds within the time limit, and that script's failure.
func shrink(c *cluster, script []step, f *failure, limit time.Duration) ([]step, *failure, error) {
	s := &shrinker{cluster: c, deadline: time.Now().Add(limit), script: script, failure: f}
	// Each attempt creates a schema, so the removals that usually succeed come first.
	s.removeAll(func(x step) bool { return x.kind > definition || x.kind == query && x.writes == 0 })
	s.removeAll(func(x step) bool { return x.kind == change && x.failed })
	s.removeAll(func(x step) bool { return x.kind == command })
	s.simplifyAll(func(x *step) { x.session = 0 })
	s.simplifyAll(func(x *step) { x.template, x.args = "", nil })
	s.simplifyAll(func(x *step) { x.rival = "" })
	for size := len(s.script); ; size = len(s.script) {
		s.removeRuns(func(x step) bool { return x.kind != definition })
		s.removeRuns(func(x step) bool { return x.kind == definition && x.feature != createTable })
		if len(s.script) == size {
			return s.script, s.failure, s.err
		}
	}
}

func (s *shrinker) removeAll(removable func(step) bool) {
	last := len(s.script) - 1
	s.try(append(slices.DeleteFunc(slices.Clone(s.script[:last]), removable), s.script[last]))
}

func (s *shrinker) simplifyAll(simplify func(*step)) {
	candidate := slices.Clone(s.script)
	for i := range candidate {
		simplify(&candidate[i])
	}
	s.try(candidate)
}

// removeRuns tries to remove runs of removable steps, of halving lengths.
func (s *shrinker) removeRuns(removable func(step) bool) {
	positions := func() (found []int) {
		for i, x := range s.script[:len(s.script)-1] {
			if removable(x) {
				found = append(found, i)
			}
		}
		return found
	}
	for length := len(positions()); length > 0; {
		length = (length + 1) / 2
		for end := len(positions()); end > 0; end -= length {
			candidate, run := slices.Clone(s.script), positions()[max(0, end-length):end]
			for _, i := range slices.Backward(run) {
				candidate = slices.Delete(candidate, i, i+1)
			}
			s.try(candidate)
		}
		if length == 1 {
			return
		}
	}
}

// try adopts a candidate if it fails at its last step as the script does.
func (s *shrinker) try(candidate []step) {
	if s.err != nil || s.cluster.unresponsive.Load() || !time.Now().Before(s.deadline) || !admits(candidate) {
		return
	}
	r, err := newReplay(s.cluster)
	if err != nil {
		s.err = err
		return
	}
	for _, x := range candidate {
		if r.run(x) == refused && x.kind == definition && !x.failed { // the schema would not be the one that the rules have seen
			break
		}
	}
	if r.failure != nil && r.failure.check == s.failure.check && len(r.script) == len(candidate) {
		s.script, s.failure = r.script, r.failure
	}
	s.err = r.close()
}
