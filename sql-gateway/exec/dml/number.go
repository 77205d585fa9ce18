package dml

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

type fieldType = tipb.FieldType

// numberRows gives AUTO_INCREMENT values to the rows that ask for one, in order, and makes later values greater than those
// that rows bring with them.
func (tg *target) numberRows(ctx context.Context, rows [][]datum.Datum) error {
	if tg.autoInc < 0 {
		return nil
	}
	for i := 0; i < len(rows); {
		run := i
		for run < len(rows) && tg.wantsNumber(rows[run]) {
			run++
		}
		if run > i {
			if err := tg.generate(ctx, rows[i:run]); err != nil {
				return err
			}
			i = run
			continue
		}
		var greatest uint64
		for ; i < len(rows) && !tg.wantsNumber(rows[i]); i++ {
			given, err := tg.checkExplicit(positive(tg.fields[tg.autoInc], rows[i][tg.autoInc]))
			if err != nil {
				return err
			}
			greatest = max(greatest, given)
		}
		if err := tg.skipTo(ctx, greatest); err != nil {
			return err
		}
	}
	return nil
}

// skipTo makes later AUTO_INCREMENT values greater than one that the statement has been given.
func (tg *target) skipTo(ctx context.Context, given uint64) error {
	if given == 0 {
		return nil
	}
	tg.unused.dropThrough(given)
	return tg.env.IDs.BumpAutoInc(ctx, tg.table, given)
}

// advanceAutoInc makes later AUTO_INCREMENT values greater than the one that an update has assigned to a row.
func (tg *target) advanceAutoInc(ctx context.Context, was, now []datum.Datum) error {
	if tg.autoInc < 0 {
		return nil
	}
	f, d := tg.fields[tg.autoInc], now[tg.autoInc]
	if f.AutoRandom != nil || d.IsNull() || sameDatum(f, was[tg.autoInc], d) {
		return nil
	}
	return tg.skipTo(ctx, positive(f, d))
}

// wantsNumber holds for NULL, and for 0 unless NO_AUTO_VALUE_ON_ZERO is set.
func (tg *target) wantsNumber(r []datum.Datum) bool {
	d := r[tg.autoInc]
	if d.IsNull() {
		return true
	}
	zero := d.Uint64() == 0
	if d.Kind() == datum.Float64 {
		zero = d.Float64() == 0
	}
	return zero && !tg.env.mode(mysql.ModeNoAutoValueOnZero)
}

// positive is an explicit AUTO_INCREMENT value, 0 for negative ones.
func positive(f *field, d datum.Datum) uint64 {
	switch {
	case d.Kind() == datum.Float64:
		return uint64(max(d.Float64(), 0))
	case column.IsUnsigned(f.ft):
		return d.Uint64()
	default:
		return uint64(max(d.Int64(), 0))
	}
}

func (tg *target) generate(ctx context.Context, rows [][]datum.Datum) error {
	f := tg.fields[tg.autoInc]
	if tg.numbers == nil {
		tg.numbers = readAutoIncSettings(tg.env.Plan.Vars)
	}
	if given := tg.numbers.next; given != 0 && !tg.numbers.nextUsed {
		tg.numbers.nextUsed = true
		rows[0][tg.autoInc], rows = autoIncDatum(f, given), rows[1:]
		if err := tg.skipTo(ctx, given); err != nil {
			return err
		}
	}
	for ; len(rows) > 0 && len(tg.unused) > 0; rows = rows[1:] {
		rows[0][tg.autoInc] = autoIncDatum(f, tg.unused.pop())
	}
	n := uint64(len(rows))
	if n == 0 {
		return nil
	}
	first, step, err := tg.allocAutoInc(ctx, n)
	if err != nil {
		return err
	}
	last := first + (n-1)*step
	if column.KindOf(f.ft) != column.Float64 && last > f.MaxInteger() {
		return errorf(mysql.ErrAutoincReadFailed)
	}
	for i, r := range rows {
		r[tg.autoInc] = autoIncDatum(f, first+uint64(i)*step)
	}
	return tg.addShardBits(rows, last)
}

func autoIncDatum(f *field, v uint64) datum.Datum {
	switch {
	case column.KindOf(f.ft) == column.Float64:
		return datum.NewFloat64(float64(v))
	case column.IsUnsigned(f.ft):
		return datum.NewUint64(v)
	default:
		return datum.NewInt64(int64(v))
	}
}

// rowIDs gets hidden row ids for n rows; 0 where the table has a clustered key.
func (tg *target) rowIDs(ctx context.Context, n int) (first int64, err error) {
	if len(tg.handles) > 0 || n == 0 {
		return 0, nil
	}
	return tg.env.IDs.NextRowID(ctx, tg.table, uint64(n))
}
