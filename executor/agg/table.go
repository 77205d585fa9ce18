package agg

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"
	"github.com/zeebo/xxh3"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/executor/textbatch"
	"github.com/scree-db/scree/internal/simd"
)

// minSlots is the size of an empty table. Sizes are powers of two; tables are at most half full.
const minSlots = 64

// moreSlots is the size of a table that has outgrown n slots. Small ones grow faster, as each growth moves all keys.
func moreSlots(n int) int {
	if n < 1<<16 {
		return 4 * n
	}
	return 2 * n
}

// wordTable has keys of one word, inside its slots: a look-up touches one cache line. As long as keys come in ascending order, as those of a scan
// do, a new one is known by the one before: there are no slots until that ends, or somebody looks for a key.
type wordTable struct {
	settling sync.Mutex   // held by finders that make the slots
	rising   []uint64     // the keys by number, while there are no slots
	near     *directTable // instead of slots, after that; nil: they do not lie near each other
	slots    []wordSlot
	groups   int // that there will be, as far as that is known
	used     int
	recent   *recentKeys // nil: there are too many keys for it
	rows     int         // that were looked for in recent
	// retryAt is the number of keys at which direct indexing is tried again; 0 means never.
	retryAt   int
	retryFrom int // the least retryAt
}

// wordSlot is free where id is 0; else id-1 is the key's number.
type wordSlot struct {
	key uint64
	id  uint32
}

func (t *wordTable) size() int64 {
	n := int64(16*len(t.slots) + 8*cap(t.rising))
	if t.near != nil {
		n += int64(4 * len(t.near.ids))
	}
	return n
}

// insertRising is insert where no key is less than one before, or all words are; ok is false if that is not so.
func (t *wordTable) insertRising(words []uint64, out []uint32, fresh []int32) (_ []int32, ok bool) {
	n := len(t.rising)
	if len(words) == 0 || n > 0 && words[0] < t.rising[n-1] || !slices.IsSorted(words) {
		return fresh, len(words) == 0
	}
	t.rising = column.Grow(t.rising, len(words))[:n+len(words)]
	first := len(fresh)
	fresh = slices.Grow(fresh, len(words))[:first+len(words)]
	news := fresh[first:]
	last, at := ^words[0], 0
	if n > 0 {
		last = t.rising[n-1]
	}
	for i, k := range words { // whether a key is new is chance: counting is faster than a branch
		t.rising[n+at], news[at] = k, int32(i)
		at += boolToInt(k != last)
		out[i], last = uint32(n+at-1), k
	}
	t.rising = t.rising[:n+at]
	return fresh[:first+at], true
}

// settle makes the slots.
func (t *wordTable) settle() {
	if t.slots != nil {
		return
	}
	size := minSlots
	for size < 2*max(t.groups, len(t.rising))+2 {
		size *= 2
	}
	t.slots = make([]wordSlot, size)
	if len(t.rising) < minSlots {
		t.recent = newRecentKeys()
	}
	for i, k := range t.rising {
		t.number(k, uint32(i))
	}
	if t.near != nil {
		for at, id := range t.near.ids {
			if id > 0 {
				t.number(t.near.low+uint64(at), id-1)
			}
		}
	}
	t.rising, t.near = nil, nil
}

// insertNear is insert as long as keys lie near each other; ok is false if that is over.
func (t *wordTable) insertNear(keys *batchKeys, next uint32, out []uint32, fresh []int32) (_ []int32, ok bool) {
	if t.near == nil {
		t.near = newDirectTable(t.rising, keys)
		if t.near == nil {
			return fresh, false
		}
		t.rising = nil
	} else if t.near.settled && keys.valid == nil && t.near.lookUpAll(keys.words[:keys.rows], out) {
		return fresh, true
	} else if !t.near.coverBatch(keys) {
		return fresh, false
	}
	known := len(fresh)
	fresh = t.near.insert(keys, next, out, fresh)
	t.near.settled = len(fresh) == known
	return fresh, true
}

func (t *wordTable) insert(keys *batchKeys, next int, out []uint32, fresh []int32) ([]uint32, []int32) {
	out = slices.Grow(out, keys.rows)[:keys.rows]
	if t.slots != nil && t.retryAt > 0 && t.used >= t.retryAt {
		t.retryDirect()
	}
	if t.slots == nil {
		if keys.valid == nil && t.near == nil {
			if fresh, ok := t.insertRising(keys.words, out, fresh); ok {
				return out, fresh
			}
		}
		if fresh, ok := t.insertNear(keys, uint32(next), out, fresh); ok {
			return out, fresh
		}
		t.settle()
		t.retryAt = max(t.retryAt, t.retryFrom)
	}
	if keys.valid != nil {
		return out, t.insertNullable(keys, uint32(next), out, fresh)
	}
	i, id := 0, uint32(next)
	if t.recent != nil {
		i, id, fresh = t.insertRecent(keys.words, id, out, fresh)
	}
	return out, t.insertRest(keys.words, i, id, out, fresh)
}

// directRetryKeys is the number of keys from which direct indexing is retried. The first batches may have had too few rows to
// justify an array for their range.
const directRetryKeys = 1 << 11

// retryDirect replaces the slots by a directTable if the range of the keys is narrow enough.
func (t *wordTable) retryDirect() {
	t.retryAt = 4 * t.used
	least, greatest := ^uint64(0), uint64(0)
	for _, s := range t.slots {
		if s.id != 0 {
			least, greatest = min(least, s.key), max(greatest, s.key)
		}
	}
	near := &directTable{rows: t.used}
	if !near.cover(least, greatest) {
		return
	}
	for _, s := range t.slots {
		if s.id != 0 {
			near.ids[s.key-near.low] = s.id
		}
	}
	t.near, t.slots, t.used, t.recent = near, nil, 0, nil
}

// insertRecent is insert as long as most keys are those that came last. It returns how far it went and the next number.
func (t *wordTable) insertRecent(words []uint64, id uint32, out []uint32, fresh []int32) (int, uint32, []int32) {
	for i := 0; ; i++ {
		i += t.recent.known(words[i:], out[i:])
		if i == len(words) {
			t.rows += i
			return i, id, fresh
		}
		k := words[i]
		if out[i] = t.number(k, id); out[i] == id {
			id++
			fresh = append(fresh, int32(i))
		}
		if t.recent.note(k, out[i]); !t.recent.helps(t.rows + i) {
			t.recent = nil
			return i + 1, id, fresh
		}
	}
}

// insertRest inserts the words from the i-th on. Whether a key is where it is looked for first is chance: a loop without a branch for that finds
// most of them, with many look-ups under way at a time, and leaves the others to a second one.
func (t *wordTable) insertRest(words []uint64, i int, id uint32, out []uint32, fresh []int32) []int32 {
	var missed [missedMax]int32
	for ; i < len(words); i += missedMax {
		piece := words[i:min(i+missedMax, len(words))]
		t.prefetch(piece)
		for _, at := range missed[:t.lookup(piece, out[i:], &missed)] {
			row := i + int(at)
			if out[row] = t.number(words[row], id); out[row] == id {
				id++
				fresh = append(fresh, int32(row))
			}
		}
	}
	return fresh
}

// prefetch starts loading the first slots of up to missedMax words.
func (t *wordTable) prefetch(words []uint64) {
	if simd.ExceedsCache(t.slots) {
		var hashes [missedMax]uint64
		simd.Hash(hashes[:], words)
		simd.PrefetchSlots(t.slots, hashes[:len(words)])
	}
}

// missedMax is how many words lookup takes at a time, at most.
const missedMax = 256

// lookup writes down the numbers of the words that are in their first slots, and lists the others, whose count it returns.
func (t *wordTable) lookup(words []uint64, out []uint32, missed *[missedMax]int32) (n int) {
	slots, mask := t.slots, uint64(len(t.slots)-1)
	out = out[:len(words)]
	for i, k := range words {
		s := &slots[simd.HashWord(k)&mask]
		other := s.key ^ k
		if s.id == 0 {
			other = 1
		}
		out[i] = s.id - 1
		missed[n&(missedMax-1)] = int32(i)
		n += boolToInt(other != 0)
	}
	return n
}

func (t *wordTable) insertNullable(keys *batchKeys, id uint32, out []uint32, fresh []int32) []int32 {
	for i, k := range keys.words[:len(out)] {
		if i%missedMax == 0 {
			t.prefetch(keys.words[i:min(i+missedMax, len(out))])
		}
		if column.IsValid(keys.valid, i) {
			out[i] = t.number(k, id)
		} else {
			if *keys.null < 0 {
				*keys.null = int32(id)
			}
			out[i] = uint32(*keys.null)
		}
		if out[i] == id {
			id++
			fresh = append(fresh, int32(i))
		}
	}
	return fresh
}

// wordSlotOf returns the slot that holds k, or the free slot where it belongs.
func wordSlotOf(slots []wordSlot, k uint64) *wordSlot {
	for at := simd.HashWord(k); ; at++ {
		if s := &slots[at&uint64(len(slots)-1)]; s.id == 0 || s.key == k {
			return s
		}
	}
}

// number returns the number of k, which is next if k is new.
func (t *wordTable) number(k uint64, next uint32) uint32 {
	s := wordSlotOf(t.slots, k)
	if s.id != 0 {
		return s.id - 1
	}
	*s = wordSlot{key: k, id: next + 1}
	if t.used++; 2*t.used > len(t.slots) {
		t.resize(moreSlots(len(t.slots)))
	}
	return next
}

func (t *wordTable) resize(size int) {
	slots := make([]wordSlot, size)
	for _, s := range t.slots {
		if s.id != 0 {
			*wordSlotOf(slots, s.key) = s
		}
	}
	t.slots = slots
}

func (t *wordTable) find(keys *batchKeys, out []int32) []int32 {
	t.settle()
	slots := t.slots
	for i, k := range keys.words {
		if i%missedMax == 0 {
			t.prefetch(keys.words[i:min(i+missedMax, len(keys.words))])
		}
		out = append(out, int32(wordSlotOf(slots, k).id)-1)
	}
	return out
}

func (t *wordTable) finder() finder {
	t.settling.Lock()
	defer t.settling.Unlock()
	t.settle()
	return t
}

// hashSlots is an open-addressing table of key numbers; the keys are elsewhere. A slot keeps half of the hash, so that
// most probes of other keys end without a look at the key.
type hashSlots struct {
	slots  []hashSlot
	hashes []uint64 // by key number, for growing

	hash      []uint64   // of each key of the batch at hand
	first     []hashSlot // and the slot where the search for it begins
	positions []uint32   // scratch for prefetching
}

// hashSlot is free where id is 0; else id-1 is the key's number.
type hashSlot struct{ tag, id uint32 }

// withoutScratch is the same table without what it keeps of the batch at hand.
func (t hashSlots) withoutScratch() hashSlots { return hashSlots{slots: t.slots, hashes: t.hashes} }

func newHashSlots() hashSlots { return hashSlots{slots: make([]hashSlot, minSlots)} }

// lookup returns the number of the key with hash h, or -1 and the free slot where it belongs.
func (t *hashSlots) lookup(h uint64, equal func(id uint32) bool) (id int32, slot int) {
	mask := uint64(len(t.slots) - 1)
	tag := uint32(h >> 32)
	for at := h & mask; ; at = (at + 1) & mask {
		s := t.slots[at]
		if s.id == 0 {
			return -1, int(at)
		}
		if s.tag == tag && equal(s.id-1) {
			return int32(s.id - 1), 0
		}
	}
}

// begin makes room for the hashes of a batch.
func (t *hashSlots) begin(rows int) []uint64 {
	t.hash = slices.Grow(t.hash[:0], rows)[:rows]
	return t.hash
}

// fetch gets the first slot of each key of the batch: without a branch in between the processor has many of these look-ups
// under way at a time.
func (t *hashSlots) fetch() {
	t.first = slices.Grow(t.first[:0], len(t.hash))[:len(t.hash)]
	slots, mask := t.slots, uint64(len(t.slots)-1)
	for from := 0; from < len(t.hash); from += simd.PrefetchRows {
		piece := t.hash[from:min(from+simd.PrefetchRows, len(t.hash))]
		simd.PrefetchSlots(slots, piece)
		for i, h := range piece {
			t.first[from+i] = slots[h&mask]
		}
	}
}

// firstPositions returns stride times the key number in each fetched slot. A free slot yields 0.
func (t *hashSlots) firstPositions(stride int) []uint32 {
	t.positions = resize(t.positions, len(t.first))
	for i, s := range t.first {
		t.positions[i] = s.number() * uint32(stride)
	}
	return t.positions
}

// number returns the key's number, or 0 for a free slot. It has no branch: the compiler does not use conditional moves for values
// that become addresses.
func (s hashSlot) number() uint32 { return (s.id - 1) &^ uint32((uint64(s.id)-1)>>32) }

// prefetchStrings starts loading the keys of the fetched slots, where key n begins at data[starts[n]].
func prefetchStrings[P int32 | int](t *hashSlots, starts []P, data []byte) {
	const smallBytes = 64 << 10
	if len(data) < smallBytes {
		return
	}
	positions := t.firstPositions(1)
	if !simd.ExceedsCache(data) { // other partitions may have evicted the keys; the misses of a short loop overlap
		for i, n := range positions {
			if at := int(starts[n]); at < len(data) {
				positions[i] = uint32(data[at])
			}
		}
		return
	}
	simd.Prefetch(starts, positions)
	for i, n := range positions {
		positions[i] = uint32(starts[n])
	}
	simd.Prefetch(data, positions)
}

// add puts the next key number into a free slot, and returns it.
func (t *hashSlots) add(h uint64, slot int) int32 {
	t.hashes = append(column.Grow(t.hashes, 1), h)
	t.slots[slot] = hashSlot{tag: uint32(h >> 32), id: uint32(len(t.hashes))}
	if 2*len(t.hashes) > len(t.slots) {
		t.rehash(moreSlots(len(t.slots)))
	}
	return int32(len(t.hashes) - 1)
}

func (t *hashSlots) rehash(size int) {
	t.slots = make([]hashSlot, size)
	mask := uint64(size - 1)
	for i, h := range t.hashes {
		if i%missedMax == 0 {
			simd.PrefetchSlots(t.slots, t.hashes[i:min(i+missedMax, len(t.hashes))])
		}
		at := h & mask
		for t.slots[at].id != 0 {
			at = (at + 1) & mask
		}
		t.slots[at] = hashSlot{tag: uint32(h >> 32), id: uint32(i + 1)}
	}
}

func (t *hashSlots) size() int64 { return int64(8*len(t.slots) + 8*cap(t.hashes)) }

// tupleTable has keys of stride words.
type tupleTable struct {
	hashSlots
	stride int
	keys   []uint64 // stride words a key, by number

	differs []uint64 // see compare
}

func newTupleTable(stride int) *tupleTable {
	return &tupleTable{hashSlots: newHashSlots(), stride: stride}
}

func (t *tupleTable) size() int64 { return t.hashSlots.size() + int64(8*cap(t.keys)) }

// tupleFactors spread the words of a key before they are added up and mixed.
var tupleFactors = [maxPackedColumns + 1]uint64{
	0x9e3779b97f4a7c15, 0xbf58476d1ce4e5b9, 0x94d049bb133111eb, 0xd6e8feb86659fd93, 0xff51afd7ed558ccd,
	0xc4ceb9fe1a85ec53, 0x2545f4914f6cdd1d, 0x9fb21c651e98df25, 0xa0761d6478bd642f,
}

// look hashes the keys of a batch, fetches their slots and compares them.
func (t *tupleTable) look(words []uint64, rows int) {
	hash := t.begin(rows)
	for i := range hash {
		sum := uint64(0)
		for k, w := range words[i*t.stride:][:t.stride] {
			sum += w * tupleFactors[k]
		}
		hash[i] = sum
	}
	simd.Hash(hash, hash)
	t.fetch()
	t.compare(words)
}

func (t *tupleTable) equal(id uint32, key []uint64) bool {
	return slices.Equal(t.keys[int(id)*t.stride:][:len(key)], key)
}

func (t *tupleTable) insert(keys *batchKeys, _ int, out []uint32, fresh []int32) ([]uint32, []int32) {
	t.look(keys.words, keys.rows)
	for i := range keys.rows {
		if t.differs[i] == 0 {
			out = append(out, t.first[i].id-1)
			continue
		}
		key := keys.words[i*t.stride:][:t.stride]
		id, slot := t.lookup(t.hash[i], func(id uint32) bool { return t.equal(id, key) })
		if id < 0 {
			t.keys = append(column.Grow(t.keys, len(key)), key...)
			id = t.add(t.hash[i], slot)
			fresh = append(fresh, int32(i))
		}
		out = append(out, uint32(id))
	}
	return out, fresh
}

// compare tells of each key of the batch that look has seen how it differs from that of its first slot: 0 if it does not. Without a branch in between the
// processor has many keys under way at a time, which lie anywhere in memory.
func (t *tupleTable) compare(words []uint64) {
	t.differs = slices.Grow(t.differs[:0], len(t.first))[:len(t.first)]
	if len(t.keys) == 0 {
		for i := range t.differs {
			t.differs[i] = 1
		}
		return
	}
	stride := t.stride
	if simd.ExceedsCache(t.keys) {
		simd.Prefetch(t.keys, t.firstPositions(stride))
	}
	for i, s := range t.first {
		at, differs := int(s.number())*stride, (uint64(s.id)-1)>>63
		have, want := t.keys[at:at+stride], words[i*stride:][:stride]
		for k, w := range want {
			differs |= have[k] ^ w
		}
		t.differs[i] = differs
	}
}

func (t *tupleTable) find(keys *batchKeys, out []int32) []int32 {
	t.look(keys.words, keys.rows)
	for i := range keys.rows {
		if t.differs[i] == 0 {
			out = append(out, int32(t.first[i].id)-1)
			continue
		}
		key := keys.words[i*t.stride:][:t.stride]
		id, _ := t.lookup(t.hash[i], func(id uint32) bool { return t.equal(id, key) })
		out = append(out, id)
	}
	return out
}

func (t *tupleTable) finder() finder {
	return &tupleTable{hashSlots: t.hashSlots.withoutScratch(), stride: t.stride, keys: t.keys}
}

// byteTable has serialized keys.
type byteTable struct {
	hashSlots
	data   []byte
	starts []int // of each key in data, by number, followed by the end of the last
}

func newByteTable() *byteTable { return &byteTable{hashSlots: newHashSlots(), starts: []int{0}} }

func (t *byteTable) size() int64 { return t.hashSlots.size() + int64(cap(t.data)+8*cap(t.starts)) }

func (t *byteTable) at(id uint32) []byte { return t.data[t.starts[id]:t.starts[id+1]] }

func (t *byteTable) equal(id uint32, key []byte) bool { return bytes.Equal(t.at(id), key) }

// look hashes the keys of a batch and fetches their slots.
func (t *byteTable) look(keys *byteKeys) {
	hash := t.begin(len(keys.ends))
	for i := range hash {
		hash[i] = xxh3.Hash(keys.at(i))
	}
	t.fetch()
	prefetchStrings(&t.hashSlots, t.starts, t.data)
}

// number returns the number of the i-th key of the batch that look has seen, or -1 and the free slot where it belongs.
func (t *byteTable) number(keys *byteKeys, i int) (id int32, slot int) {
	h, key, s := t.hash[i], keys.at(i), t.first[i]
	if s.id != 0 && s.tag == uint32(h>>32) && t.equal(s.id-1, key) {
		return int32(s.id - 1), 0
	}
	return t.lookup(h, func(id uint32) bool { return t.equal(id, key) })
}

func (t *byteTable) insert(keys *batchKeys, _ int, out []uint32, fresh []int32) ([]uint32, []int32) {
	t.look(keys.bytes)
	if t.data == nil && keys.rows > 0 { // most keys of a first batch are new, or it has few
		t.data, t.starts = make([]byte, 0, len(keys.bytes.data)), column.Grow(t.starts, keys.rows)
	}
	for i := range keys.rows {
		id, slot := t.number(keys.bytes, i)
		if id < 0 {
			key := keys.bytes.at(i)
			t.data = append(column.Grow(t.data, len(key)), key...)
			t.starts = append(column.Grow(t.starts, 1), len(t.data))
			id = t.add(t.hash[i], slot)
			fresh = append(fresh, int32(i))
		}
		out = append(out, uint32(id))
	}
	return out, fresh
}

func (t *byteTable) find(keys *batchKeys, out []int32) []int32 {
	t.look(keys.bytes)
	for i := range keys.rows {
		id, _ := t.number(keys.bytes, i)
		out = append(out, id)
	}
	return out
}

func (t *byteTable) finder() finder {
	return &byteTable{hashSlots: t.hashSlots.withoutScratch(), data: t.data, starts: t.starts}
}

// byteKeys are serialized keys of a batch: per column a byte 1 and the value, or a byte 0 for NULL; strings as sort keys
// after their length. No key is a prefix of another.
type byteKeys struct {
	data  []byte
	ends  []int
	texts []collatedColumn // by column, during encode
}

// collatedColumn is a column of a batch with its sort keys.
type collatedColumn struct {
	keys    *textbatch.Keys
	offsets []int32
	valid   []byte
}

func (k *byteKeys) at(i int) []byte {
	from := 0
	if i > 0 {
		from = k.ends[i-1]
	}
	return k.data[from:k.ends[i]]
}

func (k *byteKeys) encode(cols []keyColumn, in []arrow.Array, rows int) {
	k.data, k.ends = k.data[:0], k.ends[:0]
	if a, ok := in[0].(*array.Binary); ok && len(cols) == 1 && a.NullN() == 0 && (cols[0].coll == nil || cols[0].trimmed) {
		k.encodeStrings(&cols[0], a)
		return
	}
	k.texts = resize(k.texts, len(cols))
	defer clear(k.texts)
	for c := range cols {
		if a, ok := in[c].(*array.Binary); ok && cols[c].text != nil {
			k.texts[c] = collatedColumn{cols[c].text.Keys(a.ValueBytes()), a.ValueOffsets(), column.NullBits(a)}
			defer k.texts[c].keys.Release()
		}
	}
	for i := range rows {
		for c := range cols {
			if t := &k.texts[c]; t.keys != nil && column.IsValid(t.valid, i) {
				k.appendString(t.keys.Of(t.offsets[i]-t.offsets[0], t.offsets[i+1]-t.offsets[0]))
			} else {
				k.data = cols[c].appendKey(k.data, in[c], i)
			}
		}
		k.ends = append(k.ends, len(k.data))
	}
}

// encodeStrings is encode for a single column of strings, compared as they are or without trailing spaces.
func (k *byteKeys) encodeStrings(c *keyColumn, a *array.Binary) {
	offsets, data := a.ValueOffsets(), a.ValueBytes()
	k.data, k.ends = slices.Grow(k.data, len(data)+5*a.Len()), slices.Grow(k.ends, a.Len())
	for i := range a.Len() {
		from, to := c.bounds(offsets, data, i)
		k.appendString(data[from:to])
		k.ends = append(k.ends, len(k.data))
	}
}

func (k *byteKeys) appendString(v []byte) {
	k.data = append(binary.LittleEndian.AppendUint32(append(k.data, 1), uint32(len(v))), v...)
}

func (c *keyColumn) appendKey(dst []byte, a arrow.Array, row int) []byte {
	if a.IsNull(row) {
		return append(dst, 0)
	}
	dst = append(dst, 1)
	switch a := a.(type) {
	case *array.Int64:
		return binary.LittleEndian.AppendUint64(dst, uint64(a.Value(row)))
	case *array.Uint64:
		return binary.LittleEndian.AppendUint64(dst, a.Value(row))
	case *array.Float64:
		return binary.LittleEndian.AppendUint64(dst, floatWord(a.Value(row)))
	case *array.Decimal128:
		v := a.Value(row)
		dst = binary.LittleEndian.AppendUint64(dst, uint64(v.HighBits()))
		return binary.LittleEndian.AppendUint64(dst, v.LowBits())
	case *array.Decimal256:
		for _, w := range a.Value(row).Array() {
			dst = binary.LittleEndian.AppendUint64(dst, w)
		}
		return dst
	case *array.Binary:
		at := len(dst)
		dst = append(dst, 0, 0, 0, 0)
		if c.coll == nil {
			dst = append(dst, a.Value(row)...)
		} else {
			dst = c.coll.AppendKey(dst, a.Value(row))
		}
		binary.LittleEndian.PutUint32(dst[at:], uint32(len(dst)-at-4))
		return dst
	}
	return dst
}
