package catalog

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Neither a running gateway nor a starting one takes a lost catalog for a new one.
func TestLostCatalog(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	mustExec(t, f, "CREATE TABLE t (id INT PRIMARY KEY)")
	clear(f.store.data)
	require.ErrorIs(t, f.reload(ctx), ErrLost)
	_, err := f.exec("CREATE TABLE u (id INT PRIMARY KEY)")
	require.ErrorIs(t, err, ErrLost)
	_, err = Open(ctx, f.store, Options{Bootstrapped: true})
	require.ErrorIs(t, err, ErrLost)

	require.NoError(t, MarkLost(ctx, f.store))
	_, err = Open(ctx, f.store, Options{})
	require.ErrorIs(t, err, ErrLost)
}
