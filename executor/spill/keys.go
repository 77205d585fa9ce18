package spill

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"math/bits"
	"slices"

	"github.com/zeebo/xxh3"
)

// Keys is an immutable set of byte strings in a file. The file is a hash table: its keys are grouped into buckets, each of which is
// read at once. A Bloom filter in memory answers most searches for absent keys.
//
// A bucket is a sequence of keys, each after its length as a varint, and then the xxh3 of that sequence.
type Keys struct {
	file   *File
	reader io.ReadCloser
	starts []int64 // of the buckets, and the end of the last
	filter []uint64
	bucket []byte // scratch space
}

const (
	bucketBytes = 4 << 10
	// keysPerWord is the number of keys for each word of the filter. It lets about 0.5 % of the absent keys pass.
	keysPerWord  = 4
	checksumSize = 8
)

var errDamagedKeys = errors.New("damaged set of keys")

// HashKey returns the hash that Keys.Has needs.
func HashKey(key []byte) uint64 { return xxh3.Hash(key) }

// placeOf maps a hash to [0, n) by its leading bits.
func placeOf(hash uint64, n int) int {
	place, _ := bits.Mul64(hash, uint64(n))
	return int(place)
}

func filterBits(hash uint64) uint64 {
	return 1<<(hash&63) | 1<<(hash>>6&63) | 1<<(hash>>12&63) | 1<<(hash>>18&63)
}

// WriteKeys writes a set to a new file.
func (d *Dir) WriteKeys(set map[string]struct{}) (*Keys, error) {
	entries, size := make([]keyEntry, 0, len(set)), 0
	for key := range set {
		entries, size = append(entries, keyEntry{xxh3.HashString(key), key}), size+len(key)+1
	}
	slices.SortFunc(entries, func(a, b keyEntry) int { return cmp.Compare(a.hash, b.hash) })
	file, out, err := d.Create()
	if err != nil {
		return nil, err
	}
	k := &Keys{file: file, starts: make([]int64, size/bucketBytes+2), filter: make([]uint64, len(set)/keysPerWord+1)}
	if err = errors.Join(k.write(out, entries), out.Close()); err == nil {
		k.reader, err = file.Open()
	}
	if err != nil {
		return nil, errors.Join(err, file.Remove())
	}
	return k, nil
}

type keyEntry struct {
	hash uint64
	key  string
}

// write takes the entries in the order of their hashes.
func (k *Keys) write(out io.Writer, entries []keyEntry) error {
	w, buckets := bufio.NewWriterSize(out, 16*bucketBytes), len(k.starts)-1
	var bucket []byte
	for i := range buckets {
		for bucket = bucket[:0]; len(entries) > 0 && placeOf(entries[0].hash, buckets) == i; entries = entries[1:] {
			e := entries[0]
			bucket = append(binary.AppendUvarint(bucket, uint64(len(e.key))), e.key...)
			k.filter[placeOf(e.hash, len(k.filter))] |= filterBits(e.hash)
		}
		bucket = binary.LittleEndian.AppendUint64(bucket, xxh3.Hash(bucket))
		if _, err := w.Write(bucket); err != nil {
			return err
		}
		k.starts[i+1] = k.starts[i] + int64(len(bucket))
	}
	return w.Flush()
}

// Bytes returns the memory that k holds.
func (k *Keys) Bytes() int64 { return int64(8*(len(k.starts)+len(k.filter)) + bucketBytes) }

// Has reports whether the set contains key, whose HashKey is hash.
func (k *Keys) Has(key []byte, hash uint64) (bool, error) {
	if want := filterBits(hash); k.filter[placeOf(hash, len(k.filter))]&want != want {
		return false, nil
	}
	rest, err := k.read(placeOf(hash, len(k.starts)-1))
	for len(rest) > 0 {
		length, n := binary.Uvarint(rest)
		if rest = rest[n:]; bytes.Equal(rest[:length], key) {
			return true, nil
		}
		rest = rest[length:]
	}
	return false, k.file.dir.failed(err)
}

// read returns the keys of a bucket.
func (k *Keys) read(i int) ([]byte, error) {
	file, ok := k.reader.(io.ReaderAt)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	size := int(k.starts[i+1] - k.starts[i])
	k.bucket = slices.Grow(k.bucket[:0], size)[:size]
	if n, err := file.ReadAt(k.bucket, k.starts[i]); n < size {
		return nil, err
	}
	keys, checksum := k.bucket[:size-checksumSize], k.bucket[size-checksumSize:]
	if xxh3.Hash(keys) != binary.LittleEndian.Uint64(checksum) {
		return nil, errDamagedKeys
	}
	return keys, nil
}

// Remove deletes the file.
func (k *Keys) Remove() error {
	return errors.Join(k.file.dir.failed(k.reader.Close()), k.file.Remove())
}
