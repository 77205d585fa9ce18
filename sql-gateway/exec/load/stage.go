package load

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/files/pairsort"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// The rows of a large file for an empty table gather under an id of their own, where nobody looks for them. Their keys are written as
// finished tables of the storage engine: those of records as they come, if that is their order, and those of indexes once they are sorted.
// Then all take the place of the empty table at once. If they cannot, as two of them have the same key or the table has got rows
// meanwhile, they are written to the table like others, in the order of the file.

// Staging is how LOAD DATA fills an empty table out of sight.
type Staging struct {
	Client *kvclient.Client
	Space  dml.SortSpace
	// Begin returns nil for a table that cannot be filled so.
	Begin func(ctx context.Context, t *schema.Table) (Stage, error)
}

// Stage is a place for the rows of a table.
type Stage interface {
	// ID is the id that keys have there instead of the table's.
	ID() int64
	// Publish puts the rows in the place of the table. It returns false if the table has rows now, or is in use. It ends Env.Txn.
	Publish(ctx context.Context, rows int64) (bool, error)
	// Discard removes the rows, if they were not published.
	Discard(ctx context.Context)
}

// stagedLoad is a load into a Stage.
type stagedLoad struct {
	*Staging
	stage Stage
	ts    uint64
	rows  int64
	key   []byte // memory for one
	// records takes those of the first rows, as long as their keys ascend; last is the greatest.
	records *kvclient.Ingestion
	last    []byte
	// late has the records from the first one on that was out of order. Their values are behind the numbers of their rows.
	late    *pairsort.Sorter
	val     []byte // memory for one
	indexes []*pairsort.Sorter
	// byNumber has the late records in the order of the file, if they are needed so.
	byNumber *pairsort.Sorter
	// complete: no two rows have the same key, and the stage has them all.
	complete bool
}

// stages reports whether the rows so far can go to a stage. They are in the transaction's buffer, and no two had the same key.
func (l *loader) stages() bool {
	t, counts := l.table, l.inserter.Counts()
	plain := !t.HasExpressions && !t.HasPartitions && !t.HasForeignKeys && !t.HasTriggers && !t.HasPostings
	return plain && l.opts.Staging != nil && l.env.Settle != nil && counts.Duplicates+counts.Deleted == 0
}

// startStage moves the rows so far from the transaction to a stage, if there can be one.
func (l *loader) startStage(ctx context.Context) error {
	early := l.early
	l.early, l.decided = nil, true
	if !l.stages() {
		return nil
	}
	stage, err := l.opts.Staging.Begin(ctx, l.table.Schema)
	if err != nil || stage == nil {
		return err
	}
	s := &stagedLoad{Staging: l.opts.Staging, stage: stage}
	l.staged = s
	l.inserter.Redirect(s.add)
	if s.ts, err = s.Client.TS(ctx); err != nil {
		return err
	}
	s.records = s.Client.NewIngestion(ctx, s.ts)
	for range l.table.Indexes {
		s.indexes = append(s.indexes, pairsort.New(s.Space.Memory, s.Space.Spill))
	}
	for i := range early {
		if err := s.add(early[i]); err != nil {
			return err
		}
	}
	l.env.Txn.RollbackTo(0)
	l.inserter.Result().Affected = 0
	clear(l.inserter.Result().RowDelta)
	return l.env.Settle(ctx)
}

// add writes a row.
func (s *stagedLoad) add(e dml.EncodedRow) error {
	s.rows++
	if err := s.addRecord(s.staged(e.Record.Key), e.Record.Value); err != nil {
		return err
	}
	for i, x := range e.Indexes {
		if err := s.indexes[i].Add(s.staged(x.Key), x.Value, x.Unique); err != nil {
			return err
		}
	}
	return nil
}

// staged is a key of the table as it is in the stage, valid until the next call.
func (s *stagedLoad) staged(key []byte) []byte {
	s.key = append(tablekey.AppendTablePrefix(s.key[:0], s.stage.ID()), key[tablekey.TablePrefixLen:]...)
	return s.key
}

func (s *stagedLoad) addRecord(key, val []byte) error {
	if s.late == nil && bytes.Compare(key, s.last) > 0 {
		s.last = append(s.last[:0], key...)
		return s.records.Add(key, val)
	}
	if s.late == nil {
		s.late = pairsort.New(s.Space.Memory, s.Space.Spill)
	}
	s.val = append(binary.BigEndian.AppendUint64(s.val[:0], uint64(s.rows)), val...)
	return s.late.Add(key, s.val, true)
}

// numberBytes is the length of the number in front of a late record's value.
const numberBytes = 8

// end writes what has been sorted. The error is a *pairsort.DuplicateError if two rows have the same key: then the stage has the
// records that are not late, and no others.
func (s *stagedLoad) end(ctx context.Context) error {
	records := s.records
	s.records = nil
	if err := records.End(nil); err != nil {
		return err
	}
	for _, x := range s.indexes {
		if err := s.ingest(ctx, x, func(p *pairsort.Iterator) kvclient.Iterator { return sortedPairs{p} }); err != nil {
			return err
		}
	}
	if s.late == nil {
		return nil
	}
	if err := s.checkLate(ctx); err != nil {
		return err
	}
	s.complete = true
	return s.ingest(ctx, s.late, func(p *pairsort.Iterator) kvclient.Iterator { return numberedPairs{sortedPairs{p}} })
}

func (s *stagedLoad) ingest(ctx context.Context, from *pairsort.Sorter, pairs func(*pairsort.Iterator) kvclient.Iterator) error {
	sorted, err := from.Sorted()
	if err != nil {
		return err
	}
	return errors.Join(s.Client.Ingest(ctx, s.ts, pairs(sorted)), sorted.Close())
}

// checkLate looks for keys that late records have in common, with each other or with those before.
func (s *stagedLoad) checkLate(ctx context.Context) error {
	sorted, err := s.late.Sorted()
	if err != nil {
		return err
	}
	pairs := dml.CheckUnique(sorted, func(from []byte) kvclient.Iterator {
		return &stagedRecords{ctx: ctx, s: s, next: from}
	})
	defer pairs.Close()
	for ok := true; ok && err == nil; {
		_, _, ok, err = pairs.Next()
	}
	return errors.Join(err, sorted.Close())
}

// sortedPairs gives a pairsort.Iterator as one of the client's.
type sortedPairs struct{ *pairsort.Iterator }

// Close implements kvclient.Iterator: who made the iterator closes it.
func (sortedPairs) Close() {}

// numberedPairs are pairs without the numbers in front of their values.
type numberedPairs struct{ sortedPairs }

// Next implements kvclient.Iterator.
func (p numberedPairs) Next() (key, val []byte, ok bool, err error) {
	key, val, ok, err = p.sortedPairs.Next()
	if ok {
		val = val[numberBytes:]
	}
	return key, val, ok, err
}

// close gives back what the load has. A stage that was not published is emptied.
func (s *stagedLoad) close(ctx context.Context, published bool) (err error) {
	if s.records != nil {
		err = s.records.End(errAbandoned)
		if errors.Is(err, errAbandoned) {
			err = nil
		}
	}
	for _, x := range append(s.indexes, s.late, s.byNumber) {
		if x != nil {
			err = errors.Join(err, x.Close())
		}
	}
	if !published {
		s.stage.Discard(ctx)
	}
	return err
}

// errAbandoned ends an ingestion that is of no use any more.
var errAbandoned = errors.New("the load has ended")

// publish ends a load that has a stage: it makes the rows visible, or writes them to the table one by one.
func (l *loader) publish(ctx context.Context) error {
	s, published := l.staged, false
	err := s.end(ctx)
	if err == nil {
		if published, err = s.stage.Publish(ctx, s.rows); err == nil {
			err = l.env.Settle(ctx)
		}
	}
	if twice := (*pairsort.DuplicateError)(nil); err != nil && !errors.As(err, &twice) {
		return err
	}
	l.staged = nil
	l.inserter.Redirect(nil)
	if published {
		l.inserter.Result().Affected = uint64(s.rows)
		return s.close(ctx, true)
	}
	l.inserter.ResetRowCount()
	err = l.unstage(ctx, s)
	return errors.Join(err, s.close(ctx, false))
}
