package rewrite

import (
	"math"
	"math/bits"
	"slices"

	"github.com/scree-db/scree/sql-gateway/planner/cost"
)

// joinSynopses correct the estimates of a join group by what join_sampling.go has found.
//
// The factor of a leaf, within a set of leaves, is the size of its join with those that it references, divided by the size that
// uniform and independent references would give. The factor of a leaf includes those of its parents. Two leaves that reference the
// same parent are taken to be independent of each other, so the factor of a set is
//
//	the product of factor(leaf) ^ (1 - the number of leaves in the set that reference it)
//
// Samples cannot measure rare matches, nor the correlation between two leaves that reference the same parent. Skewed references are
// evidence of real data, where the predicates of a query are rarely independent. The factor of such a group therefore includes a
// backoff for what the samples have not measured together.
//
// A factor depends only on the set, and not on the order of the joins.
type joinSynopses struct {
	references [][]reference       // by leaf
	reach      []uint64            // by leaf, see reachable
	branches   [][]*synopsisBranch // by leaf; nil if it was not sampled
	// selectivities are those of the leaves' own predicates.
	selectivities []float64
	// sampled lists the leaves that have branches, the largest first.
	sampled []int
	skewed  []skewedKey
	factors map[leafInSet]float64
	ofSets  map[uint64]float64
}

type leafInSet struct {
	leaf int
	set  uint64
}

// synopsisBranch is a reference that was followed for the sampled rows of a leaf.
type synopsisBranch struct {
	reference
	matches sampleSet // the sampled rows that reach a record of the parent that satisfies its predicates
	below   []*synopsisBranch
}

// skewedKey lists the leaves whose columns in one class of equal columns are skewed, with their skews.
type skewedKey struct {
	leaves []int
	skews  []float64
}

// skewMin is the skew from which references do not count as uniform.
const skewMin = 4

// popularity is how many more references than a random record one is assumed to have that a query selects. People ask for popular
// records more often than for others, but not in proportion, so this is the geometric mean of both extremes. It matters when a
// predicate is too selective for the sample to have a match.
func (r *reference) popularity() float64 {
	if r.skew < skewMin || r.selectivity*referenceRecordsMax > 1 {
		return 1
	}
	return math.Sqrt(r.skew)
}

func newJoinSynopses(references [][]reference, selectivities []float64, skewed []skewedKey) *joinSynopses {
	s := &joinSynopses{
		references: references, branches: make([][]*synopsisBranch, len(references)), selectivities: selectivities, skewed: skewed,
		factors: map[leafInSet]float64{}, ofSets: map[uint64]float64{},
	}
	for leaf := range references {
		s.reach = append(s.reach, reachable(references, leaf))
	}
	return s
}

// add records the synopsis of a leaf.
func (s *joinSynopses) add(leaf int, branches []*synopsisBranch) {
	s.branches[leaf], s.sampled = branches, append(s.sampled, leaf)
}

// setFactor returns the factor of a set of leaves. s may be nil.
func (s *joinSynopses) setFactor(set uint64) float64 {
	if s == nil {
		return 1
	}
	if factor, ok := s.ofSets[set]; ok {
		return factor
	}
	factor := s.backoff(set) * s.manyToMany(set)
	for rest := set; rest != 0; rest &= rest - 1 {
		leaf := bits.TrailingZeros64(rest)
		factor *= s.leafFactor(leaf, set)
		for _, r := range s.references[leaf] {
			if set&(1<<r.parent) != 0 {
				factor /= s.leafFactor(r.parent, set)
			}
		}
	}
	s.ofSets[set] = factor
	return factor
}

// isSkewed reports whether the group was sampled and has a skewed join key. s may be nil.
func (s *joinSynopses) isSkewed() bool { return s != nil && len(s.skewed) > 0 }

// manyToMany returns the factor for the skewed columns that a set joins with each other. If the same values are frequent in two of
// them, their join grows by the geometric mean of their skews. The factor is halfway between that and independence.
func (s *joinSynopses) manyToMany(set uint64) float64 {
	factor := 1.0
	for _, k := range s.skewed {
		columns, product := 0, 1.0
		for i, leaf := range k.leaves {
			if set&(1<<leaf) != 0 {
				columns, product = columns+1, product*k.skews[i]
			}
		}
		if columns > 1 {
			factor *= math.Pow(product, 0.25)
		}
	}
	return factor
}

// backoff divides a set into parts whose predicates a synopsis has measured together, and single leaves. All parts but the most
// selective one count with the square root of their selectivity, halfway between independence and full correlation.
func (s *joinSynopses) backoff(set uint64) float64 {
	if !s.isSkewed() {
		return 1
	}
	product, least, rest := 1.0, 1.0, set
	addPart := func(part uint64, selectivity float64) {
		for ; part != 0; part &= part - 1 {
			selectivity *= s.selectivities[bits.TrailingZeros64(part)]
		}
		product, least = product*math.Min(selectivity, 1), math.Min(least, selectivity)
	}
	for _, leaf := range s.sampled {
		if rest&(1<<leaf) == 0 {
			continue
		}
		part := 1<<leaf | measured(s.branches[leaf], rest)
		addPart(part, s.leafFactor(leaf, part))
		rest &^= part
	}
	for ; rest != 0; rest &= rest - 1 {
		addPart(rest&-rest, 1)
	}
	return math.Sqrt(least / product)
}

// measured returns the leaves of a set that branches have reached with some sampled rows.
func measured(branches []*synopsisBranch, set uint64) (leaves uint64) {
	for _, b := range branches {
		if set&(1<<b.parent) != 0 && b.matches.count() > 0 {
			leaves |= 1<<b.parent | measured(b.below, set)
		}
	}
	return leaves
}

// leafFactor returns the factor of a leaf within a set. The factors of the parents are the prior. The sample corrects it for each
// reference alone, and then for all together, so that a reference without matches does not hide what the others show.
func (s *joinSynopses) leafFactor(leaf int, set uint64) float64 {
	if len(s.references[leaf]) == 0 {
		return 1
	}
	key := leafInSet{leaf, set & s.reach[leaf]}
	if factor, ok := s.factors[key]; ok {
		return factor
	}
	factor, uniform, expected := 1.0, 1.0, 1.0 // the last two are selectivities of the sampled references
	var joint sampleSet
	for _, r := range s.references[leaf] {
		if set&(1<<r.parent) == 0 {
			continue
		}
		at := slices.IndexFunc(s.branches[leaf], func(b *synopsisBranch) bool { return b.parent == r.parent })
		if at < 0 {
			factor *= r.popularity() * s.leafFactor(r.parent, set)
			continue
		}
		b := s.branches[leaf][at]
		matches, selectivity := b.within(set)
		corrected := matches.correct(math.Min(selectivity*b.popularity()*s.leafFactor(r.parent, set), 1))
		joint, uniform, expected = joint.intersect(matches), uniform*selectivity, expected*corrected
	}
	if joint.rows > 0 {
		factor *= joint.correct(expected) / uniform
	}
	s.factors[key] = factor
	return factor
}

// within returns the sampled rows that match the branch's leaves in a set, and the selectivity that uniform references would have.
func (b *synopsisBranch) within(set uint64) (matches sampleSet, selectivity float64) {
	matches, selectivity = b.matches, b.selectivity
	for _, next := range b.below {
		if set&(1<<next.parent) != 0 {
			m, sel := next.within(set)
			matches, selectivity = matches.intersect(m), selectivity*sel
		}
	}
	return matches, selectivity
}

// sampleSet is a subset of the first rows of a sample. The zero value stands for all rows.
type sampleSet struct {
	rows int
	bits [synopsisRows / 64]uint64 // none is set from rows on
}

// newSampleSet returns the set of the rows whose position is not negative.
func newSampleSet(positions []int) sampleSet {
	s := sampleSet{rows: len(positions)}
	for i, at := range positions {
		if at >= 0 {
			s.bits[i/64] |= 1 << (i % 64)
		}
	}
	return s
}

func (s sampleSet) intersect(other sampleSet) sampleSet {
	if s.rows == 0 {
		return other
	}
	s.rows = min(s.rows, other.rows)
	for i := range s.bits {
		s.bits[i] &= other.bits[i]
	}
	return s
}

func (s sampleSet) count() (n int) {
	for _, word := range s.bits {
		n += bits.OnesCount64(word)
	}
	return n
}

// refutedRatio is the distance from a sample's confidence interval at which an expected selectivity is discarded.
const refutedRatio = 2

// correct returns the selectivity nearest to the expected one that the sample allows. If that is far from it, the assumptions
// behind it are wrong, and the sample alone counts.
func (s sampleSet) correct(expected float64) float64 {
	hits := s.count()
	nearest := cost.Within(expected, hits, s.rows)
	if hits > 0 && math.Max(nearest/expected, expected/nearest) > refutedRatio {
		return float64(hits) / float64(s.rows)
	}
	return nearest
}
