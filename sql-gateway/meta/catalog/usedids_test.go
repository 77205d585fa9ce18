package catalog

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBinaryLogNumbersAreNotIDs(t *testing.T) {
	f, ctx := newFixture(t), t.Context()
	table := mustExec(t, f, "CREATE TABLE t (a INT)")
	require.NoError(t, f.inTxn(ctx, func(txn Txn) error {
		for _, prefix := range []string{"m_ys", "m_yf"} {
			require.NoError(t, txn.Set(metaKey(prefix, 5000), []byte("{}")))
		}
		return nil
	}))
	require.NoError(t, f.inTxn(ctx, func(txn Txn) error {
		used, err := findUsedIDs(ctx, txn, f.Current())
		require.Equal(t, table.ID, used.greatest)
		return err
	}))
}
