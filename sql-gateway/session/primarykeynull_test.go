package session_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/apply"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// A column with DEFAULT NULL loses that default when it becomes part of a primary key. The errors are those of MySQL 9.7.
func TestPrimaryKeyOnNullDefault(t *testing.T) {
	parallel(t)
	db := open(t, "")
	mustExec(t, db, "create table s (a varchar(5) default null, b int default 4)")
	mustExec(t, db, "insert into s values ('x', 1)")
	for _, texts := range [][]string{
		{"create table t select * from s", "alter table t add primary key (a, b)"},
		{"create table t select * from s", "alter table t add primary key (a(2))"},
		{"create table t (c int default null)", "alter table t rename column c to a, add primary key (a)"},
		{"create table t (primary key (a)) select * from s"},
		{"create table t (a int primary key)", "alter table t modify a int default null"}, // MySQL rejects it, MariaDB does not
	} {
		for _, text := range texts {
			mustExec(t, db, text)
		}
		_, err := db.Exec("insert into t values ()")
		assert.ErrorContains(t, err, "Field 'a' doesn't have a default value", texts)
		mustExec(t, db, "drop table t")
	}
	mustExec(t, db, "insert into s values (null, 2)")
	for text, want := range map[string]string{
		"alter table s add primary key (a)":                                    "1138",
		"alter table s add primary key (a(2))":                                 "1138",
		"alter table s modify b int default null, add primary key (b)":         "1171",
		"alter table s add c int default null, add primary key (c)":            "1171",
		"create table t (a int default null, primary key (a))":                 "1171",
		"create table t (b int default null, primary key (b)) select b from s": "1171",
	} {
		_, err := db.Exec(text)
		assert.ErrorContains(t, err, "Error "+want, text)
	}
	mustExec(t, db, "insert into s values ()") // the failed statements have left the default
}

// MariaDB ignores DEFAULT NULL in the statement that defines the primary key, too.
func TestReplicaPrimaryKeyOnNullDefault(t *testing.T) {
	parallel(t)
	open(t, "")
	s := apply.New(serverOf(t).gw)
	defer s.Close()
	for _, text := range []string{
		"create table a (a int default null, primary key (a))",
		"create table b (a int default null primary key)",
		"create table c (a int)",
		"alter table c modify a int default null, add b int default null, add primary key (a, b)",
	} {
		st := replicaStatementOf("db_testreplicaprimarykeyonnulldefault", text)
		st.Source = replica.Version{MariaDB: true, Major: 10, Minor: 11}
		require.NoError(t, s.Execute(t.Context(), st, new(replica.Filter), noRecord), text)
	}
}
