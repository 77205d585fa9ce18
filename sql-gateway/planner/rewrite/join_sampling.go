package rewrite

import (
	"cmp"
	"maps"
	"math"
	"slices"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/memcmp"
	"github.com/scree-db/scree/codec/tablekey"
	"github.com/scree-db/scree/executor/optimization"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/cost"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// Join sampling (join_sampling) finds what single-table statistics cannot show. Foreign keys are skewed, so that a few records have
// most of the referencing rows, and predicates on different tables are correlated. The planner therefore joins the row sample of
// each large table with the records that it references, directly or through other tables, and notes which rows satisfy their
// predicates. The result is a join synopsis (S. Acharya and others, "Join synopses for approximate query answering", SIGMOD 1999),
// from which join_synopsis.go corrects the estimate of any subset of the tables.

const (
	// sampledJoinRowsMin is the minimum size of a referencing side that is sampled.
	sampledJoinRowsMin = 16 << 10
	// synopsisRows is the maximum number of sampled rows of a table, and referenceRecordsMax that of the records that are read for
	// one foreign key. A key with many distinct values is thus followed for fewer rows.
	synopsisRows        = 1024
	referenceRecordsMax = 256
	// A join is sampled if its plan costs at least sampledJoinCostMin or may do so, or if it has so many tables that errors
	// multiply.
	sampledJoinCostMin   = 5000
	sampledJoinTablesMin = 5
	// Sampling may read records for 1/samplingShare of the plan's cost, but at least samplingRecordsMin.
	samplingShare      = 4
	samplingRecordsMin = 1024
)

// reference says that the columns of one leaf are the record key of another.
type reference struct {
	parent  int
	columns []*scalar.Column
	// selectivity is the fraction of the referencing rows whose record satisfies the parent's predicates, if all records are
	// referenced equally often.
	selectivity float64
	skew        float64 // see cost.Estimator.Skew
}

// sampleJoins fills in g.synopses.
func (g *joinGroup) sampleJoins() error {
	if g.b.Records == nil || !g.b.Enabled(optimization.JoinSampling) {
		return nil
	}
	s := joinSampler{g: g, references: g.findReferences()}
	var roots []int
	for leaf, list := range s.references {
		if len(list) > 0 && g.est[leaf].Rows >= g.b.MinRows(sampledJoinRowsMin) {
			roots = append(roots, leaf)
		}
	}
	if len(roots) == 0 {
		return nil
	}
	planCost := g.greedy(g.leafSets()).cost
	if planCost < g.b.MinRows(sampledJoinCostMin) && len(g.leaves) < sampledJoinTablesMin && !s.mayLookCheap(roots) {
		return nil
	}
	s.budget = math.Max(planCost/samplingShare/cost.LookupCost, samplingRecordsMin)
	slices.SortStableFunc(roots, func(a, b int) int { return cmp.Compare(g.est[b].Rows, g.est[a].Rows) })
	synopses := newJoinSynopses(s.references, g.leafSelectivities(), g.skewedKeys())
	for _, leaf := range roots {
		branches, err := s.sample(leaf)
		if err != nil {
			return err
		}
		if len(branches) > 0 {
			optimization.JoinSampling.Applied()
			synopses.add(leaf, branches)
			g.synopses = synopses
		}
	}
	return nil
}

// mayLookCheap reports whether a plan may only seem cheap, because a root references several selected records by a skewed key.
func (s *joinSampler) mayLookCheap(roots []int) bool {
	isSuspect := func(r reference) bool { return r.skew >= skewMin && s.g.est[r.parent].Rows > 1 }
	return slices.ContainsFunc(roots, func(leaf int) bool { return slices.ContainsFunc(s.references[leaf], isSuspect) })
}

// leafSelectivities returns the selectivity of each leaf that is a scan, and 1 for the others.
func (g *joinGroup) leafSelectivities() []float64 {
	list := make([]float64, len(g.leaves))
	for leaf, n := range g.leaves {
		if list[leaf] = 1; scanBelow(n) != nil {
			all, _ := g.b.TableRows(scanBelow(n).Table)
			list[leaf] = math.Min(math.Max(g.est[leaf].Rows, 1)/all, 1)
		}
	}
	return list
}

// skewedKeys returns the classes of equal columns that have a skewed one.
func (g *joinGroup) skewedKeys() (keys []skewedKey) {
	for _, cl := range g.classes {
		var k skewedKey
		for i, c := range cl.cols {
			if skew := g.b.Skew(c); skew >= skewMin {
				k.leaves, k.skews = append(k.leaves, cl.leaf[i]), append(k.skews, skew)
			}
		}
		if k.leaves != nil {
			keys = append(keys, k)
		}
	}
	return keys
}

// findReferences returns the references of each leaf that lead to a predicate, directly or through other leaves. They have no
// cycles.
func (g *joinGroup) findReferences() [][]reference {
	all := make([][]reference, len(g.leaves))
	for child, n := range g.leaves {
		from := scanBelow(n)
		if from == nil || from.Table.Virtual {
			continue
		}
		for parent, n := range g.leaves {
			to := scanBelow(n)
			if to == nil || to.Table.Partitioning != nil || to.Table.Virtual || reachable(all, parent)&(1<<child) != 0 {
				continue
			}
			if columns := g.foreignKey(from, to); columns != nil {
				all[child] = append(all[child], g.newReference(columns, parent))
			}
		}
	}
	var filtered uint64
	for leaf, n := range g.leaves {
		if s := scanBelow(n); s != nil && len(s.Conds) > 0 {
			filtered |= 1 << leaf
		}
	}
	for leaf := range all {
		all[leaf] = slices.DeleteFunc(all[leaf], func(r reference) bool { return reachable(all, r.parent)&filtered == 0 })
	}
	return all
}

// reachable returns the set of a leaf and all that it references, directly or not.
func reachable(references [][]reference, leaf int) uint64 {
	var seen uint64
	var visit func(int)
	visit = func(leaf int) {
		seen |= 1 << leaf
		for _, r := range references[leaf] {
			if seen&(1<<r.parent) == 0 {
				visit(r.parent)
			}
		}
	}
	visit(leaf)
	return seen
}

// newReference estimates a reference as joinGroup.share does.
func (g *joinGroup) newReference(columns []*scalar.Column, parent int) reference {
	wanted := g.est[parent].Rows
	records, _ := g.b.TableRows(scanBelow(g.leaves[parent]).Table)
	r := reference{parent: parent, columns: columns, skew: 1}
	if len(columns) == 1 {
		records, r.skew = g.b.ReferredRecords(columns[0], records, wanted), g.b.Skew(columns[0])
	}
	r.selectivity = math.Min(math.Max(wanted, 1)/records, 1)
	return r
}

// isRare reports whether the parent's predicates are so selective that only a skewed key can match in a sample.
func (r *reference) isRare() bool { return r.selectivity*synopsisRows < 0.1 }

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
			i := slices.IndexFunc(cl.cols, func(c *scalar.Column) bool { return own[c] })
			if i >= 0 && slices.Contains(cl.cols, key) {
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

// joinSampler reads the records for the synopses of one join group.
type joinSampler struct {
	g          *joinGroup
	references [][]reference // by leaf
	budget     float64       // records that may still be read
	visited    uint64        // the leaves of the current synopsis
}

// joinedRows are the rows of one leaf that the sampled rows of a synopsis have reached.
type joinedRows struct {
	column.Batch
	columns []*scalar.Column
	// at has the position in Batch for each of the first sampled rows, or -1 if it has no match. The others were not followed.
	at []int
}

// sample returns the branches of a leaf's synopsis.
func (s *joinSampler) sample(leaf int) ([]*synopsisBranch, error) {
	rows := joinedRows{columns: s.referencingColumns(leaf)}
	var ok bool
	if rows.Batch, ok = s.g.b.SampledRows(scanBelow(s.g.leaves[leaf]), rows.columns, synopsisRows); !ok || rows.Rows == 0 {
		return nil, nil
	}
	const stride = 7919 // a prime above synopsisRows: the order is a permutation, and each prefix of it is spread over the table
	for i := range rows.Rows {
		rows.at = append(rows.at, i*stride%rows.Rows)
	}
	s.visited = 1 << leaf
	return s.follow(leaf, rows)
}

func (s *joinSampler) referencingColumns(leaf int) (columns []*scalar.Column) {
	for _, r := range s.references[leaf] {
		columns = append(columns, r.columns...)
	}
	return columns
}

// follow joins rows of a leaf with the leaves that it references and that the synopsis lacks.
func (s *joinSampler) follow(leaf int, rows joinedRows) (branches []*synopsisBranch, err error) {
	for _, r := range s.references[leaf] {
		if s.visited&(1<<r.parent) != 0 || s.budget <= 0 && !r.isRare() {
			continue
		}
		s.visited |= 1 << r.parent
		parents, err := s.join(rows, r)
		if err != nil {
			return nil, err
		}
		if len(parents.at) == 0 {
			continue
		}
		b := &synopsisBranch{reference: r, matches: newSampleSet(parents.at)}
		if b.below, err = s.follow(r.parent, parents); err != nil {
			return nil, err
		}
		branches = append(branches, b)
	}
	return branches, nil
}

// join reads the records that rows reference. For a rare reference it reads only those that several rows share, and counts the
// others as mismatches. It follows no rows if the parent's predicates cannot be evaluated during planning.
func (s *joinSampler) join(rows joinedRows, r reference) (joinedRows, error) {
	keys, err := rows.keys(scanBelow(s.g.leaves[r.parent]).Table, r.columns)
	if err != nil {
		return joinedRows{}, err
	}
	positions, seen := map[string]int{}, map[string]bool{}
	for i, key := range keys {
		if _, listed := positions[key]; !listed && key != "" && (!r.isRare() || seen[key]) {
			if len(positions) == referenceRecordsMax {
				keys = keys[:i]
				break
			}
			positions[key] = -1
		}
		seen[key] = true
	}
	parents, ok, err := s.readMatches(r.parent, positions)
	if err != nil || !ok {
		return joinedRows{}, err
	}
	for _, key := range keys {
		at, read := positions[key]
		if !read {
			at = -1
		}
		parents.at = append(parents.at, at)
	}
	return parents, nil
}

// keys returns the key of the record of t that each sampled row references by some columns. It is empty for a row without one.
func (r *joinedRows) keys(t *schema.Table, columns []*scalar.Column) ([]string, error) {
	foreignKey := r.pick(columns)
	if foreignKey.Cols == nil {
		return nil, nil
	}
	keys := make([]string, len(r.at))
	for i, at := range r.at {
		if at < 0 {
			continue
		}
		key, err := recordKey(t, columns, foreignKey, at)
		if err != nil {
			return nil, err
		}
		keys[i] = string(key)
	}
	return keys, nil
}

// readMatches reads the records of a leaf whose keys are in positions, and sets the position of those that satisfy its predicates.
// ok is false if the records cannot be read or the predicates not be evaluated.
func (s *joinSampler) readMatches(leaf int, positions map[string]int) (rows joinedRows, ok bool, err error) {
	to, handle := scanBelow(s.g.leaves[leaf]), []*scalar.Column(nil)
	for _, off := range to.Table.HandleColumns() {
		handle = append(handle, to.ColumnAt(off))
	}
	used := scalar.SetOf(slices.Concat(handle, s.referencingColumns(leaf))).With(to.Conds...)
	var offsets []int
	for i, c := range to.Cols {
		if used[c] && to.Offsets[i] >= 0 {
			rows.columns, offsets = append(rows.columns, c), append(offsets, to.Offsets[i])
		}
	}
	var keys [][]byte
	for _, key := range slices.Sorted(maps.Keys(positions)) {
		keys = append(keys, []byte(key))
	}
	if len(keys) == 0 {
		return rows, true, nil
	}
	s.budget -= float64(len(keys))
	if rows.Batch, ok = s.g.b.Records(to.Table, keys, offsets); !ok || rows.Rows == 0 {
		return rows, ok, nil
	}
	found, ok := s.g.b.FilterRows(rows.columns, rows.Batch, to.Conds)
	for i, recordKeys := 0, rows.pick(handle); ok && i < found.Len(); i++ {
		key, err := recordKey(to.Table, handle, recordKeys, found.Row(i))
		if err != nil {
			return rows, false, err
		}
		positions[string(key)] = found.Row(i)
	}
	return rows, ok, nil
}

// pick returns some columns of the rows, or none if one of them was not read.
func (r *joinedRows) pick(columns []*scalar.Column) column.Batch {
	b := column.Batch{Rows: r.Rows}
	for _, c := range columns {
		i := slices.Index(r.columns, c)
		if i < 0 || r.Rows == 0 {
			return column.Batch{}
		}
		b.Cols = append(b.Cols, r.Cols[i])
	}
	return b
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
