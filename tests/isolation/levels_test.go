package isolation

import (
	"slices"
	"strings"
	"testing"
)

// isolationCases are scripts in the notation of rowLockCases. The connections a and b have begun a transaction at the level under
// test; x is in autocommit mode at the default level. A line with a level in brackets, such as [S], runs only at these levels: C
// for READ COMMITTED, R for REPEATABLE READ and S for SERIALIZABLE.
//
// The first cases are the anomalies of Kleppmann's Hermitage. The outcomes are those of MySQL 9.7.
//
// The judge stops at the line "ours". Under READ COMMITTED, MySQL does not lock a missing parent, but foreign keys here use the
// same locks at every level.
//
// A transaction validates what its plan reads, so the case of a LIMIT names its index.
const isolationCases = `
# G0 write cycles
a update t set v = 11 where id = 1 => ok 1
b update t set v = 12 where id = 1 => waits
a update t set v = 21 where id = 2 => ok 1
a commit
b => ok 1
b update t set v = 22 where id = 2 => ok 1
b commit
x select v from t order by id => rows 12 22

# G1a aborted reads
a update t set v = 101 where id = 1 => ok 1
[CR] b select v from t order by id => rows 10 20
[S] b select v from t order by id => waits
a rollback
[S] b => rows 10 20

# G1b intermediate reads
a update t set v = 101 where id = 1 => ok 1
[CR] b select v from t order by id => rows 10 20
[S] b select v from t order by id => waits
a update t set v = 11 where id = 1 => ok 1
a commit
[S] b => rows 11 20
[CS] b select v from t order by id => rows 11 20
[R] b select v from t order by id => rows 10 20

# PMP predicate-many-preceders
a select id from t where v = 30 => rows
[CR] b insert into t values (3, 30, 3) => ok 1
[S] b insert into t values (3, 30, 3) => waits
[CR] b commit
[C] a select id from t where v % 3 = 0 => rows 3
[RS] a select id from t where v % 3 = 0 => rows
a commit
[S] b => ok 1

# P4 lost update
a select v from t where id = 1 => rows 10
[CR] x update t set v = 11 where id = 1 => ok 1
[S] x update t set v = 11 where id = 1 => waits
a update t set v = 12 where id = 1 => ok 1
a commit
[S] x => ok 1

# G-single read skew
a select v from t where id = 1 => rows 10
[CR] x update t set v = 30 - v => ok 2
[S] x update t set v = 30 - v => waits
[C] a select v from t where id = 2 => rows 10
[R] a select v from t where id = 2 => rows 20
a commit
[S] x => ok 2

# G2 anti-dependency cycles
a select id from t where v % 3 = 0 => rows
b select id from t where v % 3 = 0 => rows
[CR] a insert into t values (3, 30, 3) => ok 1
[CR] b insert into t values (4, 42, 4) => ok 1
[S] a insert into t values (3, 30, 3) => waits
[S] b insert into t values (4, 42, 4) => 1213
[S] a => ok 1
a commit
b commit
[CR] x select id from t where v % 3 = 0 order by id => rows 3 4
[S] x select id from t where v % 3 = 0 order by id => rows 3

# G2 through rows that move into a predicate
a select count(*) from t where v > 50 => rows 0
b select count(*) from t where v > 50 => rows 0
[CR] a update t set v = 60 where id = 1 => ok 1
[CR] b update t set v = 60 where id = 2 => ok 1
[S] a update t set v = 60 where id = 1 => waits
[S] b update t set v = 60 where id = 2 => 1213
[S] a => ok 1
a commit
b commit

# an index range, and a writer at another level
x insert into t values (10, 0, 10), (20, 0, 20) => ok 2
a select count(*) from t where k between 5 and 9 => rows 0
b select count(*) from t where k between 15 and 19 => rows 0
[CR] x insert into t values (7, 70, 7) => ok 1
[S] x insert into t values (7, 70, 7) => waits
a insert into t values (8, 80, 80) => ok 1
b insert into t values (9, 90, 90) => ok 1
a commit
[S] x => ok 1
b commit

# the inner side of a join
a select t.id from t join u on u.t = t.id => rows
[CR] x insert into u values (1, 2) => ok 1
[S] x insert into u values (1, 2) => waits
a update t set v = 0 where id = 1 => ok 1
a commit
[S] x => ok 1

# the rows that a statement changes
a update t set v = v + 1 where k > 1 => ok 1
[C] x insert into t values (3, 30, 3) => ok 1
[RS] x insert into t values (3, 30, 3) => waits
a commit
[RS] x => ok 1

# a trigger's query
x create trigger audit before insert on u for each row set new.t = (select count(*) from t where k = 5)
a insert into u values (1, 0) => ok 1
[C] x insert into t values (5, 50, 5) => ok 1
[RS] x insert into t values (5, 50, 5) => waits
a commit
[RS] x => ok 1

# a newer row does not reveal a phantom
a select count(*) from t where k = 5 => rows 0
a insert into u values (1, 1) => ok 1
b update t set v = 11 where id = 1 => ok 1
[CR] b insert into t values (5, 50, 5) => ok 1
[CR] b commit
[CR] a select v from t where id = 1 for update => rows 11
[S] b insert into t values (5, 50, 5) => waits
a commit
[S] b => ok 1
x select count(*) from u => rows 1

# a failed validation releases the lock that caused it
a select count(*) from t where k = 5 => rows 0
x update t set v = 11 where id = 1 => ok 1
[CR] x insert into t values (5, 50, 5) => ok 1
[S] x insert into t values (5, 50, 5) => waits
a update t set v = 12 where id = 1 => ok 1
a commit
[S] x => ok 1
x select v from t where id = 1 for update nowait => rows 12

# a newer row is read if earlier reads still hold
a select count(*) from t where k = 5 => rows 0
x update t set v = v + 1 => ok 2
a update t set v = v + 1 where k < 3 => ok 2
a commit
x select v from t order by id => rows 12 22

# only the rows up to a LIMIT are read
x insert into t with recursive n (i) as (select 3 union all select i + 1 from n where i < 500) select i, i, i from n => ok 498
a select id from t force index (k) order by k limit 1 for update => rows 1
b select id from t where id > 400 order by id desc limit 1 for update => rows 500
x update t set k = 251 where id = 450 => ok 1
[C] x insert into t values (600, 0, 600) => ok 1
[RS] x insert into t values (600, 0, 600) => waits
a delete from t where id = 1 => ok 1
b delete from t where id = 500 => ok 1
a commit
b commit
[RS] x => ok 1

# consumers of a queue do not abort each other
a select id from t order by id limit 1 for update skip locked => rows 1
b select id from t order by id limit 1 for update skip locked => rows 2
a delete from t where id = 1 => ok 1
b delete from t where id = 2 => ok 1
a commit
b commit

# a duplicate key is a read
a insert into t values (2, 0, 0) => 1062
x delete from t where id = 2 => waits
a insert into u values (1, 2) => ok 1
a commit
x => ok 1

# reads outlast their savepoint
a insert into u values (1, 1) => ok 1
a savepoint p
a select count(*) from t where k = 5 => rows 0
a rollback to p
[CR] x insert into t values (5, 50, 5) => ok 1
[S] x insert into t values (5, 50, 5) => waits
a commit
[S] x => ok 1

# optimistic transactions
a begin optimistic
a select count(*) from t where k = 5 => rows 0
x insert into t values (5, 50, 5) => ok 1
a insert into u values (1, 1) => ok 1
[CR] a commit
[S] a commit => 1213

# optimistic readers of a row do not conflict
a begin optimistic
b begin optimistic
a select v from t where id = 1 => rows 10
b select v from t where id = 1 => rows 10
a insert into u values (1, 1) => ok 1
b insert into u values (2, 1) => ok 1
a commit
b commit

# a missing parent is a read
x alter table u add foreign key (t) references t (id)
a insert into u values (1, 5) => 1452
[C] ours
x insert into t values (5, 50, 5) => waits
a insert into u values (1, 1) => ok 1
a commit
x => ok 1

# a checksum is a read
a checksum table u
[CR] x insert into u values (1, 1) => ok 1
[S] x insert into u values (1, 1) => waits
a insert into t values (5, 50, 5) => ok 1
a commit
[S] x => ok 1

# SKIP LOCKED passes an uncommitted row, so an empty result does not exclude a duplicate
a select id from t where k = 5 for update skip locked => rows
a insert into t values (5, 50, 5) => ok 1
b select id from t where k = 5 for update skip locked => rows
a commit
b insert into t values (6, 60, 5) => ok 1
b commit
x select count(*) from t where k = 5 => rows 2

# BEGIN fixes the level
a set session transaction_isolation = 'READ-UNCOMMITTED'
a commit and chain
a select count(*) from t where k = 5 => rows 0
[CR] x insert into t values (5, 50, 5) => ok 1
[S] x insert into t values (5, 50, 5) => waits
a insert into u values (1, 1) => ok 1
a commit
[S] x => ok 1

# statements without tables do not consume SET TRANSACTION
a commit
a set transaction isolation level serializable
a do 1
a savepoint p
a show warnings
a prepare p from 'select 1'
a begin
a commit and chain
a select count(*) from t where k = 5 => rows 0
x insert into t values (5, 50, 5) => waits
a insert into u values (1, 1) => ok 1
a commit
x => ok 1

# an autocommit statement is repeated
a commit
b select id from t where id = 1 for update => rows 1
a update t set v = (select count(*) from u) where id = 1 => waits
x insert into u values (1, 1) => ok 1
b commit
a => ok 1
[S] x select v from t where id = 1 => rows 1
`

var isolationTables = &tables{
	create: []string{
		"drop table if exists t, u",
		"create table t (id int primary key, v int, k int, key (k))", "create table u (id int primary key, t int, key (t))",
		"split table t by (2), (4)",
	},
	fill: []string{"delete from t", "delete from u", "insert into t values (1, 10, 1), (2, 20, 2)"},
}

// levelCases returns the scripts that the servers can run.
func levelCases() []string {
	cases := strings.Split(strings.TrimSpace(isolationCases), "\n\n")
	return slices.DeleteFunc(cases, func(c string) bool { return *judge != "" && strings.Contains(c, "begin optimistic") })
}

func testLevels(t *testing.T, s *site) {
	for _, l := range [][2]string{{"C", "read committed"}, {"R", "repeatable read"}, {"S", "serializable"}} {
		letter, level := l[0], l[1]
		for _, text := range levelCases() {
			name, steps, _ := strings.Cut(text, "\n")
			t.Run(level+"/"+strings.Trim(name, "# "), func(t *testing.T) {
				r := s.newScript(t)
				r.reset(isolationTables)
				for _, who := range []string{"a", "b"} {
					do(t, r.conn(who).Conn, "set session transaction isolation level "+level, "begin")
				}
				for step := range strings.SplitSeq(steps, "\n") {
					if levels, rest, limited := strings.Cut(step, "] "); limited && !strings.Contains(levels, letter) {
						continue
					} else if limited {
						step = rest
					}
					if step == "ours" && *judge != "" {
						return
					} else if step == "ours" {
						continue
					}
					who, rest, _ := strings.Cut(step, " ")
					statement, want, _ := strings.Cut(rest, "=> ")
					r.step(r.conn(who), strings.TrimSpace(statement), want)
				}
			})
		}
	}
}
