package executor

import (
	"context"
	"io"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/expr"
	"github.com/scree-db/scree/executor/optimization"
)

// joinTeam probes a join's table in several goroutines: each has a join of its own over the same table, and a job is a batch of the probe side.
type joinTeam struct {
	*team
	in      Operator
	lasts   bool // batches of in may be kept
	members []joinMember
	to      *expr.Warnings // where those of the members go
}

// joinMember is the join of a goroutine, and what it gets its batches from.
type joinMember struct {
	*hashJoin
	source *teamSource
}

// joinOutputs is how many results of a batch wait for the reader.
const joinOutputs = 2

// wantsTeam tells joins with many rows to probe whose results depend on nothing but a row and the table.
func (j *hashJoin) wantsTeam() bool {
	workers := j.env.workersFor(optimization.ParallelJoin)
	if j.team != nil || workers < 2 || j.probed < teamThreshold(j.env.Expr) || j.probe.scan != nil {
		return false
	}
	d := j.desc
	volatile := slices.ContainsFunc(slices.Concat(d.LeftJoinKeys, d.RightJoinKeys, d.LeftConditions, d.RightConditions, d.OtherConditions, d.OtherEqConditionsFromIn),
		expr.IsVolatile)
	return !volatile && j.build.filter == nil && (j.build.grouper != nil || j.build.shortcut != nil)
}

func newJoinTeam(ctx context.Context, j *hashJoin) (*joinTeam, error) {
	t := &joinTeam{in: j.probe.in, lasts: lasts(j.probe.in), to: j.env.Expr.Warnings}
	for range j.env.Workers {
		m, err := j.newMember(ctx)
		if err != nil {
			return nil, err
		}
		t.members = append(t.members, m)
	}
	optimization.ParallelJoin.Applied()
	t.team = newTeam(ctx, len(t.members), joinOutputs, t.nextJob)
	return t, nil
}

// newMember makes a join over the same table.
func (j *hashJoin) newMember(ctx context.Context) (joinMember, error) {
	table := j.build.joinTable
	shared := &Broadcast{fields: j.build.in.Fields(), table: &table}
	source := &teamSource{fields: j.probe.in.Fields()}
	inputs := []Operator{source, shared.Source()}
	if j.buildLeft {
		slices.Reverse(inputs)
	}
	w, err := newHashJoin(j.desc, inputs, j.env.forMember())
	if err != nil {
		return joinMember{}, err
	}
	w.member = true
	w.build.elsewhere = j.build.elsewhere
	w.output.need, w.output.lazy, w.output.apart = j.output.need, j.output.lazy, true
	return joinMember{w, source}, w.prepare(ctx)
}

// nextJob is to join the next batch.
func (t *joinTeam) nextJob(ctx context.Context) (teamJob, error) {
	b, err := t.in.Next(ctx)
	if err != nil {
		return nil, err
	}
	if !t.lasts {
		b = column.Compact(b)
	}
	return func(ctx context.Context, member int, put func(Batch) error) error {
		m := t.members[member]
		m.source.batch = &b
		defer func() { m.done = false }() // for the next batch
		return putAll(ctx, m.hashJoin, withOwnSelection, put)
	}, nil
}

func withOwnSelection(b Batch) Batch {
	b.Sel = slices.Clone(b.Sel)
	return b
}

// gatherStates adds what the goroutines know of the build side's rows to all, once there are no more batches.
func (t *joinTeam) gatherStates(all []rowState) {
	for _, m := range t.members {
		for row, s := range m.builtState {
			all[row] |= s
		}
	}
}

// stop ends the goroutines.
func (t *joinTeam) stop() {
	if t == nil {
		return
	}
	t.team.stop()
	t.collectWarnings()
}

func (t *joinTeam) collectWarnings() {
	for _, m := range t.members {
		collectWarnings(t.to, m.env)
	}
}

// teamSource gives one batch, and is at its end until it has another.
type teamSource struct {
	fields []*tipb.FieldType
	batch  *Batch
}

func (s *teamSource) Fields() []*tipb.FieldType { return s.fields }
func (s *teamSource) Close() error              { return nil }

func (s *teamSource) Next(context.Context) (Batch, error) {
	if s.batch == nil {
		return Batch{}, io.EOF
	}
	b := *s.batch
	s.batch = nil
	return b, nil
}
