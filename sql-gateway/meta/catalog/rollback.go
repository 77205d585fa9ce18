package catalog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"time"

	"github.com/scree-db/scree/internal/recoveryepoch"
	"github.com/scree-db/scree/sql-gateway/kv/kvutil"
	"github.com/scree-db/scree/sql-gateway/meta/autoid"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/replication/changes"
)

// An unsafe recovery can roll the catalog back while data that was written under later ids survives in other regions. One
// transaction repairs that: it advances every counter by a gap that the lost history cannot have crossed, and records the recovery
// epoch. The gap is multiplied by the number of recoveries since the recorded one, because the lost history may include repairs.
//
// A gateway compares the epochs before it uses a new schema lease, which covers writes of rows, and in every transaction that
// allocates a global id or changes the schema. It learns of a repair by the generation of the schema version.
const (
	versionGap   = 1_000_000_000_000
	globalIDGap  = 1_000_000_000
	temporaryGap = 1_000_000 * temporaryBlock
	// tableLocalGap is for the ids of columns and indexes. Rows store a column id in 32 bits.
	tableLocalGap = 100_000

	// epochCheckMax bounds the check of the recovery epoch under a valid lease.
	epochCheckMax = 5 * time.Second
)

// generation returns the part of a schema version that only a repair or an online restore changes.
func generation(version int64) int64 { return version / versionGap }

// EpochSource returns the placement driver's recovery epoch.
type EpochSource func(context.Context) (recoveryepoch.Epoch, error)

// rollbackRepair repairs the catalog after an unsafe recovery. It has no state.
type rollbackRepair struct {
	store Store
	log   *slog.Logger
	epoch EpochSource // nil: the catalog cannot be rolled back
}

// RepairRollback repairs the catalog unless that has been done for the current recovery epoch.
func RepairRollback(ctx context.Context, store Store, epoch EpochSource) error {
	return rollbackRepair{store, slog.New(slog.DiscardHandler), epoch}.run(ctx)
}

// UnawareOfRepair returns those of the gateways that hold no lease on the repaired catalog.
func UnawareOfRepair(ctx context.Context, store Store, gateways []string) (unaware []string, err error) {
	err = inTxn(ctx, store, func(txn Txn) error {
		version, err := getInt(ctx, txn, versionKey)
		if err != nil {
			return err
		}
		members, err := membersOf(ctx, txn)
		unaware = slices.DeleteFunc(slices.Clone(gateways), func(id string) bool {
			return generation(members[id].Version) == generation(version)
		})
		return err
	})
	return unaware, err
}

// guard repairs the catalog if txn reads one that needs it. txn then fails with a write conflict if it writes the schema version or
// a global id counter.
func (r rollbackRepair) guard(ctx context.Context, txn Txn) error {
	if _, steps, err := r.pending(ctx, txn); err != nil || steps == 0 {
		return err
	}
	return r.run(ctx)
}

// pending returns the current epoch, and the number of recoveries that the catalog in txn has not been repaired for.
func (r rollbackRepair) pending(ctx context.Context, txn Txn) (current recoveryepoch.Epoch, steps int64, err error) {
	if r.epoch == nil {
		return current, 0, nil
	}
	text, err := txn.Get(ctx, recoveryEpochKey) // first, because this read may wait for a recovery
	if err != nil {
		return current, 0, err
	}
	var repaired recoveryepoch.Epoch
	if text != nil {
		if err := json.Unmarshal(text, &repaired); err != nil {
			return current, 0, fmt.Errorf("meta key %q: %w", recoveryEpochKey, err)
		}
	}
	if current, err = r.epoch(ctx); err != nil || current.Count == 0 || current == repaired {
		return current, 0, err
	}
	return current, max(current.Count-repaired.Count, 1), nil
}

func (r rollbackRepair) run(ctx context.Context) error {
	for r.epoch != nil {
		repaired := false
		err := inTxn(ctx, r.store, func(txn Txn) error {
			current, steps, err := r.pending(ctx, txn)
			if err != nil || steps == 0 {
				return err
			}
			s, err := readFrom(ctx, txn, nil)
			if err != nil || s.Version == 0 { // a catalog that is missing must not appear to exist
				return err
			}
			repaired = true
			return r.repair(ctx, txn, s, current, steps)
		})
		switch {
		case kvutil.IsRace(err):
			continue
		case err != nil:
			return fmt.Errorf("check the catalog for an unsafe recovery: %w", err)
		case repaired:
			r.log.Warn("unsafe recovery: advanced all id counters and cancelled running DDL jobs")
		}
		break
	}
	return nil
}

func (r rollbackRepair) repair(ctx context.Context, txn Txn, s *schema.Snapshot, epoch recoveryepoch.Epoch, steps int64) error {
	for _, id := range s.TableIDs() {
		t := s.ByID(id).Clone()
		if t.View != nil {
			continue
		}
		if err := r.advanceTable(ctx, txn, t, steps); err != nil {
			return err
		}
		if err := kvutil.SetJSON(txn, metaKey(tablePrefix, id), schema.TableRecord{Table: t}); err != nil {
			return err
		}
	}
	err := rewriteRecords(ctx, txn, droppedPrefix, func(key []byte, d *droppedTable) error {
		if d.Gone {
			return nil
		}
		if err := r.advanceTable(ctx, txn, d.Table.Table, steps); err != nil {
			return err
		}
		return kvutil.SetJSON(txn, key, d)
	})
	if err != nil {
		return err
	}
	return errors.Join(
		abortUnfinishedDDL(ctx, txn),
		advanceInt(ctx, txn, globalIDKey, 0, steps*globalIDGap),
		advanceInt(ctx, txn, lastBlockKey, schema.TemporaryFirst, steps*temporaryGap),
		txn.Set(versionKey, strconv.AppendInt(nil, (generation(s.Version)+steps)*versionGap, 10)),
		changes.Note(ctx, txn, &changes.SchemaChange{Restart: true}), // replicas may have applied the lost history
		kvutil.SetJSON(txn, recoveryEpochKey, epoch),
	)
}

// advanceTable advances the column and index ids in t, and the stored counters of t.
func (r rollbackRepair) advanceTable(ctx context.Context, txn Txn, t *schema.Table, steps int64) (err error) {
	t.MaxColumnID += steps * tableLocalGap
	t.MaxIndexID += steps * tableLocalGap
	var greatest uint64
	if t.AutoColumn() != nil {
		greatest, err = maxAutoValue(ctx, r.store, t)
	}
	if err != nil {
		return fmt.Errorf("find the largest generated value in %s.%s: %w", t.DB, t.Name, err)
	}
	return autoid.SkipLost(ctx, txn, t, greatest, uint64(steps))
}

// rolledBackReason is the failure reason of jobs that were running when the catalog was rolled back.
const rolledBackReason = "interrupted by an unsafe recovery"

// abortUnfinishedDDL cancels the running jobs, whose checkpoints may be older than their change logs. It also revokes the
// reservations of tables that are being filled, whose counters may be behind their rows.
func abortUnfinishedDDL(ctx context.Context, txn Txn) error {
	err := rewriteRecords(ctx, txn, jobPrefix, func(key []byte, j *Job) error {
		if j.State != JobRunning {
			return nil
		}
		j.State, j.Error = JobCancelling, rolledBackReason
		return kvutil.SetJSON(txn, key, j)
	})
	if err != nil {
		return err
	}
	temporary := metaKey(reservationPrefix, schema.TemporaryFirst)
	return rewriteRecords(ctx, txn, reservationPrefix, func(key []byte, _ *reservation) error {
		if slices.Compare(key, temporary) >= 0 {
			return nil
		}
		return txn.Delete(key)
	})
}

// rewriteRecords is like scanRecords, but ends the scan first, so that each may write to txn.
func rewriteRecords[T any](ctx context.Context, txn Txn, prefix string, each func(key []byte, v *T) error) error {
	var (
		keys   [][]byte
		values []*T
	)
	err := scanRecords(ctx, txn, prefix, func(key []byte, v *T) error {
		keys, values = append(keys, slices.Clone(key)), append(values, v)
		return nil
	})
	for i := 0; err == nil && i < len(keys); i++ {
		err = each(keys[i], values[i])
	}
	return err
}

// advanceInt adds gap to a decimal counter that starts at least.
func advanceInt(ctx context.Context, txn Txn, key []byte, least, gap int64) error {
	n, err := getInt(ctx, txn, key)
	if err != nil {
		return err
	}
	return txn.Set(key, strconv.AppendInt(nil, max(n, least)+gap, 10))
}
