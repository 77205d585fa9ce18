package expr

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
	"github.com/scree-db/scree/codec/value"
)

// A strict write of a direct client, which does not set FlagMySQLErrors, keeps TiKV's behaviour.
func TestRejectedArgumentsFailOnlyWithMySQLErrors(t *testing.T) {
	bad := value.Errorf(3020, "Invalid argument for logarithm")
	ctx := &Context{Flags: dag.FlagInInsert, SQLMode: dag.ModeStrictTransTables, Warnings: &Warnings{}}
	require.NoError(t, ctx.rejectedByMySQL(bad))
	require.Zero(t, ctx.Warnings.Count)
	require.NoError(t, ctx.rejected(bad))
	require.EqualValues(t, 1, ctx.Warnings.Count)

	ctx.Flags |= dag.FlagMySQLErrors
	require.ErrorIs(t, ctx.rejected(bad), bad)
	require.ErrorIs(t, ctx.rejectedByMySQL(bad), bad)
}
