package catalog

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/storage/kvclient"
)

// An online restore restores a whole backup into an empty cluster whose gateways are running. It has three steps:
//
//  1. BeginOnlineRestore stores a marker. While that exists, the schema and the accounts cannot change, so no table gets an ID that
//     the backup uses.
//  2. The caller ingests the rows under their original IDs. No table refers to them yet.
//  3. FinishOnlineRestore replaces the meta records and deletes the marker, in one transaction. The schema version gets a new
//     generation, as after an unsafe recovery, so gateways discard what they have cached by ID.
//
// Clients therefore see either the empty cluster or all of the backup. Gateways keep their leases, and can start at any time.

// MetaRange returns the keys of all meta records.
func MetaRange() kvclient.KeyRange { return kvclient.KeyRange{Start: []byte("m_"), End: []byte("m`")} }

// TemporaryRows returns the keys of the rows of all temporary tables.
func TemporaryRows() kvclient.KeyRange {
	return kvclient.KeyRange{Start: tablekey.AppendTablePrefix(nil, schema.TemporaryFirst), End: []byte("t\x81")}
}

// FindOnlineRestore returns the marker of an unfinished online restore, or nil, and whether a gateway has bootstrapped the cluster.
func FindOnlineRestore(ctx context.Context, store Store) (begun *coordination.Restore, bootstrapped bool, err error) {
	err = inTxn(ctx, store, func(txn Txn) error {
		version, err := txn.Get(ctx, versionKey)
		if err != nil {
			return err
		}
		bootstrapped = version != nil && !bytes.Equal(version, closedVersion)
		begun, err = readRestoreMarker(ctx, txn)
		return err
	})
	return begun, bootstrapped, err
}

func readRestoreMarker(ctx context.Context, txn Txn) (*coordination.Restore, error) {
	val, err := txn.Get(ctx, restoreKey)
	if err != nil || val == nil {
		return nil, err
	}
	r := new(coordination.Restore)
	return r, recordError(restoreKey, json.Unmarshal(val, r))
}

// checkNotRestoring returns coordination.ErrRestoring during an online restore. txn must write the schema version or the global ID,
// so that it conflicts with a restore that begins meanwhile.
func checkNotRestoring(ctx context.Context, txn Txn) error {
	if begun, err := readRestoreMarker(ctx, txn); err != nil || begun == nil {
		return err
	}
	return coordination.ErrRestoring
}

// CheckNotRestoringAt returns coordination.ErrRestoring if an online restore was unfinished at a timestamp.
func CheckNotRestoringAt(ctx context.Context, store Store, ts uint64) error {
	txn := store.BeginAt(ts)
	defer txn.Rollback()
	return checkNotRestoring(ctx, txn)
}

// ExcludeRestore makes txn fail if an online restore is unfinished, or begins before txn commits.
func ExcludeRestore(ctx context.Context, txn Txn) error {
	if err := checkNotRestoring(ctx, txn); err != nil {
		return err
	}
	return txn.Delete(restoreKey)
}

// CheckEmpty returns ErrNotEmpty unless the catalog is as a new cluster has it. The password of root, resource groups, placement
// policies and settings do not count.
func CheckEmpty(ctx context.Context, store Store) error {
	return inTxn(ctx, store, func(txn Txn) error { return checkEmpty(ctx, txn) })
}

func checkEmpty(ctx context.Context, txn Txn) error {
	s, err := readFrom(ctx, txn, nil)
	if err != nil {
		return err
	}
	found := func(what string) error { return fmt.Errorf("%w (found %s)", ErrNotEmpty, what) }
	for t := range s.StoredEntries() {
		return found("table " + t.DB + "." + t.Name)
	}
	for r := range s.AllRoutines() {
		return found("stored program " + r.DB + "." + r.Name)
	}
	for _, db := range s.Databases() {
		if db.Name != "mysql" && db.Name != "test" {
			return found("database " + db.Name)
		}
	}
	err = scanRecords(ctx, txn, accountPrefix, func(_ []byte, a *account.Account) error {
		if a.Name.User != account.Root("").Name.User {
			return found("account " + a.Name.Plain())
		}
		return nil
	})
	if err != nil {
		return err
	}
	const purgeable = "dropped data that awaits garbage collection" // which would delete restored rows with the same ID
	for _, other := range []struct {
		keys kvclient.KeyRange
		what string
	}{
		{keysOf(droppedPrefix), purgeable}, {keysOf(garbagePrefix), purgeable}, {keysOf(jobPrefix), "a DDL job"},
		{kvclient.KeyRange{Start: keysOf(reservationPrefix).Start, End: temporaryKeys(reservationPrefix).Start}, "a table being created"},
		{keysOf(channelPrefix), "a replication channel"}, {keysOf(BackupSchedulePrefix), "a backup schedule"},
	} {
		if err := kvutil.Each(txn.Scan(ctx, other.keys, false), func(_, _ []byte) error { return found(other.what) }); err != nil {
			return err
		}
	}
	return nil
}

// temporaryKeys returns the keys under a prefix that have the ID of a temporary table.
func temporaryKeys(prefix string) kvclient.KeyRange {
	return kvclient.KeyRange{Start: metaKey(prefix, schema.TemporaryFirst), End: keysOf(prefix).End}
}

// BeginOnlineRestore stores the marker r if the cluster is empty.
func BeginOnlineRestore(ctx context.Context, store Store, r *coordination.Restore) error {
	return inTxnUntilDecided(ctx, store, func(txn Txn) error {
		if err := errors.Join(checkNotRestoring(ctx, txn), checkEmpty(ctx, txn)); err != nil {
			return err
		}
		for _, key := range [][]byte{versionKey, globalIDKey} { // conflicts with DDL that has not seen the marker
			if err := advanceInt(ctx, txn, key, 0, 0); err != nil {
				return err
			}
		}
		return kvutil.SetJSON(txn, restoreKey, r)
	})
}

// FinishOnlineRestore publishes the schema and the accounts of from, whose rows have been ingested under the marker r. It returns
// when all running gateways have loaded them.
func FinishOnlineRestore(ctx context.Context, store Store, r *coordination.Restore, from *Backup) error {
	err := inTxnUntilDecided(ctx, store, func(txn Txn) error {
		if begun, err := readRestoreMarker(ctx, txn); err != nil || begun == nil || *begun != *r {
			return errors.Join(errors.New("the restore was finished by another process"), err)
		}
		if from.Version != 0 { // otherwise the original has had no gateway, and the backup has only keys of TiKV clients
			if err := replaceCatalog(ctx, txn, from); err != nil {
				return err
			}
		}
		return txn.Delete(restoreKey)
	})
	if err != nil {
		return err
	}
	if err := awaitGateways(ctx, store); err != nil {
		return fmt.Errorf("the restore has finished, but not all gateways have confirmed the new schema: %w", err)
	}
	return nil
}

func inTxnUntilDecided(ctx context.Context, store Store, do func(Txn) error) error {
	for {
		if err := inTxn(ctx, store, do); !kvutil.IsRace(err) {
			return err
		}
	}
}

// replaceCatalog replaces the meta records in txn with those of from. If from has no accounts, the cluster keeps its own, so that
// root does not lose its password.
func replaceCatalog(ctx context.Context, txn Txn, from *Backup) error {
	version, errVersion := getInt(ctx, txn, versionKey)
	lastID, errID := getInt(ctx, txn, globalIDKey)
	accountsVersion, errAccounts := getInt(ctx, from.meta, accountsVersionKey)
	if err := errors.Join(errVersion, errID, errAccounts); err != nil {
		return err
	}
	version = (generation(max(version, from.Version)) + 1) * versionGap
	kept := keptByOnlineRestore()
	if accountsVersion == 0 {
		kept = append(kept, singleKey(accountsVersionKey), keysOf(accountPrefix), keysOf(failuresPrefix))
	}
	if err := replaceRecords(ctx, txn, from.meta, kept); err != nil {
		return err
	}
	versionText := strconv.AppendInt(nil, version, 10)
	if accountsVersion != 0 {
		if err := txn.Set(accountsVersionKey, versionText); err != nil {
			return err
		}
	}
	if _, err := raiseID(ctx, txn, lastID); err != nil {
		return err
	}
	return errors.Join(
		txn.Set(versionKey, versionText), releaseTableLocks(txn, from.Snapshot), resumeRestored(ctx, txn),
		changes.Note(ctx, txn, &changes.SchemaChange{Restart: true}),
	)
}

// keptByOnlineRestore returns the meta keys that describe the running cluster rather than its data.
func keptByOnlineRestore() []kvclient.KeyRange {
	kept := append(notBackedUp(), keysOf(diffPrefix), temporaryKeys(reservationPrefix), temporaryKeys(routinePrefix))
	for _, key := range [][]byte{versionKey, recoveryEpochKey, lastFlashbackKey, lastBlockKey, gcLeaseKey} {
		kept = append(kept, singleKey(key))
	}
	return kept
}

// replaceRecords deletes the records of all kinds, and then writes meta. It does neither in the ranges of kept.
func replaceRecords(ctx context.Context, txn Txn, meta records, kept []kvclient.KeyRange) error {
	var old [][]byte
	for _, k := range kinds {
		for _, r := range kvutil.Subtract([]kvclient.KeyRange{k.keys()}, kept) {
			err := kvutil.Each(txn.Scan(ctx, r, false), func(key, _ []byte) error {
				old = append(old, slices.Clone(key))
				return nil
			})
			if err != nil {
				return err
			}
		}
	}
	for _, key := range old {
		if err := txn.Delete(key); err != nil {
			return err
		}
	}
	for _, r := range kvutil.Subtract([]kvclient.KeyRange{MetaRange()}, kept) {
		if err := kvutil.Each(meta.Scan(ctx, r, false), txn.Set); err != nil {
			return err
		}
	}
	return nil
}

// releaseTableLocks removes the locks of LOCK TABLES from the tables of s. A running gateway may have the ID of their owner, so
// they would never expire.
func releaseTableLocks(txn Txn, s *schema.Snapshot) error {
	for _, locked := range s.TablesWith(schema.HasLocks) {
		t := locked.Clone()
		t.Locks = nil
		if err := kvutil.SetJSON(txn, metaKey(tablePrefix, t.ID), schema.TableRecord{Table: t}); err != nil {
			return err
		}
	}
	return nil
}
