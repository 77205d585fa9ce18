package changes

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/cdcpb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/internal/files/pairsort"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// window holds the changes committed between two timestamps: the rows, sorted in log order, and the schema changes.
type window struct {
	w      *writer
	schema *timeline
	sorter *pairsort.Sorter
	after  txnOrder // the transactions up to this one are already in the log
}

// The rows of a transaction are sorted by these phases. See "Order" in the package comment.
const (
	phaseDelete = iota
	phaseUpdate
	phaseInsert
)

// openWindow reads all changes in (from, to]. The caller must close the window.
func (w *writer) openWindow(ctx context.Context, from, to uint64, after txnOrder) (*window, error) {
	s, err := w.readTimeline(ctx, from, to)
	if err != nil {
		return nil, err
	}
	win := &window{w: w, schema: s, sorter: pairsort.New(w.Memory, w.Spill), after: after}
	err = w.Client.RowChanges(ctx, from, to, func(rows []*cdcpb.Event_Row) error {
		for _, r := range rows {
			if err := win.add(r); err != nil {
				return fmt.Errorf("row %x at %d: %w", r.Key, r.CommitTs, err)
			}
		}
		return nil
	})
	if err != nil {
		return nil, errors.Join(err, win.close())
	}
	return win, nil
}

func (win *window) close() error { return win.sorter.Close() }

// add adds a changed row to the window. It splits an update of a unique key into a delete and an insert.
func (win *window) add(r *cdcpb.Event_Row) error {
	at := txnOrder{Commit: r.CommitTs, Start: r.StartTs}
	if !win.after.before(at) {
		return nil
	}
	t, err := tableOf(win.schema.at(r.CommitTs), r.Key)
	if t == nil || err != nil {
		return err
	}
	row := rawRow{table: t, key: r.Key, before: r.OldValue, after: r.Value}
	if r.OpType == cdcpb.Event_Row_DELETE {
		row.after = nil
	} else if row.after == nil {
		row.after = []byte{}
	}
	switch {
	case row.before == nil && row.after == nil, bytes.Equal(row.before, row.after) && row.before != nil && row.after != nil:
		return nil // inserted and deleted by the same transaction, or rewritten unchanged
	case row.before == nil:
		return win.put(at, phaseInsert, false, &row)
	case row.after == nil:
		return win.put(at, phaseDelete, false, &row)
	}
	moves, err := win.w.changesUniqueKey(&row)
	if err != nil || !moves {
		return errors.Join(err, win.put(at, phaseUpdate, false, &row))
	}
	deleted, inserted := row, row
	deleted.after, inserted.before = nil, nil
	return errors.Join(win.put(at, phaseDelete, true, &deleted), win.put(at, phaseInsert, true, &inserted))
}

// changesUniqueKey reports whether an update changes the row's entry in a unique secondary index.
func (w *writer) changesUniqueKey(r *rawRow) (bool, error) {
	var row *Row
	for _, ix := range r.table.Indexes {
		if !ix.Unique || ix.Clustered {
			continue
		}
		if row == nil {
			row = new(Row)
			if err := w.dec.decode(r, row); err != nil {
				return false, err
			}
		}
		for _, c := range ix.Columns {
			same, err := sameValue(row.Before[c.Offset], row.After[c.Offset], r.table.Columns[c.Offset])
			if !same || err != nil {
				return true, err
			}
		}
	}
	return false, nil
}

func sameValue(a, b datum.Datum, c *schema.Column) (bool, error) {
	x, err := datum.AppendValue(nil, a, c.Type)
	if err != nil {
		return false, err
	}
	y, err := datum.AppendValue(nil, b, c.Type)
	return bytes.Equal(x, y), err
}

// put adds a row to the sorter. half marks the delete and the insert of a split update.
func (win *window) put(at txnOrder, phase byte, half bool, r *rawRow) error {
	key := make([]byte, 0, 17+len(r.key))
	key = binary.BigEndian.AppendUint64(key, at.Commit)
	key = binary.BigEndian.AppendUint64(key, at.Start)
	key = append(append(key, phase), r.key...)
	head := byte(0)
	if r.before != nil {
		head |= 1
	}
	if r.after != nil {
		head |= 2
	}
	if half {
		head |= 4
	}
	val := make([]byte, 0, 1+binary.MaxVarintLen64+len(r.before)+len(r.after))
	val = appendBytes(append(val, head), r.before)
	return win.sorter.Add(key, append(val, r.after...), false)
}

// sortedRows iterates over the rows of a window, one transaction at a time.
type sortedRows struct {
	win  *window
	it   *pairsort.Iterator
	at   txnOrder // the transaction of the current row
	row  rawRow
	half bool
	ok   bool
}

func (win *window) rows() (*sortedRows, error) {
	it, err := win.sorter.Sorted()
	if err != nil {
		return nil, err
	}
	s := &sortedRows{win: win, it: it}
	return s, s.next()
}

// next advances to the next row, and copies its key and values.
func (s *sortedRows) next() error {
	key, val, ok, err := s.it.Next()
	if s.ok = ok; err != nil || !ok {
		return err
	}
	s.at = txnOrder{Commit: binary.BigEndian.Uint64(key), Start: binary.BigEndian.Uint64(key[8:])}
	in := &byteReader{b: bytes.Clone(val)}
	head := in.byte()
	before := in.bytes()
	s.half = head&4 != 0
	s.row = rawRow{key: bytes.Clone(key[17:])}
	if head&1 != 0 {
		s.row.before = before
	}
	if head&2 != 0 {
		s.row.after = in.b
	}
	s.row.table, err = tableOf(s.win.schema.at(s.at.Commit), s.row.key)
	return err
}

// transaction yields the rows of the current transaction, and advances to the next one. If a split update is the transaction's only
// change, its halves are merged again.
func (s *sortedRows) transaction(yield func(*rawRow) error) error {
	at := s.at
	first, half := s.row, s.half
	if err := s.next(); err != nil {
		return err
	}
	if half && s.ok && s.at == at && s.half && bytes.Equal(first.key, s.row.key) {
		second := s.row
		if err := s.next(); err != nil {
			return err
		}
		if !s.ok || s.at != at {
			first.after = second.after
			return yield(&first)
		}
		if err := errors.Join(yield(&first), yield(&second)); err != nil {
			return err
		}
	} else if err := yield(&first); err != nil {
		return err
	}
	for s.ok && s.at == at {
		if err := yield(&s.row); err != nil {
			return err
		}
		if err := s.next(); err != nil {
			return err
		}
	}
	return nil
}

// filledRows yields all rows of t as inserts, as of ts, the timestamp of the schema change that published them.
func (w *writer) filledRows(ctx context.Context, t *schema.Table, ts uint64, yield func(*rawRow) error) error {
	for _, id := range t.PhysicalIDs() {
		it := w.Client.Snapshot(ts).Scan(ctx, kvclient.TableRange(id), false)
		defer it.Close()
		for {
			key, val, ok, err := it.Next()
			if err != nil {
				return err
			}
			if !ok {
				break
			}
			if err := yield(&rawRow{table: t, key: key, after: val}); err != nil {
				return err
			}
		}
	}
	return nil
}
