package replica

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLastPartCompletesTransaction(t *testing.T) {
	t.Parallel()
	p := progress{Low: Position{Seq: 4, Rows: 100, Reloading: "`a`.`t`"}}
	require.Equal(t, p.Low, p.applied())
	p.Done = []appliedTxn{{Seq: 5}}
	require.Equal(t, Position{Seq: 4}, p.applied())
}
