package session_test

import "testing"

// As in MySQL, REPEATABLE READ takes its snapshot at the first plain query. A transaction that first locks a row, to exclude other
// writers, therefore sees what they have committed until then.
func TestSnapshotIsFromFirstQuery(t *testing.T) {
	parallel(t)
	for _, first := range []string{
		"savepoint s", "update other set n = 1", "select * from other for update", "insert into t (id) values (3)",
		"select * from totals for update",
	} {
		for _, read := range []string{
			"select a from t where id = 2", "select max(a) from t", "select * from (select max(a) from t) d for update",
		} {
			d := newDDLTest(t)
			d.run(d.other, "create materialized view totals as select count(*) c from other")
			d.run(d.txn, "begin;"+first)
			d.run(d.other, "update t set a = 21 where id = 2")
			d.want("21", read)
			d.run(d.other, "update t set a = 22 where id = 2")
			d.want("21", read)
			d.run(d.txn, "commit")
		}
	}
}

// A trigger's expressions read the latest rows, and take no snapshot. Its queries take it no earlier than their statement reads.
func TestSnapshotInTriggers(t *testing.T) {
	parallel(t)
	for body, afterwards := range map[string]string{
		"set new.n = (select a from t where id = 2)":                      "22",
		"begin select a into @a from t where id = 2; set new.n = @a; end": "10",
	} {
		d := newDDLTest(t)
		d.other.exec(t, "create trigger copies before update on other for each row "+body)
		d.run(d.txn, "begin; select * from other for update")
		d.run(d.other, "update t set a = 21 where id = 2")
		d.run(d.txn, "update other set n = 1 where n + 0 = 0")
		d.run(d.other, "update t set a = 22 where id = 1") // the expression has locked the other row
		d.want("21", "select n from other")
		d.want(afterwards, "select a from t where id = 1")
		d.run(d.txn, "commit")
	}
}
