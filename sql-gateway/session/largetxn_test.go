package session_test

import (
	"fmt"
	"testing"
)

// Statements that follow a large transaction at once see all of it, while its secondary keys are committed as SSTables and its
// locks are deleted as ranges.
func TestStatementsAfterLargeTransaction(t *testing.T) {
	if testing.Short() {
		t.Skip("writes 20 MB")
	}
	parallel(t)
	const rows = 200 * 200 // too large for a one-phase commit
	db := open(t, "")
	db.SetMaxOpenConns(1)
	mustExec(t, db, "create table n (i int primary key)")
	mustExec(t, db, "insert into n with recursive s(i) as (select 0 union all select i + 1 from s where i < 199) select i from s")
	mustExec(t, db, "create table t (id bigint primary key, a int, c varchar(220), key (a))")
	check := func(count, sum int) {
		t.Helper()
		for _, index := range []string{"primary", "a"} {
			var got string
			err := db.QueryRow("select concat(count(*), ' ', sum(a)) from t use index (`" + index + "`)").Scan(&got)
			if want := fmt.Sprint(count, sum); err != nil || got != want {
				t.Fatalf("index %s: got %q, %v; want %q", index, got, err, want)
			}
		}
	}
	mustExec(t, db, "insert into t select (x.i * 200 + y.i) * 2654435761 % 4294967296, y.i, repeat('x', 220) from n x, n y")
	check(rows, rows*199/2)
	mustExec(t, db, "delete from t where a >= 20")
	check(rows/10, rows/10*19/2)
	mustExec(t, db, "admin check table t")
}
