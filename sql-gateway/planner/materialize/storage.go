package materialize

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// storageFormat is part of every fingerprint. Raising it makes a release rebuild all views, which is needed if it lays out
// their rows differently. A new version of the rules has the same effect.
const storageFormat = 1

// DigestBytes is the length of the hash of a group's keys, which is the last part of its handle.
const DigestBytes = 16

// maxHandleKeys bounds the keys that precede the digest in a handle, and maxHandleText the characters of each.
const maxHandleKeys, maxHandleText = 4, 255

// describeStorage sets Storage and Fingerprint.
//
// The handle of a stored row is the leading keys that are integers, times or short texts, so that conditions on them become ranges,
// followed by a digest of all keys, which may be long. Unlike that of a table, it may have NULLs.
func (v *View) describeStorage() {
	t := &schema.Table{ID: v.Table.ID, DBID: v.Table.DBID, DB: v.Table.DB, Name: v.Table.Name, IntHandle: -1, CommonHandle: true}
	add := func(name string, ft *tipb.FieldType) int {
		n := len(t.Columns)
		t.Columns = append(t.Columns, &schema.Column{ID: int64(n) + 1, Offset: n, Name: fmt.Sprint(name, n), Type: storedType(ft)})
		return n
	}
	primary := &schema.Index{ID: 1, Name: "PRIMARY", Unique: true, Primary: true, Clustered: true}
	addToHandle := func(offset int) {
		primary.Columns = append(primary.Columns, schema.IndexColumn{Offset: offset, Length: -1})
	}
	for i, k := range v.Keys {
		if add("key", k.Type); i == len(primary.Columns) && i < maxHandleKeys && k.suitsHandle {
			addToHandle(i)
		}
	}
	for i := range v.Measures {
		v.Measures[i].Offset = len(t.Columns)
		for _, c := range v.Measures[i].storedColumns() {
			add(c.name, c.ft)
		}
	}
	addToHandle(add("digest", scalar.WithFlag(scalar.BinaryType(DigestBytes), column.FlagNotNull, 0)))
	t.Indexes = []*schema.Index{primary}
	v.Storage = t
	v.Fingerprint = v.fingerprint()
}

// suitsHandle reports whether a key can be part of a handle. Ranges rely on its type, whose bounds it exceeds unless it is bounded.
func suitsHandle(ft *tipb.FieldType, bounded bool) bool {
	switch ft.Tp {
	case column.TypeLongLong, column.TypeDate:
		return true
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeDatetime:
		return bounded
	case column.TypeVarchar, column.TypeVarString, column.TypeString:
		return bounded && ft.Flen <= maxHandleText
	}
	return false
}

type storedColumn struct {
	name string
	ft   *tipb.FieldType
}

// The stored columns of Moments, from Measure.Offset. Reads use the first three, which are rounded from the others.
const (
	MomentsMean         = iota
	MomentsResidual     // the exact mean minus the rounded one
	MomentsDeviations   // the sum of the squared deviations from the exact mean
	MomentsExactSum     // as the second column of a RealSum
	MomentsExactSquares // the sum of the squares, in the same format
)

// storedColumns returns the columns of a measure. A floating-point sum has its rounded value, and then the exact one.
func (m *Measure) storedColumns() []storedColumn {
	double, exact := scalar.RealType(), storedColumn{"exact", scalar.BinaryType(column.UnspecifiedLength)}
	switch m.Kind {
	case Count:
		return []storedColumn{{"count", scalar.IntType()}}
	case Sum:
		return []storedColumn{{"sum", scalar.SumType(m.Arg.Type)}}
	case RealSum:
		return []storedColumn{{"sum", double}, exact}
	case Moments:
		return []storedColumn{{"mean", double}, {"residual", double}, {"deviations", double}, exact, exact}
	case Min:
		return []storedColumn{{"min", m.Arg.Type}}
	}
	return []storedColumn{{"max", m.Arg.Type}}
}

// storedType returns a column type whose values are read as they were written: no time zone applies, and no padding.
func storedType(ft *tipb.FieldType) *tipb.FieldType {
	out := *ft
	out.Flag &^= constraintFlags
	switch out.Tp {
	case column.TypeTimestamp:
		out.Tp = column.TypeDatetime
	case column.TypeString, column.TypeVarString:
		out.Tp = column.TypeVarchar
	}
	return &out
}

// fingerprint hashes the physical identity of the tables and the meaning of the stored columns.
//
// A statement that adds or removes rows without MVCC versions (a load through a stage, TRUNCATE, a table copy, partition
// management, RESTORE) changes the physical IDs. Package historytoken covers such changes from outside SQL.
func (v *View) fingerprint() string {
	h := sha256.New()
	write := func(parts ...any) { h.Write(fmt.Appendln(nil, parts...)) }
	for _, p := range v.parts {
		write(storageFormat, schema.CurrentRules, p.grouped, len(p.conds), len(p.keys))
		for _, s := range p.tables() {
			write(s.scan.Table.PhysicalIDs())
			for _, in := range s.inputs {
				if in.Offset >= 0 {
					write(s.scan.Table.Columns[in.Offset].OrigDefault)
				}
			}
			if s.dimension != nil { // under an earlier index, the table may have had duplicates since the rows were stored
				write(s.uniqueKey())
			}
		}
		if structure := p.structure(); structure != "" {
			write(structure)
		}
		for _, e := range slices.Concat(p.conds, v.outputs(p)) {
			write(p.text(e))
		}
	}
	write(v.Storage.HandleColumns())
	for _, c := range v.Storage.Columns {
		write(c.Name, typeText(c.Type), c.Type.Flen, scalar.NotNull(c.Type))
	}
	return hex.EncodeToString(h.Sum(nil)[:DigestBytes])
}
