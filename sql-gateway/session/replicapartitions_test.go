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
	parallel(t)
	const stop, warning = "occurs twice or never", "other bounds for the partitions p of"
	db := open(t, "")
	s := serverOf(t).newReplicaSession()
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
	parallel(t)
	const weekday = "range (weekday(d)) (partition p values less than (9))"
	db := open(t, "")
	db.SetMaxOpenConns(1)
	mustExec(t, db, "set sql_mode = 'ALLOW_INVALID_DATES'")
	s := serverOf(t).newReplicaSession()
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

// MariaDB moves no rows when a partitioning column gets another collation.
func TestReplicaChecksPartitionCollation(t *testing.T) {
	parallel(t)
	const modify = "modify s varchar(5) collate utf8mb4_general_ci"
	db := open(t, "")
	s := serverOf(t).newReplicaSession()
	defer s.Close()
	for i, c := range []struct {
		clause               string
		mariaDB, rows, stops bool
	}{
		{modify, true, true, true},
		{"convert to character set latin1", true, true, true},
		{modify, true, false, false},
		{modify, false, true, false},
		{modify + ", algorithm = copy", true, true, false},
		{"modify v varchar(5) collate utf8mb4_general_ci", true, true, false},
	} {
		mustExec(t, db, fmt.Sprintf("create table t%d (s varchar(5), v varchar(5)) collate utf8mb4_bin partition by range columns (s) "+
			"(partition a values less than ('M'), partition b values less than (maxvalue))", i))
		if c.rows {
			mustExec(t, db, fmt.Sprintf("insert into t%d values ('a', 'a')", i))
		}
		st := replicaStatementOf("db_testreplicacheckspartitioncollation", fmt.Sprintf("alter table t%d %s", i, c.clause))
		st.Source.MariaDB = c.mariaDB
		if err := s.Execute(t.Context(), st, new(replica.Filter), noRecord); c.stops {
			assert.ErrorContains(t, err, fmt.Sprintf("collation of the partitioning column s of %s.t%d", st.DB, i), c)
		} else {
			assert.NoError(t, err, c)
		}
	}
}

// Statements that may misplace rows, or move misplaced ones, get a warning.
func TestReplicaWarnsOfMisplacedRows(t *testing.T) {
	parallel(t)
	db := open(t, "")
	mustExec(t, db, "create table t (a int) partition by range (a) (partition p values less than (10))")
	mustExec(t, db, "create table e (a int)")
	s := serverOf(t).newReplicaSession()
	defer s.Close()
	for _, c := range [][2]string{
		{"exchange partition p with table e", ""},
		{"exchange partition p with table e without validation", ".t WITHOUT VALIDATION"},
		{"optimize partition p", ""},
		{"repair partition p", "REPAIR PARTITION on"},
		{"repair partition all", "REPAIR PARTITION on"},
	} {
		for _, scree := range []bool{false, true} {
			st := replicaStatementOf("db_testreplicawarnsofmisplacedrows", "alter table t "+c[0])
			st.Source.Scree = scree
			require.NoError(t, s.Execute(t.Context(), st, new(replica.Filter), noRecord), c)
			if scree || c[1] == "" {
				assert.Empty(t, st.Warnings, c)
			} else {
				assert.Contains(t, strings.Join(st.Warnings, "\n"), c[1], c)
			}
		}
	}
}
