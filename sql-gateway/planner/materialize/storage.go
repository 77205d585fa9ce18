package materialize

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// storageFormat is part of every fingerprint. Raising it makes a release rebuild all views, which is needed if it lays out
// their rows differently or changes the result of a function.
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
		if add("key", k.Type); i == len(primary.Columns) && i < maxHandleKeys && suitsHandle(k) {
			addToHandle(i)
		}
	}
	for i := range v.Measures {
		m := &v.Measures[i]
		if m.Offset = add([...]string{"count", "sum", "sum", "min", "max"}[m.Kind], m.valueType()); m.Kind == RealSum {
			add("exact", scalar.BinaryType(column.UnspecifiedLength))
		}
	}
	addToHandle(add("digest", scalar.WithFlag(scalar.BinaryType(DigestBytes), column.FlagNotNull, 0)))
	t.Indexes = []*schema.Index{primary}
	v.Storage = t
	v.Fingerprint = v.fingerprint()
}

// suitsHandle reports whether a key can be part of a handle. Ranges rely on its type, whose bounds an expression may exceed.
func suitsHandle(k *scalar.Expr) bool {
	switch k.Type.Tp {
	case column.TypeLongLong, column.TypeDate:
		return true
	case column.TypeTiny, column.TypeShort, column.TypeInt24, column.TypeLong, column.TypeDatetime:
		return k.IsCol()
	case column.TypeVarchar, column.TypeString:
		return k.IsCol() && !scalar.IsEnumSet(k.Type) && k.Type.Flen <= maxHandleText
	}
	return false
}

func (m *Measure) valueType() *tipb.FieldType {
	switch m.Kind {
	case Count:
		return scalar.IntType()
	case Sum:
		return scalar.SumType(m.Arg.Type)
	case RealSum:
		return scalar.RealType()
	}
	return m.Arg.Type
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
	write(storageFormat, v.Grouped, len(v.conds), len(v.Keys))
	for i, s := range v.scans {
		write(s.Table.PhysicalIDs())
		for _, in := range v.Inputs(i) {
			if in.Offset >= 0 {
				write(s.Table.Columns[in.Offset].OrigDefault)
			}
		}
	}
	for _, e := range v.expressions() {
		write(v.text(e))
	}
	write(v.Storage.HandleColumns())
	for _, c := range v.Storage.Columns {
		write(c.Name, typeText(c.Type), c.Type.Flen, scalar.NotNull(c.Type))
	}
	return hex.EncodeToString(h.Sum(nil)[:DigestBytes])
}
