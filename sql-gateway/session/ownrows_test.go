package session_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Plans take the rows into account that the transaction has added to a small table.
func TestPlansCountOwnRows(t *testing.T) {
	parallel(t)
	d := newDDLTest(t)
	d.run(d.other, "alter table t add index ia (a); analyze table t")
	d.run(d.txn, "begin; insert into t (id, a) with recursive s (n) as (select 10 union all select n + 1 from s where n < 89)"+
		" select x.n * 100 + y.n, x.n * 100 + y.n from s x, s y")
	require.Contains(t, query(t, d.txn.Conn, "explain format=row select * from t where a between 2000 and 2020"), "IndexRangeScan")
	require.Contains(t, query(t, d.txn.Conn, "explain format=row select * from t where a > 100"), "TableFullScan")
	d.run(d.txn, "rollback")
}
