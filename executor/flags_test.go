package executor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/dag"
)

// Two packages define the bits that extend the flags of TiKV's requests. Each bit has one meaning.
func TestFlagsAreDistinct(t *testing.T) {
	used := uint64(dag.FlagInLoadData<<1 - 1)
	for _, flag := range []uint64{dag.FlagCurrentCollations, dag.FlagMySQLErrors, FlagRepeated, FlagWholePlans, FlagLookUpInStore} {
		require.Zero(t, used&flag, "%#x", flag)
		used |= flag
	}
}
