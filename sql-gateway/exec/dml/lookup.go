package dml

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/storage/kvclient"
)

// lookup is what a chunk of rows knows of the keys that it may collide with: the state of the transaction, read for the
// whole chunk at once, with the transaction's later writes on top. A key that is not in state, or with nil, is free.
type lookup struct {
	tg    *target
	state record.Known
	// fresh: no row of the chunk can collide with any other.
	fresh bool
}

// scanWorthIt is the number of keys from which on a scan may save reading them.
const scanWorthIt = 16

// errUnsettled: what a lookup has to know may be in a commit under way; see Env.Settle.
var errUnsettled = errors.New("commits are under way")

// newLookup reads the distinct keys of rows, and then the records that index entries lead to: those of a few rows all at once, those of many by
// their kinds, of which one may go where no rows are.
func newLookup(ctx context.Context, tg *target, rows []EncodedRow) (*lookup, error) {
	l := &lookup{tg: tg, fresh: !tg.cascadeTarget}
	records, entries := l.distinctKeys(rows)
	if len(rows) < scanWorthIt {
		return l, l.fetchTogether(ctx, records, entries)
	}
	if err := l.fetch(ctx, records, &tg.written[0]); err != nil {
		return nil, err
	}
	for i, keys := range entries {
		var written *[]byte
		if i < len(tg.indexes) {
			written = &tg.written[1+i]
		}
		if err := l.fetch(ctx, keys, written); err != nil {
			return nil, err
		}
		if err := l.fetch(ctx, l.recordsOf(keys), nil); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// distinctKeys are those that no two rows may have: of records, of each index, and behind these, of elements of arrays.
func (l *lookup) distinctKeys(rows []EncodedRow) (records [][]byte, entries [][][]byte) {
	if len(l.tg.handles) > 0 {
		records = make([][]byte, len(rows))
		for i := range rows {
			records[i] = rows[i].Record.Key
		}
	}
	entries = make([][][]byte, len(l.tg.indexes)+1)
	for _, r := range rows {
		for i, x := range r.Indexes {
			if x.Unique {
				entries[i] = append(entries[i], x.Key)
			}
		}
		for _, x := range r.Postings {
			if x.Unique {
				entries[len(l.tg.indexes)] = append(entries[len(l.tg.indexes)], x.Key)
			}
		}
	}
	return records, entries
}

// fetchTogether reads the keys of a few rows in one request, and the records that entries lead to in another one.
func (l *lookup) fetchTogether(ctx context.Context, records [][]byte, entries [][][]byte) error {
	l.noteGreatest(records, 0)
	for i, keys := range entries[:len(l.tg.indexes)] {
		l.noteGreatest(keys, 1+i)
	}
	found := slices.Concat(entries...)
	keys := slices.Concat(records, found)
	if err := l.fetch(ctx, keys, nil); err != nil {
		return err
	}
	return l.fetch(ctx, l.recordsOf(found), nil)
}

// noteGreatest notes the greatest key of a kind that the statement may have written.
func (l *lookup) noteGreatest(keys [][]byte, kind int) {
	for _, k := range keys {
		if bytes.Compare(k, l.tg.written[kind]) > 0 {
			l.tg.written[kind] = k
		}
	}
}

// recordsOf lists the records that taken index keys lead to.
func (l *lookup) recordsOf(keys [][]byte) (records [][]byte) {
	for _, k := range keys {
		if val := l.value(k); val != nil {
			if handle, ok := l.tg.handleOfEntry(val); ok {
				records = append(records, l.tg.recordKeyForEntry(k, handle))
			}
		}
	}
	return records
}

// fetch reads keys. Those of rows that come in the order of their keys, and go where no rows are, take a single step of a scan.
// written is the greatest key of this kind that the statement may have written so far; nil for keys all over the table.
func (l *lookup) fetch(ctx context.Context, keys [][]byte, written *[]byte) error {
	if len(keys) == 0 {
		return nil
	}
	if written != nil {
		if free, err := l.allFree(ctx, keys, written); free || err != nil {
			return err
		}
	}
	if l.tg.unsettled {
		return errUnsettled
	}
	l.fresh = false
	if l.state == nil {
		l.state = make(record.Known, len(keys)*(1+len(l.tg.indexes)))
	}
	return l.state.Read(ctx, l.tg.env.Txn, keys)
}

// allFree reports whether there is nothing from the least to the greatest key, in the store and among the statement's own
// writes. It may say no where there is nothing.
func (l *lookup) allFree(ctx context.Context, keys [][]byte, written *[]byte) (bool, error) {
	lo, hi := keys[0], keys[0]
	for _, k := range keys[1:] {
		if bytes.Compare(k, hi) > 0 {
			hi = k
			continue
		}
		l.fresh = false // they may be equal
		if bytes.Compare(k, lo) < 0 {
			lo = k
		}
	}
	above := bytes.Compare(lo, *written) > 0
	if bytes.Compare(hi, *written) > 0 {
		*written = hi
	}
	if len(keys) < scanWorthIt || !above || !l.tg.alone {
		return false, nil
	}
	snapshot, err := l.tg.env.snapshot(ctx)
	if err != nil {
		return false, err
	}
	it := snapshot.Scan(ctx, kvclient.KeyRange{Start: lo, End: append(bytes.Clone(hi), 0)}, false)
	defer it.Close()
	_, _, ok, err := it.Next()
	return !ok, err
}

// conflict is a row in the way of another.
type conflict struct {
	index  int // of the target, -1 for the clustered key
	handle []byte
	key    []byte // of the row's record
	record []byte // the row's value
	taken  []byte // the key that both rows have: that of the record, or of an entry
}

// find returns the first conflict of a row. not is the key of a record that does not count: the row itself before a change.
func (l *lookup) find(e *EncodedRow, not []byte) (*conflict, error) {
	if l.fresh {
		return nil, nil
	}
	if e.Record.Unique && !bytes.Equal(e.Record.Key, not) {
		if val := l.value(e.Record.Key); val != nil {
			return &conflict{-1, e.handle, e.Record.Key, val, e.Record.Key}, nil
		}
	}
	for _, i := range l.tg.order[1:] {
		if hit, err := l.taken(e.Indexes[i], i, not); hit != nil || err != nil {
			return hit, err
		}
	}
	for _, x := range e.Postings {
		if hit, err := l.taken(x, posting, not); hit != nil || err != nil {
			return hit, err
		}
	}
	return nil, nil
}

// taken is the row that has the key of a distinct entry; nil if there is none, or it is the one that does not count.
func (l *lookup) taken(x Entry, index int, not []byte) (*conflict, error) {
	if !x.Unique {
		return nil, nil
	}
	val := l.value(x.Key)
	if val == nil {
		return nil, nil
	}
	handle, ok := l.tg.handleOfEntry(val)
	if !ok {
		return nil, errCorruptEntry
	}
	key := l.tg.recordKeyForEntry(x.Key, handle)
	if bytes.Equal(key, not) {
		return nil, nil
	}
	if index == posting {
		index = l.tg.arrayAt(x.Key)
	}
	c := &conflict{index, handle, key, l.value(key), x.Key}
	if err := l.refuseOutdated(c); err != nil {
		return nil, err
	}
	return c, nil
}

// value is that of a key now; nil: it is free.
func (l *lookup) value(key []byte) []byte {
	if val, written := l.tg.env.Txn.Internal().Written(key); written {
		return val
	}
	return l.state[string(key)]
}

// row decodes the row in the way, which the statement is about to change, and encodes it again, to have its entries.
func (l *lookup) row(c *conflict) ([]datum.Datum, EncodedRow, error) {
	if c.record == nil {
		return nil, EncodedRow{}, errCorruptEntry
	}
	if reads := l.tg.env.Constraints; reads != nil {
		reads.AddConflict(bytes.Clone(c.key))
	}
	r, err := l.tg.read(c.handle, c.record)
	if err != nil {
		return nil, EncodedRow{}, err
	}
	var rowID int64
	if !l.tg.table.CommonHandle {
		rowID = intHandle(c.handle)
	}
	e, err := l.tg.encode(r, rowID)
	return r, e, err
}
