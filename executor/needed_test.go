package executor

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestColumnPastTheListLimitDisablesPruning(t *testing.T) {
	t.Parallel()
	n := neededColumns{some: true}
	n.note(noteMax - 1)
	require.True(t, n.needs(noteMax-1))
	require.False(t, n.needs(0))
	n.note(noteMax)
	require.True(t, n.needs(noteMax))
	require.True(t, n.needs(0))
}
