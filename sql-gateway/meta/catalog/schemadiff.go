package catalog

import (
	"bytes"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
)

// Each schema change stores a diff in its transaction: the keys of the schema records that it has written or deleted. A gateway
// that has an earlier version reads only these records. A diff holds no definitions, so the records remain the only source of the
// schema.
//
// A version may have no diff, and the reader then compares all records with those that it has. That is so for versions that an
// earlier release, a flashback or a repair has written, and for very large changes. Diffs are kept in a ring of diffSlots records,
// so old ones are overwritten. Versions are never reused, also not after a restore or an unsafe recovery, so a diff that names the
// wanted version is the right one.
const (
	diffSlots = 256
	// diffBytesMax bounds the size of a diff. It has room for the keys of about 3,400 tables.
	diffBytesMax = 64 << 10
)

// schemaDiff is the record of the change that has made a schema version.
type schemaDiff struct {
	Version int64    `json:"version"`
	Keys    [][]byte `json:"keys,omitempty"`
	// Accounts is the version of the accounts before the change, if the change has stored accounts.
	Accounts int64 `json:"accounts,omitempty"`
}

// diffKinds are the prefixes of the records from which the schema and the accounts are loaded.
var diffKinds = []string{
	databasePrefix, tablePrefix, routinePrefix, policyPrefix, resourceGroupPrefix, watchPrefix, bindingPrefix, accountPrefix,
}

// diffKindOf returns the element of diffKinds that a key belongs to, or "". The compatibilityKeys are a kind of their own.
func diffKindOf(key []byte) string {
	if slices.ContainsFunc(compatibilityKeys, func(k []byte) bool { return bytes.Equal(key, k) }) {
		return string(compatibilityKey)
	}
	for _, prefix := range diffKinds {
		if !bytes.HasPrefix(key, []byte(prefix)) {
			continue
		}
		if r := keysOf(prefix); bytes.Compare(key, r.Start) >= 0 && bytes.Compare(key, r.End) < 0 {
			return prefix
		}
	}
	return ""
}

func diffKey(version int64) []byte {
	return strconv.AppendInt([]byte(diffPrefix), version%diffSlots, 10)
}

// keySet is a set of meta keys.
type keySet map[string]struct{}

func (s keySet) add(keys ...[]byte) {
	for _, key := range keys {
		s[string(key)] = struct{}{}
	}
}

// sorted returns the keys in ascending order.
func (s keySet) sorted() (keys [][]byte) {
	for _, key := range slices.Sorted(maps.Keys(s)) {
		keys = append(keys, []byte(key))
	}
	return keys
}

// recordingTxn is the transaction of a schema change. It collects the keys of the diff, so that no statement can forget one.
type recordingTxn struct {
	Txn
	written keySet
}

func (t recordingTxn) record(key []byte) {
	if diffKindOf(key) != "" {
		t.written.add(key)
	}
}

// Set implements Txn.
func (t recordingTxn) Set(key, val []byte) error {
	t.record(key)
	return t.Txn.Set(key, val)
}

// Delete implements Txn.
func (t recordingTxn) Delete(key []byte) error {
	t.record(key)
	return t.Txn.Delete(key)
}

// storeDiff writes a diff unless it is too large.
func storeDiff(txn Txn, d schemaDiff) error {
	val, err := json.Marshal(d)
	if err != nil || len(val) > diffBytesMax {
		return err
	}
	return txn.Set(diffKey(d.Version), val)
}

// decodeDiff returns the diff of a version if val, the value of its slot, holds it, and otherwise nil.
func decodeDiff(val []byte, version int64) *schemaDiff {
	var d schemaDiff
	if json.Unmarshal(val, &d) != nil || d.Version != version {
		return nil
	}
	return &d
}

// changedKeys returns the keys of the records that may differ between two schema versions. txn must see the later one. The result
// is nil if a diff is missing.
func changedKeys(ctx context.Context, txn Txn, from, to int64) (keySet, error) {
	if to-from > diffSlots {
		return nil, nil
	}
	var slots [][]byte
	for version := from + 1; version <= to; version++ {
		slots = append(slots, diffKey(version))
	}
	values, err := batchGet(ctx, txn, slots)
	if err != nil {
		return nil, err
	}
	keys := make(keySet)
	for i, slot := range slots {
		d := decodeDiff(values[string(slot)], from+1+int64(i))
		if d == nil {
			return nil, nil
		}
		keys.add(d.Keys...)
	}
	return keys, nil
}

// changedAccountKeys is changedKeys for two versions of the accounts. It reads only the diffs of account changes.
func changedAccountKeys(ctx context.Context, txn Txn, from, to int64) (keySet, error) {
	keys := make(keySet)
	for to > from {
		val, err := txn.Get(ctx, diffKey(to))
		if err != nil {
			return nil, err
		}
		d := decodeDiff(val, to)
		if d == nil || d.Accounts == 0 || d.Accounts >= to {
			return nil, nil
		}
		keys.add(d.Keys...)
		to = d.Accounts
	}
	if to != from {
		return nil, nil
	}
	return keys, nil
}

// batchRecords bounds the number of large records that are read at once.
const batchRecords = 256

// batchGet returns the values of the keys that exist. It uses one request if the transaction supports that.
func batchGet(ctx context.Context, txn Txn, keys [][]byte) (map[string][]byte, error) {
	if b, ok := txn.(interface {
		BatchGet(context.Context, [][]byte) (map[string][]byte, error)
	}); ok {
		return b.BatchGet(ctx, keys)
	}
	values := make(map[string][]byte)
	for _, key := range keys {
		val, err := txn.Get(ctx, key)
		if err != nil {
			return nil, err
		}
		if val != nil {
			values[string(key)] = val
		}
	}
	return values, nil
}

// getRecords decodes the values of keys as JSON. The element for a missing key is nil.
func getRecords[T any](ctx context.Context, txn Txn, keys [][]byte) ([]*T, error) {
	if len(keys) == 0 {
		return nil, nil
	}
	values, err := batchGet(ctx, txn, keys)
	if err != nil {
		return nil, err
	}
	list := make([]*T, len(keys))
	for i, key := range keys {
		if val := values[string(key)]; val != nil {
			list[i] = new(T)
			if err := json.Unmarshal(val, list[i]); err != nil {
				return nil, recordError(key, err)
			}
		}
	}
	return list, nil
}
