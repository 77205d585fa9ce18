package session_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/apply"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// A bound on a YEAR column is rejected unless it means the same as in MySQL.
func TestYearPartitionBounds(t *testing.T) {
	parallel(t)
	db := open(t, "")
	mustExec(t, db, "create table y (a year) partition by range (a) "+
		"(partition z values less than (0), partition p values less than (1901), partition q values less than (2155))")
	mustExec(t, db, "create table l (a year) partition by list (a) (partition p values in (0, null), partition q values in (2000))")
	mustExec(t, db, "create table i (a int) partition by range (a) (partition p values less than (70))")
	mustExec(t, db, "insert into y values (0), (1901), (1999)")
	var n int
	require.NoError(t, db.QueryRow("select count(*) from y partition (q)").Scan(&n))
	assert.Equal(t, 2, n)
	for _, text := range []string{
		"create table t (a year) partition by range (a) (partition p values less than (1))",
		"create table t (a year) partition by range (a) (partition p values less than (1900))",
		"create table t (a year) partition by list (a) (partition p values in (2000, 99))",
		"alter table y add partition (partition r values less than (9999))",
		"alter table l reorganize partition q into (partition q values in (2000, 20))",
		"alter table y partition by range (a) (partition p values less than (69))",
		"alter table i modify a year",
	} {
		_, err := db.Exec(text)
		assert.ErrorContains(t, err, "on a YEAR column", text)
	}
}

// The source may have other rows in a partition, so statements that depend on them leave the table unverified.
func TestReplicaVerifiesPartitionChanges(t *testing.T) {
	parallel(t)
	db := open(t, "")
	mustExec(t, db, "create table t (a int primary key) partition by range (a) (partition p values less than (10))")
	mustExec(t, db, "create table e (a int primary key)")
	s := apply.New(serverOf(t).gw)
	defer s.Close()
	for _, scree := range []bool{false, true} {
		mustExec(t, db, "insert into t values (1)")
		for _, c := range []struct {
			clause     string
			unverified bool
		}{
			{"add partition (partition q values less than (20))", false},
			{"optimize partition p", false},
			{"reorganize partition q into (partition q values less than (30))", true},
			{"drop partition q", true},
			{"exchange partition p with table e", true},
			{"exchange partition p with table e without validation", true},
			{"truncate partition p", true},
			{"truncate partition all", false},
		} {
			st := replicaStatementOf("db_testreplicaverifiespartitionchanges", "alter table t "+c.clause)
			st.Source.Scree = scree
			require.NoError(t, s.Execute(t.Context(), st, new(replica.Filter), noRecord), c)
			assert.Equal(t, c.unverified && !scree, st.Unverified, c)
		}
	}
}
