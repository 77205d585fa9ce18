package catalog

import (
	"context"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/storage/kvclient"
)

// renumbers reports whether an ALTER TABLE sets the AUTO_INCREMENT counter anew: because it says so, or because the column has none yet.
func renumbers(old, fresh *schema.Table, specs []*ast.AlterTableSpec) bool {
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

// numbersZero reports whether the key of a row is 0, which means a new number when the column becomes AUTO_INCREMENT.
func numbersZero(ctx context.Context, store Store, old, fresh *schema.Table, settings Settings) (bool, error) {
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

// renumber has the counter of t go on after the greatest value in the table, or from AutoIncStart on if that is greater. Gateways forget the
// values that they have reserved, as the table is of another era.
func renumber(ctx context.Context, store Store, t *schema.Table) error {
	greatest, err := greatestNumber(ctx, store, t)
	if err == nil {
		t.AutoIncStart = max(t.AutoIncStart, greatest+1)
		t.AutoIncEra++
	}
	return err
}

// greatestNumber reads the greatest value of the AUTO_INCREMENT column, 0 if there is none above.
func greatestNumber(ctx context.Context, store Store, t *schema.Table) (greatest uint64, err error) {
	for _, id := range t.PhysicalIDs() {
		n, err := greatestIn(ctx, store, t, id)
		if err != nil {
			return 0, err
		}
		greatest = max(greatest, n)
	}
	return greatest, nil
}

// greatestIn reads it where it is the last key of an index under a physical id.
func greatestIn(ctx context.Context, store Store, t *schema.Table, id int64) (uint64, error) {
	col := t.AutoColumn()
	keys := tablekey.RecordRange(id)
	if t.IntHandle != col.Offset {
		i := slices.IndexFunc(t.Indexes, func(ix *schema.Index) bool { return ix.Columns[0].Offset == col.Offset })
		if ix := t.Indexes[i]; !ix.Clustered { // finish has checked that there is one
			keys = tablekey.IndexRange(id, ix.ID)
		}
	}
	txn, err := store.Begin(ctx)
	if err != nil {
		return 0, err
	}
	defer txn.Rollback()
	last := txn.Scan(ctx, kvclient.KeyRange(keys), true)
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
	return positive(d), err
}

// positive is a number without its fraction, 0 for those below.
func positive(d datum.Datum) uint64 {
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
