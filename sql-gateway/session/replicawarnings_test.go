package session_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/apply"
	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/replication/replica/replicatest"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// A replicated statement that computes values of existing rows leaves the table unverified.
func TestReplicaVerifiesComputedValues(t *testing.T) {
	parallel(t)
	const name, berlin = "db_testreplicaverifiescomputedvalues", "Europe/Berlin"
	const stamp = "(a timestamp null, n int) select '2024-07-01' a"
	const repeated = "(a timestamp null, n int) select '2024-10-27 00:30:00' a"
	db := open(t, "")
	db.SetMaxOpenConns(1)
	mustExec(t, db, "set time_zone = '+00:00'")
	s := apply.New(serverOf(t).gw)
	defer s.Close()
	for i, c := range []struct {
		table, text, zone string
		mode              mysql.SQLMode
		mariaDB           bool
		unverified        bool
	}{
		{table: "(a int, s varchar(3)) select 1 a", text: "alter table @ change a b bigint, modify s varchar(9) default 'é', " +
			"add n datetime, add i int default -1, add d decimal(5,2) default 1.5, add w char(2) not null default 'ok', add key (s)"},
		{table: "(a int) select 1 a", text: "alter table @ add r double default (1 + rand())", unverified: true},
		{table: "(a int)", text: "alter table @ modify a char(9)"},
		{table: "(a int) select 1 a", text: "alter table @ modify a char(9), add b year default 2020", unverified: true},
		{table: "(a int) select 1 a", text: "alter table @ add b int default 1.5, add c char(1) default 'é'", unverified: true},
		{table: "(a int) select 1 a", text: "alter table @ modify a int not null", unverified: true},
		{table: "(a int) select 1 a", text: "alter table @ modify a int not null", mode: mysql.ModeStrictAllTables},
		{table: "(a int, g int as (a) stored) select 1 a", text: "alter table @ add b int"},
		{table: "(a int, g int as (a) stored) select 1 a", text: "create index i on @ (a) algorithm = copy", unverified: true},
		{table: stamp, text: "alter table @ modify n bigint", zone: "+01:00"},
		{table: stamp, text: "alter table @ modify n bigint", zone: berlin, unverified: true},
		{table: repeated, text: "alter table @ modify n bigint", zone: berlin, mariaDB: true, unverified: true},
		{table: repeated, text: "alter table @ modify n bigint", zone: berlin, unverified: true},
		{table: repeated, text: "alter table @ add b timestamp null default (a)", zone: berlin, mariaDB: true, unverified: true},
		{table: stamp, text: "alter table @ add b timestamp null default '2024-10-27 02:30:00'", zone: berlin, unverified: true},
	} {
		table := fmt.Sprint("t", i)
		mustExec(t, db, "create table "+table+" "+c.table)
		st := replicaStatementOf(name, strings.ReplaceAll(c.text, "@", table))
		st.TimeZone, st.SQLMode, st.Source.MariaDB = c.zone, uint64(c.mode), c.mariaDB
		require.NoError(t, s.Execute(t.Context(), st, new(replica.Filter), noRecord), st.Text)
		assert.Equal(t, c.unverified, st.Unverified, st.Text)
	}
}

// SHOW REPLICA STATUS has the warnings of a channel until the channel is dropped.
func TestReplicaStatusHasWarnings(t *testing.T) {
	parallel(t)
	s := replicatest.Start(t, replicatest.MySQLEdges)
	db := open(t, "")
	db.SetMaxOpenConns(1)
	channel := followRecorded(t, db, s)
	suffix := " for channel '" + channel + "'"
	warnings := func() (all string) {
		mustExec(t, db, "show replica status"+suffix)
		for scan := range sqltest.Each(t, db, "show warnings") {
			var level, code, message string
			scan(&level, &code, &message)
			all += code + " " + message + "\n"
		}
		return all
	}
	awaitReplica(t, db, channel, "Exec_Source_Log_Pos", s.End())
	mustExec(t, db, "stop replica"+suffix)
	before := warnings()
	require.Regexp(t, "1592 Channel '"+channel+"': the rows of rec.altered are not verified", before)
	require.Equal(t, before, warnings())
	mustExec(t, db, "reset replica all"+suffix)
	mustExec(t, db, "change replication source to source_host='127.0.0.1', source_port="+s.Port+suffix)
	require.Empty(t, warnings())
}

// Without a binary log, ALTER TABLE does not warn of what replicas compute.
func TestNoReplicaWarningsWithoutLog(t *testing.T) {
	parallel(t)
	db := open(t, "")
	db.SetMaxOpenConns(1)
	mustExec(t, db, "create table t (d decimal(5,3)) select 1.5 d")
	mustExec(t, db, "alter table t modify d decimal(5,1)")
	require.Equal(t, []string{"0"}, rowsOf(t, db, "show count(*) warnings"))
}
