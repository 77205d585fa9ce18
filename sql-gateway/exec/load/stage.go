package load

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/pairsort"
	"github.com/scree-db/scree/sql-gateway/exec/dml"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/meta/statistics"
	"github.com/scree-db/scree/storage/kvclient"
)

// A large file for an empty table is loaded into a stage: a temporary table id that no query reads. The keys are ingested as SST
// files. Records are ingested as they arrive while their keys ascend; other records and all index entries are sorted first. The
// stage then replaces the empty table atomically. If it cannot, because duplicate keys are to be ignored or replaced, or because
// the table is no longer empty, the rows are inserted into the table normally, in file order.
//
// The stores make the columnar segments from the batches that they ingest, and the load computes the statistics from a sample of
// the same batches (statistics.go).

// Staging provides what LOAD DATA needs to fill an empty table through a Stage.
type Staging struct {
	Client *kvclient.Client
	Space  dml.SortSpace
	// Begin creates a stage for t. It returns nil if t cannot be loaded through one.
	Begin func(ctx context.Context, t *schema.Table) (Stage, error)
	// BuildsColumns and Analyzes say whether the table gets columnar segments and statistics.
	BuildsColumns, Analyzes bool
}

// Stage holds the rows of a table, invisible to queries, until they are published.
type Stage interface {
	// Table returns the table's definition with the ids of the staged keys.
	Table() *schema.Table
	// Publish replaces the table's data with the stage. It returns false if the table is no longer empty, or is in use. It ends
	// Env.Txn. analyze computes the statistics of the rows, and may return nil.
	Publish(ctx context.Context, rows int64, analyze func() (*statistics.Table, error)) (bool, error)
	// Discard deletes the staged rows unless they were published.
	Discard(ctx context.Context)
}

// stagedLoad is a load into a Stage.
type stagedLoad struct {
	*Staging
	stage   Stage // nil for a table that is itself unpublished, see Fill
	tableID int64 // of the keys that are written
	ts      uint64
	rows    int64
	key     []byte // reusable buffer
	// records ingests the records for as long as their keys ascend. last is the greatest key that it has received, or
	// nil if it has none.
	records *kvclient.Ingestion
	last    []byte
	columns []byte        // see kvclient.Segments.Scan
	sample  *recordSample // of the ingested records; nil if no statistics are wanted
	// unordered sorts all records from the first out-of-order one on. Each value is prefixed with its row number.
	unordered *pairsort.Sorter
	val       []byte // reusable buffer
	indexes   []*pairsort.Sorter
	// byNumber sorts the unordered records back into file order, if unstage needs them.
	byNumber *pairsort.Sorter
	// complete is set once there are known to be no duplicate keys, and all records are ingested.
	complete bool
}

// canStage reports whether the load can switch to a stage. The rows so far must be in the transaction's buffer, without duplicate
// keys.
func (l *loader) canStage() bool {
	t, counts := l.table, l.inserter.Counts()
	plain := !t.HasExpressions && !t.HasPartitions && !t.HasForeignKeys && !t.HasTriggers && !t.HasPostings
	return plain && l.opts.Staging != nil && l.env.Settle != nil && counts.Duplicates+counts.Deleted == 0
}

// startStage creates a stage, if possible, and moves the rows so far from the transaction into it.
func (l *loader) startStage(ctx context.Context) error {
	early := l.early
	l.early, l.decided = nil, true
	if !l.canStage() {
		return nil
	}
	stage, err := l.opts.Staging.Begin(ctx, l.table.Schema)
	if err != nil || stage == nil {
		return err
	}
	s := &stagedLoad{Staging: l.opts.Staging, stage: stage, tableID: stage.Table().ID}
	l.staged = s
	l.inserter.Redirect(s.add)
	if err := s.begin(ctx, l.table); err != nil {
		return err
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

// begin prepares for the rows of t.
func (s *stagedLoad) begin(ctx context.Context, t *dml.Table) (err error) {
	if s.ts, err = s.Client.TS(ctx); err != nil {
		return err
	}
	if s.BuildsColumns {
		if s.columns, err = t.Schema.LoadedScan(s.tableID).Marshal(); err != nil {
			return err
		}
	}
	s.records = s.newRecordIngestion(ctx)
	s.resetSample()
	s.indexes = make([]*pairsort.Sorter, len(t.Indexes))
	for i := range s.indexes {
		s.indexes[i] = s.newSorter()
	}
	return nil
}

// newRecordIngestion starts an ingestion of records. The stores make segments for those of its batches that meet no other records.
func (s *stagedLoad) newRecordIngestion(ctx context.Context) *kvclient.Ingestion {
	in := s.Client.NewIngestion(ctx, s.ts)
	in.BuildSegments(kvclient.Segments{Scan: s.columns, Range: kvclient.KeyRange(tablekey.RecordRange(s.tableID))})
	return in
}

func (s *stagedLoad) resetSample() {
	if s.Analyzes && s.stage != nil {
		s.sample = newRecordSample(int(s.Space.Memory.Share(sampleShare, sampleBytesMax)))
	}
}

// newSorter returns a sorter for an index or for the records.
func (s *stagedLoad) newSorter() *pairsort.Sorter {
	return pairsort.NewOneOf(len(s.indexes)+1, s.Space.Memory, s.Space.Spill)
}

// add writes a row to the stage.
func (s *stagedLoad) add(e dml.EncodedRow) error {
	s.rows++
	if err := s.addRecord(s.stageKey(e.Record.Key), e.Record.Value); err != nil {
		return err
	}
	for i, x := range e.Indexes {
		if err := s.indexes[i].Add(s.stageKey(x.Key), x.Value, x.Unique); err != nil {
			return err
		}
	}
	return nil
}

// stageKey returns key with the table id replaced by the stage's. The result is valid until the next call.
func (s *stagedLoad) stageKey(key []byte) []byte {
	s.key = append(tablekey.AppendTablePrefix(s.key[:0], s.tableID), key[tablekey.TablePrefixLen:]...)
	return s.key
}

func (s *stagedLoad) addRecord(key, val []byte) error {
	if s.unordered == nil && bytes.Compare(key, s.last) > 0 {
		s.last = append(s.last[:0], key...)
		s.sample.add(key, val)
		return s.records.Add(key, val)
	}
	if s.unordered == nil {
		if err := s.startSorting(); err != nil {
			return err
		}
	}
	return s.addUnordered(s.rows, key, val)
}

// startSorting is called at the first record that is out of order. If the earlier ones have not been sent yet, they are sorted too.
// All records are then ingested in one pass, which also finds their duplicates.
func (s *stagedLoad) startSorting() error {
	s.unordered = s.newSorter()
	earlier := s.records.Withdraw()
	if earlier == nil {
		return nil
	}
	s.last = nil
	s.resetSample()
	for i := range earlier.Len() {
		if err := s.addUnordered(int64(i+1), earlier.Keys.At(i), earlier.Values.At(i)); err != nil {
			return err
		}
	}
	return nil
}

func (s *stagedLoad) addUnordered(number int64, key, val []byte) error {
	s.val = append(binary.BigEndian.AppendUint64(s.val[:0], uint64(number)), val...)
	return s.unordered.Add(key, s.val, true)
}

// numberBytes is the length of the row number that precedes the value of an unordered record.
const numberBytes = 8

// finish ingests the sorted index entries and records. It returns a *pairsort.DuplicateError for a duplicate key. If s.last is set,
// the stage then holds exactly the records that arrived in order; otherwise it may hold any.
func (s *stagedLoad) finish(ctx context.Context) error {
	records := s.records
	s.records = nil
	if err := records.End(nil); err != nil {
		return err
	}
	for _, x := range s.indexes {
		sorted, err := x.Sorted()
		if err != nil {
			return err
		}
		if err := errors.Join(s.Client.Ingest(ctx, s.ts, sortedPairs{sorted}), sorted.Close()); err != nil {
			return err
		}
	}
	if s.unordered == nil {
		return nil
	}
	if s.last != nil {
		if err := s.checkUnordered(ctx); err != nil {
			return err
		}
	}
	sorted, err := s.unordered.Sorted()
	if err != nil {
		return err
	}
	err = errors.Join(s.newRecordIngestion(ctx).AddAll(numberedPairs{sortedPairs{sorted}, s.sample}), sorted.Close())
	s.complete = err == nil
	return err
}

// checkUnordered checks the unordered records for duplicate keys, among themselves and against the records already ingested.
func (s *stagedLoad) checkUnordered(ctx context.Context) error {
	sorted, err := s.unordered.Sorted()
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

// sortedPairs adapts a pairsort.Iterator to kvclient.Iterator.
type sortedPairs struct{ *pairsort.Iterator }

// Close implements kvclient.Iterator. It does nothing: the creator of the underlying iterator closes it.
func (sortedPairs) Close() {}

// numberedPairs strips the row numbers from the values of unordered records, and offers the records to a sample.
type numberedPairs struct {
	sortedPairs
	sample *recordSample
}

// Next implements kvclient.Iterator.
func (p numberedPairs) Next() (key, val []byte, ok bool, err error) {
	key, val, ok, err = p.sortedPairs.Next()
	if ok {
		val = val[numberBytes:]
		p.sample.add(key, val)
	}
	return key, val, ok, err
}

// close releases the load's resources, and discards the stage unless it was published.
func (s *stagedLoad) close(ctx context.Context, published bool) error {
	err := s.release()
	if !published {
		s.stage.Discard(ctx)
	}
	return err
}

// release waits for the ingestion in flight, and frees the memory and the files of the sorters.
func (s *stagedLoad) release() (err error) {
	if s.records != nil {
		err = s.records.End(errAbandoned)
		if errors.Is(err, errAbandoned) {
			err = nil
		}
	}
	for _, x := range append(s.indexes, s.unordered, s.byNumber) {
		if x != nil {
			err = errors.Join(err, x.Close())
		}
	}
	return err
}

// errAbandoned cancels an ingestion that is no longer needed.
var errAbandoned = errors.New("load aborted")

// publish completes a staged load. It publishes the stage, or else inserts the staged rows into the table.
func (l *loader) publish(ctx context.Context) error {
	s, published := l.staged, false
	err := s.finish(ctx)
	if err == nil {
		analyze := func() (*statistics.Table, error) { return s.sample.statistics(s.stage.Table()) }
		if published, err = s.stage.Publish(ctx, s.rows, analyze); err == nil {
			err = l.env.Settle(ctx)
		}
	}
	if dup := (*pairsort.DuplicateError)(nil); err != nil && !errors.As(err, &dup) {
		return err
	} else if err != nil && l.handling == ast.OnDuplicateKeyHandlingError {
		return s.duplicateError(ctx, l.table, dup)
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
