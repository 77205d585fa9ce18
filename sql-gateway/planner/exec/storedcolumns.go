package exec

import (
	"github.com/scree-db/scree/codec/row"
	"github.com/scree-db/scree/sql-gateway/kv/record"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// StoredColumns describes a result that consists only of columns stored in the records of one table.
type StoredColumns struct {
	Table   *schema.Table
	Role    logical.Role
	Columns []row.Column
}

// Stored returns the result columns of a query that only outputs stored columns of the records that Records lists, in any row
// order. The caller can then decode the records without opening operators. It returns nil for any other query.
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
	return storedColumns(r, cols[:len(q.Fields)])
}

// storedColumns describes the columns cols of the scan of r. It returns nil unless all of them are stored in its records.
func storedColumns(r *physical.Reader, cols []*scalar.Column) *StoredColumns {
	t := r.Scan.Path.Table
	if r.Scan.Path.Index != nil || t.Partitioning != nil || t.Virtual {
		return nil
	}
	at := scalar.OffsetsOf(r.Scan.Scan.Cols)
	out := &StoredColumns{Table: t, Role: r.Scan.Scan.Locking()}
	for _, c := range cols {
		i, ok := at[c]
		if !ok || c.InUTC || r.Scan.Scan.Offsets[i] < 0 || t.Columns[r.Scan.Scan.Offsets[i]].IsVirtual() {
			return nil
		}
		out.Columns = append(out.Columns, record.Column(t, r.Scan.Scan.Offsets[i]))
	}
	return out
}

// passedColumns returns the input columns that p outputs, or nil if p computes an expression.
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
