package executor

import (
	"context"
	"slices"

	"github.com/scree-db/scree/executor/optimization"
)

// This file makes the probe phase of a hash join a stage of a parallel pipeline (optimization.ParallelJoin).
//
//	morsels of the probe side -> one hashJoin per worker, over the shared table -> ...
//
// The morsels are those that the probe side hands over, or else its batches. The table is read-only meanwhile. The original join
// returns the build rows that depend on matches afterwards.

// canProbeInParallel reports whether workers could probe the table, which is built. The join must have no volatile expression and
// no build-side condition. Its probe side must not be a scan that decodes columns on demand. A nullAwareIndex cannot be shared.
func (j *hashJoin) canProbeInParallel() bool {
	d := j.desc
	return j.env.runsPipelines(optimization.ParallelJoin) && j.probe.scan == nil && j.index == nil && j.build.filter == nil &&
		!anyVolatile(d.LeftJoinKeys, d.RightJoinKeys, d.LeftConditions, d.RightConditions, d.OtherConditions, d.OtherEqConditionsFromIn)
}

// AcceptMorsels is called by the function of that name.
func (j *hashJoin) AcceptMorsels() { j.parallel.accepted = true }

// probeInParallel appends the join to a pipeline of its probe side, and starts that.
func (j *hashJoin) probeInParallel(ctx context.Context, m *Morsels) error {
	var members []*hashJoin
	m.Then(func(w *Worker, in Operator) (Operator, error) {
		member, err := j.newMember(w.team.ctx, w.Env, in)
		if err != nil {
			return nil, err
		}
		members = append(members, member)
		return member, nil
	})
	m.ended = append(m.ended, func() {
		for _, member := range members {
			for row, s := range member.builtState {
				j.builtState[row] |= s
			}
		}
	})
	j.probed = 0
	return j.parallel.start(ctx, m, j.env, optimization.ParallelJoin)
}

// newMember returns a join that probes the table of j with the rows of in.
func (j *hashJoin) newMember(ctx context.Context, env *Env, in Operator) (*hashJoin, error) {
	table := j.build.joinTable
	shared := &Broadcast{fields: j.build.in.Fields(), table: &table}
	inputs := []Operator{in, shared.Source()}
	if j.buildLeft {
		slices.Reverse(inputs)
	}
	w, err := newHashJoin(j.desc, inputs, env)
	if err != nil {
		return nil, err
	}
	w.member, w.build.elsewhere, w.output.need = true, j.build.elsewhere, j.output.need
	if !j.parallel.accepted && hasStableBatches(in) { // the results go to another goroutine
		w.output.lazy, w.output.apart = j.output.lazy, true
	}
	return w, w.prepare(ctx)
}

// Lasting implements Lasting.
func (j *hashJoin) Lasting() bool { return j.output.apart || j.parallel.team != nil }
