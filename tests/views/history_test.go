package views

import (
	"testing"

	"github.com/pingcap/kvproto/pkg/kvrpcpb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/storage/kvclient"
)

// This file changes rows in ways that leave no new MVCC versions.

func (s *session) tableID(name string) int64 {
	return int64(s.number("SELECT tidb_table_id FROM information_schema.tables WHERE table_name = '" + name + "'"))
}

func recordKey(table, id int64) []byte {
	return tablekey.AppendRecordKey(nil, table, tablekey.IntHandle(id))
}

// rangeDeletion deletes rows of a table and of its view. Deletions of other keys cause no build.
func rangeDeletion(t *testing.T, f *fixture) {
	s, ctx := f.remote, t.Context()
	s.exec("CREATE TABLE other LIKE t", "CREATE INDEX i ON t (x)", "DROP INDEX i ON t")
	table := s.tableID("t")
	for _, r := range []tablekey.Range{tablekey.TableRange(s.tableID("other")), tablekey.IndexRange(table, 1)} {
		require.NoError(t, f.Client.DeleteRange(ctx, kvclient.KeyRange(r)))
	}
	s.expectStored("v", "SELECT * FROM v", "1|2|30", "2|1|5")
	require.Equal(t, "1", s.status("v", "builds"))

	require.NoError(t, f.Client.DeleteRange(ctx, kvclient.KeyRange{Start: tablekey.TableRange(table).Start, End: recordKey(table, 2)}))
	s.expect("SELECT * FROM v", "1|1|20", "2|1|5")
	s.await("v", "state = 'ready' AND builds = 2")
	s.expectStored("v", "SELECT * FROM v", "1|1|20", "2|1|5")

	require.NoError(t, f.Client.DeleteRange(ctx, kvclient.KeyRange(tablekey.RecordRange(s.tableID("v")))))
	s.expect("SELECT * FROM v", "1|1|20", "2|1|5")
	s.exec("REFRESH MATERIALIZED VIEW v")
	s.expectStored("v", "SELECT * FROM v", "1|1|20", "2|1|5")

	resp, err := f.Nodes.Stores()[0].Service().UnsafeDestroyRange(ctx, &kvrpcpb.UnsafeDestroyRangeRequest{
		StartKey: recordKey(table, 3), EndKey: recordKey(table, 4),
	})
	require.NoError(t, err)
	require.Empty(t, resp.Error)
	s.expect("SELECT * FROM v", "1|1|20")
}

// onePair is a kvclient.Iterator.
type onePair struct{ key, value []byte }

func (p *onePair) Next() (key, value []byte, ok bool, err error) {
	key, p.key = p.key, nil
	return key, p.value, key != nil, nil
}

func (*onePair) Close() {}

// ingestion adds a row with a timestamp that the view has passed.
func ingestion(t *testing.T, f *fixture) {
	s, ctx := f.remote, t.Context()
	table := s.tableID("t")
	ts, err := f.Client.TS(ctx)
	require.NoError(t, err)
	row, err := f.Client.Snapshot(ts).Get(ctx, recordKey(table, 3))
	require.NoError(t, err)
	s.exec("REFRESH MATERIALIZED VIEW v")
	require.NoError(t, f.Client.Ingest(ctx, ts, &onePair{recordKey(table, 4), row}))
	s.expect("SELECT * FROM v", "1|2|30", "2|2|10")
	s.await("v", "state = 'ready' AND builds = 2")
}
