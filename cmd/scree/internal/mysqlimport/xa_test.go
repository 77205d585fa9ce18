package mysqlimport

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFormatXID(t *testing.T) {
	for want, row := range map[string][]string{
		"'y','',1": {"1", "1", "0", "y"}, "'ac','b',7": {"7", "2", "1", "acb"}, "X'00ff',X'62',1": {"1", "2", "1", "\x00\xffb"},
	} {
		got, err := formatXID(row)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	for _, row := range [][]string{{"1"}, {"1", "2", "0", "y"}, {"1", "", "0", "y"}} {
		_, err := formatXID(row)
		require.Error(t, err, row)
	}
}

func TestXACommitIsAWrite(t *testing.T) {
	require.Contains(t, describeWrite("Query", "XA COMMIT X'79',X'',1", []string{"shop"}), "XA COMMIT X'79',X'',1")
	require.Empty(t, describeWrite("Query", "XA ROLLBACK X'79',X'',1", []string{"shop"}))
}
