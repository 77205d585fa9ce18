package catalog

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// FinishFlashback restores all tables to ts without a gateway, after an interrupted flashback. It cannot exclude transactions, so
// it changes table definitions only if an interrupted flashback has made them unreadable. It returns when the running gateways have
// loaded the result.
func FinishFlashback(ctx context.Context, store Store, ts uint64) error {
	now, err := store.TS(ctx)
	if err != nil {
		return err
	}
	if ts > now {
		return fmt.Errorf("timestamp %d is in the future", ts)
	}
	if err := checkSameTables(ctx, store, ts); err != nil && !errors.Is(err, kvclient.ErrInFlashback) {
		return err
	}
	if err := PutBack(ctx, store, ts); err != nil {
		return err
	}
	if err := awaitGateways(ctx, store); err != nil {
		return fmt.Errorf("flashback finished, but not all gateways have confirmed the new schema: %w", err)
	}
	return nil
}

// checkSameTables fails if the definitions of the tables have changed since ts.
func checkSameTables(ctx context.Context, store Store, ts uint64) error {
	return inTxn(ctx, store, func(txn Txn) error {
		now, err := readFrom(ctx, txn, nil)
		if err != nil {
			return err
		}
		then, err := ReadAt(ctx, store, ts)
		if err != nil {
			return err
		}
		differs := func(t *schema.Table) bool { return !sameDefinition(then.ByID(t.ID), now.ByID(t.ID)) }
		if then.SomeTable(differs) || now.SomeTable(differs) {
			return fmt.Errorf("tables have been created, altered or dropped since that time, and no interrupted flashback has closed "+
				"the schema: run FLASHBACK CLUSTER TO TSO %d at a gateway", ts)
		}
		return checkNoJobAt(then)
	})
}

// awaitGateways waits until every gateway has loaded the current schema or lost its lease.
func awaitGateways(ctx context.Context, store Store) error {
	var version int64
	for {
		now, err := store.TS(ctx)
		if err != nil {
			return err
		}
		var members map[string]member
		err = inTxn(ctx, store, func(txn Txn) (err error) {
			if version == 0 {
				if version, err = getInt(ctx, txn, versionKey); err != nil {
					return err
				}
			}
			members, err = membersOf(ctx, txn)
			return err
		})
		behind := func(m member) bool { return m.Expires > now && m.Version < version }
		if err != nil || !slices.ContainsFunc(slices.Collect(maps.Values(members)), behind) {
			return err
		}
		if err := pause(ctx, membersPoll); err != nil {
			return err
		}
	}
}

// sameDefinition reports whether both tables exist and would be stored alike.
func sameDefinition(a, b *schema.Table) bool {
	if a == nil || b == nil {
		return false
	}
	x, errA := json.Marshal(a)
	y, errB := json.Marshal(b)
	return errA == nil && errB == nil && bytes.Equal(x, y)
}
