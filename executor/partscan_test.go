package executor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/optimization"
)

// Parts become morsels only if they have many rows, and the statement may use several workers.
func TestPartScanIsParallelOnlyIfAllowed(t *testing.T) {
	isParallel := func(rows int64, change func(*Env)) bool {
		env := testEnv()
		env.Parallel = testWorkers(4)
		change(env)
		_, parallel := NewPartScan(nil, rows, env).(*parallelParts)
		return parallel
	}
	const many = 1 << 30
	require.True(t, isParallel(many, func(*Env) {}))
	require.False(t, isParallel(1, func(*Env) {}))
	require.False(t, isParallel(many, func(env *Env) { env.Sequential = true }))
	require.False(t, isParallel(many, func(env *Env) { env.Parallel = testWorkers(1) }))
	require.False(t, isParallel(many, func(env *Env) { env.Expr.Flags |= optimization.Set{}.With(optimization.ParallelScan).Flags }))
}
