package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/storage/kvclient"
)

// JobState is the state of a Job. The values are TiDB's.
type JobState string

// The states of a job.
const (
	JobRunning    JobState = "running"
	JobCancelling JobState = "cancelling" // the job's data is being deleted
	JobSynced     JobState = "synced"     // completed
	JobCancelled  JobState = "cancelled"  // rolled back
)

// Job is an ALTER TABLE that must read the rows of its table, to rewrite them or to build indexes. Its record in the cluster
// contains everything that another gateway needs to resume it. rebuild.go describes its steps.
type Job struct {
	ID    int64    `json:"id"`
	State JobState `json:"state"`
	// Error is the reason why the job is rolled back.
	Error string `json:"error,omitempty"`
	// Owner is the gateway that runs the job, and Conn the connection that started it.
	Owner   string `json:"owner,omitempty"`
	Conn    uint64 `json:"conn,omitempty"`
	Query   string `json:"query"`
	Created int64  `json:"created"` // Unix milliseconds, like Ended
	Ended   int64  `json:"ended,omitempty"`

	// Loads is set for the job of a Stage.
	Loads bool `json:"loads,omitempty"`
	// OldID is the id of the table before the change.
	OldID int64 `json:"old_id"`
	// Table is the new definition. It has a new id if the rows are rewritten.
	Table *schema.Table `json:"table"`
	// Physical are the physical ids of the table before the change. Reorganized are those whose rows move to new partitions while
	// the table keeps its id.
	Physical    []int64 `json:"physical"`
	Reorganized []int64 `json:"reorganized,omitempty"`
	// Build are the ids of the indexes to backfill if the rows are not rewritten.
	Build []int64 `json:"build,omitempty"`
	// Dropped are the ids of the indexes to delete if the rows are not rewritten.
	Dropped  []int64 `json:"dropped,omitempty"`
	Renumber bool    `json:"renumber,omitempty"`
	Rename   *Name   `json:"rename,omitempty"`
	// Scope are the ids of the tables that the job locks exclusively when it publishes the new definition.
	Scope []int64 `json:"scope"`
	// Compared are the offsets of columns whose keys must be the same in the old and the new collation; see ErrKeysChange.
	Compared []int `json:"compared,omitempty"`
	// CheckKeys are the names of the new foreign keys that existing rows must satisfy.
	CheckKeys []string `json:"check_keys,omitempty"`
	Settings  Settings `json:"settings"`
	// Exclusive, if not empty, is the reason why the job locks the table for its whole duration instead of using a change log. Such
	// a job cannot be resumed.
	Exclusive string `json:"exclusive,omitempty"`
	// FirstSegment is the first segment of the job's change log. It is 0 if a gateway of an earlier release has written the record.
	FirstSegment int64 `json:"first_segment,omitempty"`
	// Logged is written to the binary log when the job completes.
	Logged *changes.SchemaChange `json:"logged,omitempty"`
	Progress
}

// plainJob is a Job without its JSON methods.
type plainJob Job

// guardedJob has the table in the form of its own record, as releases up to 0.8.0 wrote some jobs.
type guardedJob struct {
	*plainJob
	Table schema.TableRecord `json:"table"`
}

// UnmarshalJSON reads both forms.
func (j *Job) UnmarshalJSON(b []byte) error {
	guarded := guardedJob{plainJob: (*plainJob)(j)}
	err := json.Unmarshal(b, &guarded)
	j.Table = guarded.Table.Table
	return err
}

// Name is a qualified table name.
type Name struct{ DB, Table string }

// Settings are the settings of the session that started a job. They govern value conversion.
type Settings struct {
	SQLMode  string `json:"sql_mode"`
	TimeZone string `json:"time_zone"`
	Now      int64  `json:"now"` // CURRENT_TIMESTAMP in Unix microseconds
	// TruncatesFractions cuts off fractional seconds that do not fit their column, instead of rounding them.
	TruncatesFractions bool `json:"truncates_fractions,omitempty"`
	// RoundsLikeMySQL converts from and to DOUBLE(M,D) with the bits that MySQL stores; see schema.RoundLikeMySQL.
	RoundsLikeMySQL bool `json:"rounds_like_mysql,omitempty"`
	// KeepsGenerated keeps the values of stored generated columns if the types of their inputs only become wider. They are those of
	// a replication source, which may compute others.
	KeepsGenerated bool `json:"keeps_generated,omitempty"`
	// SkipsChecks copies rows that violate CHECK constraints.
	SkipsChecks bool `json:"skips_checks,omitempty"`
	// ValidatesExpressions has new checks, keys and stored columns refuse the rows that an INSERT in SQLMode would. It is not set for
	// the statement of a replication source, which has accepted its rows.
	ValidatesExpressions bool `json:"validates_expressions,omitempty"`
}

// Repetition describes how ALTER TABLE repeats the statement of a replication source.
type Repetition struct {
	TruncatesFractions, RoundsLikeMySQL, KeepsGenerated bool // see Settings
	// Check, if not nil, sees the table before and after the statement, before anything is changed. Its error ends the statement.
	Check func(old, altered *schema.Table) error
	// Started, if not nil, gets the ID of the statement's job before that is committed.
	Started func(job int64)
}

type repetitionKey struct{}

// WithRepetition returns a context under which ALTER TABLE follows r.
func WithRepetition(ctx context.Context, r Repetition) context.Context {
	return context.WithValue(ctx, repetitionKey{}, r)
}

// Progress is the checkpoint of a job's backfill.
type Progress struct {
	// AsOf is the snapshot timestamp of the copied rows.
	AsOf uint64 `json:"as_of,omitempty"`
	// Position is the record key after the last copied row, or nil if no row has been copied.
	Position []byte `json:"position,omitempty"`
	Copied   bool   `json:"copied,omitempty"` // all rows have been copied
	Rows     int64  `json:"rows"`
	// Counts holds the number of rows written to each partition.
	Counts map[int64]int64 `json:"counts,omitempty"`
	// Reading is the number of further rows that have been read and are being sorted.
	Reading int64 `json:"reading,omitempty"`
	// Ingest is the ingestion in progress, or nil.
	Ingest *Ingestion `json:"ingest,omitempty"`
	// Number is the last number assigned to a row, if the job assigns new ones.
	Number int64 `json:"number,omitempty"`
	// Resumable is set if another gateway can resume from this checkpoint. Otherwise it must restart the backfill, unless Ingest is
	// set and its release supports that.
	Resumable bool `json:"resumable,omitempty"`
	// Closed is a change log segment that is complete but not yet applied, or 0. ClosedAt is the timestamp at which it ended.
	Closed   int64  `json:"closed,omitempty"`
	ClosedAt uint64 `json:"closed_at,omitempty"`
}

// Ingestion is a part of a backfill that is written in key order instead of row by row. While it is in progress, any subset of its
// keys may exist. Ingesting the same rows at the same timestamp again completes it.
type Ingestion struct {
	TS uint64 `json:"ts"` // timestamp of the ingested versions
	// End is the record key after the last row.
	End  []byte `json:"end"`
	Last bool   `json:"last"` // no rows follow End
}

// CanResume reports whether another gateway can resume the job from its checkpoint.
func (j *Job) CanResume() bool { return j.Resumable || j.Ingest != nil }

// Rewrites reports whether the job rewrites all rows under a new table id.
func (j *Job) Rewrites() bool { return j.Table.ID != j.OldID }

// WritesRows reports whether the job rewrites rows: those of the whole table or of some partitions.
func (j *Job) WritesRows() bool { return j.Rewrites() || len(j.Reorganized) > 0 }

// Source returns the physical ids that the job reads, in ascending order.
func (j *Job) Source() []int64 {
	if len(j.Reorganized) > 0 {
		return slices.Sorted(slices.Values(j.Reorganized))
	}
	return slices.Sorted(slices.Values(j.Physical))
}

// WrittenRanges returns the key ranges that the job writes.
func (j *Job) WrittenRanges() []kvclient.KeyRange {
	d := j.writtenData()
	return append(tableRanges(d.Tables), indexRanges(d.IndexesOf, d.Indexes)...)
}

// writtenData returns the data that the job writes.
func (j *Job) writtenData() deleteRange {
	if !j.WritesRows() {
		return deleteRange{IndexesOf: j.Physical, Indexes: j.Build}
	}
	fresh := slices.DeleteFunc(j.Table.PhysicalIDs(), func(id int64) bool { return slices.Contains(j.Physical, id) })
	if j.Rewrites() {
		fresh = append(fresh, j.Table.ID) // the job's own records about rows are under this id
	}
	return deleteRange{Tables: fresh}
}

// obsoleteData returns the data that becomes obsolete when the job completes.
func (j *Job) obsoleteData() deleteRange {
	if j.Rewrites() {
		return deleteRange{Tables: append(slices.Clone(j.Physical), j.OldID)}
	}
	return deleteRange{Tables: j.Reorganized, IndexesOf: j.Physical, Indexes: j.Dropped}
}

// tableRanges returns the key ranges of physical ids. Consecutive ids, such as those of a new table's partitions, are merged into
// one range.
func tableRanges(ids []int64) (ranges []kvclient.KeyRange) {
	sorted := slices.Sorted(slices.Values(ids))
	for i, id := range sorted {
		r := kvclient.KeyRange(tablekey.TableRange(id))
		if i > 0 && id <= sorted[i-1]+1 {
			ranges[len(ranges)-1].End = r.End
			continue
		}
		ranges = append(ranges, r)
	}
	return ranges
}

func indexRanges(tables, indexes []int64) (ranges []kvclient.KeyRange) {
	for _, table := range tables {
		for _, index := range indexes {
			ranges = append(ranges, kvclient.KeyRange(tablekey.IndexRange(table, index)))
		}
	}
	return ranges
}

// errCancelledJob is TiDB's error for a job that was stopped by ADMIN CANCEL DDL JOBS.
var errCancelledJob = &mysql.SQLError{Code: 8214, State: mysql.DefaultMySQLState, Message: "Cancelled DDL job"}

// errJobLost reports that this gateway no longer owns a job.
var errJobLost = errors.New("another gateway has taken over the DDL job")

// Save writes the job's checkpoint in txn, so txn conflicts with every other transaction that writes the job record. It fails if
// the job has been cancelled or taken over.
func (j *Job) Save(ctx context.Context, txn Txn) error {
	if err := j.check(ctx, txn); err != nil {
		return err
	}
	return kvutil.SetJSON(txn, metaKey(jobPrefix, j.ID), j)
}

// check returns an error if the job has been taken over by another gateway or cancelled.
func (j *Job) check(ctx context.Context, txn Txn) error {
	now, err := readJob(ctx, txn, j.ID)
	switch {
	case err != nil:
		return err
	case now == nil || now.Owner != j.Owner:
		return errJobLost
	case now.State != j.State:
		return errCancelledJob
	}
	return nil
}

func readJob(ctx context.Context, txn Txn, id int64) (*Job, error) {
	b, err := txn.Get(ctx, metaKey(jobPrefix, id))
	if err != nil || b == nil {
		return nil, err
	}
	j := new(Job)
	if err := json.Unmarshal(b, j); err != nil {
		return nil, fmt.Errorf("DDL job %d: %w", id, err)
	}
	return j, nil
}

// Copier runs the backfill of a DDL job: it writes the table's rows or index entries in the new format.
type Copier interface {
	// Copy backfills the rows as of Job.AsOf, starting at Job.Position. It stops after the given number of batches and reports
	// whether all rows have been copied.
	Copy(ctx context.Context, batches int) (done bool, err error)
	// Apply advances the copied data from Job.AsOf to the timestamp to. The change log segment lists the handles of the rows that
	// changed in between. Rows that Copy has not reached yet are skipped.
	Apply(ctx context.Context, segment int64, to uint64) error
	// Verify compares the complete copy with the rows as of Job.AsOf, and fails if they differ. From then on, Apply does so too,
	// for all that has changed since, whether the change log lists it or not.
	Verify(ctx context.Context) error
	// NeedsLock returns the reason why Apply cannot follow concurrent writes, or "" if it can.
	NeedsLock() string
	// Warnings returns the warnings about values that were adjusted during conversion.
	Warnings() []schema.Warning
	Close()
}
