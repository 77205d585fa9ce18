package mysqlimport

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKeyPartitioning(t *testing.T) {
	require.True(t, isPartitionedByKey(") ENGINE=InnoDB\n/*!50100 PARTITION BY KEY (id)\nPARTITIONS 2 */"))
	require.True(t, isPartitionedByKey(") ENGINE=InnoDB\n PARTITION BY LINEAR KEY (`id`)"))
	require.False(t, isPartitionedByKey(") COMMENT='PARTITION BY KEY'\n PARTITION BY HASH (`id`)"))
}

func TestRecodedLiterals(t *testing.T) {
	latin1, utf8mb4 := []string{"SET collation_connection = 'latin1_bin'"}, []string{"SET collation_connection = 'utf8mb4_bin'"}
	require.True(t, hasRecodedLiteral("RETURN HEX('é')", latin1))
	require.False(t, hasRecodedLiteral("RETURN HEX('e') /* é */", latin1))
	require.False(t, hasRecodedLiteral("RETURN HEX('é')", utf8mb4))
}
