package bind

import (
	"slices"

	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/sql-gateway/exec/fulltext"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// In MyISAM, a search in boolean mode needs no index. It examines the text of each row, and its relevance counts the operands
// that match. Tables that were created with that engine can be searched in the same way here.

// mayScan reports whether the search can run without an index.
func (s *search) mayScan() bool {
	engine := s.src.table.Engine
	return (engine == "myisam" || engine == "aria") && s.id.mode.IsBooleanMode() &&
		!slices.ContainsFunc(s.columns, func(c *scalar.Expr) bool {
			return scalar.EvalOf(c.Type) != scalar.EvalString || scalar.IsBinaryString(c.Type) ||
				c.Type.Collate != s.columns[0].Type.Collate
		})
}

// scanRank builds the relevance of a row from its text.
func (s *search) scanRank() (*scalar.Expr, error) {
	rank, found, err := s.group(s.query.Group)
	if err != nil {
		return nil, err
	}
	if rank, err = s.b.Function("greatest", []*scalar.Expr{rank, realConst(0)}); err != nil {
		return nil, err
	}
	return s.b.CaseOf([]*scalar.Expr{found, rank, realConst(0)})
}

// scannedWeight returns MyISAM's weight of an operand in a group with the given number of required ones.
func scannedWeight(role fulltext.Role, required int) float64 {
	weight := 1.0
	switch role {
	case fulltext.Required:
		return 1 / float64(required)
	case fulltext.Raised:
		weight = 1.5
	case fulltext.Lowered:
		weight = 1 / 1.5
	case fulltext.Noise:
		weight = -0.5
	}
	if required > 0 {
		return weight / 3
	}
	return weight
}

// scannedOperands returns the counterpart of search.operand for the operands of a group.
func (s *search) scannedOperands(group []fulltext.Query) func(fulltext.Query) (rank, found *scalar.Expr, err error) {
	required := 0
	for _, q := range group {
		if q.Role == fulltext.Required {
			required++
		}
	}
	return func(q fulltext.Query) (rank, found *scalar.Expr, err error) {
		if rank = realConst(1); q.Group != nil {
			rank, found, err = s.group(q.Group)
		} else {
			found, err = s.contains(q.Words)
		}
		if err != nil {
			return nil, nil, err
		}
		if rank, err = s.b.Arithmetic(opcode.Mul, rank, realConst(scannedWeight(q.Role, required))); err != nil {
			return nil, nil, err
		}
		rank, err = s.b.CaseOf([]*scalar.Expr{found, rank, realConst(0)})
		return rank, found, err
	}
}

// contains builds the condition that a searched column has the words of a fulltext.Query, as compared in its collation.
func (s *search) contains(words string) (*scalar.Expr, error) {
	if words == "" {
		return scalar.IntConst(0), nil // an index would not have the word either
	}
	var err error
	call := func(name string, args ...*scalar.Expr) (e *scalar.Expr) {
		if err == nil {
			e, err = s.b.Function(name, args)
		}
		return e
	}
	space := s.b.TextConst(" ")
	conds := make([]*scalar.Expr, len(s.columns))
	for i, col := range s.columns {
		padded := call("concat_ws", space, space, col, space) // not NULL
		at := call("locate", s.b.TextConst(words), call("regexp_replace", padded, s.b.TextConst(fulltext.Separator+"+"), space))
		if err == nil {
			conds[i], err = s.b.Compare(scalar.CmpGT, at, scalar.IntConst(0))
		}
		if err != nil {
			return nil, err
		}
	}
	return scalar.JoinOr(conds), nil
}
