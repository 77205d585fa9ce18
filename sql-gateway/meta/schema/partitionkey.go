package schema

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math/bits"
	"slices"
	"sort"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/tablekey"
)

// The partition of a row follows from its partition key: the partitioning columns as they stand in index keys, or the value of the
// function. Bounds and listed values are kept in the same form, so that bytes decide, by the collations of the columns.

// partitionKeys is a partitioning compiled for look-ups.
type partitionKeys struct {
	types  []*tipb.FieldType
	bounds [][]byte // of RANGE partitions, ascending: the keys below are theirs
	listed []listedKey
	err    error
}

// listedKey is a value of a LIST partition.
type listedKey struct {
	key   []byte
	place int
}

// partitionKeys compiles the partitioning, once for each version of the table.
func (t *Table) partitionKeys() *partitionKeys {
	return t.Partitioning.compiled.get(func() any { return t.compilePartitions() }).(*partitionKeys)
}

func (t *Table) compilePartitions() *partitionKeys {
	k := &partitionKeys{types: t.partitionTypes()}
	for i, p := range t.Partitioning.Partitions {
		for _, values := range p.Values {
			key, err := k.definedKey(values)
			if err != nil {
				k.err = err
				return k
			}
			if t.Partitioning.IsRange() {
				k.bounds = append(k.bounds, key)
			} else {
				k.listed = append(k.listed, listedKey{key, i})
			}
		}
	}
	slices.SortStableFunc(k.listed, func(a, b listedKey) int { return bytes.Compare(a.key, b.key) })
	return k
}

// noBound is greater than all partition keys.
var noBound = []byte{0xFF}

// definedKey is the key of constants in a definition. Below a bound with MAXVALUE are all keys that begin with the values before it.
func (k *partitionKeys) definedKey(values PartitionValues) (key []byte, err error) {
	for i, v := range values {
		var d datum.Datum
		switch {
		case v.Max:
			if i == 0 {
				return noBound, nil
			}
			return tablekey.PrefixNext(key), nil
		case v.Null:
		case k.types[i] == nil:
			d, err = parseWholeNumber(v.Text)
		default:
			d, err = ParseText(k.types[i], v.Text)
		}
		if err != nil {
			return nil, err
		}
		if key, err = k.append(key, d, i); err != nil {
			return nil, err
		}
	}
	return key, nil
}

func (k *partitionKeys) append(key []byte, d datum.Datum, i int) ([]byte, error) {
	if k.types[i] != nil {
		return datum.AppendKey(key, d, k.types[i])
	}
	return appendWhole(key, d), nil
}

// appendWhole appends a whole number so that signed and unsigned ones are ordered by value, NULL before all.
func appendWhole(key []byte, d datum.Datum) []byte {
	const null, negative, positive = 0, 1, 2
	if d.Kind() == datum.Decimal {
		n, _ := d.Decimal().Int64()
		d = datum.NewInt64(n)
	}
	switch {
	case d.IsNull():
		return append(key, null)
	case d.Kind() == datum.Int64 && d.Int64() < 0:
		key = append(key, negative)
	default:
		key = append(key, positive)
	}
	return binary.BigEndian.AppendUint64(key, d.Uint64())
}

// PartitionNumber is the partition key of a whole number that a function gives.
func PartitionNumber(n int64) []byte { return appendWhole(nil, datum.NewInt64(n)) }

// NumberOf is the number in such a key.
func NumberOf(key []byte) int64 { return int64(binary.BigEndian.Uint64(key[1:])) }

// PartitionKey appends the partition key of a row to dst. values are those of the partitioning columns, TIMESTAMPs in UTC, or the whole
// number that the function gives.
func (t *Table) PartitionKey(dst []byte, values []datum.Datum) (_ []byte, err error) {
	k := t.partitionKeys()
	for i, d := range values {
		if dst, err = k.append(dst, d, i); err != nil {
			return nil, err
		}
	}
	return dst, k.err
}

// Locate is the place of the partition that has the rows with a partition key, -1 if there is none.
func (t *Table) Locate(key []byte) int {
	k, p := t.partitionKeys(), t.Partitioning
	switch {
	case p.IsRange():
		i := sort.Search(len(k.bounds), func(i int) bool { return bytes.Compare(key, k.bounds[i]) < 0 })
		if i == len(k.bounds) {
			return -1
		}
		return i
	case p.IsList():
		i, ok := slices.BinarySearchFunc(k.listed, key, func(l listedKey, key []byte) int { return bytes.Compare(l.key, key) })
		if !ok {
			return -1
		}
		return k.listed[i].place
	case p.Method == PartitionByHash && p.Linear:
		return linearPlace(uint64(k.number(key)), len(p.Partitions))
	case p.Method == PartitionByHash:
		return int(distance(k.number(key)) % uint64(len(p.Partitions)))
	case p.Linear:
		return linearPlace(uint64(crc32.ChecksumIEEE(key)), len(p.Partitions))
	default:
		return int(crc32.ChecksumIEEE(key) % uint32(len(p.Partitions)))
	}
}

// linearPlace goes by as many low bits as it takes to number the partitions, and by one less where that leads beyond them.
func linearPlace(hash uint64, partitions int) int {
	width := bits.Len(uint(partitions - 1))
	place := int(hash & (1<<width - 1))
	if place >= partitions {
		place = int(hash & (1<<(width-1) - 1))
	}
	return place
}

// number is that in the key of HASH, 0 for NULL. As in MySQL, unsigned numbers beyond the signed ones are negative.
func (k *partitionKeys) number(key []byte) (n int64) {
	if k.types[0] == nil {
		if len(key) > 1 {
			n = int64(binary.BigEndian.Uint64(key[1:]))
		}
	} else if d, _, err := datum.Decode(key); err == nil && !d.IsNull() {
		n = d.Int64()
	}
	return n
}

// distance is that from zero.
func distance(n int64) uint64 {
	if n < 0 {
		return -uint64(n)
	}
	return uint64(n)
}

// LocateRange marks the partitions that have rows with keys from start to before end; a nil end is no bound.
func (t *Table) LocateRange(start, end []byte, marked []bool) {
	k, p := t.partitionKeys(), t.Partitioning
	switch {
	case p.IsRange():
		for i := range k.bounds {
			if bytes.Compare(start, k.bounds[i]) < 0 && (end == nil || i == 0 || bytes.Compare(k.bounds[i-1], end) < 0) {
				marked[i] = true
			}
		}
	case p.IsList():
		for _, l := range k.listed {
			if bytes.Compare(l.key, start) >= 0 && (end == nil || bytes.Compare(l.key, end) < 0) {
				marked[l.place] = true
			}
		}
	default:
		for i := range marked {
			marked[i] = true
		}
	}
}
