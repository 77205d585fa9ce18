package rewrite

import (
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// This file estimates join-crossing correlation for join reordering. Predicates on the two sides of a join may be correlated: an
// item shipped after a date was rarely ordered long before it. Foreign keys may also be skewed, so that a few records have most of
// the referencing rows. Single-table statistics show neither. For a large foreign-key join, the planner therefore samples
// referencing rows and reads their records.

const (
	// correlationMinRows is the minimum size of the referencing side for a join to be sampled.
	correlationMinRows = 16 << 10
	// correlationSampleSize is the maximum number of records that are read for one join.
	correlationSampleSize = 256
)

// sampleCorrelations fills in g.related for each pair of leaves in which a large scan references the record key of a filtered scan.
func (g *joinGroup) sampleCorrelations() error {
	if g.b.Records == nil {
		return nil
	}
	for child, n := range g.leaves {
		from := scanBelow(n)
		if from == nil || from.Table.Virtual || g.est[child].Rows < g.b.MinRows(correlationMinRows) {
			continue
		}
		for parent, n := range g.leaves {
			to := scanBelow(n)
			if to == nil || parent == child || !isSampleTarget(to, g.est[parent].Rows) {
				continue
			}
			refs := g.foreignKey(from, to)
			if refs == nil {
				continue
			}
			factor, err := g.b.sampleCorrelation(foreignKeyJoin{from, to, refs, g.est[parent].Rows})
			if err != nil {
				return err
			}
			if factor != 1 {
				g.related = append(g.related, correlation{1<<child | 1<<parent, factor})
			}
		}
	}
	return nil
}

// scanBelow returns the scan below projections that compute nothing, or nil if n is any other plan.
func scanBelow(n logical.Node) *logical.Scan {
	for {
		p, ok := n.(*logical.Project)
		if !ok {
			s, _ := n.(*logical.Scan)
			return s
		}
		if len(p.Mapping()) > 0 {
			return nil
		}
		n = p.Child
	}
}

// isSampleTarget reports whether the records of s are worth sampling, given its estimated rows. The scan needs predicates and a
// stored, unpartitioned table. A scan of a single record is cheaper to run than to sample.
func isSampleTarget(s *logical.Scan, rows float64) bool {
	return len(s.Conds) > 0 && rows > 1 && s.Table.Partitioning == nil && !s.Table.Virtual
}

// correlation is the factor by which the join of two leaves is larger than it would be if their predicates were independent.
type correlation struct {
	leaves uint64
	factor float64
}

// correlationFactor returns the product of the correlations between the leaf sets l and r.
func (g *joinGroup) correlationFactor(l, r uint64) float64 {
	factor := 1.0
	for _, rel := range g.related {
		if rel.leaves&l != 0 && rel.leaves&r != 0 && rel.leaves&^(l|r) == 0 {
			factor *= rel.factor
		}
	}
	return factor
}

// foreignKey returns the columns of from that the join equates with the record key of to, in key order. It returns nil unless the
// whole key is covered.
func (g *joinGroup) foreignKey(from, to *logical.Scan) (refs []*scalar.Column) {
	own := scalar.SetOf(from.Cols)
	for _, off := range to.Table.HandleColumns() {
		key := to.ColumnAt(off)
		if key == nil {
			return nil
		}
		var ref *scalar.Column
		for _, cl := range g.classes {
			if i := slices.IndexFunc(cl.cols, func(c *scalar.Column) bool { return own[c] }); i >= 0 && slices.Contains(cl.cols, key) {
				ref = cl.cols[i]
			}
		}
		if ref == nil {
			return nil
		}
		refs = append(refs, ref)
	}
	return refs
}

// foreignKeyJoin is a join in which the columns refs of scan from reference the record key of scan to.
type foreignKeyJoin struct {
	from, to *logical.Scan
	refs     []*scalar.Column
	wanted   float64 // the estimated rows of to after its predicates
}

// sampleCorrelation returns the correlation factor of a join. It samples the fraction of the referencing rows whose record
// satisfies the predicates of ref.to, and divides it by the fraction that independence predicts. The factor is 1 if there is no
// sample or the difference is within the sampling error.
func (r *Rewriter) sampleCorrelation(ref foreignKeyJoin) (factor float64, err error) {
	all, _ := r.TableRows(ref.to.Table)
	if all <= 0 {
		return 1, nil
	}
	hits, sampled, err := r.sampleReferences(ref)
	if sampled == 0 || err != nil {
		return 1, err
	}
	expected := ref.wanted / all
	if len(ref.refs) == 1 {
		expected = ref.wanted / r.ReferredRecords(ref.refs[0], all, ref.wanted)
	}
	return cost.Within(expected, hits, sampled) / expected, nil
}

// sampleReferences reads the records that sampled rows of ref.from reference. sampled counts the rows with a non-NULL foreign key,
// and hits those whose record satisfies the predicates of ref.to. Both are 0 if the join cannot be sampled.
func (r *Rewriter) sampleReferences(ref foreignKeyJoin) (hits, sampled int, err error) {
	rows, ok := r.SampledRows(ref.from, ref.refs, correlationSampleSize)
	if !ok {
		return 0, 0, nil
	}
	referring := make(map[string]int, rows.Rows) // the number of rows for each record key
	for i := range rows.Rows {
		key, err := recordKey(ref.to.Table, ref.refs, rows, i)
		if err != nil {
			return 0, 0, err
		}
		if key != nil {
			referring[string(key)]++
			sampled++
		}
	}
	if sampled == 0 {
		return 0, 0, nil
	}
	hits, ok, err = r.countMatches(ref.to, referring)
	if err != nil || !ok {
		return 0, 0, err
	}
	return hits, sampled, nil
}

// countMatches reads the records whose keys are in referring, and sums the row counts of those that satisfy the predicates of to.
// ok is false if the predicates cannot be evaluated during planning.
func (r *Rewriter) countMatches(to *logical.Scan, referring map[string]int) (hits int, ok bool, err error) {
	used := scalar.ColumnSet{}
	used.AddColumns(to.Conds...)
	var cols, handle []*scalar.Column
	var offsets []int
	for i, c := range to.Cols {
		if used[c] && to.Offsets[i] >= 0 {
			cols, offsets = append(cols, c), append(offsets, to.Offsets[i])
		}
	}
	conditions := len(cols)
	for _, off := range to.Table.HandleColumns() {
		cols, offsets, handle = append(cols, to.ColumnAt(off)), append(offsets, off), append(handle, to.ColumnAt(off))
	}
	keys := make([][]byte, 0, len(referring))
	for key := range referring {
		keys = append(keys, []byte(key))
	}
	records, err := r.Records(to.Table, keys, offsets)
	if err != nil {
		return 0, false, err
	}
	for _, b := range records {
		found, ok := r.FilterRows(cols, b, to.Conds)
		if !ok {
			return 0, false, nil
		}
		found.Cols = found.Cols[conditions:]
		for i := range found.Len() {
			key, err := recordKey(to.Table, handle, found, found.Row(i))
			if err != nil {
				return 0, false, err
			}
			hits += referring[string(key)]
		}
	}
	return hits, true, nil
}

// recordKey encodes the key of the record of t that a row references. It returns nil if a key column is NULL.
func recordKey(t *schema.Table, refs []*scalar.Column, rows column.Batch, row int) ([]byte, error) {
	key := tablekey.RecordPrefix(t.ID)
	for i, off := range t.HandleColumns() {
		d := datum.FromColumn(rows.Cols[i], row, refs[i].Type)
		if d.IsNull() {
			return nil, nil
		}
		if !t.CommonHandle {
			return memcmp.AppendInt64(key, int64(d.Uint64())), nil
		}
		var err error
		if key, err = datum.AppendKey(key, d, t.Columns[off].Type); err != nil {
			return nil, err
		}
	}
	return key, nil
}
