package bind

import (
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/types"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// vectorCast is CAST from or to a vector. ft is the result of scalar.FromParserType for the written type.
func (c *clause) vectorCast(e *scalar.Expr, written *types.FieldType, ft *tipb.FieldType) (_ *scalar.Expr, err error) {
	switch {
	case written.GetType() == mysql.TypeTiDBVectorFloat32:
		if ft, err = schema.FieldTypeOf("CAST", written, "", ""); err != nil {
			return nil, err
		}
	case scalar.EvalOf(ft) != scalar.EvalString:
	case ft.Flen >= 0:
		ft = scalar.Declared(ft)
	case scalar.IsBinaryString(ft):
		ft = scalar.BinaryType(int(e.Type.Flen))
	default:
		ft = scalar.StringType(-1, ft)
	}
	if e, err = c.b.Cast(e, scalar.Nullable(ft)); err != nil {
		return nil, err
	}
	return scalar.WithCoercion(e, 2), nil
}
