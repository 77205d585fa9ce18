package session_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/sql-gateway/jobs"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// Add -bench=none for a large value: it turns off the invariants, which decode each record twice.
var largeSchemaTables = flag.Int("tables", 300, "the number of tables in TestLargeSchema")

// tenantTables is the number of tables in each database of writeTenants.
const tenantTables = 20

// writeTenants writes the records of databases d0, d1 ... with copies t0, t1 ... of a table and their statistics. Like release
// 0.4.0, it stores no schema diff.
func writeTenants(t *testing.T, s *Server, model *schema.Table, tenants int) {
	const firstID = 1000
	for first := 0; first < tenants; first += 50 {
		require.NoError(t, s.client.Update(t.Context(), func(txn *kvclient.Txn) (err error) {
			set := func(prefix string, id int64, v any) {
				val, encodeErr := json.Marshal(v)
				err = errors.Join(err, encodeErr, txn.Set(memcmp.AppendInt64([]byte(prefix), id), val))
			}
			for d := first; d < min(first+50, tenants); d++ {
				db := schema.Database{
					ID: int64(firstID + d*(tenantTables+1)), Name: fmt.Sprint("d", d), Charset: model.Charset, Collate: model.Collate,
				}
				set("m_d", db.ID, db)
				for i := range int64(tenantTables) {
					table := *model
					table.ID, table.DBID, table.DB, table.Name = db.ID+1+i, db.ID, db.Name, fmt.Sprint("t", i)
					set("m_t", table.ID, schema.TableRecord{Table: &table})
					set("m_s", table.ID, catalog.TableStats{TableID: table.ID, Rows: 1, Changed: 1})
				}
			}
			return err
		}))
	}
	require.NoError(t, s.client.Update(t.Context(), func(txn *kvclient.Txn) error {
		return errors.Join(
			txn.Set([]byte("m_id"), strconv.AppendInt(nil, int64(firstID+tenants*(tenantTables+1)), 10)),
			txn.Set([]byte("m_v"), strconv.AppendInt(nil, s.catalog.Current().Version+1, 10)),
		)
	}))
}

// Among many tables, a gateway's start, its periodic jobs and its statements decode only the definitions that they use.
func TestLargeSchema(t *testing.T) {
	parallel(t)
	first, ctx := connect(t, serverOf(t)), t.Context()
	first.exec(t, "create table test.model (id int primary key auto_increment, a int, b varchar(20), c text, d date, e double, "+
		"f bigint, g char(3), h datetime, i decimal(9, 2), key (a), key (b))")
	model, err := serverOf(t).catalog.Current().Table("test", "model")
	require.NoError(t, err)
	writeTenants(t, serverOf(t), model, *largeSchemaTables/tenantTables)
	first.exec(t, "create database loaded") // the first gateway follows

	start := time.Now()
	s := secondGateway(t)
	t.Log("start:", time.Since(start))
	jobs.AnalyzeStale(ctx, s.gw, time.Now())
	require.Empty(t, jobs.TTLOptions(s.gw, time.Now).Tables())
	require.NoError(t, errors.Join(s.catalog.Purge(ctx, 1), s.gw.Placement.Check(ctx, s.catalog.Current())))
	require.Zero(t, s.catalog.Current().DecodedTables())

	conn := connect(t, s)
	for _, c := range []struct {
		statement string
		decodes   int64
	}{
		{"show databases", 0},
		{"show full tables from d1", 0},
		{"show placement", 0},
		{"insert into d1.t1 (a) values (1)", 1},
		{"select * from d1.t1", 0},
		{"select * from information_schema.tables where table_schema = 'd2'", tenantTables},
		{"select * from information_schema.columns where table_schema like 'd3' and table_name = 't3'", 1},
		{"create table d1.child (id int primary key, p int, foreign key (p) references d1.t2 (id))", 3},
		{"drop table d1.child", 3},
		{"lock tables d1.t4 write", 3},
		{"unlock tables", 1},
	} {
		before, start := s.catalog.Current().DecodedTables(), time.Now()
		conn.exec(t, c.statement)
		t.Log(c.statement+":", time.Since(start))
		require.LessOrEqual(t, s.catalog.Current().DecodedTables()-before, c.decodes, c.statement)
	}

	// The other gateway learns the new row count from the stores' changes.
	require.NoError(t, s.catalog.FlushStats(ctx))
	id := s.catalog.Current().Entry("d1", "t1").ID
	require.Eventually(t, func() bool {
		st, _ := serverOf(t).catalog.Stats(id)
		return st.Rows == 2
	}, time.Minute, 10*time.Millisecond)
}
