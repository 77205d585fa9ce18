package changes

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"

	"golang.org/x/sync/errgroup"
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
		return s.dec.rows(func(yield func(*rawRow) error) error {
			if err := s.eachRow(ctx, yield); err != nil {
				return fmt.Errorf("transaction %d of the binary log: %w", s.seq, err)
			}
			return nil
		})
	}
	return t, nil
}

// eachRow yields the rows of all chunks. It reads each chunk while the rows of the previous one are consumed.
func (s *storedTxn) eachRow(ctx context.Context, yield func(*rawRow) error) error {
	if s.seg.more == 0 || s.txn != &s.seg.txns[len(s.seg.txns)-1] {
		return s.seg.eachRow(s.txn.contents, yield)
	}
	seg, contents := s.seg, s.txn.contents
	for chunk := 1; chunk <= int(s.seg.more); chunk++ {
		var reading errgroup.Group
		var next *segment
		reading.Go(func() (err error) {
			next, err = s.log.readSegment(ctx, s.seq, chunk)
			return err
		})
		err := seg.eachRow(contents, yield)
		if err = cmp.Or(err, reading.Wait()); err != nil {
			return err
		}
		seg, contents = next, next.txns[0].contents
	}
	return seg.eachRow(contents, yield)
}
