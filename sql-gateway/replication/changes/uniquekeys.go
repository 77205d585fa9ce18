package changes

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/executor/pairsort"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// A replica checks unique keys row by row. An update that takes a key value must therefore follow the update that gives it up.
// Only if there is no such order, as when two rows swap their keys, is one of the updates logged as a delete and an insert.
const (
	// heldMax bounds the key values that a window keeps in memory. Further updates of unique keys are split.
	heldMax = 2 << 20
	// waitingMax bounds the bytes of the updates that wait in memory for others.
	waitingMax = 32 << 20
)

// appliesInOrder reports whether a MySQL replica applies the rows of an event in their order. Unless a key identifies the table's
// rows, it searches for all of them in one scan, and changes them as it finds them.
func appliesInOrder(t *schema.Table) bool {
	nullable := func(p schema.IndexColumn) bool { return t.Columns[p.Offset].Type.Flag&column.FlagNotNull == 0 }
	return t.IntHandle >= 0 || slices.ContainsFunc(t.Indexes, func(ix *schema.Index) bool {
		return ix.Unique && !ix.Invisible && !slices.ContainsFunc(ix.Columns, nullable)
	})
}

// keyChange has the hashes of the unique key values that an update gives up, and of those that it takes.
type keyChange struct{ gives, takes []uint64 }

// changedKeys returns how an update changes the row's entries in unique secondary indexes.
func (w *writer) changedKeys(at txnOrder, r *rawRow) (c keyChange, err error) {
	var row *Row
	for _, ix := range r.table.Keys() {
		if !ix.Unique || ix.Clustered {
			continue
		}
		if row == nil {
			row = new(Row)
			if err := w.dec.decode(r, row); err != nil {
				return c, err
			}
		}
		before, errBefore := uniqueKey(r.table, ix, row.Before)
		after, errAfter := uniqueKey(r.table, ix, row.After)
		if err := errors.Join(errBefore, errAfter); err != nil {
			return c, err
		}
		if bytes.Equal(before, after) {
			continue
		}
		hash := func(list []uint64, key []byte) []uint64 {
			if key == nil {
				return list
			}
			if r.table.ArrayOf(ix) >= 0 { // any two arrays may share an element
				key = nil
			}
			for _, n := range []uint64{at.Commit, at.Start, uint64(r.table.ID), uint64(ix.ID)} {
				key = binary.LittleEndian.AppendUint64(key, n)
			}
			return append(list, xxh3.Hash(key))
		}
		c.gives, c.takes = hash(c.gives, before), hash(c.takes, after)
	}
	return c, nil
}

// uniqueKey returns a row's value in a unique index, or nil if it contains NULL and so conflicts with nothing.
func uniqueKey(t *schema.Table, ix *schema.Index, image []datum.Datum) (key []byte, err error) {
	for _, p := range ix.Columns {
		d, c := image[p.Offset], t.Columns[p.Offset]
		switch {
		case d.IsNull():
			return nil, nil
		case c.Elements != nil:
			key = appendBytes(key, d.Bytes())
			continue
		case p.Length >= 0:
			d = datum.NewBytes(prefix(d.Bytes(), p.Length, schema.HasCollation(c.Type)))
		}
		if key, err = datum.AppendKey(key, d, c.Type); err != nil {
			return nil, err
		}
	}
	return key, nil
}

// prefix returns the first n characters of a text, or the first n bytes of a binary string.
func prefix(s []byte, n int, text bool) []byte {
	if !text {
		return s[:min(n, len(s))]
	}
	end := 0
	for ; n > 0 && end < len(s); n-- {
		_, size := utf8.DecodeRune(s[end:])
		end += size
	}
	return s[:end]
}

// keyUpdate is an update of unique keys.
type keyUpdate struct {
	rawRow
	keyChange
	number int // in the order of arrival
}

func (u *keyUpdate) size() int { return len(u.key) + len(u.before) + len(u.after) + 200 }

// keyUpdates yields the updates of unique keys in one transaction, in an order that causes no duplicate key.
type keyUpdates struct {
	win   *window
	at    txnOrder
	yield func(*rawRow) error

	count    int
	waiting  map[int]*keyUpdate
	bytes    int              // size of waiting
	waitsFor map[uint64][]int // the waiting updates, by a key value that they take
	inserts  *pairsort.Sorter // the second halves of split updates; nil if there are none
}

// add yields an update, or keeps it until the key values that it takes are free.
func (k *keyUpdates) add(r *rawRow) error {
	c, err := k.win.w.changedKeys(k.at, r)
	if err != nil {
		return err
	}
	k.count++
	u := &keyUpdate{rawRow: *r, keyChange: c, number: k.count}
	if _, blocked := k.blocker(u); !blocked || k.bytes > waitingMax {
		return k.emit(u)
	}
	if k.waiting == nil {
		k.waiting, k.waitsFor = make(map[int]*keyUpdate), make(map[uint64][]int)
	}
	u.key, u.before, u.after = bytes.Clone(u.key), bytes.Clone(u.before), bytes.Clone(u.after)
	k.waiting[u.number], k.bytes = u, k.bytes+u.size()
	k.wait(u)
	return nil
}

// blocker returns a key value that u takes and that another row still has.
func (k *keyUpdates) blocker(u *keyUpdate) (key uint64, blocked bool) {
	for _, key := range u.takes {
		if n := k.win.held[key]; n > 1 || n == 1 && !slices.Contains(u.gives, key) {
			return key, true
		}
	}
	return 0, false
}

// wait registers u for a key value that blocks it. It reports false if there is none.
func (k *keyUpdates) wait(u *keyUpdate) bool {
	key, blocked := k.blocker(u)
	if blocked {
		k.waitsFor[key] = append(k.waitsFor[key], u.number)
	}
	return blocked
}

// emit yields first, which it splits if it is blocked, and then all updates that were waiting for it.
func (k *keyUpdates) emit(first *keyUpdate) error {
	for ready := []*keyUpdate{k.stopWaiting(first)}; len(ready) > 0; ready = ready[1:] {
		u := ready[0]
		if _, blocked := k.blocker(u); blocked {
			if k.inserts == nil {
				k.inserts = pairsort.New(k.win.w.Memory, k.win.w.Spill)
			}
			if err := k.inserts.Add(u.key, u.after, false); err != nil {
				return err
			}
			u.after = nil
		}
		if err := k.yield(&u.rawRow); err != nil {
			return err
		}
		for _, key := range u.gives {
			if k.win.held[key]--; k.win.held[key] > 0 {
				continue
			}
			delete(k.win.held, key)
			for _, number := range k.waitsFor[key] {
				if next := k.waiting[number]; next != nil && !k.wait(next) {
					ready = append(ready, k.stopWaiting(next))
				}
			}
			delete(k.waitsFor, key)
		}
	}
	return nil
}

func (k *keyUpdates) stopWaiting(u *keyUpdate) *keyUpdate {
	if k.waiting[u.number] != nil {
		delete(k.waiting, u.number)
		k.bytes -= u.size()
	}
	return u
}

// finish breaks the cycles among the waiting updates, and yields the inserts of all split ones.
func (k *keyUpdates) finish() (err error) {
	for _, number := range slices.Sorted(maps.Keys(k.waiting)) {
		if u := k.waiting[number]; u != nil {
			if err := k.emit(u); err != nil {
				return err
			}
		}
	}
	if k.inserts == nil {
		return nil
	}
	it, err := k.inserts.Sorted()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, it.Close()) }()
	for {
		key, val, ok, err := it.Next()
		if err != nil || !ok {
			return err
		}
		t, err := tableOf(k.win.schema.at(k.at.Commit), key)
		if err != nil {
			return err
		}
		if err := k.yield(&rawRow{table: t, key: key, after: append([]byte{}, val...)}); err != nil {
			return err
		}
	}
}

func (k *keyUpdates) close() error {
	if k.inserts == nil {
		return nil
	}
	return k.inserts.Close()
}
