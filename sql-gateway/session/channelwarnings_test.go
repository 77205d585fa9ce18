package session_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/replica"
	"github.com/scree-db/scree/sql-gateway/replication/replica/replicatest"
)

// An operator's action that can make the cluster differ from the source leaves a warning on the channel.
func TestChannelWarnsOfLocalActions(t *testing.T) {
	parallel(t)
	const name, channel = "db_testchannelwarnsoflocalactions", " for channel 'local'"
	s := replicatest.Start(t, replicatest.MySQL)
	db := open(t, "")
	db.SetMaxOpenConns(1)
	seen := 0
	fresh := func() string {
		all, err := replica.Warnings(t.Context(), serverOf(t).client, "local")
		require.NoError(t, err)
		all = slices.DeleteFunc(all, func(w string) bool { return strings.Contains(w, "still to be compared") })
		added := all[seen:]
		seen = len(all)
		return strings.Join(added, "\n")
	}
	mustExec(t, db, "change replication source to source_host='127.0.0.1', source_port="+s.Port+
		", source_user='repl', source_password='secret', source_log_file='"+replicatest.File+"', source_log_pos=4"+channel)
	defer mustExec(t, db, "reset replica all"+channel)
	mustExec(t, db, "change replication filter replicate_rewrite_db=((rec, "+name+")), replicate_do_db=("+name+")"+channel)
	mustExec(t, db, "start replica"+channel)
	awaitReplica(t, db, "local", "Exec_Source_Log_Pos", s.End())
	mustExec(t, db, "stop replica"+channel)
	require.NotRegexp(t, "A local|CHANGE REPLICATION", fresh())

	mustExec(t, db, fmt.Sprint("change replication source to source_log_pos=", s.Transaction("Pflaumen"), channel))
	require.Contains(t, fresh(), "replaced the position "+replicatest.File+":")
	mustExec(t, db, "set global sql_replica_skip_counter = 2")
	mustExec(t, db, "start replica"+channel)
	require.Eventually(t, func() bool { return replicaStatus(t, db, "local", "Last_SQL_Errno") == "1032" },
		time.Minute, 20*time.Millisecond)
	mustExec(t, db, "stop replica"+channel)
	require.Equal(t, 2, strings.Count(fresh(), "skipped the transaction that ends at "+replicatest.File+":"))

	for _, c := range [][2]string{
		{"change replication source to source_connect_retry=1" + channel},
		{"change replication source to ignore_server_ids=(5)" + channel, "IGNORE_SERVER_IDS"},
		{"change replication filter replicate_do_db=(" + name + ")" + channel},
		{"change replication filter replicate_ignore_table=(" + name + ".own)" + channel, "changed the filters"},
		{"reset replica" + channel, "discarded the position"},
		{"create table own (a int)"},
		{"drop table if exists own, missing"},
		{"create temporary table item (a int)"},
		{"truncate item"},
		{"drop table item"},
		{"drop database if exists not_replicated"},
		{"truncate item", "TRUNCATE TABLE was issued for " + name + ".item;"},
		{"drop table item", "DROP TABLE was issued for " + name + ".item;"},
		{"drop database " + name, "DROP DATABASE was issued for " + name + ";"},
		{"create database " + name},
	} {
		mustExec(t, db, c[0])
		if c[1] == "" {
			require.Empty(t, fresh(), c[0])
		} else {
			require.Contains(t, fresh(), c[1], c[0])
		}
	}
}
