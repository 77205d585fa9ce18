package catalog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/storage/kvclient"
)

// A full restore into a cluster that has had no gateway closes the schema before it writes anything, by replacing the schema
// version with a text that no release can parse as a number. A gateway that is about to bootstrap the schema then either conflicts
// with the restore or finds the text and stops. The restore opens the schema when all data is written. For other clusters, see
// onlinerestore.go.

// closedVersion is the value of the version key while the schema is closed.
var closedVersion = []byte("a backup is being restored, or was not restored to its end: wait, or run scree restore again")

// CloseSchema prevents gateways from starting until OpenSchema is called. begun is an earlier, interrupted restore into this
// cluster, or nil. If that restore has already opened the schema, CloseSchema returns true. Otherwise the cluster must be empty,
// apart from what that restore has written.
func CloseSchema(ctx context.Context, store Store, begun *coordination.Restore) (opened bool, err error) {
	for {
		opened, err = tryClose(ctx, store, begun)
		if !kvutil.IsRace(err) {
			return opened, err
		}
	}
}

func tryClose(ctx context.Context, store Store, begun *coordination.Restore) (opened bool, err error) {
	txn, err := store.Begin(ctx)
	if err != nil {
		return false, err
	}
	defer txn.Rollback()
	version, err := txn.Get(ctx, versionKey)
	if err != nil || bytes.Equal(version, closedVersion) {
		return false, err
	}
	if begun == nil || begun.Closes { // otherwise the earlier restore wrote tables without closing the schema
		if begun != nil && version != nil {
			return true, nil
		}
		if err := requireEmpty(ctx, txn); err != nil {
			return false, err
		}
	}
	if err := txn.Set(versionKey, closedVersion); err != nil {
		return false, err
	}
	return false, txn.Commit(ctx)
}

// ErrNotEmpty is returned for a restore into a cluster that is in use.
var ErrNotEmpty = errors.New("the cluster has tables or users already: restore into a new one")

// requireEmpty returns ErrNotEmpty if any key exists in BackupRanges.
func requireEmpty(ctx context.Context, txn Txn) error {
	for _, r := range BackupRanges() {
		it := txn.Scan(ctx, r, false)
		_, _, found, err := it.Next()
		it.Close()
		if err != nil {
			return err
		}
		if found {
			return ErrNotEmpty
		}
	}
	return nil
}

// IsVersionKey reports whether key is the schema version key, which OpenSchema writes.
func IsVersionKey(key []byte) bool { return bytes.Equal(key, versionKey) }

// VersionKey returns the key of the schema version. The caller must not change it.
func VersionKey() []byte { return versionKey }

// OpenSchema completes a restore that has written all its data at ts. version is the schema version in the backup, or nil if the
// backup has none. OpenSchema fails if another process has written meta keys during the restore.
func OpenSchema(ctx context.Context, store Store, ts uint64, version []byte) error {
	if err := requireUnchanged(ctx, store, ts); err != nil {
		return err
	}
	txn, err := store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	if now, err := txn.Get(ctx, versionKey); err != nil || !bytes.Equal(now, closedVersion) {
		return errors.Join(errors.New("the schema was opened by another process"), err)
	}
	if version == nil {
		if err := txn.Delete(versionKey); err != nil {
			return err
		}
		return txn.Commit(ctx)
	}
	if err := txn.Set(versionKey, version); err != nil {
		return err
	}
	if err := resumeRestored(ctx, txn); err != nil {
		return err
	}
	return txn.Commit(ctx)
}

// resumeRestored prepares the records of a backup in txn for further DDL.
func resumeRestored(ctx context.Context, txn Txn) error {
	restored, err := readFrom(ctx, txn, nil)
	if err != nil {
		return err
	}
	u, err := findUsedIDs(ctx, txn, restored)
	if err != nil {
		return err
	}
	stored, err := lastTableWithRows(ctx, txn)
	if err != nil {
		return err
	}
	if _, err := raiseID(ctx, txn, max(u.greatest, stored)); err != nil {
		return err
	}
	return restartJobs(ctx, txn)
}

// restartJobs resets the checkpoints of the running DDL jobs in a backup. Their snapshots predate the restore, so they would find
// no rows.
func restartJobs(ctx context.Context, txn Txn) error {
	var jobs []*Job
	if err := scanJSON(ctx, txn, jobPrefix, func(j *Job) { jobs = append(jobs, j) }); err != nil {
		return err
	}
	for _, j := range jobs {
		if j.State != JobRunning {
			continue
		}
		j.Progress = Progress{}
		if err := kvutil.SetJSON(txn, metaKey(jobPrefix, j.ID), j); err != nil {
			return err
		}
	}
	return nil
}

// requireUnchanged returns an error if any meta key other than the schema version has changed since ts.
func requireUnchanged(ctx context.Context, store Store, ts uint64) error {
	now, err := store.TS(ctx)
	if err != nil {
		return err
	}
	before, after := store.BeginAt(ts), store.BeginAt(now)
	defer before.Rollback()
	defer after.Rollback()
	all := kvclient.KeyRange{Start: []byte("m"), End: []byte("n")}
	was, is := before.Scan(ctx, all, false), after.Scan(ctx, all, false)
	defer was.Close()
	defer is.Close()
	for {
		key, val, ok, err := nextRecord(was)
		if err != nil {
			return err
		}
		keyNow, valNow, okNow, err := nextRecord(is)
		if err != nil || !ok && !okNow {
			return err
		}
		if ok != okNow || !bytes.Equal(key, keyNow) || !bytes.Equal(val, valNow) {
			if !okNow || ok && bytes.Compare(key, keyNow) < 0 {
				keyNow = key
			}
			return fmt.Errorf("another process wrote to the cluster during the restore (meta key %q): "+
				"restore again with new data directories", keyNow)
		}
	}
}

// nextRecord returns the next pair of it, skipping the schema version key.
func nextRecord(it kvclient.Iterator) (key, val []byte, ok bool, err error) {
	for {
		key, val, ok, err = it.Next()
		if err != nil || !ok || !IsVersionKey(key) {
			return key, val, ok, err
		}
	}
}

// parseNumber parses a decimal meta value. It returns coordination.ErrRestoring if the schema is closed, and ErrLost
// after MarkLost.
func parseNumber(key, val []byte) (int64, error) {
	if bytes.Equal(val, closedVersion) {
		return 0, coordination.ErrRestoring
	}
	if bytes.Equal(val, lostVersion) {
		return 0, ErrLost
	}
	v, err := strconv.ParseInt(string(val), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("meta key %q: %w", key, err)
	}
	return v, nil
}
