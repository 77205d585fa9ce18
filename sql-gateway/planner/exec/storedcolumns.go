package exec

import (
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// StoredColumns is a result of columns as the records of a table have them.
type StoredColumns struct {
	Table   *schema.Table
	Columns []row.Column
}

// Stored says which columns a query gives of the records that Records lists, in any order of the rows; nil if it gives anything else.
func (q *Query) Stored() *StoredColumns {
	p, cols := q.Root, q.Root.Basics().Cols
	if project, ok := p.(*physical.Project); ok {
		if cols = passedColumns(project); cols == nil {
			return nil
		}
		p = project.Child
	}
	if lock, ok := p.(*physical.Lock); ok {
		p = lock.Child
	}
	if l, ok := p.(*physical.Lookup); ok && l.Merged == nil && l.Order == nil && l.Index.IsScan() {
		p = l.Table
	}
	r, ok := p.(*physical.Reader)
	if !ok || !r.IsScan() || r.Order != nil || r.Scan.Order != nil || len(q.Scalars)+len(q.Shared) > 0 {
		return nil
	}
	t := r.Scan.Path.Table
	if r.Scan.Path.Index != nil || t.Partitioning != nil || t.Virtual {
		return nil
	}
	at := scalar.OffsetsOf(r.Scan.Scan.Cols)
	out := &StoredColumns{Table: t}
	for _, c := range cols[:len(q.Fields)] {
		i, ok := at[c]
		if !ok || r.Scan.Scan.Offsets[i] < 0 || t.Columns[r.Scan.Scan.Offsets[i]].IsVirtual() {
			return nil
		}
		out.Columns = append(out.Columns, record.Column(t, r.Scan.Scan.Offsets[i]))
	}
	return out
}

// passedColumns are the columns that a projection hands on; nil if it computes any.
func passedColumns(p *physical.Project) []*scalar.Column {
	out := make([]*scalar.Column, len(p.Exprs))
	for i, e := range p.Exprs {
		if !e.IsCol() {
			return nil
		}
		out[i] = e.Col
	}
	return out
}
