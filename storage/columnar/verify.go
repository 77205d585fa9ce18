package columnar

import (
	"context"
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/kvbatch"
	"github.com/scree-db/scree/storage"
	"github.com/scree-db/scree/storage/mvcc"
)

// MismatchError reports that a segment does not have the rows of the row store.
type MismatchError struct {
	Key []byte // where the first block that differs starts
}

func (e *MismatchError) Error() string {
	return fmt.Sprintf("the columnar block at key %x differs from the rows", e.Key)
}

// ErrNotComparable means that no attached segment serves the range, or that its columns belong to an outdated schema.
var ErrNotComparable = errors.New("the columnar segment cannot be compared with the rows")

// Verify compares what a scan reads from segments with what it reads from the row store, and returns the number of rows. snap is
// the scan's snapshot. pace is called with the size of the rows that have been read. Verify returns a *MismatchError, ErrDamaged,
// ErrNotComparable, or the error of either read. It does not count as a use of the segments, and does not fill the cache.
func (s *Store) Verify(
	ctx context.Context, snap storage.Snapshot, scan Scan, pace func(context.Context, int) error,
) (rows int64, err error) {
	scan.verifies = true
	plan, err := s.Plan(&scan)
	if err != nil {
		return 0, err
	}
	defer plan.Close()
	v := verifier{ctx: ctx, pace: pace}
	if v.schema, err = s.newSchema(scan.Start, scan.Columns); err != nil {
		return 0, errors.Join(ErrNotComparable, err)
	}
	v.builders = v.schema.newBuilders()
	for _, span := range plan.Spans {
		if span.FromRows {
			return 0, ErrNotComparable
		}
		scanner, err := mvcc.NewScanner(snap, span.Start, span.End, *scan.Options)
		if err != nil {
			return 0, err
		}
		if err := errors.Join(v.compareSpan(span, scanner), scanner.Close()); err != nil {
			return 0, err
		}
	}
	return v.rows, nil
}

// verifier is the state of one call of Verify.
type verifier struct {
	ctx      context.Context
	pace     func(context.Context, int) error
	schema   *schema
	builders []*column.Builder
	pairs    kvbatch.Pairs
	block    Buffer
	plain    column.Buffer
	rows     int64
}

func (v *verifier) compareSpan(span Span, rows *mvcc.Scanner) error {
	for _, b := range span.Blocks {
		if b.Rows() == 0 {
			continue
		}
		if err := v.compareBlock(b, rows); err != nil {
			return err
		}
	}
	key, _, more, err := rows.Next()
	if more {
		return &MismatchError{Key: append([]byte(nil), key...)}
	}
	return err
}

func (v *verifier) compareBlock(b *Block, rows *mvcc.Scanner) error {
	start, _ := b.Bounds()
	mismatch := &MismatchError{Key: append([]byte(nil), start...)}
	for _, builder := range v.builders {
		builder.Reset()
	}
	for left := b.Rows(); left > 0; {
		more, err := rows.NextBatch(&v.pairs, left)
		if err != nil {
			return err
		}
		if left -= v.pairs.Len(); left > 0 && !more {
			return mismatch
		}
		if err := v.pace(v.ctx, v.pairs.Bytes()); err != nil {
			return err
		}
		if err := v.schema.decode(&v.pairs, v.builders); err != nil {
			return errors.Join(ErrNotComparable, err)
		}
	}
	for i, builder := range v.builders {
		stored, err := b.Column(i, &v.block)
		if err != nil {
			return err
		}
		if !array.Equal(column.Plain(stored, &v.plain, nil), builder.Array()) {
			return mismatch
		}
	}
	v.rows += int64(b.Rows())
	return nil
}

// Drop removes the segments of [start, end), and ends the builds that may have read them.
func (s *Store) Drop(start, end []byte) {
	defer s.Save()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.eraseRange(mvcc.EncodeKey(start), mvcc.EncodeKey(end))
}
