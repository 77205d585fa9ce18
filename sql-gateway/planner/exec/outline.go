package exec

import (
	"slices"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
)

// outliner collects the outline of a plan.
type outliner struct {
	schema.Outline
	// ambiguous are the references that the plan reads in several ways. They stay free, because a hint names only one way.
	ambiguous []string
	batch     []string // the references behind the physical.Part of the enclosing batched join
}

// Outline returns the decisions with which the planner can repeat the plan.
func (q *Query) Outline() schema.Outline {
	var o outliner
	for _, p := range q.Plans() {
		o.visit(p)
	}
	o.Tables = slices.DeleteFunc(o.Tables, func(t schema.OutlineTable) bool { return slices.Contains(o.ambiguous, t.Name) })
	return o.Outline
}

// visit returns the references below p.
func (o *outliner) visit(p physical.Node) (names []string) {
	switch p := p.(type) {
	case *physical.Scan:
		return o.addTable(false, p)
	case *physical.Lookup:
		var scans []*physical.Scan
		eachScan(p, func(s *physical.Scan) { scans = append(scans, s) })
		return o.addTable(p.Merged != nil, scans...)
	case *physical.Exchange:
		return o.visit(p.Reader)
	case *physical.FirstRows:
		return o.visit(p.Ordered)
	case *physical.BatchedJoin:
		o.batch = o.visit(p.Outer)
		defer func() { o.batch = nil }()
		return o.visit(p.Joined)
	case *physical.Part:
		if p.Fetch == nil {
			return o.batch
		}
		if names = o.visit(p.Fetch); len(names) == 1 {
			o.table(names[0]).Join = schema.DerivedLookup
		}
		return names
	case *physical.Join:
		return o.addJoin(p)
	}
	for _, in := range p.Inputs() {
		names = append(names, o.visit(in)...)
	}
	return names
}

func (o *outliner) table(name string) *schema.OutlineTable {
	if i := slices.IndexFunc(o.Tables, func(t schema.OutlineTable) bool { return t.Name == name }); i >= 0 {
		return &o.Tables[i]
	}
	return nil
}

func (o *outliner) addTable(merge bool, scans ...*physical.Scan) []string {
	table := scans[0].Path.Table
	t := schema.OutlineTable{Name: scans[0].Scan.Reference, DB: table.DB, Table: table.Name, Merge: merge}
	if t.Name == "" || table.Inverted {
		return nil
	}
	for _, s := range scans {
		if ix := s.Path.Index; ix != nil && !slices.Contains(t.Indexes, ix.Name) {
			t.Indexes, t.Ordered = append(t.Indexes, ix.Name), s.Order != nil
		}
	}
	if have := o.table(t.Name); have == nil {
		o.Tables = append(o.Tables, t)
	} else if !slices.Equal(have.Indexes, t.Indexes) {
		o.ambiguous = append(o.ambiguous, t.Name)
	}
	return []string{t.Name}
}

func (o *outliner) addJoin(j *physical.Join) []string {
	sides := [2][]string{o.visit(j.Left), o.visit(j.Right)}
	for i, side := range j.Inputs() {
		if len(sides[i]) != 1 || o.table(sides[i][0]).Join != "" {
			continue
		}
		switch t := o.table(sides[i][0]); {
		case j.Lookup != nil:
			if j.Lookup.Inner == side {
				t.Join = schema.LookupSide
			}
		case j.BuildLeft == (i == 0):
			t.Join = schema.BuildSide
		default:
			t.Join = schema.ProbeSide
		}
	}
	if !j.BuildLeft {
		sides[0], sides[1] = sides[1], sides[0]
	}
	if len(sides[0]) > 0 && len(sides[1]) > 0 {
		o.Joins = append(o.Joins, sides)
	}
	return slices.Concat(sides[0], sides[1])
}
