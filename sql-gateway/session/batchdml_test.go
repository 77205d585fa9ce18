package session_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
)

// Each batch is a separate transaction, and together the batches have the effect of the plain statement.
func TestBatchDML(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table b (id int primary key, g int, n int default 0, key g (g))",
		"create table hidden (a int)", "create table copied like b",
		"insert into b (id, g) values "+numberPairs(20), "insert into b (id) values (100)", "insert into hidden select id from b")
	require.Equal(t, []string{"5|all succeeded"}, lines(t, c, "batch limit 5 update b set n = n + 1 where id <> 3 or id > 50"))
	require.Equal(t, []string{"20|1"}, lines(t, c, "select sum(n), max(n) from b"))
	lines(t, c, "batch on g limit 4 insert into copied select * from b where id > 2")
	require.Equal(t, []string{"19"}, lines(t, c, "select count(*) from copied"), "the row with a NULL shard column is included")
	lines(t, c, "batch on b.g limit 2 delete from b where g < 5 or g is null")
	require.Equal(t, []string{"16|16"}, lines(t, c, "select count(*), count(g) from b"))
	lines(t, c, "batch limit 3 delete from hidden where a % 2 = 0")
	require.Equal(t, []string{"10"}, lines(t, c, "select count(*) from hidden"))
	refused(t, c, mysql.ErrNotSupportedYet, "DRY RUN", "batch limit 5 dry run delete from b where id > 1")
	do(t, c, "begin")
	refused(t, c, 8143, "auto-commit", "batch limit 5 delete from b where id > 1")
	do(t, c, "rollback")
}

// numberPairs returns "(1, 1), (2, 2), ..." with n pairs.
func numberPairs(n int) string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprintf("(%d, %d)", i+1, i+1)
	}
	return strings.Join(list, ", ")
}
