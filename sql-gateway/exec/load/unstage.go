package load

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/pairsort"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// unstage inserts the rows of a stage into the table. It keeps the file order if that can matter, which is when there may be
// duplicate keys.
func (l *loader) unstage(ctx context.Context, s *stagedLoad) error {
	if s.last != nil || s.complete {
		if err := l.insertStored(ctx, &stagedRecords{ctx: ctx, s: s}); err != nil {
			return err
		}
	}
	if s.unordered != nil && !s.complete {
		rest, err := s.unorderedInFileOrder()
		if err != nil {
			return err
		}
		if err := l.insertStored(ctx, rest); err != nil {
			return err
		}
	}
	return l.flush(ctx, true)
}

// insertStored decodes records and inserts their rows.
func (l *loader) insertStored(ctx context.Context, records kvclient.Iterator) error {
	return kvutil.Each(records, func(key, val []byte) error {
		handle, err := tablekey.RecordHandle(key)
		if err != nil {
			return err
		}
		r, err := l.table.Decode(handle, val)
		if err != nil {
			return err
		}
		copy(l.next(), r)
		if !l.full() {
			return nil
		}
		return l.flush(ctx, false)
	})
}

// stagedRecords scans the records of a stage from the key next on, or from the start if next is nil.
type stagedRecords struct {
	ctx  context.Context
	s    *stagedLoad
	next []byte
	scan kvclient.Iterator // nil until opened
	rows int               // rows returned by the current scan
}

// scanRows is the number of rows read at one timestamp. GC does not wait for a long scan, so it is reopened at a new timestamp. The
// result is the same, because the staged records do not change.
const scanRows = 1 << 20

// Next implements kvclient.Iterator.
func (r *stagedRecords) Next() (key, val []byte, ok bool, err error) {
	if r.rows == scanRows {
		r.Close()
	}
	if r.scan == nil {
		ts, err := r.s.Client.TS(r.ctx)
		if err != nil {
			return nil, nil, false, err
		}
		span := kvclient.KeyRange(tablekey.RecordRange(r.s.tableID))
		if r.next != nil {
			span.Start = r.next
		}
		r.scan = r.s.Client.Snapshot(ts).Scan(r.ctx, span, false)
	}
	key, val, ok, err = r.scan.Next()
	if r.rows++; r.rows == scanRows {
		r.next = append(bytes.Clone(key), 0)
	}
	return key, val, ok, err
}

// Close implements kvclient.Iterator.
func (r *stagedRecords) Close() {
	if r.scan != nil {
		r.scan.Close()
	}
	r.scan, r.rows = nil, 0
}

// unorderedInFileOrder returns the unordered records sorted by row number. They may include duplicate keys.
func (s *stagedLoad) unorderedInFileOrder() (_ kvclient.Iterator, err error) {
	byKey, err := s.unordered.Sorted()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, byKey.Close()) }()
	s.byNumber = s.newSorter()
	for {
		key, val, ok, err := byKey.Next()
		if dup := (*pairsort.DuplicateError)(nil); errors.As(err, &dup) {
			key, val, ok, err = dup.Key, dup.Value, true, nil
		}
		if err != nil {
			return nil, err
		}
		if !ok {
			break
		}
		s.val = append(binary.AppendUvarint(s.val[:0], uint64(len(key))), key...)
		if err := s.byNumber.Add(val[:numberBytes], append(s.val, val[numberBytes:]...), true); err != nil {
			return nil, err
		}
	}
	rows, err := s.byNumber.Sorted()
	return rowOrder{rows}, err
}

// rowOrder decodes the records that unorderedInFileOrder has sorted.
type rowOrder struct{ *pairsort.Iterator }

// Next implements kvclient.Iterator.
func (o rowOrder) Next() (key, val []byte, ok bool, err error) {
	_, val, ok, err = o.Iterator.Next()
	if err != nil || !ok {
		return nil, nil, false, err
	}
	n, size := binary.Uvarint(val)
	end := size + int(n)
	return val[size:end], val[end:], true, nil
}

// Close implements kvclient.Iterator.
func (o rowOrder) Close() { _ = o.Iterator.Close() } // the files were only read
