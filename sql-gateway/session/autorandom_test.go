package session_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// AUTO_RANDOM values increment below the shard bits, and the rows of one statement share their shard bits.
func TestAutoRandom(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table r (id bigint auto_random(3) primary key, a int)",
		"insert into r (a) values (1), (2)", "insert into r (a) values (3)")
	require.Equal(t, []string{"1|1", "2|2", "3|3"}, lines(t, c, "select id & ((1 << 60) - 1), a from r order by a"))
	require.Equal(t, []string{"1"}, lines(t, c, "select count(distinct id >> 60) from r where a < 3"))
	require.Equal(t, []string{"3"}, lines(t, c, "select a from r where id = last_insert_id()"))
	require.Equal(t, []string{"1"}, lines(t, c, "select min(id) > 0 from r"))
	require.Contains(t, lines(t, c, "show create table r")[0], "`id` bigint NOT NULL /*T![auto_rand] AUTO_RANDOM(3) */")

	refused(t, c, 8216, "Explicit insertion", "insert into r values (5, 5)")
	do(t, c, "set allow_auto_random_explicit_insert = on",
		"insert into r values ((2 << 60) + 100000000, 5)", "insert into r (a) values (6)")
	require.Equal(t, []string{"1"}, lines(t, c, "select id & ((1 << 60) - 1) > 100000000 from r where a = 6"))

	refused(t, c, 8216, "`bigint`", "create table x (id int auto_random primary key)")
	refused(t, c, 8216, "clustered", "create table x (id bigint auto_random, a int primary key)")
	refused(t, c, 8216, "ALTER TABLE", "alter table r modify id bigint")
	do(t, c, "alter table r add b int", "create table like_r like r", "insert into like_r (a) values (1)")
	// The syntax of a TiDB dump.
	do(t, c, "create table dumped (id bigint(20) NOT NULL /*T![auto_rand] AUTO_RANDOM(5) */, "+
		"PRIMARY KEY (id) /*T![clustered_index] CLUSTERED */) "+
		"/*T![auto_rand_base] AUTO_RANDOM_BASE=30001 */", "insert into dumped values ()")
	require.Equal(t, []string{"30001"}, lines(t, c, "select id & ((1 << 58) - 1) from dumped"))
}
