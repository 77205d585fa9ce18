package pd_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd"
)

// The minimum store version rises only when all stores have it. From then on older stores are refused, also after a restart.
func TestMinStoreVersion(t *testing.T) {
	state, c := pd.NewMemoryState(), &clock{time.Unix(1_700_000_000, 0)}
	core := openCore(t, state, c)
	require.NoError(t, core.Bootstrap(t.Context(), storeN(1), region(1, 101, 1)))
	require.NoError(t, core.PutStore(t.Context(), storeN(2)))
	put := func(id uint64, version string) error {
		s := storeN(id)
		s.Version = version
		return core.PutStore(t.Context(), s)
	}
	require.NoError(t, put(1, "8.5.6"))
	require.ErrorContains(t, core.RaiseMinVersion(t.Context(), "8.5.6"), "a store has version 8.5.0")
	require.NoError(t, put(2, "8.5.6"))
	require.NoError(t, put(2, "8.5.4"), "nothing has been written that it cannot read")
	require.NoError(t, put(2, "8.5.6"))
	require.NoError(t, core.RaiseMinVersion(t.Context(), "8.5.6"))
	require.NoError(t, core.RaiseMinVersion(t.Context(), "8.5.1"))
	core = openCore(t, state, c)
	require.ErrorContains(t, put(2, "8.5.4"), "cannot read the cluster's data, which needs 8.5.6")
	require.ErrorContains(t, put(3, "8.5.4"), "cannot read the cluster's data")
	require.NoError(t, put(3, "8.6.0"))
}
