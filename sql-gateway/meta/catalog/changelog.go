package catalog

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// A table with a running job has a change log. A transaction that writes a row also writes a key with the row's handle under a
// pseudo-index whose id is the negated number of the current log segment. Two transactions write the same log key only if they
// write the same row, so the log adds no write conflicts.
//
// The catch-up compares each logged row at the timestamps that begin and end its segment, so a transaction must commit between
// those two. Metadata locks alone do not ensure that, because stores choose the timestamp of a one-phase or async commit:
//
//	not earlier   fenceSegment, and transaction.State.Use for jobs that run on a gateway of an earlier release
//	not later     RetainLocks, if the writer gives up on a commit request that may still arrive

const (
	// jobSegments is the number of segments reserved for each job. Jobs must not share segments, because a job's cleanup may run
	// while the next job on the table is logging. Earlier releases number the segments of every job from 1.
	jobSegments = 1 << 20
	// logDeleteKeys is the number of log keys that one transaction deletes.
	logDeleteKeys = 8192
)

// firstSegment returns the first of the segments that are reserved for a job.
func firstSegment(job int64) int64 { return job*jobSegments + 1 }

// ChangeLogRange returns the key range of a change log segment.
func ChangeLogRange(table, segment int64) kvclient.KeyRange {
	return kvclient.KeyRange(tablekey.IndexRange(table, -segment))
}

// changeLogs returns the key ranges of all segments that the job may have used.
func (j *Job) changeLogs() []kvclient.KeyRange {
	from := func(first int64) kvclient.KeyRange {
		return kvclient.KeyRange{Start: ChangeLogRange(j.OldID, first+jobSegments-1).Start, End: ChangeLogRange(j.OldID, first).End}
	}
	ranges := []kvclient.KeyRange{from(firstSegment(j.ID))}
	if j.FirstSegment == 0 {
		ranges = append(ranges, from(1))
	}
	return ranges
}

// fenceSegment makes all transactions that log to a segment commit after the timestamps issued so far. The
// caller holds the table's exclusive lock.
//
// An autocommit statement that has waited for the lock has an old start timestamp, and a store that has served no later read
// would commit it just above that. Reading the segment from its leaders raises their max_ts; a stale read would not.
func (jr *jobRunner) fenceSegment(ctx context.Context, segment kvclient.KeyRange) error {
	txn, err := jr.store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	return kvutil.Each(txn.Scan(ctx, segment, false), func(_, _ []byte) error { return nil })
}

// deleteLog deletes the log keys in r, in transactions. DeleteRange would also remove their commit records, which decide the
// outcome of any lock that their transactions have left on other keys. Garbage collection resolves those locks first.
func (jr *jobRunner) deleteLog(ctx context.Context, r kvclient.KeyRange) error {
	for {
		var keys [][]byte
		err := inTxn(ctx, jr.store, func(txn Txn) (err error) {
			keys, err = firstKeys(ctx, txn, r, logDeleteKeys)
			for _, key := range keys {
				err = errors.Join(err, txn.Delete(key))
			}
			return err
		})
		switch {
		case kvutil.IsRace(err): // another gateway deletes them too
		case err != nil:
			return fmt.Errorf("delete the change log of a DDL job: %w", err)
		case len(keys) < logDeleteKeys:
			return nil
		default:
			r.Start = keys[len(keys)-1]
		}
	}
}

// firstKeys returns up to limit keys from the start of r.
func firstKeys(ctx context.Context, txn Txn, r kvclient.KeyRange, limit int) (keys [][]byte, err error) {
	it := txn.Scan(ctx, r, false)
	defer it.Close()
	for len(keys) < limit {
		key, _, ok, err := it.Next()
		if err != nil || !ok {
			return keys, err
		}
		keys = append(keys, bytes.Clone(key))
	}
	return keys, nil
}
