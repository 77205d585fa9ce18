package catalog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/storage/kvclient"
)

// A restore closes the schema before it writes anything: the version is a text then, which gateways of no release can read as one. So one
// that is about to make the first schema either conflicts with the restore, or finds the text and ends. The restore opens the schema when all
// is there.

// closedVersion is the version of a closed schema. Gateways of earlier releases log it.
var closedVersion = []byte("a backup is being restored, or was not restored to its end: wait, or run scree restore again")

// CloseSchema keeps gateways from starting until OpenSchema. begun is a restore that was at work here before, nil if there was none: it may
// have opened the schema already, which CloseSchema then returns. Else the cluster must be empty.
func CloseSchema(ctx context.Context, store Store, begun *coordination.Restore) (opened bool, err error) {
	for {
		opened, err = tryClose(ctx, store, begun)
		if !isRace(err) {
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
	if begun == nil || begun.Closes { // others have written tables before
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

// ErrNotEmpty is the error of a restore into a cluster that has a schema.
var ErrNotEmpty = errors.New("the cluster has tables or users already: restore into a new one, before its first gateway starts")

// requireEmpty looks for anything that a backup has.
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

// IsVersionKey reports whether a key is that of the schema's version, which OpenSchema writes.
func IsVersionKey(key []byte) bool { return bytes.Equal(key, versionKey) }

// OpenSchema ends a restore that has written everything at ts, with the version that the schema has in the backup; nil: it has none. The error
// is that of a cluster that others have written to.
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
		return errors.Join(errors.New("the schema has been opened by others"), err)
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
	if err := restartJobs(ctx, txn); err != nil {
		return err
	}
	return txn.Commit(ctx)
}

// restartJobs has the jobs of a backup begin anew: they would go on to read rows as of a time before these were restored, and find none.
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
		if err := setJSON(txn, metaKey(jobPrefix, j.ID), j); err != nil {
			return err
		}
	}
	return nil
}

// requireUnchanged compares the records of the schema, accounts and gateways with those of ts.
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
			return fmt.Errorf("something has written to the cluster while the backup was restored (meta key %q): begin anew, with new data directories", keyNow)
		}
	}
}

// nextRecord leaves the version of the schema out.
func nextRecord(it kvclient.Iterator) (key, val []byte, ok bool, err error) {
	for {
		key, val, ok, err = it.Next()
		if err != nil || !ok || !IsVersionKey(key) {
			return key, val, ok, err
		}
	}
}

// parseNumber reads a decimal record.
func parseNumber(key, val []byte) (int64, error) {
	if bytes.Equal(val, closedVersion) {
		return 0, coordination.ErrRestoring
	}
	v, err := strconv.ParseInt(string(val), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("meta key %q: %w", key, err)
	}
	return v, nil
}
