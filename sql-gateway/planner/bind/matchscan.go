package bind

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/codec/datum"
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
			found, err = s.contains(q.Words, true)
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

// wordGap separates words where texts are compared. A space would not count at the end of a sort key.
const wordGap = ","

// contains builds the condition that a searched column has a text, as compared in its collation. byWords means that the text has
// the form of fulltext.Query.Words.
func (s *search) contains(text string, byWords bool) (*scalar.Expr, error) {
	if text == "" {
		return scalar.IntConst(0), nil // an index would not have the word either
	}
	var err error
	call := func(name string, args ...*scalar.Expr) (e *scalar.Expr) {
		if err == nil {
			e, err = s.b.Function(name, args)
		}
		return e
	}
	gap := s.b.TextConst(wordGap)
	if byWords {
		text = strings.ReplaceAll(text, " ", wordGap)
	}
	conds := make([]*scalar.Expr, len(s.columns))
	for i, col := range s.columns {
		wanted, in := s.b.TextConst(text), call("concat_ws", gap, gap, col, gap) // not NULL
		if byWords {
			in = call("regexp_replace", in, s.b.TextConst(fulltext.Separator+"+"), gap)
		}
		if s.bySortKey {
			wanted = scalar.Const(datum.NewString(text), scalar.StringType(-1, col.Type))
			wanted, in = call("weight_string", wanted), call("weight_string", in)
		}
		at := call("locate", wanted, in)
		if err == nil {
			conds[i], err = s.b.Compare(scalar.CmpGT, at, scalar.IntConst(0))
		}
		if err != nil {
			return nil, err
		}
	}
	return scalar.JoinOr(conds), nil
}
