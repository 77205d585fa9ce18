package session_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	driver "github.com/go-sql-driver/mysql"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
	"github.com/scree-db/scree/tests/lib/sqltest"
)

// TestCheckInvertedIndexes deletes one entry each of a FULLTEXT index and a multi-valued index directly in the store. CHECK TABLE
// must report both indexes.
func TestCheckInvertedIndexes(t *testing.T) {
	parallel(t)
	db := open(t, "")
	sqltest.Exec(t, db,
		"create table t (id int primary key, j json, b text, unique key a ((cast(j as unsigned array))), fulltext f (b))",
		`insert into t values (1, '[1, 2, 2]', 'one word'), (2, '3', 'two words'), (3, null, null)`)
	require.Equal(t, []string{"status: OK"}, checkMessages(t, db, "check table t"))

	name := sqltest.Value[string](t, db, "select database()")
	tbl, err := serverOf(t).Catalog().Current().Table(name, "t")
	require.NoError(t, err)
	ctx := context.Background()
	txn, err := serverOf(t).client.Begin(ctx)
	require.NoError(t, err)
	for _, id := range []int64{tbl.Arrays[0].ID, tbl.Fulltext[0].ID} {
		entries := txn.Scan(ctx, kvclient.KeyRange(tablekey.IndexRange(tbl.ID, id)), false)
		key, _, ok, err := entries.Next()
		require.NoError(t, err)
		require.True(t, ok)
		require.NoError(t, txn.Delete(key))
		entries.Close()
	}
	require.NoError(t, txn.Commit(ctx))

	require.ElementsMatch(t, []string{
		"error: Index 'a' does not match the table's rows: 2 entries, not 3",
		"error: Index 'f' does not match the table's rows: 3 entries, not 4", "error: Corrupt",
	}, checkMessages(t, db, "check table t"))
	_, err = db.Exec("admin check table t")
	requireCode(t, sqlerr.CodeInconsistent, err)
}

// arrayRows generates random statements for rows that hold a JSON array of numbers from 1 to 8.
type arrayRows struct{ *rand.Rand }

func (r arrayRows) array() string {
	elements := make([]string, r.IntN(4))
	for i := range elements {
		elements[i] = fmt.Sprint(1 + r.IntN(8))
	}
	return "'[" + strings.Join(elements, ", ") + "]'"
}

func (r arrayRows) change() string {
	id, a := 1+r.IntN(15), []string{"null", "1", "2"}[r.IntN(3)]
	switch r.IntN(9) {
	case 0, 1, 2:
		return fmt.Sprintf("insert into t values (%d, %s, %s)", id, r.array(), a)
	case 3:
		return fmt.Sprintf("insert ignore into t values (%d, %s, %s), (%d, %s, %s)", id, r.array(), a, 1+r.IntN(15), r.array(), a)
	case 4:
		return fmt.Sprintf("replace into t values (%d, %s, %s)", id, r.array(), a)
	case 5:
		return fmt.Sprintf("insert into t values (%d, %s, %s) on duplicate key update j = values(j)", id, r.array(), a)
	case 6:
		return fmt.Sprintf("update t set j = %s, a = %s where id = %d", r.array(), a, id)
	case 7:
		return fmt.Sprintf("update t set id = %d where id = %d", 1+r.IntN(15), id)
	}
	return fmt.Sprintf("delete from t where %d member of (j)", 1+r.IntN(8))
}

// After random changes, queries return the same rows with and without a multi-valued index, and the index matches the table.
func TestArrayIndexAgreesWithRows(t *testing.T) {
	if testing.Short() {
		t.Skip("long random run")
	}
	parallel(t)
	db := open(t, "")
	db.SetMaxOpenConns(1)
	for seed, index := range []string{
		"key k ((cast(j as unsigned array)))", "unique key k ((cast(j as unsigned array)))",
		"unique key k ((cast(j as unsigned array)), a)",
		"unique key k ((cast(j as char(3) array)), id)", "unique key k (a, (cast(j as decimal(5, 2) array)))",
	} {
		for _, key := range []string{"id int primary key", "id varchar(5) primary key", "id int not null unique"} {
			r := arrayRows{rand.New(rand.NewPCG(uint64(seed), uint64(len(key))))}
			mustExec(t, db, "drop table if exists t")
			mustExec(t, db, "create table t ("+key+", j json, a int, "+index+")")
			for range 60 {
				change := r.change()
				var refused *driver.MySQLError
				if _, err := db.Exec(change); err != nil && (!errors.As(err, &refused) || refused.Number != mysql.ErrDupEntry) {
					require.NoError(t, err, change)
				}
				for _, cond := range []string{"%d member of (j)", "json_contains(j, '%d')", "json_overlaps(j, '[%d, 3]')"} {
					query := "select id from t %s where " + fmt.Sprintf(cond, 1+r.IntN(8)) + " order by id"
					require.Equal(t, partitionLines(t, db, fmt.Sprintf(query, "ignore index (k)")),
						partitionLines(t, db, fmt.Sprintf(query, "")), "%s, %s: %s", index, change, query)
				}
			}
			require.Equal(t, []string{"status: OK"}, checkMessages(t, db, "check table t"), index)
		}
	}
}
