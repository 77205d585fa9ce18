package load

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/files/pairsort"
	"github.com/scree-db/scree/storage/kvclient"
)

// unstage writes the rows of a stage to the table. They come in the order of the file, unless that makes no difference.
func (l *loader) unstage(ctx context.Context, s *stagedLoad) error {
	if err := l.insertStored(ctx, &stagedRecords{ctx: ctx, s: s}); err != nil {
		return err
	}
	if s.late != nil && !s.complete {
		late, err := s.lateInOrder()
		if err != nil {
			return err
		}
		if err := l.insertStored(ctx, late); err != nil {
			return err
		}
	}
	return l.flush(ctx, true)
}

// insertStored writes rows that were encoded before.
func (l *loader) insertStored(ctx context.Context, records kvclient.Iterator) error {
	defer records.Close()
	for {
		key, val, ok, err := records.Next()
		if err != nil || !ok {
			return err
		}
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
			continue
		}
		if err := l.flush(ctx, false); err != nil {
			return err
		}
	}
}

// stagedRecords reads the records of a stage from a key on, nil for all.
type stagedRecords struct {
	ctx  context.Context
	s    *stagedLoad
	next []byte
	scan kvclient.Iterator // nil: to be opened
	rows int               // of scan so far
}

// scanRows are read as of one time: garbage collection does not wait for a longer scan, and it makes no difference.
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
		span := kvclient.KeyRange(tablekey.RecordRange(r.s.stage.ID()))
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

// lateInOrder sorts the late records of a load by the numbers of their rows. Some of them may have the same key.
func (s *stagedLoad) lateInOrder() (_ kvclient.Iterator, err error) {
	byKey, err := s.late.Sorted()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, byKey.Close()) }()
	s.byNumber = pairsort.New(s.Space.Memory, s.Space.Spill)
	for {
		key, val, ok, err := byKey.Next()
		if twice := (*pairsort.DuplicateError)(nil); errors.As(err, &twice) {
			key, val, ok, err = twice.Key, twice.Value, true, nil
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

// rowOrder gives the records that lateInOrder has sorted.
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
func (o rowOrder) Close() { _ = o.Iterator.Close() } // of files that have been read
