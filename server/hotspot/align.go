package hotspot

import (
	"bytes"
	"cmp"
	"iter"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/crlib/crbytes"

	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/internal/invariants"
)

// This file aligns the boundaries of regions that are written together. A small table or index has the keys of all tenants in one
// region, which every commit then needs, so that colocation can form only one group. Such a region is split where the commits on
// the two sides use different other regions, its partners. Keys that say nothing about their partners are never split.
const (
	// alignCommits is the number of consecutive commits in a sample, and alignKeysMax bounds the keys that are examined in each.
	alignCommits, alignKeysMax = 1024, 256
	// evidenceMin is the number of keys from which a range is examined, and of repeated partners from which it may be split.
	evidenceMin = 64
	// A partner or key space with more than commonShare of a range's commits belongs to all parts of it.
	commonShare = 0.75
	// sideMin is the least share of the commits on each side of a split, in both halves of the sample. The latter rules out keys
	// that only grow with time.
	sideMin = 0.2
	// mixingMax bounds the pairs of commits with a common partner that a split parts, as a fraction of those that a random split
	// would. Within mixingSlack of the best, the split after the shortest prefix wins, because that lies between two tenants.
	mixingMax, mixingSlack = 0.3, 0.05
)

// Aligner samples the keys of a node's multi-region commits. Its zero value is ready, and it is safe for concurrent use.
type Aligner struct {
	full atomic.Bool

	mu      sync.Mutex
	commits int
	keys    map[uint64][]writtenKey // by region
}

// writtenKey is the first key of a commit in one table or index of a region.
type writtenKey struct {
	key     []byte
	space   int      // the length of the prefix that names the table or index
	commit  int      // the position in the sample
	regions []uint64 // of the commit
}

// Record adds a commit to the sample, unless that is full. keys yields its keys with their regions, in ascending order. Record
// retains neither argument.
func (a *Aligner) Record(regions []uint64, keys iter.Seq2[uint64, []byte]) {
	if a.full.Load() {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.keys == nil {
		a.keys = make(map[uint64][]writtenKey)
	}
	regions = slices.Clone(regions)
	var last writtenKey
	lastRegion, examined := uint64(0), 0
	for region, key := range keys {
		if examined++; examined > alignKeysMax {
			break
		}
		if region == lastRegion && bytes.HasPrefix(key, last.prefix()) {
			continue
		}
		if k, err := tablekey.Decode(key); err == nil { // other keys have no tenants
			last, lastRegion = writtenKey{bytes.Clone(key), len(key) - len(k.Rest), a.commits, regions}, region
			a.keys[region] = append(a.keys[region], last)
		}
	}
	a.commits++
	a.full.Store(a.commits >= alignCommits)
}

func (k writtenKey) prefix() []byte { return k.key[:k.space] }

// IsFull reports whether the sample is complete.
func (a *Aligner) IsFull() bool { return a.full.Load() }

// Splits empties the sample. If that was complete, it returns the user keys at which to split the regions that leads accepts.
func (a *Aligner) Splits(leads func(region uint64) bool) map[uint64][][]byte {
	a.mu.Lock()
	keys, complete := a.keys, a.full.Swap(false)
	a.keys, a.commits = nil, 0
	a.mu.Unlock()
	splits := make(map[uint64][][]byte)
	for region, written := range keys {
		if complete && len(written) >= evidenceMin && leads(region) {
			if at := alignRegion(written); at != nil {
				splits[region] = at
			}
		}
	}
	return splits
}

// alignRegion returns the ascending split keys of one region. There are none if most commits would still need one of its parts.
func alignRegion(written []writtenKey) (at [][]byte) {
	spaces, commits := make(map[string][]writtenKey), make(map[int]bool)
	for _, k := range written {
		spaces[string(k.prefix())], commits[k.commit] = append(spaces[string(k.prefix())], k), true
	}
	afterSplit := false
	for i, prefix := range slices.Sorted(maps.Keys(spaces)) {
		keys := spaces[prefix]
		slices.SortFunc(keys, func(a, b writtenKey) int { return bytes.Compare(a.key, b.key) })
		inner := separators(keys)
		if inner == nil && float64(len(keys)) > commonShare*float64(len(commits)) {
			return nil
		}
		if afterSplit || i > 0 && inner != nil {
			at = append(at, []byte(prefix))
		}
		at, afterSplit = append(at, inner...), inner != nil
	}
	if invariants.Enabled && !slices.IsSortedFunc(at, bytes.Compare) {
		invariants.Failf("the split keys %x are not ascending", at)
	}
	return at
}

// separators bisects sorted keys for as long as that divides their partners.
func separators(keys []writtenKey) [][]byte {
	cuts := possibleCuts(keys)
	if len(cuts) == 0 {
		return nil
	}
	byMixing := func(a, b cut) int { return cmp.Compare(a.mixing, b.mixing) }
	least := slices.MinFunc(cuts, byMixing).mixing
	cuts = slices.DeleteFunc(cuts, func(c cut) bool { return c.mixing > least+mixingSlack })
	best := slices.MinFunc(cuts, func(a, b cut) int { return cmp.Or(cmp.Compare(a.common, b.common), byMixing(a, b)) })
	// Zeros follow the first byte that differs, so that no key of the same tenant stays on the left.
	separator := bytes.Clone(keys[best.at].key)
	clear(separator[best.common+1:])
	return slices.Concat(separators(keys[:best.at]), [][]byte{separator}, separators(keys[best.at:]))
}

// cut is a position between two different keys, which have a prefix of the length common.
type cut struct {
	at, common int
	mixing     float64
}

// possibleCuts returns the cuts of sorted keys that meet sideMin and mixingMax.
func possibleCuts(keys []writtenKey) (cuts []cut) {
	n := float64(len(keys))
	partners, weight := repeatedPartners(keys)
	if len(keys) < evidenceMin || weight-float64(len(partners)) < evidenceMin {
		return nil
	}
	var all, left [2]float64 // by the half of the sample
	half := func(k writtenKey) int { return min(2*k.commit/alignCommits, 1) }
	for _, k := range keys {
		all[half(k)]++
	}
	isBalanced := func(h int) bool { return all[h] > 0 && min(left[h], all[h]-left[h]) >= sideMin*all[h] }
	parted := 0.0 // under a random split, its mean is 2 * share * (1 - share) * weight
	for i, k := range keys[:len(keys)-1] {
		for _, region := range k.regions {
			if p := partners[region]; p != nil {
				parted += 2 * (p.all - 2*p.left - 1) / (p.all - 1)
				p.left++
			}
		}
		left[half(k)]++
		share, next := float64(i+1)/n, keys[i+1].key
		mixing := parted / (2 * share * (1 - share) * weight)
		common := crbytes.CommonPrefix(k.key, next)
		if common < len(next) && mixing <= mixingMax && isBalanced(0) && isBalanced(1) {
			cuts = append(cuts, cut{i + 1, common, mixing})
		}
	}
	return cuts
}

// partner counts the commits of a range that use a region: all, and those on the left of a cut.
type partner struct{ all, left float64 }

// repeatedPartners returns the regions that some commits use, but more than one and not most. weight is the sum of their commits.
func repeatedPartners(keys []writtenKey) (partners map[uint64]*partner, weight float64) {
	counts := make(map[uint64]float64)
	for _, k := range keys {
		for _, region := range k.regions {
			counts[region]++
		}
	}
	partners = make(map[uint64]*partner)
	for region, n := range counts {
		if n > 1 && n <= commonShare*float64(len(keys)) {
			partners[region], weight = &partner{all: n}, weight+n
		}
	}
	return partners, weight
}
