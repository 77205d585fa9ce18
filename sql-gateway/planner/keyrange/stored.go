package keyrange

import (
	"slices"
	"time"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/assign"
	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// This file maps the values that predicates compare to those that keys store, where the two differ: a TIMESTAMP is stored in UTC,
// an ENUM as the number of its member, and a string in a prefix index is truncated. One value may then have several keys.

// IsLossy reports whether different values have the same key, so that no range is exact.
func (f Form) IsLossy() bool { return f.Prefix > 0 }

// MayHaveSeveralKeys reports whether the rows that equal one value can have different keys.
func (f Form) MayHaveSeveralKeys() bool {
	return scalar.EvalOf(f.Type) == scalar.EvalReal || f.convertsZone() || f.Type.Tp == column.TypeEnum ||
		f.IsLossy() && value.MayExpand(collatorOf(f.Type))
}

// HasOneKey reports whether all rows that equal the point value pt have the same key, also in other executions of a cached plan.
func (f Form) HasOneKey(pt *scalar.Expr) bool {
	if pt == nil || !f.MayHaveSeveralKeys() {
		return pt == nil || !f.isForeignMember(pt)
	}
	return pt.IsConst() && pt.Is(func(d datum.Datum) bool {
		keys, ok := f.AppendKeys(nil, nil, scalar.Const(d, pt.Type))
		return ok && len(keys) <= 1
	})
}

// AppendKeys appends to keys those that begin with pre and continue with the point value pt. ok is false if they are not known.
func (f Form) AppendKeys(keys [][]byte, pre []byte, pt *scalar.Expr) (_ [][]byte, ok bool) {
	key, fit := f.AppendPoint(pre, pt)
	switch {
	case fit == Never:
		return keys, true
	case fit == Fits:
		if least := f.LeastEqual(key); pt != nil && !slices.Equal(least, key) {
			keys = append(keys, least)
		}
		return append(keys, key), true
	case !pt.IsConst() || f.isForeignMember(pt):
		return keys, false
	}
	stored, ok := f.storedKeys(pt.Peek())
	for _, one := range stored {
		keys = append(keys, f.appendEncoded(pre, one))
	}
	return keys, ok
}

// appendEncoded returns a copy of pre followed by one datum, which is given in ascending form.
func (f Form) appendEncoded(pre, one []byte) []byte {
	if f.Desc {
		return appendInverted(pre, one)
	}
	return slices.Concat(pre, one)
}

// isForeignMember reports whether pt is of an ENUM or SET whose numbers mean nothing in this column.
func (f Form) isForeignMember(pt *scalar.Expr) bool {
	return scalar.IsEnumSet(pt.Type) && (pt.Type.Tp != f.Type.Tp || !slices.Equal(pt.Type.Elems, f.Type.Elems))
}

// lacksCharacter reports whether d has a character that the column's character set lacks, and so equals no value in a binary
// collation. Its sort key would have a question mark there.
func (f Form) lacksCharacter(d datum.Datum) bool {
	if d.Kind() != datum.Bytes || scalar.EvalOf(f.Type) != scalar.EvalString {
		return false
	}
	c := collatorOf(f.Type)
	coded, ok := c.(value.Coded)
	return ok && !c.CaseInsensitive() && !coded.Charset().Has(d.Bytes())
}

func (f Form) convertsZone() bool {
	return f.Zone != nil && f.Zone != time.UTC && f.Type.Tp == column.TypeTimestamp
}

// storedKeys returns the encoded datums, in ascending form, of the rows that equal d. mapped is false if keys store d as it is.
func (f Form) storedKeys(d datum.Datum) (keys [][]byte, mapped bool) {
	switch {
	case d.Kind() == datum.Time && f.convertsZone():
		instants, _, _ := f.instants(d.Time())
		for _, t := range instants {
			keys = append(keys, uintKey(uint64(t)))
		}
	case d.Kind() == datum.Bytes && f.Type.Tp == column.TypeEnum:
		c := collatorOf(f.Type)
		for n := range uint64(len(f.Type.Elems) + 1) {
			if c.Compare([]byte(value.EnumName(f.Type.Elems, n)), d.Bytes()) == 0 {
				keys = append(keys, uintKey(n))
			}
		}
	case d.Kind() == datum.Bytes && f.IsLossy():
		keys = f.truncatedKeys(d.Bytes())
	default:
		return nil, false
	}
	return keys, true
}

func uintKey(n uint64) []byte       { return memcmp.AppendUint64([]byte{datum.FlagUint}, n) }
func textKey(sortKey []byte) []byte { return memcmp.AppendBytes([]byte{datum.FlagBytes}, sortKey) }

// instants returns the UTC times whose wall-clock time is t: none in a skipped hour, and two in a repeated one. All times before
// first have an earlier wall-clock time, and all after last a later one.
func (f Form) instants(t value.Time) (list []value.Time, first, last value.Time) {
	const maxOffset = 26 * time.Hour // no zone has changed its offset twice within twice this time
	year, month, _ := t.Date()
	if year < 1900 || year > 9000 { // far from all values of the type but zero, which is the same in each zone
		return []value.Time{t}, t, t
	}
	wall, valid := t.GoTime(time.UTC)
	if !valid {
		start := time.Date(year, time.Month(max(month, 1)), 1, 0, 0, 0, 0, time.UTC)
		return nil, value.FromGoTime(start.Add(-maxOffset), 0), value.FromGoTime(start.AddDate(0, 1, 0).Add(maxOffset), 0)
	}
	var candidates [2]value.Time
	for i, near := range []time.Duration{-maxOffset, maxOffset} {
		_, offset := wall.Add(near).In(f.Zone).Zone()
		instant := wall.Add(-time.Duration(offset) * time.Second)
		candidates[i] = value.FromGoTime(instant, value.MaxFsp)
		if _, actual := instant.In(f.Zone).Zone(); actual == offset && !slices.Contains(list, candidates[i]) {
			list = append(list, candidates[i])
		}
	}
	return list, slices.Min(candidates[:]), slices.Max(candidates[:])
}

// truncatedKeys returns the keys that a prefix index may have for the strings that equal s.
func (f Form) truncatedKeys(s []byte) [][]byte {
	c := collatorOf(f.Type)
	if !value.MayExpand(c) {
		return [][]byte{textKey(c.AppendKey(nil, f.truncate(s)))}
	}
	keys := value.TruncatedKeys(c, s, f.Prefix)
	for i, key := range keys {
		keys[i] = textKey(key)
	}
	return keys
}

// truncate returns the part of s that the key has.
func (f Form) truncate(s []byte) []byte {
	if !f.IsLossy() {
		return s
	}
	return assign.Prefix(f.Type, s, f.Prefix)
}

// enclosingKeys returns encoded datums such that all lesser keys have values below d, and all greater ones values above it. It is
// for a bound that has no key of its own. ok is false if there are none.
func (f Form) enclosingKeys(d datum.Datum) (first, last []byte, ok bool) {
	switch {
	case d.Kind() == datum.Time && f.convertsZone():
		_, first, last := f.instants(d.Time())
		return uintKey(uint64(first)), uintKey(uint64(last)), true
	case d.Kind() == datum.Decimal && scalar.EvalOf(f.Type) == scalar.EvalDecimal:
		key, fit := f.AppendDatum(nil, datum.NewDecimal(d.Decimal().Rescale(column.Scale(f.Type))))
		return key, key, fit == Fits
	case d.Kind() == datum.Bytes && f.IsLossy() && !f.MayHaveSeveralKeys():
		// Truncation may leave trailing spaces, which the key lacks, so a greater value can have a lesser key.
		s := f.truncate(d.Bytes())
		if i := slices.IndexFunc(s, func(b byte) bool { return b <= ' ' }); i >= 0 {
			s = s[:i]
		}
		least, _ := value.LikeKeys(collatorOf(f.Type), s)
		return textKey(least), textKey(collatorOf(f.Type).AppendKey(nil, d.Bytes())), true
	}
	return nil, nil, false
}

// collatorOf returns the collator of a column's type, whose collation the catalog has validated.
func collatorOf(ft *tipb.FieldType) value.Collator {
	c, err := value.CollatorByID(ft.Collate)
	if err != nil {
		panic(err)
	}
	return c
}
