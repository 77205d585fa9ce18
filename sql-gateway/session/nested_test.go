package session_test

import (
	"io"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"
	"github.com/stretchr/testify/require"
)

// A function in the SET clause of LOAD DATA sees the rows that have been loaded before.
func TestLoadWithReadingFunction(t *testing.T) {
	parallel(t)
	driver.RegisterReaderHandler("counted", func() io.Reader { return strings.NewReader("1\n2\n3\n") })
	c := sessions(t, 1)[0]
	do(t, c, "create table t (id int primary key, earlier int)",
		"create function loaded() returns int reads sql data return (select count(*) from t)",
		"load data local infile 'Reader::counted' into table t (id) set earlier = loaded()")
	require.Equal(t, []string{"0", "1", "2"}, lines(t, c, "select earlier from t order by id"))
}

// A statement is not a bulk write if it runs triggers through a view, or a function that writes: both need its buffered rows.
func TestNestedWritesPreventBulkWrite(t *testing.T) {
	parallel(t)
	c := sessions(t, 1)[0]
	do(t, c, "create table t (n int)", "create table plain (n int)", "create table log (n int)", "create view v as select * from t",
		"create trigger a after insert on t for each row insert into log values (new.n)",
		"create function logged() returns int deterministic begin insert into log values (0); return 0; end",
		"set tidb_dml_type = 'bulk'")
	for _, stmt := range []string{"insert into v values (1)", "insert into plain values (logged())"} {
		do(t, c, stmt)
		require.Contains(t, strings.Join(lines(t, c, "show warnings"), ""), "Fallback to standard mode", stmt)
	}
}
