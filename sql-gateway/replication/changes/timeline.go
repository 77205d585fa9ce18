package changes

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sort"

	"github.com/pingcap/kvproto/pkg/cdcpb"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// SchemaChange goes with a change of the schema that replicas have to make, too.
type SchemaChange struct {
	Statement *Statement `json:"statement,omitempty"`
	// Filled is the id of a table that has got its rows out of sight; 0: none has.
	Filled int64 `json:"filled,omitempty"`
	// Restart: no statement has the same effect at a replica. The log begins anew, so that readers need a new copy.
	Restart bool `json:"restart,omitempty"`
}

type changeKey struct{}

// WithChange has the next change of the schema under ctx go to the log. Without, a change is nobody's business.
func WithChange(ctx context.Context, c *SchemaChange) context.Context {
	return context.WithValue(ctx, changeKey{}, c)
}

// ChangeOf is what WithChange was given last, nil for nothing.
func ChangeOf(ctx context.Context) *SchemaChange {
	c, _ := ctx.Value(changeKey{}).(*SchemaChange)
	return c
}

// Note writes a change to the transaction that changes the schema, if the cluster has a log.
func Note(ctx context.Context, txn interface {
	Get(ctx context.Context, key []byte) ([]byte, error)
	Set(key, val []byte) error
}, c *SchemaChange) error {
	if c == nil {
		return nil
	}
	on, err := txn.Get(ctx, checkpointKey)
	if err != nil || on == nil {
		return err
	}
	val, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return txn.Set(schemaChangeKey, val)
}

// schemaVersionKey changes with each change of the schema; package catalog writes it.
var schemaVersionKey = []byte("m_v")

// timeline is the schema in a time of the log: as it was at first, and its changes in order.
type timeline struct {
	first *schema.Snapshot
	steps []schemaStep
}

type schemaStep struct {
	place
	schema *schema.Snapshot
	change *SchemaChange // nil: nothing for replicas
}

// at is the schema that a transaction has seen.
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

// readTimeline reads the changes of the schema between two timestamps.
func (w *writer) readTimeline(ctx context.Context, from, to uint64) (*timeline, error) {
	t := &timeline{first: w.schema}
	single := func(key []byte) kvclient.KeyRange {
		return kvclient.KeyRange{Start: key, End: append(slices.Clone(key), 0)}
	}
	found := make(map[place]*schemaStep)
	err := w.Client.Changes(ctx, []kvclient.KeyRange{single(schemaVersionKey), single(schemaChangeKey)}, from, to, func(rows []*cdcpb.Event_Row) error {
		for _, r := range rows {
			at := place{Commit: r.CommitTs, Start: r.StartTs}
			if found[at] == nil {
				found[at] = &schemaStep{place: at}
			}
			if string(r.Key) != string(schemaChangeKey) || r.Value == nil {
				continue
			}
			found[at].change = new(SchemaChange)
			if err := json.Unmarshal(r.Value, found[at].change); err != nil {
				return fmt.Errorf("change of the schema at %d: %w", r.CommitTs, err)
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

// tableOf finds the table of a record key, nil for one that is in no schema: its rows are nobody's yet, or of a session alone.
func tableOf(s *schema.Snapshot, key []byte) (*schema.Table, error) {
	k, err := tablekey.Decode(key)
	if err != nil || schema.IsTemporary(k.TableID) {
		return nil, err
	}
	return s.ByID(k.TableID), nil
}
