package changes

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/pingcap/kvproto/pkg/cdcpb"

	"github.com/scree-db/scree/executor/pairsort"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// window holds the changes committed between two timestamps: the rows, sorted in log order, and the schema changes.
type window struct {
	w      *writer
	schema *timeline
	sorter *pairsort.Sorter
	after  txnOrder // the transactions up to this one are already in the log
	// held counts, by hash, the unique key values that updates give up and that are not logged yet.
	held     map[uint64]int32
	key, val []byte // buffers of put
}

// The rows of a transaction are sorted by these phases. See "Order" in the package comment.
const (
	phaseDelete = iota
	phaseUpdate
	phaseKeyUpdate // see uniquekeys.go
	phaseInsert
)

// openWindow reads all changes in (from, to]. The caller must close the window.
func (w *writer) openWindow(ctx context.Context, from, to uint64, after txnOrder) (*window, error) {
	s, err := w.readTimeline(ctx, from, to)
	if err != nil {
		return nil, err
	}
	win := &window{w: w, schema: s, sorter: pairsort.New(w.Memory, w.Spill), after: after, held: make(map[uint64]int32)}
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

// add adds a changed row to the window.
func (win *window) add(r *cdcpb.Event_Row) error {
	at := txnOrder{Commit: r.CommitTs, Start: r.StartTs}
	if !win.after.before(at) || win.schema.unlogged[at] {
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
		return win.put(at, phaseInsert, &row)
	case row.after == nil:
		return win.put(at, phaseDelete, &row)
	}
	keys, err := win.w.changedKeys(at, &row)
	switch {
	case err != nil:
		return err
	case len(keys.takes) == 0: // it precedes all updates that take a key value
		return win.put(at, phaseUpdate, &row)
	case len(win.held) < heldMax && appliesInOrder(t):
		for _, key := range keys.gives {
			win.held[key]++
		}
		return win.put(at, phaseKeyUpdate, &row)
	}
	deleted, inserted := row, row
	deleted.after, inserted.before = nil, nil
	return errors.Join(win.put(at, phaseDelete, &deleted), win.put(at, phaseInsert, &inserted))
}

// put adds a row to the sorter.
func (win *window) put(at txnOrder, phase byte, r *rawRow) error {
	key := binary.BigEndian.AppendUint64(win.key[:0], at.Commit)
	key = binary.BigEndian.AppendUint64(key, at.Start)
	win.key = append(append(key, phase), r.key...)
	head := byte(0)
	if r.before != nil {
		head |= 1
	}
	if r.after != nil {
		head |= 2
	}
	win.val = append(appendBytes(append(win.val[:0], head), r.before), r.after...)
	return win.sorter.Add(win.key, win.val, false)
}

// sortedRows iterates over the rows of a window, one transaction at a time.
type sortedRows struct {
	win   *window
	it    *pairsort.Iterator
	at    txnOrder // the transaction of the current row
	row   rawRow
	phase byte
	ok    bool
}

func (win *window) rows() (*sortedRows, error) {
	it, err := win.sorter.Sorted()
	if err != nil {
		return nil, err
	}
	s := &sortedRows{win: win, it: it}
	return s, s.next()
}

// next advances to the next row. Its key and values are valid until the next call.
func (s *sortedRows) next() error {
	key, val, ok, err := s.it.Next()
	if s.ok = ok; err != nil || !ok {
		return err
	}
	s.at = txnOrder{Commit: binary.BigEndian.Uint64(key), Start: binary.BigEndian.Uint64(key[8:])}
	in := &byteReader{b: val}
	head := in.byte()
	before := in.bytes()
	s.phase = key[16]
	s.row = rawRow{key: key[17:]}
	if head&1 != 0 {
		s.row.before = before
	}
	if head&2 != 0 {
		s.row.after = in.b
	}
	s.row.table, err = tableOf(s.win.schema.at(s.at.Commit), s.row.key)
	return err
}

// transaction yields the rows of the current transaction, and advances to the next one.
func (s *sortedRows) transaction(yield func(*rawRow) error) (err error) {
	at := s.at
	upTo := func(phase byte, each func(*rawRow) error) (err error) {
		for err == nil && s.ok && s.at == at && s.phase <= phase {
			if err = each(&s.row); err == nil {
				err = s.next()
			}
		}
		return err
	}
	if err := upTo(phaseUpdate, yield); err != nil {
		return err
	}
	updates := &keyUpdates{win: s.win, at: at, yield: yield}
	defer func() { err = errors.Join(err, updates.close()) }()
	if err := upTo(phaseKeyUpdate, updates.add); err != nil {
		return err
	}
	if err := updates.finish(); err != nil {
		return err
	}
	return upTo(phaseInsert, yield)
}

// replayedRows yields the rows that the schema change s has removed or published.
func (win *window) replayedRows(ctx context.Context, s *schemaStep, r *Replay, yield func(*rawRow) error) error {
	for _, id := range r.Removed {
		t := win.schema.at(s.Commit).ByID(id)
		if t == nil {
			return fmt.Errorf("schema change at %d empties the unknown partition %d", s.Commit, id)
		}
		err := win.w.scan(ctx, id, s.Commit-1, func(key, val []byte) error { return yield(&rawRow{table: t, key: key, before: val}) })
		if err != nil {
			return err
		}
	}
	for _, name := range r.Filled {
		t, err := s.schema.Table(name.DB, name.Name)
		if err != nil {
			return err
		}
		for _, id := range t.PhysicalIDs() {
			err := win.w.scan(ctx, id, s.Commit, func(key, val []byte) error { return yield(&rawRow{table: t, key: key, after: val}) })
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// scan yields the records of a physical table as of ts.
func (w *writer) scan(ctx context.Context, id int64, ts uint64, yield func(key, val []byte) error) error {
	return kvutil.Each(w.Client.Snapshot(ts).Scan(ctx, kvclient.TableRange(id), false), yield)
}
