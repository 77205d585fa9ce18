package session_test

import "testing"

// An ordered read that is repeated with a growing limit leaves out no rows at the end of a region.
func TestGrowingReadOverRegions(t *testing.T) {
	parallel(t)
	d := newDDLTest(t)
	d.run(d.other, "create table w (id int primary key, a int);"+
		"insert into w with recursive s (n) as (select 1 union all select n + 1 from s where n < 900) select n, n from s;"+
		"split table w by (300), (600); analyze table w; begin; select * from w where id < 200 or id > 700 for update")
	d.run(d.txn, "begin")
	d.want("200 201", "select id from w order by id limit 2 for update skip locked")
	d.want("700 699", "select id from w order by id desc limit 2 for update skip locked")
	d.run(d.txn, "rollback")
	d.run(d.other, "rollback")
}
