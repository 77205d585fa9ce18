package bind

import (
	"math"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/opcode"
	"github.com/pingcap/tipb/go-tipb"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/sql-gateway/exec/fulltext"
	"github.com/scree-db/scree/sql-gateway/planner/logical"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
)

// build returns the relevance of a row, or a number that is as good for the use.
func (s *search) build(use rankUse) (rank *scalar.Expr, err error) {
	s.collectTerms(s.query)
	weighted := s.needsWeights(use) || s.ranks[true] != nil
	if s.ranks[weighted] == nil {
		s.ranks[weighted], err = s.relevance(weighted)
	}
	return s.ranks[weighted], err
}

// needsWeights reports whether the use depends on the weights of the terms, for which all rows of the table are counted.
func (s *search) needsWeights(use rankUse) bool {
	return use == usesValue || s.expands || use == usesOrder && len(s.terms) > 1 || use != usesMatch && hasBonus(s.query)
}

// hasBonus reports whether an operand adds a constant to the rank, or subtracts one.
func hasBonus(q fulltext.Query) bool {
	return q.Role == fulltext.Raised || q.Role == fulltext.Lowered || slices.ContainsFunc(q.Group, hasBonus)
}

// anyWeight stands for a weight that does not matter. Like a true one, it is positive, and no multiple of it cancels a bonus.
const anyWeight = math.Pi

// relevance returns the TF-IDF relevance of a row, computed from the postings of all terms.
func (s *search) relevance(weighted bool) (*scalar.Expr, error) {
	if len(s.terms) == 0 {
		return scalar.Const(datum.Datum{}, scalar.RealType()), nil
	}
	if s.index == nil {
		return s.scanRank()
	}
	if s.expands {
		return s.expand()
	}
	if s.hits == nil {
		if err := s.countHits(); err != nil {
			return nil, err
		}
	}
	s.weights = slices.Repeat([]*scalar.Expr{realConst(anyWeight)}, len(s.terms))
	for i := 0; weighted && i < len(s.terms); i++ {
		var err error
		if s.weights[i], err = s.weight(s.terms[i]); err != nil {
			return nil, err
		}
	}
	rank, found, err := s.group(s.query.Group)
	if err != nil || s.onlyWords() {
		return rank, err
	}
	if found, err = s.b.As(found, scalar.EvalReal); err != nil {
		return nil, err
	}
	if rank, err = s.b.Arithmetic(opcode.Mul, rank, found); err != nil {
		return nil, err
	}
	nothing, err := s.b.Arithmetic(opcode.Mul, s.hits[0], realConst(0)) // makes the sum NULL if the row has no term
	if err != nil {
		return nil, err
	}
	return s.b.Arithmetic(opcode.Plus, rank, nothing)
}

// onlyWords reports whether the query is a plain disjunction of words. A row then matches exactly if its rank is not NULL.
func (s *search) onlyWords() bool {
	return !slices.ContainsFunc(s.query.Group, func(q fulltext.Query) bool {
		return q.Role != fulltext.Optional || q.Group != nil || len(q.Terms) > 1 || q.Text != ""
	})
}

func (s *search) collectTerms(q fulltext.Query) {
	for _, t := range q.Terms {
		if !slices.Contains(s.terms, t) {
			s.terms = append(s.terms, t)
		}
	}
	for _, g := range q.Group {
		s.collectTerms(g)
	}
}

// countHits sets s.hits to the frequency of each term in the current row, through a correlated aggregate over the postings.
func (s *search) countHits() error {
	own := s.postings()
	conds, err := s.b.sameHandle(own.Scan, s.src)
	if err != nil {
		return err
	}
	times, err := s.b.As(scalar.Ref(own.count), scalar.EvalReal)
	if err != nil {
		return err
	}
	g := &grouping{b: s.b, agg: &logical.Aggregate{}, funcs: map[string]*logical.AggFunc{}}
	var any, sums []*scalar.Expr
	for _, t := range s.terms {
		is, err := s.matchesTerm(own.word, t)
		if err != nil {
			return err
		}
		hits, err := s.b.CaseOf([]*scalar.Expr{is, times, realConst(0)})
		if err != nil {
			return err
		}
		sum, err := g.add(&logical.AggFunc{Tp: aggTypes[ast.AggFuncSum], Name: ast.AggFuncSum, Args: []*scalar.Expr{hits}})
		if err != nil {
			return err
		}
		any, sums = append(any, is), append(sums, sum)
	}
	g.agg.Child = logical.NewSelect(own.Scan, append(conds, scalar.JoinOr(any)))
	p := s.b.newProject(g.agg, sums)
	s.hits, err = s.scalar(&rel{node: p, cols: p.Out})
	return err
}

// matchesTerm builds the condition that the word of a posting equals a term, or starts with it if the term is a prefix.
func (s *search) matchesTerm(word *scalar.Column, t fulltext.Term) (*scalar.Expr, error) {
	key := func(k string) *scalar.Expr {
		return scalar.WithNotNull(scalar.Const(datum.NewString(k), scalar.BinaryType(len(k))))
	}
	if !t.Prefix {
		return s.b.Compare(scalar.CmpEQ, scalar.Ref(word), key(t.Key))
	}
	from, err := s.b.Compare(scalar.CmpGE, scalar.Ref(word), key(t.Key))
	if err != nil {
		return nil, err
	}
	to, err := s.b.Compare(scalar.CmpLT, scalar.Ref(word), key(t.Key+"\xff\xff\xff\xff"))
	if err != nil {
		return nil, err
	}
	return scalar.JoinAnd([]*scalar.Expr{from, to}), nil
}

// weight builds the square of a term's inverse document frequency. As in InnoDB, the IDF is log10(rows in the table / rows with the
// term). Uncorrelated subqueries count both in the statement's snapshot, before the query runs.
func (s *search) weight(t fulltext.Term) (*scalar.Expr, error) {
	all := s.postings()
	is, err := s.matchesTerm(all.word, t)
	if err != nil {
		return nil, err
	}
	with, err := s.countRows(logical.NewSelect(all.Scan, []*scalar.Expr{is}))
	if err != nil {
		return nil, err
	}
	return s.squaredIDF(with)
}

// countRows builds an uncorrelated subquery that counts the rows of a plan.
func (s *search) countRows(rows logical.Node) (*scalar.Expr, error) {
	g := &grouping{b: s.b, agg: &logical.Aggregate{Child: rows}, funcs: map[string]*logical.AggFunc{}}
	one := []*scalar.Expr{scalar.WithNotNull(scalar.IntConst(1))}
	count, err := g.add(&logical.AggFunc{Tp: tipb.ExprType_Count, Name: ast.AggFuncCount, Args: one})
	if err != nil {
		return nil, err
	}
	p := s.b.newProject(g.agg, []*scalar.Expr{count})
	out, err := s.scalar(&rel{node: p, cols: p.Out})
	if err != nil {
		return nil, err
	}
	return out[0], nil
}

func (s *search) squaredIDF(rowsWithTerm *scalar.Expr) (_ *scalar.Expr, err error) {
	if s.tableRows == nil {
		if s.tableRows, err = s.countRows(s.b.newScan(s.src.table, s.src.alias)); err != nil {
			return nil, err
		}
	}
	// A word that is in every row gets a tiny but positive weight, so that its rows still match.
	const minRatio = 1.0001
	divisor, err := s.b.Function("nullif", []*scalar.Expr{rowsWithTerm, realConst(0)})
	if err != nil {
		return nil, err
	}
	ratio, err := s.b.Arithmetic(opcode.Div, s.tableRows, divisor)
	if err != nil {
		return nil, err
	}
	for _, step := range []func(*scalar.Expr) (*scalar.Expr, error){
		func(e *scalar.Expr) (*scalar.Expr, error) { return s.b.IfNull(e, realConst(minRatio)) },
		func(e *scalar.Expr) (*scalar.Expr, error) {
			return s.b.Function("greatest", []*scalar.Expr{e, realConst(minRatio)})
		},
		func(e *scalar.Expr) (*scalar.Expr, error) { return s.b.Function("log10", []*scalar.Expr{e}) },
		func(e *scalar.Expr) (*scalar.Expr, error) { return s.b.Arithmetic(opcode.Mul, e, e) },
	} {
		if ratio, err = step(ratio); err != nil {
			return nil, err
		}
	}
	return ratio, nil
}

// group builds the rank of a boolean-mode group and the condition that a row matches it. A row matches if it has all required
// operands and no excluded one. If no operand is required, it must have one of the optional ones.
func (s *search) group(list []fulltext.Query) (rank, found *scalar.Expr, err error) {
	var required, optional, all []*scalar.Expr
	operand := s.operand
	if s.index == nil {
		operand = s.scannedOperands(list)
	}
	for _, q := range list {
		r, f, err := operand(q)
		if err != nil {
			return nil, nil, err
		}
		switch q.Role {
		case fulltext.Excluded:
			if f, err = s.b.Not(f); err != nil {
				return nil, nil, err
			}
			all = append(all, f)
			continue
		case fulltext.Required:
			required = append(required, f)
		default:
			optional = append(optional, f)
		}
		if rank, err = s.plus(rank, r); err != nil {
			return nil, nil, err
		}
	}
	switch {
	case len(required) > 0:
		all = append(all, required...)
	case len(optional) > 0:
		all = append(all, scalar.JoinOr(optional))
	default:
		all = append(all, scalar.IntConst(0)) // no required or optional operand: nothing matches
	}
	if rank == nil {
		rank = realConst(0)
	}
	return rank, scalar.JoinAnd(all), nil
}

// plus returns sum + e, or e if sum is nil.
func (s *search) plus(sum, e *scalar.Expr) (*scalar.Expr, error) {
	if sum == nil {
		return e, nil
	}
	return s.b.Arithmetic(opcode.Plus, sum, e)
}

// operand builds an operand's contribution to the rank of a row, and the condition that the row matches the operand.
func (s *search) operand(q fulltext.Query) (rank, found *scalar.Expr, err error) {
	if q.Group != nil {
		rank, found, err = s.group(q.Group)
	} else {
		rank, found, err = s.words(q)
	}
	if err != nil {
		return nil, nil, err
	}
	change := map[fulltext.Role]float64{fulltext.Raised: 1, fulltext.Lowered: -1}[q.Role]
	switch {
	case q.Role == fulltext.Noise:
		return realConst(0), found, nil
	case change != 0:
		if rank, err = s.b.Arithmetic(opcode.Plus, rank, realConst(change)); err != nil {
			return nil, nil, err
		}
	case q.Group == nil:
		return rank, found, nil
	}
	rank, err = s.b.CaseOf([]*scalar.Expr{found, rank, realConst(0)})
	return rank, found, err
}

// words builds the rank and the match condition of a word or phrase. A row must contain all terms. For a phrase, a searched column
// must also contain q.Text, which checks the word order.
func (s *search) words(q fulltext.Query) (rank, found *scalar.Expr, err error) {
	if len(q.Terms) == 0 {
		return realConst(0), scalar.IntConst(0), nil // a word that is not indexed matches no row
	}
	var all []*scalar.Expr
	for _, t := range q.Terms {
		i := slices.Index(s.terms, t)
		has, err := s.b.Compare(scalar.CmpGT, s.hits[i], realConst(0))
		if err != nil {
			return nil, nil, err
		}
		all = append(all, has)
		part, err := s.b.Arithmetic(opcode.Mul, s.hits[i], s.weights[i])
		if err != nil {
			return nil, nil, err
		}
		if rank, err = s.plus(rank, part); err != nil {
			return nil, nil, err
		}
	}
	if q.Text == "" {
		return rank, scalar.JoinAnd(all), nil
	}
	inOrder, err := s.contains(q.Text, q.Words != "")
	if err != nil {
		return nil, nil, err
	}
	found = scalar.JoinAnd(append(all, inOrder))
	rank, err = s.b.CaseOf([]*scalar.Expr{found, rank, realConst(0)})
	return rank, found, err
}

func realConst(v float64) *scalar.Expr {
	return scalar.WithNotNull(scalar.Const(datum.NewFloat64(v), scalar.RealType()))
}
