package executor

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/pingcap/tipb/go-tipb"
	"github.com/stretchr/testify/require"
)

// slowStage takes a fixed time for each batch of its input. In a synctest bubble, a sleep stands for computing.
type slowStage struct {
	Operator
	each time.Duration
}

func (s slowStage) Next(ctx context.Context) (Batch, error) {
	b, err := s.Operator.Next(ctx)
	if m := AsMorsels(err); m != nil {
		m.Then(func(_ *Worker, in Operator) (Operator, error) { return slowStage{in, s.each}, nil })
	} else if err == nil {
		time.Sleep(s.each)
	}
	return b, err
}

// morselsOnce returns all batches of its input as Morsels.
type morselsOnce struct {
	Operator
	source  batchSource
	started bool
}

func (s *morselsOnce) Next(ctx context.Context) (Batch, error) {
	if s.started {
		return s.source.next(ctx, s.Operator)
	}
	s.started = true
	return Batch{}, s.source.morsels(s.Operator)
}

// Each operator of a parallel pipeline gets its own CPU time, and the number of workers as its cores.
func TestStatsAttributeWorkToOperators(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const batches, workers = 64, 8
		env := testEnv()
		env.Parallel, env.Stats = testWorkers(workers), NewStats(time.Now)
		lower, upper := leaf(0), leaf(1)
		var in Operator = &morselsOnce{Operator: NewValues(types(bigint), integerRows(10, 10*batches, func(i int) int { return i })...)}
		in = env.Stats.observe(lower, slowStage{in, time.Second})
		in = env.Stats.observe(upper, slowStage{in, 3 * time.Second})
		root := aggOf(leaf(2), nil, fn(tipb.ExprType_Count, bigint, col(0, bigint)))
		op, err := Build(root, func(*tipb.Executor) (Operator, error) { return in, nil }, env)
		require.NoError(t, err)
		rows, err := drain(t, op)
		require.NoError(t, err)
		require.NoError(t, op.Close())
		require.Equal(t, []string{"640"}, rows)
		for e, want := range map[*tipb.Executor]time.Duration{lower: batches * time.Second, upper: 3 * batches * time.Second} {
			sum := env.Stats.Get(e)
			require.Equal(t, want, sum.CPU)
			require.InDelta(t, workers, sum.Cores(), 1)
			require.EqualValues(t, 10*batches, sum.Rows)
		}
		require.Zero(t, env.Stats.Get(root).CPU)
		require.InDelta(t, env.Stats.Get(root).Time, env.Stats.Get(upper).Time, float64(time.Millisecond))
	})
}
