package infoschema

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// bound is a bound of a key range, as a position before or after all keys that begin with some values.
type bound struct {
	values string
	after  bool
}

// rangeText returns LOCK_DATA for the range from k to end, as an interval: [10, 20) or (('a', 1), supremum).
func (k *lockedKey) rangeText(end []byte, zone *time.Location) string {
	from, to := bound{"infimum", true}, bound{"supremum", false}
	if len(k.Rest) > 0 {
		from = k.bound(k.Rest, zone)
	}
	if rest, within := bytes.CutPrefix(end, k.raw[:len(k.raw)-len(k.Rest)]); within && !bytes.Equal(rest, []byte{datum.FlagMax + 1}) {
		to = k.bound(rest, zone)
	}
	opening, closing := "[", ")"
	if from.after {
		opening = "("
	}
	if to.after {
		closing = "]"
	}
	return opening + from.values + ", " + to.values + closing
}

// positionText describes k if it is the bound of a range, and not a whole key.
func (k *lockedKey) positionText(zone *time.Location) string {
	if len(k.Rest) == 0 {
		return "infimum"
	}
	b := k.bound(k.Rest, zone)
	if b.after {
		return "after " + b.values
	}
	return b.values
}

// bound decodes a bound without its prefix. That is a list of values, its successor as a key, or its successor as a prefix.
// Anything else is shown in hexadecimal.
func (k *lockedKey) bound(rest []byte, zone *time.Location) bound {
	hex := bound{values: fmt.Sprintf("0x%X", rest)}
	if len(rest) == 0 {
		return hex
	}
	exact, isExact := k.leadingValues(rest, zone)
	head, last := rest[:len(rest)-1], rest[len(rest)-1]
	if last == 0 { // a NULL at the end reads the same, and would be the least value anyway
		if values, ok := k.leadingValues(head, zone); ok {
			return bound{values, true}
		}
	} else {
		const carriedMax = 8 // tablekey.PrefixNext drops the bytes 0xFF at the end
		for before := append(slices.Clone(head), last-1); len(before) <= len(rest)+carriedMax; before = append(before, 0xFF) {
			// The successor of a string is also one, with a zero byte more. That of a time may be printed like its predecessor.
			values, ok := k.leadingValues(before, zone)
			if ok && (!isExact || k.endsWithString(rest) || values == exact && last%2 == 1 && last != 0xFF) {
				return bound{values, true}
			}
		}
	}
	if isExact {
		return bound{values: exact}
	}
	return hex
}

// endsWithString reports whether the last of the encoded values is a string.
func (k *lockedKey) endsWithString(rest []byte) (isString bool) {
	for len(rest) > 0 && (k.Index || k.table.CommonHandle) {
		isString = rest[0] == datum.FlagBytes
		rest, _ = datum.Skip(rest) // nil after an error
	}
	return isString
}

// leadingValues formats the values of the first key parts, if rest consists of exactly those. Several are enclosed in parentheses.
func (k *lockedKey) leadingValues(rest []byte, zone *time.Location) (text string, ok bool) {
	if !k.Index && !k.table.CommonHandle {
		return k.handleText(rest)
	}
	prefix, n := *k, 0
	tail := rest
	for parts := k.partsWithHandle(); len(tail) > 0 && n < len(parts); n++ {
		next, err := datum.Skip(tail)
		if err != nil || len(tail) == 1 && tail[0] != datum.FlagNull && tail[0] != datum.FlagNullDesc {
			return "", false
		}
		tail, prefix.parts = next, parts[:n+1]
	}
	if n == 0 {
		return "", false
	}
	prefix.Rest = rest
	literals, err := prefix.literals(nil, zone)
	if len(tail) > 0 && k.Index && !k.table.CommonHandle && (tail[0] == datum.FlagInt || tail[0] == datum.FlagUint) {
		if tail = slices.Clone(tail); len(tail) > 1 && tail[0] == datum.FlagUint {
			tail[1] ^= 0x80 // a record key has the signed form
		}
		if handle, ok := k.handleText(tail[1:]); ok {
			literals, tail = append(literals, handle), nil
		}
	}
	switch {
	case err != nil || len(tail) > 0:
		return "", false
	case len(literals) == 1:
		return literals[0], true
	}
	return "(" + strings.Join(literals, ", ") + ")", true
}

// partsWithHandle returns the parts of the key, and those of a clustered primary key that follow them in an index entry.
func (k *lockedKey) partsWithHandle() []schema.IndexColumn {
	for _, ix := range k.table.Indexes {
		if ix.Clustered && k.table.CommonHandle && k.Index && k.parts != nil {
			return slices.Concat(k.parts, ix.Columns)
		}
	}
	return k.parts
}

// handleText formats the integer handle of a record.
func (k *lockedKey) handleText(rest []byte) (text string, ok bool) {
	handle, err := tablekey.DecodeIntHandle(rest)
	if k.table.IntHandle >= 0 && k.table.Columns[k.table.IntHandle].Type.Flag&column.FlagUnsigned != 0 {
		return fmt.Sprint(uint64(handle)), err == nil
	}
	return fmt.Sprint(handle), err == nil
}
