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

// A row's partition key determines its partition. The key is the index-key encoding of the partitioning columns, or the encoded
// result of the partitioning function. RANGE bounds and LIST values use the same encoding, so comparing bytes respects the columns'
// collations.

// partitionKeys is a Partitioning compiled for lookups by partition key.
type partitionKeys struct {
	types  []*tipb.FieldType
	bounds [][]byte // exclusive upper bounds of the RANGE partitions, ascending
	listed []listedKey
	err    error
}

// listedKey maps one value of a LIST partition to the partition's index.
type listedKey struct {
	key       []byte
	partition int
}

// partitionKeys returns the compiled partitioning, which is cached per version of the table.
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

// definedKey encodes the constants of a partition definition as a partition key. With MAXVALUE, the result is greater than every
// key that starts with the preceding values.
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
	return appendInteger(key, d), nil
}

// appendInteger appends an order-preserving encoding of a signed or unsigned integer. NULL sorts first.
func appendInteger(key []byte, d datum.Datum) []byte {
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

// PartitionNumber returns the partition key for the result n of a partitioning function.
func PartitionNumber(n int64) []byte { return appendInteger(nil, datum.NewInt64(n)) }

// NumberOf is the inverse of PartitionNumber.
func NumberOf(key []byte) int64 { return int64(binary.BigEndian.Uint64(key[1:])) }

// PartitionKey appends a row's partition key to dst. values holds the partitioning columns, with TIMESTAMPs in UTC, or the integer
// result of the partitioning function.
func (t *Table) PartitionKey(dst []byte, values []datum.Datum) (_ []byte, err error) {
	k := t.partitionKeys()
	for i, d := range values {
		if dst, err = k.append(dst, d, i); err != nil {
			return nil, err
		}
	}
	return dst, k.err
}

// Locate returns the index of the partition for a partition key, or -1 if there is none.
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
		return k.listed[i].partition
	case p.Method == PartitionByHash && p.Linear:
		return linearPartition(uint64(k.number(key)), len(p.Partitions))
	case p.Method == PartitionByHash:
		return int(absUint64(k.number(key)) % uint64(len(p.Partitions)))
	case p.Linear:
		return linearPartition(uint64(crc32.ChecksumIEEE(key)), len(p.Partitions))
	default:
		return int(crc32.ChecksumIEEE(key) % uint32(len(p.Partitions)))
	}
}

// linearPartition implements LINEAR HASH and LINEAR KEY. It masks hash to the number of bits needed to number the partitions, and
// uses one bit fewer if the result is out of range.
func linearPartition(hash uint64, partitions int) int {
	width := bits.Len(uint(partitions - 1))
	index := int(hash & (1<<width - 1))
	if index >= partitions {
		index = int(hash & (1<<(width-1) - 1))
	}
	return index
}

// number decodes the integer in a HASH partition key; NULL is 0. As in MySQL, unsigned values above MaxInt64 wrap to negative.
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

// absUint64 returns the absolute value of n.
func absUint64(n int64) uint64 {
	if n < 0 {
		return -uint64(n)
	}
	return uint64(n)
}

// LocateRange sets marked[i] for each partition i that may hold keys in [start, end). A nil end is unbounded.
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
				marked[l.partition] = true
			}
		}
	case !t.locateEach(start, end, marked):
		for i := range marked {
			marked[i] = true
		}
	}
}

// locateEach is LocateRange for HASH and KEY partitioning by one integer column. It returns false unless the range has fewer values
// than there are partitions.
func (t *Table) locateEach(start, end []byte, marked []bool) bool {
	types := t.partitionKeys().types
	if len(types) != 1 || types[0] == nil || !isIntegerType(types[0].Tp) || len(start) == 0 || len(end) == 0 || start[0] != end[0] {
		return false
	}
	// A key is a flag and eight bytes in the order of the values. A bound may lack trailing zeros.
	var key, limit [1 + 8]byte
	if copy(key[:], start) < len(start) || copy(limit[:], end) < len(end) {
		return false
	}
	from, to := binary.BigEndian.Uint64(key[1:]), binary.BigEndian.Uint64(limit[1:])
	if to-from >= uint64(len(marked)) {
		return false
	}
	for n := from; n != to; n++ {
		binary.BigEndian.PutUint64(key[1:], n)
		marked[t.Locate(key[:])] = true
	}
	return true
}
