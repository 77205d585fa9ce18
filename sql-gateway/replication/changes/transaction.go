package changes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
)

// storedTxn is a transaction in a segment, with what is needed to decode its rows.
type storedTxn struct {
	log *Store
	dec *decoder
	seg *segment
	txn *segmentTxn
	seq uint64
}

// transaction returns the Transaction that readers see.
func (s *storedTxn) transaction(start Position) (*Transaction, error) {
	t := &Transaction{
		Seq: s.seq, CommitTS: s.txn.commitTS,
		Start: start, End: Position{File: start.File, Offset: start.Offset + s.txn.size},
	}
	if s.txn.kind == kindStatement {
		t.Statement = new(Statement)
		if err := json.Unmarshal(s.txn.contents, t.Statement); err != nil {
			return nil, fmt.Errorf("transaction %d of the binary log: %w", s.seq, err)
		}
		t.Rows = func(context.Context) iter.Seq2[*Row, error] { return func(func(*Row, error) bool) {} }
		return t, nil
	}
	t.Rows = func(ctx context.Context) iter.Seq2[*Row, error] {
		return func(yield func(*Row, error) bool) {
			if err := s.eachRow(ctx, yield); err != nil && !errors.Is(err, errStopIteration) {
				yield(nil, err)
			}
		}
	}
	return t, nil
}

// errStopIteration ends the iteration over rows when the caller breaks out of its loop.
var errStopIteration = errors.New("iteration stopped")

func (s *storedTxn) eachRow(ctx context.Context, yield func(*Row, error) bool) error {
	out := new(Row)
	each := func(r *rawRow) error {
		if err := s.dec.decode(r, out); err != nil {
			return fmt.Errorf("transaction %d of the binary log, table %s.%s: %w", s.seq, r.table.DB, r.table.Name, err)
		}
		if !yield(out, nil) {
			return errStopIteration
		}
		return nil
	}
	if err := s.seg.eachRow(s.txn.contents, each); err != nil {
		return err
	}
	if s.txn != &s.seg.txns[len(s.seg.txns)-1] {
		return nil
	}
	for chunk := 1; chunk <= int(s.seg.more); chunk++ {
		seg, err := s.log.readSegment(ctx, s.seq, chunk)
		if err != nil {
			return err
		}
		if err := seg.eachRow(seg.txns[0].contents, each); err != nil {
			return err
		}
	}
	return nil
}
