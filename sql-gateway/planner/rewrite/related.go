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

// Conditions on both sides of a join may have to do with each other: what is shipped after a date was hardly ordered long before it. And a few records may
// have most of the rows that refer to any. Statistics of tables do not tell that. Where many rows are joined with the records that they refer to, some of these
// are read while the join is planned.

const (
	// relatedLeast is how many rows must be joined for a look at some of them.
	relatedLeast = 16 << 10
	// relatedKeys is how many records are read.
	relatedKeys = 256
)

// relate finds out how many times more pairs of leaves have rows that refer to each other than if their conditions had nothing to do with each other.
func (g *joinGroup) relate() error {
	if g.b.Records == nil {
		return nil
	}
	for child, n := range g.leaves {
		from := scanBelow(n)
		if from == nil || from.Table.Virtual || g.est[child].Rows < g.b.MinRows(relatedLeast) {
			continue
		}
		for parent, n := range g.leaves {
			to := scanBelow(n)
			if to == nil || parent == child || !isFiltered(to, g.est[parent].Rows) {
				continue
			}
			refs := g.references(from, to)
			if refs == nil {
				continue
			}
			times, err := g.b.related(reference{from, to, refs, g.est[parent].Rows})
			if err != nil {
				return err
			}
			if times != 1 {
				g.related = append(g.related, relation{1<<child | 1<<parent, times})
			}
		}
	}
	return nil
}

// scanBelow is the scan that a node is, but for projections that pass its columns on; nil if it is something else.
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

// isFiltered reports whether a scan has conditions that records can be held to. A single record is found sooner than others are looked at.
func isFiltered(s *logical.Scan, rows float64) bool {
	return len(s.Conds) > 0 && rows > 1 && s.Table.Partitioning == nil && !s.Table.Virtual
}

// relation is how many times more rows a join of two leaves has than their conditions let expect.
type relation struct {
	leaves uint64
	times  float64
}

// relatedShare is what the relations between two sets make of their join.
func (g *joinGroup) relatedShare(l, r uint64) float64 {
	times := 1.0
	for _, rel := range g.related {
		if rel.leaves&l != 0 && rel.leaves&r != 0 && rel.leaves&^(l|r) == 0 {
			times *= rel.times
		}
	}
	return times
}

// references are the columns of a scan that equal the columns of another one's record key; nil if there are none for all of them.
func (g *joinGroup) references(from, to *logical.Scan) (refs []*scalar.Column) {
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

// reference is a join of a scan with the records that its rows refer to, and how many of these its conditions leave.
type reference struct {
	from, to *logical.Scan
	refs     []*scalar.Column
	wanted   float64
}

// related compares how many of the rows refer to a record that meets the conditions of its own scan with the share that is expected otherwise. Some of the records
// that rows refer to are read for that.
func (r *Rewriter) related(ref reference) (times float64, err error) {
	all, _ := r.TableRows(ref.to.Table)
	if all <= 0 {
		return 1, nil
	}
	hits, asked, err := r.sampleReferences(ref)
	if asked == 0 || err != nil {
		return 1, err
	}
	expected := ref.wanted / all
	if len(ref.refs) == 1 {
		expected = ref.wanted / r.ReferredRecords(ref.refs[0], all, ref.wanted)
	}
	return cost.Within(expected, hits, asked) / expected, nil
}

// sampleReferences reads some of the records that rows refer to, and counts the rows that were asked for theirs, and those whose record is wanted.
func (r *Rewriter) sampleReferences(ref reference) (hits, asked int, err error) {
	rows, ok := r.SampledRows(ref.from, ref.refs, relatedKeys)
	if !ok {
		return 0, 0, nil
	}
	referring := make(map[string]int, rows.Rows) // rows by the key of the record
	for i := range rows.Rows {
		key, err := recordKey(ref.to.Table, ref.refs, rows, i)
		if err != nil {
			return 0, 0, err
		}
		if key != nil {
			referring[string(key)]++
			asked++
		}
	}
	if asked == 0 {
		return 0, 0, nil
	}
	hits, ok, err = r.referred(ref.to, referring)
	if err != nil || !ok {
		return 0, 0, err
	}
	return hits, asked, nil
}

// referred is how many rows refer to records that meet the conditions of their scan.
func (r *Rewriter) referred(to *logical.Scan, referring map[string]int) (hits int, ok bool, err error) {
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

// recordKey is the key of the record that a row refers to; nil where it refers to none.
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
