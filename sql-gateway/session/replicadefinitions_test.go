package session_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/scree-db/scree/sql-gateway/replication/apply"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// A replicated definition that may have another meaning at the source gets a warning, or fails.
func TestReplicaDoubtsDefinitions(t *testing.T) {
	parallel(t)
	const name, utf8mb4 = "db_testreplicadoubtsdefinitions", 45
	db := open(t, "")
	mustExec(t, db, "create table Users (id int primary key)")
	mustExec(t, db, "create table c (u int, foreign key (u) references Users (id))")
	s := apply.New(serverOf(t).gw)
	defer s.Close()
	for _, c := range []struct {
		text, warning, stop string
		change              func(*replica.Statement)
	}{
		{text: `create table t0 (e enum('é', '👍', 'a\\b') default 'é') charset utf8mb4`},
		{text: "create table t1 (e enum('?'))", warning: "column e of " + name + `.t1 may be another text at the source: it has "?"`},
		{text: "create table t5 (f float not null) engine = csv", warning: "t5 has the engine CSV"},
		{text: "create table t6 (u int, foreign key (u) references Users (id) on delete set default)", warning: "SET DEFAULT"},
		{text: "alter table c add constraint k foreign key if not exists (u) references Users (id)"},
		{
			text: "alter table c drop foreign key c_ibfk_9", warning: "c_ibfk_9",
			change: func(st *replica.Statement) { st.DropsIfExists = true },
		},
		{text: "alter table c add foreign key (u) references users (id)", stop: "refers to " + name + ".users"},
		{text: "create table t7 (id int primary key, u int, foreign key (u) references T7 (id))", stop: "refers to " + name + ".T7"},
		{text: "create table t8 (u int, foreign key (u) references later (id))"},
		{text: "create table Later (id int primary key)", stop: "t8 refers to " + name + ".later"},
		{text: "rename table Users to LATER", stop: "t8 refers to " + name + ".later"},
	} {
		st := replicaStatementOf(name, c.text)
		st.Source, st.CaseSensitive = replica.Version{MariaDB: true, Major: 10, Minor: 11}, true
		st.Client, st.Connection = utf8mb4, utf8mb4
		if c.change != nil {
			c.change(st)
		}
		switch err := s.Execute(t.Context(), st, new(replica.Filter), noRecord); {
		case c.stop != "":
			assert.ErrorContains(t, err, c.stop, c.text)
		case c.warning == "":
			assert.NoError(t, err, c.text)
			assert.Empty(t, st.Warnings, c.text)
		default:
			assert.NoError(t, err, c.text)
			assert.Contains(t, strings.Join(st.Warnings, "\n"), c.warning, c.text)
		}
	}
}
