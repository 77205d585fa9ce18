package column

import (
	"sync/atomic"

	"github.com/apache/arrow/go/v17/arrow"
	"github.com/apache/arrow/go/v17/arrow/array"

	"github.com/scree-db/scree/internal/invariants"
)

// Generation names one lifetime of a set of arrays, such as one batch or the build side of one join. It is never reused. The zero
// Generation is unknown, and differs even from itself.
type Generation uint64

var generations atomic.Uint64

// NewGeneration returns an unused Generation.
func NewGeneration() Generation { return Generation(generations.Add(1)) }

// SourceKey is the key under which a consumer may cache what it has computed from the source column of a Picked. The array alone
// is no such key, because a producer may return the same array again with other values. The zero value matches nothing.
type SourceKey struct {
	source     arrow.Array
	generation Generation
	values     arrow.Array // a copy of source, if invariants are enabled
}

// SourceKey returns the key of p's source column.
func (p *Picked) SourceKey() SourceKey {
	k := SourceKey{source: p.source, generation: p.generation}
	if invariants.Enabled && p.generation != 0 {
		k.values = clone(Plain(p.source, nil, nil))
	}
	return k
}

// Matches reports whether the source of p has the values for which k was made. With invariants enabled, it verifies that for the
// picked rows.
func (k *SourceKey) Matches(p *Picked) bool {
	if k.generation == 0 || k.generation != p.generation || k.source != p.source {
		return false
	}
	if k.values != nil && !array.Equal(Gather(k.values, p.rows), Take(p.source, p.rows)) {
		invariants.Failf("a column has changed within generation %d", k.generation)
	}
	return true
}
