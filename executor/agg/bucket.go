package agg

import (
	"math/bits"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/internal/simd"
)

// indexTable finds keys of one word that came all at once. A large table's look-ups mostly wait for memory, and for the
// processor to notice that it took the wrong branch; so each bucket of keys has a byte of every key's hash in one word,
// which tells in a few steps without a branch which of its keys may be the one, or that none is. Half of a cache line is read
// for a key that is not there, and one entry more for one that is.
type indexTable struct {
	buckets []bucket
	entries []indexEntry // those of a bucket side by side

	bits *keyBitmap // nil: there are none

	probe *indexProbe // nil: nothing was looked for yet
}

// bucket has the entries [from, from+size); tags are the bytes of the first eight, 0 where there are fewer.
type bucket struct {
	tags       uint64
	from, size uint32
}

type indexEntry struct {
	key uint64
	id  uint32
}

const (
	bucketTags = 8
	// bucketKeys is how many keys a bucket has on average, at most: of 1,000 buckets 21 have more than eight then.
	bucketKeys = 4

	eachByte = 0x0101010101010101
	eachTop  = 0x8080808080808080
)

func (t *indexTable) size() int64 { return int64(16*(len(t.buckets)+cap(t.entries))) + t.bits.size() }

func (t *indexTable) finder() finder {
	return &indexTable{buckets: t.buckets, entries: t.entries, bits: t.bits}
}

// tagOf is a byte of the hash that the choice of the bucket leaves, never 0.
func tagOf(hash uint64) uint64 { return max(hash>>32&0xff, 1) }

func newIndexTable(rows int, filter *keyBitmap) *indexTable {
	buckets := 1 << bits.Len(uint(rows/bucketKeys))
	return &indexTable{buckets: column.Uninitialized[bucket](buckets), entries: column.Uninitialized[indexEntry](rows), bits: filter}
}

func (t *indexTable) places() int { return len(t.buckets) }

func (t *indexTable) locate(words, out []uint64) {
	simd.Hash(out, words)
	for i := range words {
		out[i] &= uint64(len(t.buckets) - 1)
	}
}

// hashAndPrefetch returns the hashes of up to missedMax words, and starts loading their buckets.
func (t *indexTable) hashAndPrefetch(scratch *[missedMax]uint64, words []uint64) []uint64 {
	simd.Hash(scratch[:], words)
	simd.PrefetchSlots(t.buckets, scratch[:len(words)])
	return scratch[:len(words)]
}

// insert gives each bucket room for all of its rows. The id of a key is the row where it comes first.
func (t *indexTable) insert(p *indexPart) (keys int) {
	var scratch [missedMax]uint64
	mask, own := uint64(len(t.buckets)-1), t.buckets[p.from:p.to]
	clear(own)
	for run := range p.runs {
		for _, h := range t.hashAndPrefetch(&scratch, run.words) {
			t.buckets[h&mask].size++
		}
	}
	at := uint32(p.firstRow)
	for i := range own {
		own[i].from, own[i].size, at = at, 0, at+own[i].size
	}
	if int(at) < p.firstRow+p.rows { // cancelled
		return 0
	}
	for run := range p.runs {
		for i, h := range t.hashAndPrefetch(&scratch, run.words) {
			b, tag := &t.buckets[h&mask], tagOf(h)
			differ := b.tags ^ tag*eachByte
			if mayHave := (differ-eachByte)&^differ&eachTop != 0 || b.size > bucketTags; mayHave && t.search(b, run.words[i]) >= 0 {
				continue
			}
			b.tags |= tag << (8 * b.size) // nothing beyond bucketTags
			t.entries[b.from+b.size] = indexEntry{run.words[i], uint32(run.row(i))}
			b.size++
			keys++
		}
	}
	return keys
}

// numbering gives back the room of repeated keys, and numbers the entries by their positions.
func (t *indexTable) numbering(keys int, unique bool) (number func(*indexPart), byRow bool) {
	if unique {
		return nil, true
	}
	sparse := t.entries
	t.entries = column.Uninitialized[indexEntry](keys)
	return func(p *indexPart) {
		at := uint32(p.firstKey)
		for i := p.from; i < p.to; i++ {
			b := &t.buckets[i]
			entries := sparse[b.from:][:b.size]
			b.from = at
			for _, e := range entries {
				t.entries[at] = indexEntry{e.key, at}
				at++
			}
		}
	}, false
}

// search looks through a bucket.
func (t *indexTable) search(b *bucket, k uint64) int32 {
	for _, e := range t.entries[b.from : b.from+b.size] {
		if e.key == k {
			return int32(e.id)
		}
	}
	return -1
}

func (t *indexTable) find(keys *batchKeys, out []int32) []int32 {
	out = slices.Grow(out, len(keys.words))[:len(keys.words)]
	if len(t.entries) == 0 {
		for i := range out {
			out[i] = -1
		}
		return out
	}
	if t.probe == nil {
		t.probe = &indexProbe{}
	}
	for from := 0; from < len(out); from += len(t.probe.hashes) {
		to := min(from+len(t.probe.hashes), len(out))
		t.findSome(keys.words[from:to], out[from:to])
	}
	return out
}

// indexProbe is what find learns of some keys, step by step. Each step is a short loop without a branch: then the processor has
// as many reads of memory under way as it can.
type indexProbe struct {
	hashes  [512]uint64
	buckets [512]bucket
	at      [512]int32 // the first entry that may have the key, -1 if there is none
	entries [512]indexEntry
	others  [512]int32 // rows that need a search
}

func (t *indexTable) findSome(words []uint64, out []int32) {
	p := t.probe
	simd.Hash(p.hashes[:], words)
	simd.PrefetchSlots(t.buckets, p.hashes[:len(words)])
	mask := uint64(len(t.buckets) - 1)
	for i, h := range p.hashes[:len(words)] {
		p.buckets[i&511] = t.buckets[h&mask]
	}
	p.match(len(words))
	simd.Prefetch(t.entries, p.at[:len(words)])
	for i, at := range p.at[:len(words)] {
		p.entries[i&511] = t.entries[at&^(at>>31)] // max(at, 0) would be a branch
	}
	for _, i := range p.others[:p.verify(words, out)] {
		out[i] = t.search(&p.buckets[i&511], words[i])
	}
}

// match looks for the tags in the buckets.
func (p *indexProbe) match(n int) {
	for i, h := range p.hashes[:n] {
		b := &p.buckets[i&511]
		differ := b.tags ^ tagOf(h)*eachByte
		same := (differ - eachByte) & ^differ & eachTop // the lowest bit is that of the first byte of 0
		at := int32(b.from) + int32(bits.TrailingZeros64(same)>>3)
		if same == 0 {
			at = -1
		}
		p.at[i&511] = at
	}
}

// verify writes the numbers of the entries that have the keys to out, -1 where there is none, and the rows to others whose
// entry has another key, or whose bucket has more entries than tags. It returns the number of these.
func (p *indexProbe) verify(words []uint64, out []int32) (n int) {
	for i, k := range words {
		e := &p.entries[i&511]
		id, wrong := int32(e.id), e.key^k
		if p.at[i&511] < 0 {
			id, wrong = -1, 0
		}
		wrong |= (bucketTags - uint64(p.buckets[i&511].size)) >> 63
		out[i] = id
		p.others[n&511] = int32(i)
		n += int((wrong | -wrong) >> 63)
	}
	return n
}
