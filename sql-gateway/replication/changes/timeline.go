package changes

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sort"

	"github.com/pingcap/kvproto/pkg/cdcpb"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// SchemaChange describes a schema change that replicas must also apply.
type SchemaChange struct {
	// Replay, if not nil, is logged instead of Statement and Filled. Those remain for log writers of earlier releases.
	Replay    *Replay    `json:"replay,omitempty"`
	Statement *Statement `json:"statement,omitempty"`
	// Filled is the id of a table whose rows were written before the change made them visible, or 0. Those rows are logged as
	// inserts.
	Filled int64 `json:"filled,omitempty"`
	// Restart is set if no statement can reproduce the change on a replica. The log is then reset, and consumers need a new copy of
	// the data.
	Restart bool `json:"restart,omitempty"`
}

// ReloadMark ends a TRUNCATE TABLE whose rows return in the next transaction of rows. Until then a replica lacks older data.
const ReloadMark = " /* reload */"

// Replay is how replicas repeat a schema change: statements, followed by at most one transaction of rows.
type Replay struct {
	Statements []*Statement `json:"statements,omitempty"`
	// Removed are the physical ids of the partitions that the change has emptied. Their rows are logged as deletes.
	Removed []int64 `json:"removed,omitempty"`
	// Filled names tables, as of after the change, whose rows are all logged as inserts.
	Filled []schema.TableName `json:"filled,omitempty"`
}

// replay returns what is logged for the change. after is the schema that it leads to.
func (c *SchemaChange) replay(after *schema.Snapshot) *Replay {
	if c.Replay != nil {
		return c.Replay
	}
	r := new(Replay)
	if c.Statement != nil {
		r.Statements = []*Statement{c.Statement}
	}
	if t := after.ByID(c.Filled); t != nil {
		r.Filled = []schema.TableName{t.TableName()}
	}
	return r
}

type changeKey struct{}

// WithChange returns a context under which the next schema change is logged as c. Schema changes without one are not logged.
func WithChange(ctx context.Context, c *SchemaChange) context.Context {
	return context.WithValue(ctx, changeKey{}, c)
}

// ChangeOf returns the change that WithChange attached to ctx. It returns nil if there is none, or if logging is off.
func ChangeOf(ctx context.Context) *SchemaChange {
	if !Logging(ctx) {
		return nil
	}
	c, _ := ctx.Value(changeKey{}).(*SchemaChange)
	return c
}

// Note records c in the transaction that changes the schema. It does nothing if c is nil, logging is off or the cluster has no log.
func Note(ctx context.Context, txn interface {
	Get(ctx context.Context, key []byte) ([]byte, error)
	Set(key, val []byte) error
}, c *SchemaChange) error {
	if c == nil || !c.Restart && !Logging(ctx) {
		return nil
	}
	on, err := txn.Get(ctx, checkpointKey)
	if err != nil || on == nil {
		return err
	}
	return kvutil.SetJSON(txn, schemaChangeKey, c)
}

// schemaVersionKey is written by package catalog on every schema change.
var schemaVersionKey = []byte("m_v")

// timeline is the history of the schema during a window: the initial schema, and its changes in commit order.
type timeline struct {
	first *schema.Snapshot
	steps []schemaStep
	// unlogged has the transactions of the window that are omitted from the log.
	unlogged map[txnOrder]bool
}

type schemaStep struct {
	txnOrder
	schema *schema.Snapshot
	change *SchemaChange // nil if the change is not logged
}

// at returns the schema of a transaction that committed at commitTS.
func (t *timeline) at(commitTS uint64) *schema.Snapshot {
	n := sort.Search(len(t.steps), func(i int) bool { return t.steps[i].Commit >= commitTS })
	if n == 0 {
		return t.first
	}
	return t.steps[n-1].schema
}

func (t *timeline) last() *schema.Snapshot {
	if n := len(t.steps); n > 0 {
		return t.steps[n-1].schema
	}
	return t.first
}

// readTimeline reads the schema changes and the markers of unlogged transactions in (from, to].
func (w *writer) readTimeline(ctx context.Context, from, to uint64) (*timeline, error) {
	t := &timeline{first: w.schema, unlogged: make(map[txnOrder]bool)}
	single := func(key []byte) kvclient.KeyRange {
		return kvclient.KeyRange{Start: key, End: append(slices.Clone(key), 0)}
	}
	found := make(map[txnOrder]*schemaStep)
	ranges := []kvclient.KeyRange{single(schemaVersionKey), single(schemaChangeKey), unloggedMarkers}
	err := w.Client.Changes(ctx, ranges, from, to, func(rows []*cdcpb.Event_Row) error {
		for _, r := range rows {
			at := txnOrder{Commit: r.CommitTs, Start: r.StartTs}
			if bytes.HasPrefix(r.Key, []byte(unloggedPrefix)) {
				t.unlogged[at] = true
				continue
			}
			if found[at] == nil {
				found[at] = &schemaStep{txnOrder: at}
			}
			if string(r.Key) != string(schemaChangeKey) || r.Value == nil {
				continue
			}
			found[at].change = new(SchemaChange)
			if err := json.Unmarshal(r.Value, found[at].change); err != nil {
				return fmt.Errorf("decode schema change at %d: %w", r.CommitTs, err)
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, s := range found {
		if s.change != nil && s.change.Restart {
			return nil, errFlashback
		}
		if s.schema, err = w.Schema(ctx, s.Commit); err != nil {
			return nil, err
		}
		t.steps = append(t.steps, *s)
	}
	slices.SortFunc(t.steps, func(a, b schemaStep) int {
		return cmp.Or(cmp.Compare(a.Commit, b.Commit), cmp.Compare(a.Start, b.Start))
	})
	return t, nil
}

// tableOf returns the table of a record key. It returns nil for a temporary table, a materialized view, and a table id that is not
// published in s.
func tableOf(s *schema.Snapshot, key []byte) (*schema.Table, error) {
	k, err := tablekey.Decode(key)
	if err != nil || schema.IsTemporary(k.TableID) {
		return nil, err
	}
	if t := s.ByID(k.TableID); t != nil && t.View == nil {
		return t, nil
	}
	return nil, nil
}
