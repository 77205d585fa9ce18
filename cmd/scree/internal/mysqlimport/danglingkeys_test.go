package mysqlimport

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInertForeignKeys(t *testing.T) {
	tables := map[string][]keyedTable{
		"d.c": {{"d.c", "InnoDB"}}, "d.p": {{"d.P", "InnoDB"}}, "d.m": {{"d.m", "MyISAM"}, {"d.M", "InnoDB"}},
	}
	require.Empty(t, whyInert("d.c", "d.P", tables, false))
	require.Empty(t, whyInert("d.c", "d.M", tables, false))
	require.Empty(t, whyInert("d.c", "d.p", tables, true))
	require.Empty(t, whyInert("d.c", "d.missing", tables, false))
	require.Contains(t, whyInert("d.c", "d.p", tables, false), "is d.P in the cluster")
	require.Contains(t, whyInert("d.c", "d.m", tables, false), "d.m has the engine MyISAM")
	require.Contains(t, whyInert("d.m", "d.c", tables, true), "d.m has the engine MyISAM")
}
