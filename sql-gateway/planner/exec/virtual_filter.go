package exec

import (
	"slices"

	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/column"
	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/planner/physical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// extractNameFilters returns, by column name, the strings to which conds restrict the columns of an information_schema table. It
// recognizes c = 'x' and c IN ('x', 'y'). The table may skip generating other rows; the predicates are still evaluated afterwards.
func extractNameFilters(p *physical.Virtual, conds []*scalar.Expr) map[string][]string {
	out := make(map[string][]string)
	cols := p.Basics().Cols
	for _, cond := range conds {
		if cond.Kind != scalar.KindFunc || cond.Name != "eq" && cond.Name != "in" {
			continue
		}
		args := cond.Args
		if len(args) == 2 && args[1].IsCol() {
			args = []*scalar.Expr{args[1], args[0]}
		}
		if !args[0].IsCol() {
			continue
		}
		if values, ok := constantStrings(args); ok {
			if i := slices.Index(cols, args[0].Col); i >= 0 {
				name := p.Table.Columns[p.Offsets[i]].Name
				if _, twice := out[name]; !twice {
					out[name] = values
				}
			}
		}
	}
	return out
}

// constantStrings returns the non-NULL values with which args[0] is compared. ok is false unless they are constant strings, and no
// collation involved equates more strings than that of information_schema.
func constantStrings(args []*scalar.Expr) (values []string, ok bool) {
	for i, a := range args {
		if !hasNameCollation(a.Type) || i > 0 && (!a.IsConst() || a.ValueKind() != datum.Bytes && !a.IsNull()) {
			return nil, false
		}
		if i > 0 && !a.IsNull() {
			values = append(values, string(a.Peek().Bytes()))
		}
	}
	return values, true
}

// The collation of information_schema names, and the stricter ones.
const (
	utf8mb4General = 45
	utf8mb4Binary  = 46
	binaryStrings  = 63
)

func hasNameCollation(ft *tipb.FieldType) bool {
	if ft.Tp == column.TypeNull {
		return true
	}
	switch max(ft.Collate, -ft.Collate) {
	case utf8mb4General, utf8mb4Binary, binaryStrings:
		return column.KindOf(ft) == column.Bytes
	default:
		return false
	}
}
