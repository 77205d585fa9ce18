package catalog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/autoid"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
	"github.com/scree-db/scree/storage/kvclient"
)

// flashbackRanges are the keys that a flashback puts back: rows, and the kinds of records that follow them.
func flashbackRanges() []kvclient.KeyRange {
	ranges := []kvclient.KeyRange{{Start: []byte("t"), End: []byte("u")}}
	for _, k := range kinds {
		if k.past {
			ranges = append(ranges, k.keys())
		}
	}
	slices.SortFunc(ranges, func(a, b kvclient.KeyRange) int { return bytes.Compare(a.Start, b.Start) })
	return ranges
}

// Flashback puts all tables of the cluster, rows and definitions, back to ts, when the schema was then. All tables are taken
// from all transactions for that; those that cannot end in time are waited for as by other DDL.
//
// It refuses to go back past a table rebuild, a DROP INDEX or the removal of a partition. Their data is retained for backups only:
// a rebuild deletes the id counters of the old table, and a flashback does not restore counters.
func (c *Catalog) Flashback(ctx context.Context, ts uint64, then *schema.Snapshot) ([]schema.Warning, error) {
	if err := checkNoJobAt(then); err != nil {
		return nil, err
	}
	held, err := c.excludeAll(ctx)
	if err != nil {
		return nil, err
	}
	defer held.release(ctx)
	if err := c.checkFlashback(ctx, ts, then); err != nil {
		return nil, err
	}
	undoTS, err := c.store.TS(ctx)
	if err != nil {
		return nil, err
	}
	warnings, err := removalWarnings(then, c.Current(), undoTS)
	if err != nil {
		return nil, err
	}
	if err := c.undoCounterResets(ctx, ts, then); err != nil {
		return nil, fmt.Errorf("flashback to %d: restore the AUTO_INCREMENT counters: %w", ts, err)
	}
	if err := PutBack(ctx, c.store, ts); err != nil {
		return nil, fmt.Errorf("flashback to %d: %w", ts, err)
	}
	if err := errors.Join(c.reload(ctx), c.loadStats(ctx)); err != nil {
		return nil, fmt.Errorf("flashback finished, but the schema cannot be read: %w", err)
	}
	if err := c.waitForVersion(ctx, c.Current().Version); err != nil {
		c.log.Warn("flashback finished, but not all gateways have confirmed the new schema", "err", err)
	}
	return warnings, nil
}

// undoCounterResets raises the AUTO_INCREMENT counters that ALTER TABLE has reset since ts, because they may be below the rows that
// return. then is the schema at ts.
func (c *Catalog) undoCounterResets(ctx context.Context, ts uint64, then *schema.Snapshot) error {
	var reset []int64
	for _, id := range then.TableIDs() {
		old := then.ByID(id)
		if old.View != nil || old.AutoColumn() == nil {
			continue
		}
		t, err := c.withRows(ctx, id)
		if err != nil {
			return err
		}
		if t != nil && (t.AutoIncEra != old.AutoIncEra || t.AutoIncStart != old.AutoIncStart) {
			reset = append(reset, id)
		}
	}
	past := c.store.BeginAt(ts)
	defer past.Rollback()
	for attempt := 1; len(reset) > 0; attempt++ {
		err := inTxn(ctx, c.store, func(txn Txn) (err error) {
			for i := 0; i < len(reset) && err == nil; i++ {
				err = autoid.UndoReset(ctx, txn, past, reset[i])
			}
			return err
		})
		if !kvutil.IsRace(err) || attempt == raiseAttempts {
			return err
		}
	}
	return nil
}

// checkNoJobAt fails if a DDL job was changing a table of then. A flashback would leave that table waiting for the job forever.
func checkNoJobAt(then *schema.Snapshot) (err error) {
	then.SomeTable(func(t *schema.Table) bool {
		if t.JobID != 0 {
			err = sqlerr.Errorf(mysql.ErrUnknown,
				"FLASHBACK is not possible: DDL job %d was changing table %s.%s at that time; choose a time before or after it",
				t.JobID, t.DB, t.Name)
		}
		return err != nil
	})
	return err
}

// excludeAll takes all tables, as they are when it returns.
func (c *Catalog) excludeAll(ctx context.Context) (*exclusive, error) {
	for {
		ids := c.Current().TableIDs()
		held, err := c.excludeIdle(ctx, ids...)
		if err != nil {
			return nil, err
		}
		if err = c.reload(ctx); err == nil && slices.Equal(ids, c.Current().TableIDs()) {
			return held, nil
		}
		held.release(ctx)
		if err != nil {
			return nil, err
		}
	}
}

// checkFlashback fails if a flashback cannot restore then, the schema at ts.
func (c *Catalog) checkFlashback(ctx context.Context, ts uint64, then *schema.Snapshot) error {
	what, err := lostSince(then, func(id int64) (*schema.Table, error) { return c.withRows(ctx, id) })
	if err != nil || what == "" {
		return err
	}
	if undoes, err := undoesFlashback(ctx, c.store, ts, then); err != nil || undoes {
		return err
	}
	deleted, err := LostSince(ctx, c.store, ts)
	if err != nil {
		return err
	}
	advice := fmt.Sprintf("scree backup DIRECTORY --at %d copies the tables of that time", ts)
	if deleted != "" {
		advice = fmt.Sprintf("the data of %s is not kept", deleted)
	}
	return sqlerr.Errorf(mysql.ErrUnknown, "FLASHBACK is not possible: %s since that time; %s", what, advice)
}

// lostSince says which table or index of a past schema is not there now, as its data may be gone; empty: all are. find gives the tables that
// have their rows, nil for others.
func lostSince(then *schema.Snapshot, find func(id int64) (*schema.Table, error)) (string, error) {
	for _, id := range then.TableIDs() {
		old := then.ByID(id)
		if old.View != nil {
			continue
		}
		t, err := find(id)
		switch {
		case err != nil:
			return "", err
		case t == nil:
			return fmt.Sprintf("table %s.%s has been rebuilt, replaced or purged", old.DB, old.Name), nil
		case !t.HasPartitionsOf(old):
			return fmt.Sprintf("a partition of table %s.%s has been dropped, truncated, exchanged or reorganized", old.DB, old.Name), nil
		}
		for _, ix := range old.Indexes {
			if !slices.ContainsFunc(t.Indexes, func(i *schema.Index) bool { return i.ID == ix.ID }) {
				return fmt.Sprintf("index %s of table %s.%s has been dropped", ix.Name, old.DB, old.Name), nil
			}
		}
	}
	return "", nil
}

// PutBack puts the tables of a cluster back to ts, for who knows that no transactions are in the way. Gateways learn of it by
// a new version of the schema. It is written while the tables are closed and after the timestamp of the flashback was
// taken: a change of the schema that has begun before conflicts with it, and what begins later sees what is put back.
func PutBack(ctx context.Context, store Store, ts uint64) error {
	var last lastFlashback
	err := inTxn(ctx, store, func(txn Txn) (err error) {
		last, err = readLastFlashback(ctx, txn)
		return errors.Join(err, checkNotRestoring(ctx, txn))
	})
	if err == nil {
		err = checkNotTorn(last.Torn, ts)
	}
	if err != nil {
		return err
	}
	record, resuming := lastFlashback{Target: ts, Torn: last.Torn}, false
	if record.Started, err = store.TS(ctx); err != nil {
		return err
	}
	err = store.Flashback(ctx, kvclient.Flashback{
		Ranges: flashbackRanges(), Version: ts,
		Resuming: func(context.Context) error {
			resuming = true
			return checkNotTorn(last.tornUntil(math.MaxUint64), ts)
		},
		Prepared: func(ctx context.Context) error {
			now, err := store.TS(ctx) // after the commit timestamp of the rewritten rows
			if err != nil {
				return err
			}
			if resuming {
				record.Torn = last.tornUntil(now)
			}
			for attempt := 1; ; attempt++ {
				if err := raiseVersion(ctx, store, record); !kvutil.IsRace(err) || attempt == raiseAttempts {
					return err
				}
				if err := pause(ctx, membersPoll); err != nil {
					return err
				}
			}
		},
	})
	if err != nil {
		return err
	}
	if err := finishLastFlashback(context.WithoutCancel(ctx), store, record.Started); err != nil {
		return fmt.Errorf("flashback finished, but that cannot be recorded: %w", err)
	}
	return nil
}

// raiseAttempts bounds the retries of raiseVersion, during which all tables are closed.
const raiseAttempts = 500

// raiseVersion tells gateways, and the binary log if the schema has changed since the flashback's target.
func raiseVersion(ctx context.Context, store Store, record lastFlashback) error {
	past := store.BeginAt(record.Target)
	defer past.Rollback()
	then, err := getInt(ctx, past, versionKey)
	if err != nil {
		return err
	}
	txn, err := store.Begin(ctx)
	if err != nil {
		return err
	}
	defer txn.Rollback()
	version, err := getInt(ctx, txn, versionKey)
	if err != nil {
		return err
	}
	if version != then {
		if err := changes.Note(ctx, txn, &changes.SchemaChange{Restart: true}); err != nil {
			return err
		}
	}
	if err := txn.Set(versionKey, strconv.AppendInt(nil, version+1, 10)); err != nil {
		return err
	}
	record.Version = version + 1
	if err := kvutil.SetJSON(txn, lastFlashbackKey, record); err != nil {
		return err
	}
	return txn.Commit(ctx)
}
