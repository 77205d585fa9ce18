package coprocessor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/pingcap/kvproto/pkg/coprocessor"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/storage/mvcc"
)

// lookUp is IndexLookUp, as TiKV has it: its first child reads an index, its second is the scan of the table, whose ranges
// are the records that the index names. A batch of index rows is looked up at a time, in the order of record keys.
//
// Records of another region, or with executor.FlagLookUpInStore of another store, are not to be seen from here. Their index rows go
// into an intermediate output of the response, the channel that the request has for this executor, and the client looks them up itself.
type lookUp struct {
	run     *dagRun
	index   executor.Operator
	table   executor.Operator // the records found, through found
	found   *recordScan
	handles []int // of the index rows' columns
	channel *channel

	batch     executor.Batch // of the index
	entries   []entry        // of the batch that have not been looked up, in the order of keys
	elsewhere []int32        // rows of the batch
}

// entry is a row of the index, and the key of its record.
type entry struct {
	key []byte
	row int32
}

// channel collects the index rows whose records are elsewhere.
type channel struct {
	*output
	at int // among the response's intermediate outputs
}

// looked is what was read of records looked up.
type looked struct {
	stats mvcc.ScanStats
	bytes uint64
}

func newLookUp(e *tipb.Executor, run *dagRun) (executor.Operator, error) {
	kids := executor.Children(e)
	scan := kids[1].GetTblScan()
	switch {
	case kids[0] == nil || kids[1].GetTp() != tipb.ExecType_TypeTableScan || scan == nil:
		return nil, errors.New("IndexLookUp without an index and a table scan")
	case e.IndexLookup.GetKeepOrder():
		return nil, errors.New("IndexLookUp with keep_order is not supported")
	case len(scan.PrimaryPrefixColumnIds) > 0:
		return nil, errors.New("IndexLookUp by a prefix of a primary key is not supported")
	}
	index, err := executor.Build(kids[0], run.leaf, run.env)
	if err != nil {
		return nil, err
	}
	l := &lookUp{run: run, index: index, found: &recordScan{run: run, scan: kids[1]}}
	if err := l.compile(e, scan); err != nil {
		return nil, errors.Join(err, index.Close())
	}
	l.table, err = executor.Build(kids[1], func(*tipb.Executor) (executor.Operator, error) { return l.found, l.found.open(run.view, nil) }, run.env)
	if err != nil {
		return nil, errors.Join(err, index.Close())
	}
	return l, nil
}

func (l *lookUp) compile(e *tipb.Executor, scan *tipb.TableScan) error {
	fields := l.index.Fields()
	for _, at := range e.IndexLookup.IndexHandleOffsets {
		if int64(at) >= int64(len(fields)) {
			return fmt.Errorf("handle offset %d, but the index gives %d columns", at, len(fields))
		}
		if dependsOnTimeZone(fields[at], l.run.env.Expr.Location) {
			return errors.New("IndexLookUp by a TIMESTAMP that is not in UTC is not supported: ask for it as a DATETIME")
		}
		l.handles = append(l.handles, int(at))
	}
	if want := max(len(scan.PrimaryColumnIds), 1); len(l.handles) != want {
		return fmt.Errorf("IndexLookUp with %d handle columns, not %d", len(l.handles), want)
	}
	if kind := column.KindOf(fields[l.handles[0]]); len(scan.PrimaryColumnIds) == 0 && kind != column.Int64 && kind != column.Uint64 {
		return errors.New("IndexLookUp with an integer handle that is no integer")
	}
	return l.openChannel(e)
}

// openChannel finds the request's channel for this executor.
func (l *lookUp) openChannel(e *tipb.Executor) error {
	number, fields := slices.Index(executor.PostOrder(l.run.root), e), l.index.Fields()
	for i, d := range l.run.dag.IntermediateOutputChannels {
		if int64(d.ExecutorIdx) != int64(number) {
			continue
		}
		if err := checkOffsets(d.OutputOffsets, len(fields)); err != nil {
			return err
		}
		l.channel = &channel{output: l.run.newChannel(fields, d.OutputOffsets), at: i}
		l.run.channels = append(l.run.channels, l.channel)
		return nil
	}
	return errors.New("IndexLookUp without an intermediate output")
}

// Fields are those of the table scan.
func (l *lookUp) Fields() []*tipb.FieldType { return l.table.Fields() }

func (l *lookUp) Close() error { return errors.Join(l.index.Close(), l.table.Close()) }

func (l *lookUp) Next(ctx context.Context) (executor.Batch, error) {
	for {
		b, err := l.table.Next(ctx)
		if err != io.EOF {
			return b, err
		}
		if err := l.found.Close(); err != nil {
			return executor.Batch{}, err
		}
		if err := l.nextRecords(ctx); err != nil {
			return executor.Batch{}, err
		}
	}
}

// nextRecords opens the records of the next entries that lie in one region here. It returns io.EOF after the last.
func (l *lookUp) nextRecords(ctx context.Context) error {
	for {
		if len(l.entries) == 0 {
			if err := l.nextEntries(ctx); err != nil {
				return err
			}
			continue
		}
		region := l.run.regionOf(l.entries[0].key)
		n := 1
		for n < len(l.entries) && regionContains(region, l.entries[n].key) {
			n++
		}
		entries := l.entries[:n]
		l.entries = l.entries[n:]
		ranges := recordsOf(entries)
		v, err := l.run.recordView(ctx, region, ranges)
		if err != nil {
			return err
		}
		if v != nil {
			return l.found.open(v, ranges)
		}
		for _, e := range entries {
			l.elsewhere = append(l.elsewhere, e.row)
		}
	}
}

// nextEntries sends what is left of a batch of the index to the channel, and reads another.
func (l *lookUp) nextEntries(ctx context.Context) (err error) {
	if len(l.elsewhere) > 0 {
		slices.Sort(l.elsewhere)
		l.batch.Sel, l.elsewhere = l.elsewhere, nil
		if err := l.channel.encode(l.batch); err != nil {
			return err
		}
	}
	if l.batch, err = l.index.Next(ctx); err != nil {
		return err
	}
	l.entries = make([]entry, l.batch.Len())
	for i := range l.entries {
		row := l.batch.Row(i)
		l.entries[i].row = int32(row)
		if l.entries[i].key, err = l.recordKey(l.batch, row); err != nil {
			return err
		}
	}
	slices.SortFunc(l.entries, func(a, b entry) int { return bytes.Compare(a.key, b.key) })
	return nil
}

// recordsOf are the ranges of sorted entries, one for each record.
func recordsOf(entries []entry) []*coprocessor.KeyRange {
	ranges := make([]*coprocessor.KeyRange, 0, len(entries))
	for i, e := range entries {
		if i == 0 || !bytes.Equal(e.key, entries[i-1].key) {
			ranges = append(ranges, &coprocessor.KeyRange{Start: e.key, End: append(slices.Clip(e.key), 0)})
		}
	}
	return ranges
}

// recordKey is the key of the record that an index row names.
func (l *lookUp) recordKey(b executor.Batch, row int) ([]byte, error) {
	scan, fields := l.found.scan.TblScan, l.index.Fields()
	key := tablekey.AppendRecordPrefix(nil, scan.TableId)
	for _, at := range l.handles {
		d := datum.FromColumn(b.Cols[at], row, fields[at])
		switch {
		case d.IsNull():
			return nil, errors.New("IndexLookUp: a handle is NULL")
		case len(scan.PrimaryColumnIds) > 0:
			var err error
			if key, err = datum.AppendKey(key, d, fields[at]); err != nil {
				return nil, err
			}
		case d.Kind() == datum.Uint64:
			key = memcmp.AppendInt64(key, int64(d.Uint64()))
		default:
			key = memcmp.AppendInt64(key, d.Int64())
		}
	}
	return key, nil
}
