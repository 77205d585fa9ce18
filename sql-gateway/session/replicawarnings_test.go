package session

import (
	"fmt"
	"strings"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/replication/replica/replicatest"
)

// A replicated statement that computes values of existing rows gets a warning, or fails if a difference is known.
func TestReplicaWarnsOfComputedValues(t *testing.T) {
	parallel(t)
	const name, berlin = "db_testreplicawarnsofcomputedvalues", "Europe/Berlin"
	const stamp = "(a timestamp null, n int) select '2024-07-01' a"
	const repeated = "(a timestamp null, n int) select '2024-10-27 00:30:00' a"
	db := open(t, "")
	db.SetMaxOpenConns(1)
	mustExec(t, db, "set time_zone = '+00:00'")
	s := serverOf(t).newReplicaSession()
	defer s.Close()
	for i, c := range []struct {
		table, text, zone string
		mode              mysql.SQLMode
		mariaDB           bool
		warning, stop     string
	}{
		{table: "(a int, s varchar(3)) select 1 a", text: "alter table @ change a b bigint, modify s varchar(9) default 'é', " +
			"add n datetime, add i int default -1, add d decimal(5,2) default 1.5, add w char(2) not null default 'ok', add key (s)"},
		{table: "(a int)", text: "alter table @ modify a char(9)"},
		{table: "(a int) select 1 a", text: "alter table @ modify a char(9), add b year default 2020", warning: "columns a, b of"},
		{table: "(a int) select 1 a", text: "alter table @ add b int default 1.5, add c char(1) default 'é'", warning: "columns b, c of"},
		{table: "(a int) select 1 a", text: "alter table @ modify a int not null", warning: "column a of"},
		{table: "(a int) select 1 a", text: "alter table @ modify a int not null", mode: mysql.ModeStrictAllTables},
		{table: "(a int, g int as (a) stored) select 1 a", text: "alter table @ add b int"},
		{table: "(a int, g int as (a) stored) select 1 a", text: "create index i on @ (a) algorithm = copy", warning: "column g of"},
		{table: stamp, text: "alter table @ modify n bigint", zone: "+01:00"},
		{table: stamp, text: "alter table @ modify n bigint", zone: berlin, warning: "column a of"},
		{table: repeated, text: "alter table @ modify n bigint", zone: berlin, mariaDB: true, warning: "column a of"},
		{table: repeated, text: "alter table @ modify n bigint", zone: berlin, stop: "occurs twice"},
		{table: repeated, text: "alter table @ add b timestamp null default (a)", zone: berlin, mariaDB: true, stop: "occurs twice"},
		{table: stamp, text: "alter table @ add b timestamp null default '2024-10-27 02:30:00'", zone: berlin, stop: "occurs twice"},
	} {
		table := fmt.Sprint("t", i)
		mustExec(t, db, "create table "+table+" "+c.table)
		st := replicaStatementOf(name, strings.ReplaceAll(c.text, "@", table))
		st.TimeZone, st.SQLMode, st.Source.MariaDB = c.zone, uint64(c.mode), c.mariaDB
		switch err := s.Execute(t.Context(), st, new(replica.Filter), noRecord); {
		case c.stop != "":
			assert.ErrorContains(t, err, c.stop, st.Text)
		case c.warning == "":
			require.NoError(t, err, st.Text)
			assert.Empty(t, st.Warnings, st.Text)
		default:
			require.NoError(t, err, st.Text)
			assert.Regexp(t, c.warning+" "+name+"."+table+" themselves.*scree import --verify", strings.Join(st.Warnings, "\n"), st.Text)
		}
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
		rows, err := db.Query("show warnings")
		require.NoError(t, err)
		defer rows.Close()
		for rows.Next() {
			var level, code, message string
			require.NoError(t, rows.Scan(&level, &code, &message))
			all += code + " " + message + "\n"
		}
		require.NoError(t, rows.Err())
		return all
	}
	awaitReplica(t, db, channel, "Exec_Source_Log_Pos", s.End())
	mustExec(t, db, "stop replica"+suffix)
	before := warnings()
	require.Regexp(t, "1592 Channel '"+channel+"', .* columns d, t, s of "+channel+".altered", before)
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
