package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/storage/kvclient"
)

// JobState says how far a Job is, in TiDB's words.
type JobState string

// The states of a job.
const (
	JobRunning    JobState = "running"
	JobCancelling JobState = "cancelling" // what it has written is being removed
	JobSynced     JobState = "synced"     // done
	JobCancelled  JobState = "cancelled"  // nothing of it is left
)

// Job is an ALTER TABLE that reads the rows of its table: to write them anew, or to build indexes. Its record in the cluster has all that
// another gateway needs to go on with it. See rebuild.go for its steps.
type Job struct {
	ID    int64    `json:"id"`
	State JobState `json:"state"`
	// Error is why the job is undone.
	Error string `json:"error,omitempty"`
	// Owner is the gateway that runs the job, Conn the connection that has asked for it.
	Owner   string `json:"owner,omitempty"`
	Conn    uint64 `json:"conn,omitempty"`
	Query   string `json:"query"`
	Created int64  `json:"created"` // unix milliseconds, as Ended
	Ended   int64  `json:"ended,omitempty"`

	// Loads: the job is that of a Stage.
	Loads bool `json:"loads,omitempty"`
	// OldID is the id of the table as it is.
	OldID int64 `json:"old_id"`
	// Table is the table as it is to be. It has an id of its own if the rows are written anew.
	Table *schema.Table `json:"table"`
	// Physical are the physical ids of the table as it is. Reorganized are those of them whose rows go to new partitions, where the table
	// keeps its id.
	Physical    []int64 `json:"physical"`
	Reorganized []int64 `json:"reorganized,omitempty"`
	// Build are the ids of the indexes that get their entries, where the rows stay.
	Build []int64 `json:"build,omitempty"`
	// Dropped are the ids of the indexes whose entries go, where the rows stay.
	Dropped  []int64 `json:"dropped,omitempty"`
	Renumber bool    `json:"renumber,omitempty"`
	Rename   *Name   `json:"rename,omitempty"`
	// Scope are the tables that the job needs to itself when it puts the new form in the place of the old one.
	Scope []int64 `json:"scope"`
	// CheckKeys are the foreign keys whose parents are to be looked for.
	CheckKeys []string `json:"check_keys,omitempty"`
	Settings  Settings `json:"settings"`
	// Exclusive is why the job holds the table from beginning to end, with no writer noting changes; empty: it does not. Nobody can go on with
	// such a job.
	Exclusive string `json:"exclusive,omitempty"`
	// Logged is what goes to the binary log when the job is done.
	Logged *changes.SchemaChange `json:"logged,omitempty"`
	Progress
}

// Name is that of a table.
type Name struct{ DB, Table string }

// Settings are those of the session that has asked for a job. Values are converted by them.
type Settings struct {
	SQLMode  string `json:"sql_mode"`
	TimeZone string `json:"time_zone"`
	Now      int64  `json:"now"` // unix microseconds: CURRENT_TIMESTAMP
}

// Progress is how much of the table has its new form.
type Progress struct {
	// AsOf is the timestamp of the rows that have been copied.
	AsOf uint64 `json:"as_of,omitempty"`
	// Position is the record key behind the last row that was copied; nil: none was.
	Position []byte `json:"position,omitempty"`
	Copied   bool   `json:"copied,omitempty"` // all rows were
	Rows     int64  `json:"rows"`
	// Counts are the rows by the partition that they were written to.
	Counts map[int64]int64 `json:"counts,omitempty"`
	// Reading is how many more rows have been read, and are being sorted.
	Reading int64 `json:"reading,omitempty"`
	// Ingest is a part of the copy that is being written, nil if none is.
	Ingest *Ingestion `json:"ingest,omitempty"`
	// Number is the last one that was given to a row, where rows get new numbers.
	Number int64 `json:"number,omitempty"`
	// Resumable: another gateway can go on from here. It has to start over if not, unless it knows of Ingest.
	Resumable bool `json:"resumable,omitempty"`
	// Closed is a segment of the change log that is complete, and not applied yet, and ClosedAt the time of its end; 0: there is none.
	Closed   int64  `json:"closed,omitempty"`
	ClosedAt uint64 `json:"closed_at,omitempty"`
}

// Ingestion is a part of a copy whose keys are written in the order of the keys, and not row by row: as long as it is under way, any of
// them may be there. The same rows with the same timestamp complete it.
type Ingestion struct {
	TS uint64 `json:"ts"` // of the keys' versions
	// End is the record key behind the last row.
	End  []byte `json:"end"`
	Last bool   `json:"last"` // there are no rows behind it
}

// CanResume reports whether another gateway can go on with the job.
func (j *Job) CanResume() bool { return j.Resumable || j.Ingest != nil }

// Rewrites reports whether the job writes the rows anew, and not index entries alone.
func (j *Job) Rewrites() bool { return j.Table.ID != j.OldID }

// WritesRows reports whether the job writes rows anew: all of them or those of some partitions.
func (j *Job) WritesRows() bool { return j.Rewrites() || len(j.Reorganized) > 0 }

// Source are the physical ids of the rows that the job reads, in ascending order.
func (j *Job) Source() []int64 {
	if len(j.Reorganized) > 0 {
		return slices.Sorted(slices.Values(j.Reorganized))
	}
	return slices.Sorted(slices.Values(j.Physical))
}

// written are the ranges of what the job writes.
func (j *Job) written() (ranges []kvclient.KeyRange) {
	if !j.WritesRows() {
		return indexRanges(j.Physical, j.Build)
	}
	fresh := slices.DeleteFunc(j.Table.PhysicalIDs(), func(id int64) bool { return slices.Contains(j.Physical, id) })
	if j.Rewrites() {
		fresh = append(fresh, j.Table.ID) // what the job notes of rows is there
	}
	return tableRanges(fresh)
}

// replaced is what nobody needs when the job is done.
func (j *Job) replaced() garbage {
	if j.Rewrites() {
		return garbage{Tables: append(slices.Clone(j.Physical), j.OldID)}
	}
	return garbage{Tables: j.Reorganized, IndexesOf: j.Physical, Indexes: j.Dropped}
}

// tableRanges are all keys under table ids. Neighbours, such as the partitions of a new table, are one range.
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

// A table with a job has a change log: each transaction that writes a row adds a key with the handle of the row, behind the prefix of an
// index whose id is the negative number of the log's segment. Two that write the same key write the same row, so the log adds no conflicts.

// ChangeLogRange has the keys of a segment.
func ChangeLogRange(table, segment int64) kvclient.KeyRange {
	return kvclient.KeyRange(tablekey.IndexRange(table, -segment))
}

// changeLogs has the keys of all segments.
func changeLogs(table int64) kvclient.KeyRange {
	return kvclient.KeyRange{Start: tablekey.IndexPrefix(table, -1<<62), End: tablekey.IndexPrefix(table, 0)}
}

// errCancelledJob is TiDB's error of a job that ADMIN CANCEL DDL JOBS has ended.
var errCancelledJob = &mysql.SQLError{Code: 8214, State: mysql.DefaultMySQLState, Message: "Cancelled DDL job"}

// errJobLost says that another gateway goes on with a job.
var errJobLost = errors.New("another gateway has taken over the DDL job")

// Save writes the progress in a transaction of the job, which conflicts with all others of it. It fails if the job is to end.
func (j *Job) Save(ctx context.Context, txn Txn) error {
	if err := j.check(ctx, txn); err != nil {
		return err
	}
	return setJSON(txn, metaKey(jobPrefix, j.ID), j)
}

// check returns an error if the job is to end: another gateway has taken it over, or somebody has cancelled it.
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
