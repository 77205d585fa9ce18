package sql

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/raftstore"
	"github.com/scree-db/scree/tests/lib/sqltest"
	"github.com/scree-db/scree/tests/lib/testcluster"
)

// TestIndexBuildAcrossSplits builds indexes from a remote gateway on several stores while their regions split.
func TestIndexBuildAcrossSplits(t *testing.T) {
	parallelSlow(t)
	c := testcluster.Start(t, testcluster.Options{Stores: 3, Raft: raftstore.Config{
		SplitBytes: 256 << 10, MaxBytes: 384 << 10, HousekeepInterval: 10 * time.Millisecond,
	}})
	const rows = 40000
	c.Exec("create table t (id int primary key, a int, b varchar(600))")
	for from := 0; from < rows; from += 10000 {
		c.Exec(fmt.Sprintf("set cte_max_recursion_depth = 100000; insert into t with recursive n (i) as (select %d union all "+
			"select i + 1 from n where i < %d) "+
			"select i, i * 7919 %% %d, repeat(i, i %% 100) from n", from+1, from+10000, rows))
	}
	other := c.Remote()
	sqltest.Exec(t, other, "alter table t add index (a), add unique index (b(400), id)")
	var name, op, kind, text string
	require.NoError(t, c.DB.QueryRow("check table t").Scan(&name, &op, &kind, &text))
	require.Equal(t, "OK", text)
	require.Equal(t, rows, sqltest.Value[int](t, c.DB, "select count(*) from t use index (a) where a >= 0"))
}
