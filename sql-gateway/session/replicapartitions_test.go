package session

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/replication/replica"
)

// A bound that the source may have computed differently stops the channel or gets a warning.
func TestReplicaChecksBounds(t *testing.T) {
	const stop, warning = "occurs twice or never", "other bounds for the partitions p of"
	db := open(t, "")
	s := testServer.newReplicaSession()
	defer s.Close()
	for i, c := range [][2]string{
		{"-5 + 2 * 9", ""},
		{"to_days('2020-02-29') + 1", ""},
		{"unix_timestamp('2020-10-25 01:59:59')", ""},
		{"unix_timestamp('2020-10-25 03:00:00')", ""},
		{"unix_timestamp('2020-10-25 02:00:00')", stop},
		{"1 + unix_timestamp('2020-03-29 02:30:00')", stop},
		{"unix_timestamp(20201025023000)", warning},
		{"unix_timestamp('2040-01-01')", warning},
		{"weekday('0000-01-01')", warning},
	} {
		partition := "(partition p values less than (" + c[0] + "))"
		mustExec(t, db, fmt.Sprintf("create table a%d (n bigint) partition by range (n) (partition o values less than (-9))", i))
		for _, text := range []string{
			fmt.Sprintf("create table c%d (n bigint) partition by range (n) %s", i, partition),
			fmt.Sprintf("alter table a%d add partition %s", i, partition),
			fmt.Sprintf("alter table a%d partition by range (n) %s", i, partition),
		} {
			st := replicaStatementOf("db_testreplicachecksbounds", text)
			st.TimeZone = "Europe/Berlin"
			err := s.Execute(t.Context(), st, new(replica.Filter), noRecord)
			if c[1] == stop {
				assert.ErrorContains(t, err, stop, text)
				continue
			}
			require.NoError(t, err, text)
			assert.Equal(t, c[1] == warning, strings.Contains(strings.Join(st.Warnings, "\n"), warning), text)
		}
	}
}

// A partition is not truncated while the source may have other rows in it.
func TestReplicaChecksPlacement(t *testing.T) {
	const weekday = "range (weekday(d)) (partition p values less than (9))"
	db := open(t, "")
	db.SetMaxOpenConns(1)
	mustExec(t, db, "set sql_mode = 'ALLOW_INVALID_DATES'")
	s := testServer.newReplicaSession()
	defer s.Close()
	for i, c := range []struct {
		method, date string
		stops        bool
	}{
		{weekday, "2020-02-29 23:00:00", false},
		{weekday, "2020-02-31", true},
		{weekday, "2020-00-01", true},
		{weekday, "0000-01-01", true},
		{"range (year(d)) (partition p values less than (3000))", "2020-02-31", false},
		{"range columns (d) (partition p values less than ('2021-01-01 00:00:00.000'))", "2020-01-01", false},
		{"range columns (d) (partition p values less than ('2021-01-01 00:00:00.6'))", "2020-01-01", true},
	} {
		mustExec(t, db, fmt.Sprintf("create table t%d (d datetime) partition by %s", i, c.method))
		mustExec(t, db, fmt.Sprintf("insert into t%d values ('%s')", i, c.date))
		st := replicaStatementOf("db_testreplicachecksplacement", fmt.Sprintf("alter table t%d truncate partition p", i))
		if err := s.Execute(t.Context(), st, new(replica.Filter), noRecord); c.stops {
			assert.ErrorContains(t, err, "rows to other partitions", c)
		} else {
			assert.NoError(t, err, c)
		}
	}
}
