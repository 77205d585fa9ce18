package replica

import (
	"fmt"
	"testing"

	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/stretchr/testify/assert"
)

// assemble feeds a script to an assembler, and describes the parts and transactions that result. In the script, "+" inserts a row
// of one byte. Everything else is the text of a QUERY event.
func assemble(applied, partBytes int, script ...string) (out []string) {
	a := newAssembler(&Filter{}, nil, Position{Rows: applied}, partBytes)
	table := &replication.TableMapEvent{Schema: []byte("d"), Table: []byte("t")}
	for _, step := range script {
		e := &replication.BinlogEvent{Header: &replication.EventHeader{EventSize: 1}}
		e.Event = &replication.QueryEvent{Schema: []byte("d"), Query: []byte(step)}
		if step == "+" {
			e.Event = &replication.RowsEvent{Table: table, Rows: [][]any{{1}}}
		}
		t := a.add(e)
		for _, part := range a.parts {
			out = append(out, fmt.Sprint("part ", len(part.Changes)))
		}
		if a.parts = nil; t != nil && t.Refused != nil {
			out = append(out, "refused")
		} else if t != nil {
			out = append(out, fmt.Sprint(len(t.Changes)))
		}
	}
	return out
}

func TestRollbacksInTheLog(t *testing.T) {
	script := []string{"BEGIN", "+", "SAVEPOINT `a`", "+", "SAVEPOINT `b`", "+", "ROLLBACK TO `A`", "+", "+", "COMMIT"}
	assert.Equal(t, []string{"3"}, assemble(0, 100, script...))
	assert.Equal(t, []string{"part 2", "refused"}, assemble(0, 2, script...), "an applied part cannot be undone")
	assert.Equal(t, []string{"refused"}, assemble(3, 100, script...), "nor after a restart")
	assert.Equal(t, []string{"2"}, assemble(1, 100, script...), "resumed at the savepoint")
	assert.Equal(t, []string{"1"}, assemble(4, 100, script...), "resumed after the rollback")
	assert.Equal(t, []string{"0", "1"}, assemble(0, 100, "BEGIN", "+", "ROLLBACK", "BEGIN", "+", "COMMIT"))
}

func TestSavepointNames(t *testing.T) {
	for _, c := range [][4]string{ // two savepoints, the name in ROLLBACK TO, and the number of rows that remain
		{"`é`", "`e`", "`é`", "2"},
		{"`é`", "E", `"é"`, "2"},
		{"`a`", "`a `", "`a`", "1"},
		{"`a`", "`\"a\"`", "a", "1"},
		{"`a``b`", "b", "\"a`b\"", "1"},
		{"`a`", "`b`", "`c`", "refused"},
	} {
		got := assemble(0, 100, "BEGIN", "+", "SAVEPOINT "+c[0], "+", "SAVEPOINT "+c[1], "+", "ROLLBACK TO "+c[2], "COMMIT")
		assert.Equal(t, c[3:], got, c)
	}
}

// A refused transaction is read to its end, so that it can be skipped.
func TestRefusedTransactionsEnd(t *testing.T) {
	assert.Equal(t, []string{"refused", "1"}, assemble(0, 100, "BEGIN", "+", "DELETE FROM t", "+", "COMMIT", "BEGIN", "+", "COMMIT"))
	assert.Equal(t, []string{"refused", "0"}, assemble(0, 100, "XA COMMIT X'78',X'',1", "XA ROLLBACK X'79',X'',1"))
}

func TestCutStartTransaction(t *testing.T) {
	for text, want := range map[string]string{
		"CREATE TABLE t (a int) START TRANSACTION":               "CREATE TABLE t (a int)",
		"CREATE TABLE t (a int) START TRANSACTION ENGINE=InnoDB": "CREATE TABLE t (a int) ENGINE=InnoDB",
		"CREATE TABLE t (a int) COMMENT ' START TRANSACTION'":    "CREATE TABLE t (a int) COMMENT ' START TRANSACTION'",
		"CREATE PROCEDURE p() START TRANSACTION":                 "CREATE PROCEDURE p() START TRANSACTION",
	} {
		got, found := cutStartTransaction(text, 0)
		assert.Equal(t, want, got)
		assert.Equal(t, want != text, found, text)
	}
}

// A conversion between a partition and a table is refused by name if either table is replicated.
func TestPartitionConversionsAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"alter table t convert partition p to table u":                        "... CONVERT PARTITION",
		"alter online table o.t wait 1 convert partition p to table d.u":      "... CONVERT PARTITION",
		"ALTER TABLE o.t CONVERT TABLE u TO PARTITION p VALUES LESS THAN (9)": "... CONVERT TABLE",
		"alter table t convert table o.u to partition p values in (1)":        "... CONVERT TABLE",
		"alter table o.t convert partition p to table o.u":                    "",
		"alter table t convert to character set utf8mb4":                      "",
	} {
		a := newAssembler(&Filter{DoDB: []string{"d"}}, nil, Position{}, 100)
		a.version.MariaDB = true
		got := a.add(&replication.BinlogEvent{
			Header: &replication.EventHeader{}, Event: &replication.QueryEvent{Schema: []byte("d"), Query: []byte(text)},
		})
		if want == "" {
			assert.NoError(t, got.Refused, text)
		} else {
			assert.ErrorContains(t, got.Refused, want, text)
		}
	}
}

// The clauses of system-versioned tables are refused by name, unless the filter excludes the table.
func TestSystemVersioningIsRefused(t *testing.T) {
	for text, refused := range map[string]bool{
		"alter table t add system versioning":                      true,
		"ALTER TABLE t DROP SYSTEM VERSIONING":                     true,
		"create or replace table t (a int) with system versioning": true,
		"create table t (a int with system versioning)":            true,
		"alter table t add period for system_time (a, b)":          true,
		"alter table o.t add system versioning":                    false,
		"alter table t add system int comment 'system versioning'": false,
	} {
		a := newAssembler(&Filter{DoDB: []string{"d"}}, nil, Position{}, 100)
		a.version.MariaDB = true
		got := a.add(&replication.BinlogEvent{
			Header: &replication.EventHeader{}, Event: &replication.QueryEvent{Schema: []byte("d"), Query: []byte(text)},
		})
		if refused {
			assert.ErrorContains(t, got.Refused, "MariaDB's SYSTEM VERSIONING", text)
		} else {
			assert.NoError(t, got.Refused, text)
		}
	}
}
