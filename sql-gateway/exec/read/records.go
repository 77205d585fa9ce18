package read

import (
	"bytes"
	"context"
	"io"
	"math"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/executor"
	"github.com/scree-db/scree/internal/invariants"
	"github.com/scree-db/scree/internal/overload"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/kv/transaction"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/observe/insight"
	"github.com/scree-db/scree/sql-gateway/planner/exec"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/storage/kvclient"
)

// Records decodes stored columns directly from records, without operators. A cached plan that knows its record keys keeps one. It
// is not safe for concurrent use.
type Records struct {
	Table   *schema.Table
	Role    logical.Role
	Columns []row.Column
	decoder *record.Decoder    // created on first use
	counts  *insight.RowCounts // set on first use
}

// OpenRecords returns an operator over the records with the given keys, which are all that the statement reads. It skips records
// that do not exist. Unless retain is set, the rows are valid only until of is used again.
func (r *Reader) OpenRecords(of *Records, keys [][]byte, retain bool) (executor.Operator, error) {
	b, err := r.readRecords(r.Context, of, keys, len(keys) == 1, retain)
	return r.recordRoom.Of(recordRows{b}), err
}

// recordRows returns one batch, unless that is empty.
type recordRows struct{ batch column.Batch }

func (*recordRows) Fields() []*tipb.FieldType { return nil }
func (*recordRows) Close() error              { return nil }

func (r *recordRows) Next(ctx context.Context) (b column.Batch, err error) {
	if b, r.batch = r.batch, b; b.Rows == 0 {
		return b, io.EOF
	}
	return b, overload.Checkpoint(ctx)
}

// ReadRecord implements exec.RecordReader.
func (r *Reader) ReadRecord(ctx context.Context, of *exec.StoredColumns, key []byte) (column.Batch, error) {
	return r.readRecords(ctx, &Records{Table: of.Table, Role: of.Role, Columns: of.Columns}, [][]byte{key}, false, true)
}

// readRecords reads records and counts them as examined.
func (r *Reader) readRecords(ctx context.Context, of *Records, keys [][]byte, alone, retain bool) (b column.Batch, err error) {
	from, err := r.recordGetter(ctx, of.Table, alone)
	if err != nil {
		return b, err
	}
	for i := 0; i < len(keys) && r.Search().ValidatesSource(of.Table, of.Role); i++ {
		if err := r.Search().ValidateLater(ctx, kvclient.PointRange(bytes.Clone(keys[i]))); err != nil {
			return b, err
		}
	}
	if search := r.Search().Reference(of.Table, of.Role); search != nil {
		for _, key := range keys {
			search.AddRow(bytes.Clone(key))
		}
	}
	if b, err = r.decode(of, record.Read(ctx, from, keys, false), retain); err != nil {
		return b, err
	}
	if of.counts == nil {
		of.counts = r.Usage.Rows(of.Table.ID)
	}
	of.counts.Fetched.Add(uint64(b.Rows))
	r.Tally.Examine(uint64(b.Rows))
	return b, nil
}

func (r *Reader) decode(of *Records, pairs *record.Iterator, retain bool) (b column.Batch, err error) {
	if zone := r.Exec.Expr.Location; of.decoder == nil || of.decoder.Zone() != zone {
		if of.decoder, err = record.NewDecoder(of.Columns, of.Table.PrimaryIDs(), zone); err != nil {
			return b, err
		}
	}
	b, err = of.decoder.Batch(pairs, retain)
	if of.decoder.BatchBytes() > keptRecordBytesMax {
		of.decoder = nil
	}
	return b, err
}

// keptRecordBytesMax bounds the records whose buffers a cached plan keeps. Each session has its own, and no account is charged.
const keptRecordBytesMax = 16 << 10

// recordGetter returns the source for point gets from t. alone means that the statement reads one record and nothing else. In
// autocommit mode such a statement reads the latest version without fetching a timestamp, because a single value is always a
// consistent snapshot.
func (r *Reader) recordGetter(ctx context.Context, t *schema.Table, alone bool) (record.Getter, error) {
	if invariants.Enabled && r.Views.advanced(t) != nil {
		invariants.Failf("a point get would miss the patch of the materialized view %s", t.Name)
	}
	if err := r.checkSchemaTS(t); err != nil {
		return nil, err
	}
	if alone && r.State.Current() == nil && !r.State.MultiStatement() {
		return r.Client.Snapshot(math.MaxUint64).From(r.Replicas(0)), nil
	}
	txn, err := r.opened(r.State.OpenForGets(ctx, r.Mode, r.Purpose.For(t)))
	if err != nil {
		return nil, err
	}
	// A bulk write runs its query while it writes, and the query must not see those rows. The statements of a stored function that
	// it calls have another mode, and do see them.
	if r.Mode == transaction.Bulk && txn.Bulk() {
		return transaction.SnapshotOf(ctx, txn.Txn)
	}
	return txn.Txn, nil
}

// SampleRecords reads columns of the latest committed records for the planner; see bind.Context. It does not use the transaction,
// whose snapshot a locking read must not fix. If the read fails it returns false, and leaves it to the execution to report the
// error.
func (r *Reader) SampleRecords(t *schema.Table, keys [][]byte, columns []int) (_ column.Batch, ok bool) {
	of := &Records{Table: t, Columns: make([]row.Column, len(columns))}
	for i, off := range columns {
		of.Columns[i] = record.Column(t, off)
	}
	ts, err := r.Client.TS(r.Context)
	if err != nil {
		return column.Batch{}, false
	}
	b, err := r.decode(of, record.Read(r.Context, r.Client.Snapshot(ts), keys, false), false)
	return b, err == nil
}

// CountKeys counts the keys in ranges at the latest version and those that the transaction has written, up to limit, for the
// planner; see bind.Context. If the read fails it returns false, and leaves it to the execution to report the error.
func (r *Reader) CountKeys(ranges []kvclient.KeyRange, limit int) (n int, ok bool) {
	own := 0
	if txn := r.State.Current(); txn != nil {
		for _, kr := range ranges {
			own += txn.CountWrites(kr)
		}
	}
	if own >= limit {
		return limit, true
	}
	n, err := r.Client.Snapshot(math.MaxUint64).Count(r.Context, ranges, limit-own)
	return own + n, err == nil
}
