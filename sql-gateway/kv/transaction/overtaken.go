package transaction

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// overtakenRows tracks the rows that a pessimistic transaction has written after another transaction changed them since its
// snapshot. mu guards the fields below it.
type overtakenRows struct {
	latestRead uint64 // the highest timestamp at which a statement has read
	since      int    // a savepoint before which all writes precede the snapshot

	mu      sync.Mutex
	ts      uint64                    // the snapshot that tables and indexes refer to
	tables  map[int64]*overtakenTable // by table ID
	indexes map[indexID]*displacedEntries
}

type overtakenTable struct {
	checked int               // the savepoint up to which writes have been examined
	rows    map[string][]byte // values in the snapshot by record key; nil for a row that it lacks
}

// overtakenBatch is the number of records that are compared at a time.
const overtakenBatch = 4096

func (t *Transaction) noteRead() { t.overtaken.latestRead = max(t.overtaken.latestRead, t.ReadTS()) }

// WritesAhead reports whether the running statement reads the snapshot, while the transaction's writes may be based on later rows.
func (t *Transaction) WritesAhead() bool {
	return t.Pessimistic && (!t.readCommitted || t.ranges) && t.ReadTS() == t.SnapshotTS() && t.overtaken.latestRead > t.ReadTS()
}

// eachWritten calls f with batches of the table keys that have been written since a savepoint and that wanted accepts.
func (t *Transaction) eachWritten(savepoint int, wanted func(tablekey.Key) bool, f func(keys [][]byte) error) error {
	return t.EachWrittenSince(min(max(savepoint, t.overtaken.since), t.Savepoint()), func(written [][]byte) error {
		written = slices.DeleteFunc(written, func(key []byte) bool {
			k, err := tablekey.Decode(key)
			return err != nil || !wanted(k)
		})
		for keys := range slices.Chunk(written, overtakenBatch) {
			if err := f(keys); err != nil {
				return err
			}
		}
		return nil
	})
}

// refresh discards what is known of another snapshot, or of writes that have been rolled back.
func (o *overtakenRows) refresh(t *kvclient.Txn) {
	if ts := t.Internal().SnapshotTS(); o.ts != ts {
		o.ts, o.tables, o.indexes = ts, make(map[int64]*overtakenTable), nil
	}
	intact := t.Internal().IntactWrites()
	for _, table := range o.tables {
		table.checked = min(table.checked, intact)
	}
	for _, index := range o.indexes {
		index.rewind(intact)
	}
}

// OvertakenRows returns the snapshot's values, by record key, of the rows of def that another transaction changed between the
// snapshot and a write of the open one. That write may have been rolled back since. It requires WritesAhead.
func (s *State) OvertakenRows(ctx context.Context, def *schema.Table) (map[string][]byte, error) {
	t, o := s.txn, &s.txn.overtaken
	o.mu.Lock()
	defer o.mu.Unlock()
	o.refresh(t.Txn)
	table := o.tables[def.ID]
	if table == nil {
		table = &overtakenTable{rows: make(map[string][]byte)}
		o.tables[def.ID] = table
	}
	ids := def.PhysicalIDs()
	isRecord := func(k tablekey.Key) bool { return !k.Index && slices.Contains(ids, k.TableID) }
	latest := s.gateway.Client.Snapshot(o.latestRead) // written rows are locked, so it has the versions that were overwritten
	err := t.eachWritten(table.checked, isRecord, func(keys [][]byte) error {
		before, err := t.Txn.Snapshot().BatchGet(ctx, keys)
		if err != nil {
			return err
		}
		after, err := latest.BatchGet(ctx, keys)
		if err != nil {
			return err
		}
		for _, key := range keys {
			if val := before[string(key)]; !bytes.Equal(val, after[string(key)]) {
				table.rows[string(key)] = val
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	table.checked = t.Savepoint()
	return maps.Clone(table.rows), nil
}
