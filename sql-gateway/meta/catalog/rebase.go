package catalog

import (
	"context"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// rebasesAutoInc reports whether an ALTER TABLE resets the AUTO_INCREMENT counter, either explicitly or by making another column
// AUTO_INCREMENT.
func rebasesAutoInc(old, fresh *schema.Table, specs []*ast.AlterTableSpec) bool {
	was, is := old.AutoColumn(), fresh.AutoColumn()
	if is == nil {
		return false
	}
	return was == nil || was.ID != is.ID || slices.ContainsFunc(specs, func(s *ast.AlterTableSpec) bool {
		return slices.ContainsFunc(s.Options, func(o *ast.TableOption) bool {
			return o.Tp == ast.TableOptionAutoIncrement || o.Tp == ast.TableOptionAutoRandomBase
		})
	})
}

// hasZeroKey reports whether the integer primary key becomes AUTO_INCREMENT and a row has the key 0. That row must get a generated
// value, unless NO_AUTO_VALUE_ON_ZERO is set.
func hasZeroKey(ctx context.Context, store Store, old, fresh *schema.Table, settings Settings) (bool, error) {
	was, is := old.AutoColumn(), fresh.AutoColumn()
	if is == nil || was != nil && was.ID == is.ID || strings.Contains(settings.SQLMode, "NO_AUTO_VALUE_ON_ZERO") {
		return false, nil
	}
	if old.IntHandle < 0 || old.Columns[old.IntHandle].ID != is.ID {
		return false, nil
	}
	txn, err := store.Begin(ctx)
	if err != nil {
		return false, err
	}
	defer txn.Rollback()
	for _, id := range old.PhysicalIDs() {
		row, err := txn.Get(ctx, tablekey.AppendRecordKey(nil, id, tablekey.IntHandle(0)))
		if err != nil || row != nil {
			return err == nil, err
		}
	}
	return false, nil
}

// rebaseAutoInc restarts the counter of t after the largest value in the table, or at AutoIncStart if that is larger. It increments
// AutoIncEra, so gateways discard their ranges of AUTO_RANDOM numbers.
func rebaseAutoInc(ctx context.Context, store Store, t *schema.Table) error {
	greatest, err := maxAutoValue(ctx, store, t)
	if err == nil {
		t.AutoIncStart = max(t.AutoIncStart, greatest+1)
		t.AutoIncEra++
	}
	return err
}

// maxAutoValue returns the largest value of the AUTO_INCREMENT column, or 0 if no value is positive. Shard bits do not count.
func maxAutoValue(ctx context.Context, store Store, t *schema.Table) (greatest uint64, err error) {
	if t.AutoColumn().AutoRandom != nil {
		err = inTxn(ctx, store, func(txn Txn) (err error) {
			greatest, err = maxAutoRandomNumber(ctx, txn, t)
			return err
		})
		return greatest, err
	}
	for _, id := range t.PhysicalIDs() {
		n, err := maxAutoValueIn(ctx, store, t, id)
		if err != nil {
			return 0, err
		}
		greatest = max(greatest, n)
	}
	return greatest, nil
}

// maxAutoValueIn is maxAutoValue for one physical id. It reads one end of an index that starts with the column.
func maxAutoValueIn(ctx context.Context, store Store, t *schema.Table, id int64) (uint64, error) {
	col := t.AutoColumn()
	keys, backward := tablekey.RecordRange(id), true
	if t.IntHandle != col.Offset {
		i := slices.IndexFunc(t.Indexes, func(ix *schema.Index) bool { return ix.Columns[0].Offset == col.Offset })
		if ix := t.Indexes[i]; !ix.Clustered { // schema validation ensures that the index exists
			keys, backward = tablekey.IndexRange(id, ix.ID), !ix.Columns[0].StoredDesc
		}
	}
	txn, err := store.Begin(ctx)
	if err != nil {
		return 0, err
	}
	defer txn.Rollback()
	last := txn.Scan(ctx, kvclient.KeyRange(keys), backward)
	defer last.Close()
	key, _, ok, err := last.Next()
	if err != nil || !ok {
		return 0, err
	}
	k, err := tablekey.Decode(key)
	if err != nil {
		return 0, err
	}
	if t.IntHandle == col.Offset {
		v, err := tablekey.DecodeIntHandle(k.Rest)
		return uint64(max(v, 0)), err
	}
	d, _, err := datum.Decode(k.Rest)
	return nonNegativeInt(d), err
}

// nonNegativeInt truncates a number to an integer. It returns 0 for negative numbers and for other kinds of values.
func nonNegativeInt(d datum.Datum) uint64 {
	switch d.Kind() {
	case datum.Uint64:
		return d.Uint64()
	case datum.Int64:
		return uint64(max(d.Int64(), 0))
	case datum.Float64:
		return uint64(max(d.Float64(), 0))
	default:
		return 0
	}
}

// maxAutoRandomNumber returns the largest number in the AUTO_RANDOM column, without its shard bits. That column starts the
// clustered key, so it reads the last row of each shard.
func maxAutoRandomNumber(ctx context.Context, txn Txn, t *schema.Table) (greatest uint64, err error) {
	col := t.AutoColumn()
	mask := uint64(1)<<col.AutoRandom.NumberBits(column.IsUnsigned(col.Type)) - 1
	for _, id := range t.PhysicalIDs() {
		keys := kvclient.KeyRange(tablekey.RecordRange(id))
		// A BIGINT is 8 big-endian bytes in a key, with at most its sign bit flipped. In a common handle it follows a flag byte.
		at := len(tablekey.AppendRecordPrefix(nil, id))
		if t.IntHandle != col.Offset {
			at++
		}
		for {
			it := txn.Scan(ctx, keys, true)
			key, _, ok, err := it.Next()
			key = slices.Clone(key)
			it.Close()
			if err != nil {
				return 0, err
			}
			if !ok {
				break
			}
			if len(key) < at+8 {
				return 0, fmt.Errorf("record key %q has no AUTO_RANDOM value", key)
			}
			v := binary.BigEndian.Uint64(key[at:])
			greatest, keys.End = max(greatest, v&mask), binary.BigEndian.AppendUint64(key[:at], v&^mask)
		}
	}
	return greatest, nil
}
