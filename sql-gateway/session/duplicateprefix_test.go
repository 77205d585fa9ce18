package session_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// A duplicate that is found among encoded index entries is reported with the text of a column prefix, not with its sort key.
func TestDuplicateOfColumnPrefix(t *testing.T) {
	parallel(t)
	db := open(t, "")
	const column = "s varchar(20) collate utf8mb4_general_ci"
	const rows = " select 20000 - n id, concat('é', lpad(n % 11999, 5, 0), 'tail') s from generate_series(1, 12000) n"
	mustExec(t, db, "create table large ("+column+")"+rows)
	mustExec(t, db, "create table small ("+column+") select * from large where s like 'é00001%'")
	for _, text := range []string{
		"create table t (" + column + ", unique (s(6)))" + rows,
		"create table t (" + column + ", unique (s(6)), primary key (id))" + rows,
		"create table t (" + column + ", unique (s(6)), primary key (id, s))" + rows,
		"alter table large add unique (s(6))",
		"alter table small add unique (s(6))",
	} {
		_, err := db.Exec(text)
		assert.ErrorContains(t, err, "Duplicate entry 'é00001' for key", text)
	}
}
