package schema

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Every write statement calls Computes, so it must not allocate.
func TestComputesDoesNotAllocate(t *testing.T) {
	plain := &Table{Columns: []*Column{{Name: "a"}, {Name: "b"}}}
	require.False(t, plain.Computes())
	require.Zero(t, testing.AllocsPerRun(100, func() { plain.Computes() }))
	for _, col := range []*Column{{Name: "g", Generated: &Generated{Expr: "1"}}, {Name: "d", DefaultGenerated: "uuid()"}} {
		require.True(t, (&Table{Columns: []*Column{col}}).Computes())
	}
	require.True(t, (&Table{Checks: []*Check{{Name: "c", Expr: "1"}}}).Computes())
}
