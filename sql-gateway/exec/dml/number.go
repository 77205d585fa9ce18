package dml

import (
	"context"
	"math"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
)

type fieldType = tipb.FieldType

// A statement reserves AUTO_INCREMENT values for a chunk at a time. A row takes the least of them when it is its turn, and only a
// row that is stored uses a value up or moves the counter. So a generated value is never one that the statement has stored, and
// the value of a row that is not inserted passes to the next one, as in MySQL.
//
// The counter learns of stored values late: before the next reservation, after ChunkRows of them, and before the statement ends
// or commits. Nothing else in the statement generates values meanwhile, since its triggers and functions may not write the table.

// numberRows numbers a chunk whose rows are all stored unless the statement fails.
func (in *inserter) numberRows(ctx context.Context) error {
	tg := in.tg
	if tg.autoInc < 0 {
		return nil
	}
	if err := in.lockSourcesForRow(ctx); err != nil {
		return err
	}
	for i, r := range in.rows {
		var v uint64
		var err error
		if in.numbered[i] {
			v, err = in.takeNumber(ctx, r)
		} else {
			v, err = tg.checkExplicit(positive(tg.fields[tg.autoInc], r[tg.autoInc]))
		}
		if err == nil {
			err = tg.noteInserted(ctx, v)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// lockSourcesForRow locks the shared sources along with the place of the first row that needs a number. Its keys are not known yet,
// because the number must follow the locks. Those that it would have with the greatest number stand in for them.
func (in *inserter) lockSourcesForRow(ctx context.Context) error {
	tg, reads := in.tg, in.env.Constraints
	if in.unnumbered == 0 || reads == nil || !reads.HasSharedRanges() {
		return nil
	}
	r, f := slices.Clone(in.rows[slices.Index(in.numbered, true)]), tg.fields[tg.autoInc]
	r[tg.autoInc] = autoIncDatum(f, f.MaxInteger())
	e, err := tg.encodeOld(r, math.MaxInt64)
	if noPartitionError(err) != nil { // the actual number may have a partition
		return nil
	} else if err != nil {
		return err
	}
	keys := [][]byte{e.Record.Key}
	for _, entry := range e.Indexes {
		keys = append(keys, entry.Key)
	}
	return reads.LockSources(ctx, keys)
}

// takeNumber gives r the least reserved value, which stays reserved until a row is stored with it. The result has no shard bits.
func (in *inserter) takeNumber(ctx context.Context, r []datum.Datum) (uint64, error) {
	tg, f := in.tg, in.tg.fields[in.tg.autoInc]
	if tg.numbers == nil || tg.numbers.count() == 0 {
		if err := tg.reserve(ctx, in.unnumbered); err != nil {
			return 0, err
		}
	}
	in.unnumbered--
	n := tg.numbers
	v := n.at(0)
	if column.KindOf(f.ft) != column.Float64 && v > f.MaxInteger() {
		return 0, errorf(mysql.ErrAutoincReadFailed)
	}
	n.begun, r[tg.autoInc] = true, autoIncDatum(f, v)
	if v != n.insertID && f.AutoRandom != nil {
		r[tg.autoInc] = autoIncDatum(f, v|n.shard)
	}
	return v, nil
}

// noteInserted records the AUTO_INCREMENT value of a new row. Later rows get greater ones.
func (tg *target) noteInserted(ctx context.Context, v uint64) error {
	if tg.numbers != nil {
		tg.numbers.drop(0, v)
	}
	return tg.noteStored(ctx, v)
}

// noteUpdated records the AUTO_INCREMENT value that an update has assigned to a row. As in MySQL, a statement that has begun to
// number rows goes on with its other reserved values.
func (tg *target) noteUpdated(ctx context.Context, was, now []datum.Datum) error {
	v := tg.assignedNumber(was, now)
	if tg.numbers == nil || !tg.numbers.begun {
		return tg.noteInserted(ctx, v)
	}
	tg.numbers.drop(v, v)
	return tg.noteStored(ctx, v)
}

// assignedNumber returns the AUTO_INCREMENT value of now if it is positive and not that of was, and otherwise 0.
func (tg *target) assignedNumber(was, now []datum.Datum) uint64 {
	if tg.autoInc < 0 {
		return 0
	}
	f, d := tg.fields[tg.autoInc], now[tg.autoInc]
	if f.AutoRandom != nil || d.IsNull() || sameDatum(f, was[tg.autoInc], d) {
		return 0
	}
	return positive(f, d)
}

// storedNumbers tracks how far the table's counter is behind the AUTO_INCREMENT values that a statement has stored.
type storedNumbers struct {
	greatest uint64
	passed   uint64 // the counter is known to be above it
	waiting  int    // values above passed
}

func (tg *target) noteStored(ctx context.Context, v uint64) error {
	s := &tg.given
	if s.greatest = max(s.greatest, v); v > s.passed {
		s.waiting++
	}
	// Triggers may wait for locks. The first value, which is the only one of most statements, does not wait with them.
	if s.waiting < ChunkRows && (tg.triggers == nil || s.passed > 0) {
		return nil
	}
	return tg.raiseCounter(ctx)
}

// raiseCounter makes the values that any statement reserves from now on greater than those that this one has stored.
func (tg *target) raiseCounter(ctx context.Context) error {
	s := &tg.given
	if s.greatest <= s.passed {
		return nil
	}
	if err := tg.env.IDs.BumpAutoInc(ctx, tg.table, s.greatest); err != nil {
		return err
	}
	s.passed, s.waiting = s.greatest, 0
	return nil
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
