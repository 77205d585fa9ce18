package matview

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/pingcap/kvproto/pkg/cdcpb"
	"golang.org/x/sync/errgroup"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/materialize"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/storage/kvclient"
)

// errTooManyChanges means that running the view's query is cheaper than applying the changes, or needs less memory.
var errTooManyChanges = errors.New("too many changes")

// rowChange is the net change of a row between two timestamps. A value is nil where the row does not exist.
type rowChange struct {
	key, before, after []byte
	first, last        uint64 // commit timestamps
}

// tableChanges are the changes of a table.
type tableChanges struct {
	rows     []rowChange
	versions int
}

type changesKey struct {
	table *schema.Table
	from  uint64
}

// readChanges adds the changes of some tables in (from, s.TS] to s.changes, which views with the same timestamp share.
func (s *Snapshot) readChanges(ctx context.Context, tables []*schema.Table, from uint64, limit int) error {
	readers, ctx := errgroup.WithContext(ctx)
	read := make([]*tableChanges, len(tables))
	for i, t := range tables {
		if s.changes[changesKey{t, from}] == nil && slices.Index(tables, t) == i {
			readers.Go(func() (err error) {
				read[i], err = s.changesOf(ctx, t, from, limit)
				return err
			})
		}
	}
	if err := readers.Wait(); err != nil {
		return err
	}
	if s.changes == nil {
		s.changes = map[changesKey]*tableChanges{}
	}
	for i, c := range read {
		if c != nil {
			s.changes[changesKey{tables[i], from}] = c
		}
	}
	return nil
}

func (s *Snapshot) changesOf(ctx context.Context, t *schema.Table, from uint64, limit int) (*tableChanges, error) {
	c, at, size := new(tableChanges), map[string]int{}, 0
	err := s.Client.RowChangesIn(ctx, rowRanges(t), from, s.TS, func(versions []*cdcpb.Event_Row) error {
		for _, v := range versions {
			i, seen := at[string(v.Key)]
			if !seen {
				i, at[string(v.Key)] = len(c.rows), len(c.rows)
				c.rows = append(c.rows, rowChange{key: v.Key, first: v.CommitTs, before: v.OldValue})
			}
			c.rows[i].add(v)
			size += len(v.Key) + len(v.Value) + len(v.OldValue)
		}
		if c.versions += len(versions); c.versions > limit || size > s.Limits.Bytes {
			return errTooManyChanges
		}
		return nil
	})
	return c, err
}

// rowRanges returns ranges with the rows of a table and no others. Partitions with consecutive IDs share one, because each range
// costs a task.
func rowRanges(t *schema.Table) (ranges []kvclient.KeyRange) {
	ids := slices.Sorted(slices.Values(t.PhysicalIDs()))
	for i, id := range ids {
		if rows := tablekey.RecordRange(id); i > 0 && id == ids[i-1]+1 {
			ranges[len(ranges)-1].End = rows.End
		} else {
			ranges = append(ranges, kvclient.KeyRange(rows))
		}
	}
	return ranges
}

func (c *rowChange) add(v *cdcpb.Event_Row) {
	if v.CommitTs < c.first {
		c.first, c.before = v.CommitTs, v.OldValue
	}
	if v.CommitTs > c.last {
		c.last, c.after = v.CommitTs, v.Value
	}
}

// deltaBatchRows is the number of rows at which a batch of a delta is complete.
const deltaBatchRows = 1024

// deltaBuilder decodes the inputs of a view from changed rows.
type deltaBuilder struct {
	before, after *record.Decoder
	columns       []*column.Builder // the inputs, then the sign
	delta         materialize.Delta
}

// decodeDelta returns the changes of the given columns, or nil if there are none.
func decodeDelta(
	t *schema.Table, inputs []materialize.Input, changes []rowChange, zone *time.Location,
) (*materialize.Delta, error) {
	if len(changes) == 0 {
		return nil, nil
	}
	b, columns := new(deltaBuilder), make([]row.Column, len(inputs))
	for i, in := range inputs {
		columns[i] = record.Column(t, in.Offset)
		columns[i].Type = in.Type
		b.columns = append(b.columns, column.NewBuilder(in.Type, 0))
	}
	b.columns = append(b.columns, column.NewBuilder(scalar.IntType(), 0))
	var err error
	if b.before, err = record.NewDecoder(columns, t.PrimaryIDs(), zone); err != nil {
		return nil, err
	}
	if b.after, err = record.NewDecoder(columns, t.PrimaryIDs(), zone); err != nil {
		return nil, err
	}
	for _, c := range changes {
		if err := b.add(c); err != nil {
			return nil, err
		}
	}
	if b.flush(); b.delta.Rows == 0 {
		return nil, nil
	}
	return &b.delta, nil
}

func (b *deltaBuilder) add(c rowChange) error {
	handle, err := tablekey.RecordHandle(c.key)
	existed, exists := len(c.before) > 0, len(c.after) > 0
	if err == nil && existed {
		err = b.before.Decode(handle, c.before)
	}
	if err == nil && exists {
		err = b.after.Decode(handle, c.after)
	}
	if err != nil || existed && exists && b.unchanged() {
		return err
	}
	if existed {
		err = b.appendRow(b.before, -1)
	}
	if err == nil && exists {
		err = b.appendRow(b.after, 1)
	}
	return err
}

// unchanged reports whether an update has left the inputs as they were.
func (b *deltaBuilder) unchanged() bool {
	for i := range len(b.columns) - 1 {
		if !identical(b.before.Value(i), b.after.Value(i)) {
			return false
		}
	}
	return true
}

func identical(a, b datum.Datum) bool {
	switch {
	case a.Kind() != b.Kind():
		return false
	case a.Kind() == datum.Decimal:
		return a.Decimal().Cmp(b.Decimal()) == 0
	}
	return a.Uint64() == b.Uint64() && bytes.Equal(a.Bytes(), b.Bytes())
}

func (b *deltaBuilder) appendRow(from *record.Decoder, sign int64) error {
	last := len(b.columns) - 1
	for i, c := range b.columns[:last] {
		if err := from.Value(i).AppendTo(c); err != nil {
			return err
		}
	}
	if b.columns[last].AppendInt64(sign); b.columns[last].Len() == deltaBatchRows {
		b.flush()
	}
	return nil
}

func (b *deltaBuilder) flush() {
	batch := column.Batch{Rows: b.columns[len(b.columns)-1].Len()}
	if batch.Rows == 0 {
		return
	}
	for i, c := range b.columns {
		batch.Cols = append(batch.Cols, c.Detach())
		b.columns[i] = column.NewBuilder(c.Type, 0)
	}
	b.delta.Batches, b.delta.Rows = append(b.delta.Batches, batch), b.delta.Rows+batch.Rows
}
