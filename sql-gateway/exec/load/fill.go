package load

import (
	"bytes"
	"context"
	"errors"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/pairsort"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
)

// Fill ingests the rows that write passes to add into t, a new table that no other statement can see. t must not have partitions
// or postings. After an error t may have some of the rows, and the caller must delete them.
func (st *Staging) Fill(ctx context.Context, t *dml.Table, write func(add func(dml.EncodedRow) error) error) error {
	s := &stagedLoad{Staging: st, tableID: t.Schema.ID}
	err := s.begin(ctx, t)
	if err == nil {
		err = write(s.add)
	}
	if err == nil {
		err = s.finish(ctx)
	}
	if dup := (*pairsort.DuplicateError)(nil); errors.As(err, &dup) {
		err = s.duplicateError(ctx, t, dup)
	}
	if failed := s.release(); failed != nil {
		return errors.Join(err, failed)
	}
	return err
}

// duplicateError returns error 1062 for a duplicate key that finish has found.
func (s *stagedLoad) duplicateError(ctx context.Context, t *dml.Table, dup *pairsort.DuplicateError) error {
	val := dup.Value
	if key, err := tablekey.Decode(dup.Key); err == nil && !key.Index {
		val = val[numberBytes:]
	}
	return dml.DuplicateError(t.Schema, dup.Key, val, func(key []byte) ([]byte, error) { return s.readRecord(ctx, key) })
}

// readRecord returns the value of a record after finish has failed, or nil if there is none.
func (s *stagedLoad) readRecord(ctx context.Context, key []byte) (_ []byte, err error) {
	val, err := s.Client.Snapshot(s.ts).Get(ctx, key)
	if err != nil || val != nil || s.unordered == nil {
		return val, err
	}
	sorted, err := s.unordered.Sorted()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, sorted.Close()) }()
	for {
		next, numbered, ok, err := sorted.Next()
		if err != nil || !ok {
			return nil, err
		}
		if bytes.Equal(next, key) {
			return bytes.Clone(numbered[numberBytes:]), nil
		}
	}
}
