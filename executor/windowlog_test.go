package executor

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/executor/spill"
)

// A log closes the readers of a file before it removes the file, whose space would otherwise stay in use.
func TestRowLogClosesReadersOfForgottenFile(t *testing.T) {
	log := &rowLog{types: types(bigint), dir: spill.NewDir(new(spill.MemFS), "/spill", 0)}
	for _, b := range integerRows(10, 20, func(i int) int { return i }) {
		log.append(b)
		require.NoError(t, log.spill())
	}
	behind, ahead := log.newCursor(), log.newCursor()
	for c, row := range map[*cursor]int64{behind: 3, ahead: 13} {
		_, place, err := c.at(row)
		require.NoError(t, err)
		require.Equal(t, 3, place)
	}
	require.NoError(t, log.forget(10))
	require.Nil(t, behind.reader)
	require.NotNil(t, ahead.reader)
	require.NoError(t, log.close())
	require.Zero(t, log.dir.Used())
}
