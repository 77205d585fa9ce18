package session_test

import (
	"bytes"
	"context"
	"database/sql"
	"fmt"
	"hash/crc64"
	"testing"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

const repairRows = 600

// newRepairTest creates table r, whose only secondary index is named i.
func newRepairTest(t *testing.T, definition string) *ddlTest {
	d := newDDLTest(t)
	d.run(d.txn, "create table r (id int not null, a int, s varchar(20) collate utf8mb4_general_ci not null, j json, at timestamp, "+
		definition+"; set time_zone = '+03:00'")
	d.run(d.txn, fmt.Sprintf("insert into r with recursive n (i) as (select 1 union all select i + 1 from n where i < %d) "+
		"select i, nullif(i, 5), concat('Word', i), json_array(i, -i), from_unixtime(1000000 + i) from n", repairRows))
	return d
}

// stored returns the records of table r, or its index entries.
func (d *ddlTest) stored(entries bool) (pairs []kvclient.Pair) {
	table, err := serverOf(d.t).catalog.Current().Table(d.db, "r")
	require.NoError(d.t, err)
	ts, err := serverOf(d.t).client.TS(d.t.Context())
	require.NoError(d.t, err)
	for _, id := range table.PhysicalIDs() {
		it := serverOf(d.t).client.Snapshot(ts).Scan(d.t.Context(), kvclient.KeyRange(tablekey.TableRange(id)), false)
		for {
			key, val, ok, err := it.Next()
			require.NoError(d.t, err)
			if !ok {
				break
			}
			if bytes.HasPrefix(key, tablekey.RecordPrefix(id)) != entries {
				pairs = append(pairs, kvclient.Pair{Key: bytes.Clone(key), Value: bytes.Clone(val)})
			}
		}
		it.Close()
	}
	return pairs
}

// write sets pairs, or deletes their keys, without SQL.
func (d *ddlTest) write(pairs []kvclient.Pair, deletes bool) {
	require.NoError(d.t, serverOf(d.t).client.Update(d.t.Context(), func(txn *kvclient.Txn) (err error) {
		for i := 0; i < len(pairs) && err == nil; i++ {
			if deletes {
				err = txn.Delete(pairs[i].Key)
			} else {
				err = txn.Set(pairs[i].Key, pairs[i].Value)
			}
		}
		return err
	}))
}

func TestAdminRepairsIndexes(t *testing.T) {
	parallel(t)
	for _, definition := range []string{
		"key i (a, at))", "primary key (id), unique i (a))", "primary key (s, id), key i (a))", "primary key (s), unique i (a, s(3)))",
		"primary key (id), unique i (s))", "primary key (id), key i ((a * 2), (hour(at))))",
		"primary key (id), key i (a, (cast(j as signed array))))", "primary key (s), unique i ((cast(j as signed array))))",
		"primary key (id), fulltext i (s))", "unique i (a, id)) partition by hash (id) partitions 3",
		"key i (a) invisible)", "primary key (id), unique i (s) invisible)", "key i ((cast(j as signed array))) invisible)",
	} {
		t.Run(definition, func(t *testing.T) {
			d := newRepairTest(t, definition)
			entries := d.stored(true)
			d.want(fmt.Sprintf("0|%d", repairRows), "admin recover index r i")
			d.want("0", "admin cleanup index r I")

			d.write(entries[3:], true)
			d.fails(sqlerr.CodeInconsistent, "admin check table r")
			d.want(fmt.Sprintf("%d|%d", len(entries)-3, repairRows), "admin recover index r i")
			require.Equal(t, entries, d.stored(true))

			d.run(d.txn, "delete from r where id > 300; update r set a = -id, s = concat(s, 'x'), j = json_array(id + 1000) where id > 2")
			right := d.stored(true)
			d.write(entries, false)
			d.write(right, false)
			malformed := kvclient.Pair{Key: append(bytes.Clone(entries[0].Key[:19]), 0xfe), Value: []byte("0")}
			d.write([]kvclient.Pair{malformed}, false)
			d.want(fmt.Sprint(len(d.stored(true))-len(right)), "admin cleanup index "+d.db+".r i")
			require.Equal(t, right, d.stored(true))
			d.run(d.txn, "admin check table r")
		})
	}
}

// DDL jobs build and verify an invisible index, and CHECK TABLE reads it without making it visible to the session's queries.
func TestCheckTableReadsInvisibleIndex(t *testing.T) {
	parallel(t)
	d := newRepairTest(t, "primary key (id))")
	d.run(d.txn, "alter table r add key i (a) invisible; alter table r modify a varchar(9)")
	d.want(d.db+".r|check|status|OK", "check table r")
	d.fails(mysql.ErrKeyDoesNotExist, "select a from r force index (i)")
	d.write(d.stored(true)[:1], true)
	d.want(fmt.Sprintf("%s.r|check|error|Index 'i' does not match the table's rows: %d of %d %[1]s.r|check|error|Corrupt",
		d.db, repairRows-1, repairRows), "check table r")
}

// A query cannot read these entries without their rows, so the check has to read their keys.
func TestCheckTableFindsStaleEntries(t *testing.T) {
	parallel(t)
	for _, definition := range []string{
		"v int as (a * 2), primary key (id), key i (v))", "primary key (s), unique i ((a + 1)))", "primary key (id), key i (s(9)))",
		"key i ((a * 2), at)) partition by hash (id) partitions 3",
	} {
		t.Run(definition, func(t *testing.T) {
			d := newDDLTest(t)
			d.run(d.txn, "create table r (id int not null, a int, s varchar(20) not null, at timestamp null, "+definition)
			d.run(d.txn, "insert into r (id, a, s, at) values (1, 1, 'x', '2020-01-02')")
			d.run(d.txn, "set time_zone = '+03:00'; admin check table r")
			stale := d.stored(true)
			d.run(d.txn, "update r set a = 2, s = 'y'")
			d.write(d.stored(true), true)
			d.write(stale, false)
			d.fails(sqlerr.CodeInconsistent, "admin check table r")
			d.want("1", "admin cleanup index r i")
			d.want("1|1", "admin recover index r i")
			d.run(d.txn, "admin check table r; delete from r")
			d.write(stale, false)
			d.fails(sqlerr.CodeInconsistent, "admin check table r")
			d.want("1", "admin cleanup index r i")
			d.run(d.txn, "admin check table r")
		})
	}
}

func TestAdminRecoverOfUniqueIndex(t *testing.T) {
	parallel(t)
	d := newRepairTest(t, "primary key (id), unique i (a))")
	entries := d.stored(true) // the first is that of NULL
	d.write(entries[1:2], true)
	d.run(d.txn, "insert into r (id, a, s) values (1000, 1, '')")
	d.write([]kvclient.Pair{{Key: entries[2].Key, Value: entries[3].Value}}, false)
	d.want(fmt.Sprintf("1|%d", repairRows+1), "admin recover index r i")
	d.want("Error|1062|Duplicate entry '1' for key 'r.i'", "show warnings")
	d.want("1000 2", "select id from r force index (i) where a in (1, 2) order by a")
}

func TestAdminRepairBesideWriters(t *testing.T) {
	parallel(t)
	for _, definition := range []string{"primary key (id), key i (a))", "primary key (id), unique i (a))"} {
		d := newRepairTest(t, definition)
		dangling := d.stored(true)
		d.run(d.txn, "update r set a = id + 1000")
		d.write(d.stored(true), true)
		d.write(dangling, false)

		ctx, stop := context.WithCancel(t.Context())
		var writers errgroup.Group
		for w := range 2 {
			c := connect(t, serverOf(t))
			c.exec(t, "use "+d.db)
			writers.Go(func() (err error) {
				for n := 0; ctx.Err() == nil && err == nil; n++ {
					id := 1 + (n*74+w)%repairRows
					for _, text := range []string{"begin", fmt.Sprintf("update r set a = a + 1000 where id = %d", id), "commit"} {
						if err == nil {
							_, err = c.ExecContext(t.Context(), text)
						}
					}
				}
				return err
			})
		}
		d.want(fmt.Sprint(repairRows), "admin cleanup index r i")
		d.run(d.txn, "admin recover index r i")
		stop()
		require.NoError(t, writers.Wait())
		d.run(d.txn, "admin check table r")
	}
}

// A repair waits for the transaction that changes the row, and then judges the new row.
func TestAdminRecoverWaitsForRowLock(t *testing.T) {
	parallel(t)
	d := newRepairTest(t, "primary key (id), key i (a))")
	d.write(d.stored(true)[1:3], true)
	d.run(d.other, "begin; update r set a = -1 where id = 1")
	d.run(d.txn, "set innodb_lock_wait_timeout = 1")
	d.fails(mysql.ErrLockWaitTimeout, "admin recover index r i")
	d.run(d.txn, "set innodb_lock_wait_timeout = 60")
	done := d.txn.start(t, "admin recover index r i")
	d.run(d.other, "commit")
	require.NoError(t, <-done)
	d.run(d.txn, "admin check table r")
}

func TestAdminChecksumTable(t *testing.T) {
	parallel(t)
	d := newRepairTest(t, "key i (a)) partition by hash (id) partitions 3")
	var sum uint64
	size := 0
	for _, p := range append(d.stored(false), d.stored(true)...) {
		sum ^= crc64.Checksum(append(p.Key, p.Value...), crc64.MakeTable(crc64.ECMA))
		size += len(p.Key) + len(p.Value)
	}
	d.run(d.txn, "truncate other")
	d.want(fmt.Sprintf("%s|r|%d|%d|%d %[1]s|other|0|0|0", d.db, sum, 2*repairRows, size), "admin checksum table r, other")
}

func TestAdminRepairRefusals(t *testing.T) {
	parallel(t)
	d := newRepairTest(t, "primary key (id), key i (a))")
	d.run(d.txn, "create view v as select 1; create user repairer; grant all on "+d.db+".* to repairer")
	defer d.run(d.other, "drop user repairer")
	d.fails(mysql.ErrKeyDoesNotExist, "admin recover index r nowhere")
	d.fails(mysql.ErrNoSuchTable, "admin cleanup index nowhere i")
	d.fails(mysql.ErrWrongObject, "admin recover index v i")
	d.fails(mysql.ErrWrongObject, "admin checksum table v")
	d.want("0|0", "admin recover index r `primary`")
	d.run(d.txn, "start transaction read only")
	d.fails(mysql.ErrCantExecuteInReadOnlyTransaction, "admin cleanup index r i")

	db, err := sql.Open("mysql", fmt.Sprintf("repairer@tcp(%s)/%s", serverOf(t).Addr(), d.db))
	require.NoError(t, err)
	defer func() { require.NoError(t, db.Close()) }()
	for _, text := range []string{"admin recover index r i", "admin cleanup index r i", "admin checksum table r"} {
		_, err := db.Exec(text)
		requireCode(t, mysql.ErrSpecificAccessDenied, err)
	}
}
