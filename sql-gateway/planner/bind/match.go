package bind

import (
	"errors"
	"fmt"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"
	"github.com/pingcap/tidb/pkg/parser/opcode"

	"github.com/scree-db/scree/sql-gateway/exec/fulltext"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/planner/scalar"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// matchAgainst builds MATCH ... AGAINST as a value: the relevance of the row, or 0 if it does not match.
func (c *clause) matchAgainst(n *ast.MatchAgainst) (*scalar.Expr, error) {
	rank, err := c.rank(n, usesValue)
	if err != nil {
		return nil, err
	}
	return c.b.IfNull(rank, realConst(0))
}

// matchConjunct builds a full-text conjunct in null-rejecting form, so that the optimizer can start from the postings of the index.
// It applies to MATCH ... AGAINST itself, and to a comparison (> or >=) with a constant that relevance 0 fails. ok is false for any
// other conjunct.
func (c *clause) matchConjunct(node ast.ExprNode) (cond *scalar.Expr, ok bool, err error) {
	node = astutil.Unparen(node)
	if m, isMatch := node.(*ast.MatchAgainst); isMatch {
		use := usesMatch
		if c.query != nil && c.query.outermost && c.query.s.OrderBy == nil {
			use = usesOrder
		}
		rank, err := c.rank(m, use)
		if err != nil {
			return nil, false, err
		}
		if c.query != nil {
			c.query.relevance = rank
		}
		cond, err = c.b.Compare(scalar.CmpNE, rank, realConst(0))
		return cond, true, err
	}
	cmp, isCmp := node.(*ast.BinaryOperationExpr)
	if !isCmp || cmp.Op != opcode.GT && cmp.Op != opcode.GE {
		return nil, false, nil
	}
	m, isMatch := astutil.Unparen(cmp.L).(*ast.MatchAgainst)
	if !isMatch {
		return nil, false, nil
	}
	bound, err := c.build(cmp.R)
	if err != nil || !bound.IsConst() || !scalar.IsNumeric(bound.Type) {
		return nil, false, err
	}
	if bound, err = c.b.As(bound, scalar.EvalReal); err != nil {
		return nil, false, err
	}
	if bound.IsNull() || bound.Value().Float64() < 0 || bound.Value().Float64() == 0 && cmp.Op == opcode.GE {
		return nil, false, nil
	}
	use := usesValue
	if bound.Value().Float64() == 0 {
		use = usesSign
	}
	rank, err := c.rank(m, use)
	if err != nil {
		return nil, false, err
	}
	cond, err = c.b.Compare(scalar.OpcodeCmp[cmp.Op], rank, bound)
	return cond, true, err
}

// rankUse says how much of a relevance an expression needs.
type rankUse uint8

const (
	usesMatch rankUse = iota // whether the row matches
	usesSign
	usesOrder
	usesValue
)

// rank builds the relevance of a row, which is NULL if the row contains none of the terms. Identical searches in one query block
// share their subqueries.
func (c *clause) rank(n *ast.MatchAgainst, use rankUse) (*scalar.Expr, error) {
	s, err := c.search(n)
	if err != nil {
		return nil, err
	}
	if c.query == nil || c.group != nil {
		return s.build(use)
	}
	if known := c.query.searches[s.id]; known != nil {
		known.clause = c
		return known.build(use)
	}
	if c.query.searches == nil {
		c.query.searches = make(map[searchID]*search)
	}
	c.query.searches[s.id] = s
	return s.build(use)
}

// searchID identifies a search within a query block.
type searchID struct {
	src     *source
	columns string // their offsets in ascending order
	text    string
	mode    ast.FulltextSearchModifier
}

// search is the state of one MATCH ... AGAINST while it is built.
type search struct {
	// bySortKey is set if phrases are searched in the sort keys of texts; see fulltext.Tokenizer.Expands.
	bySortKey bool

	*clause
	src     *source
	index   *schema.FulltextIndex // nil if the columns are scanned
	id      searchID
	columns []*scalar.Expr // the searched columns
	query   fulltext.Query
	expands bool // WITH QUERY EXPANSION
	terms   []fulltext.Term
	hits    []*scalar.Expr // for each term, its frequency in the row; all NULL if the row has no term
	weights []*scalar.Expr // for each term, its weight; rarer terms weigh more
	// tableRows is the number of rows in the table, or nil until a weight needs it.
	tableRows *scalar.Expr
	// ranks has the relevance with and without the true weights, once it is built; see needsWeights.
	ranks map[bool]*scalar.Expr
}

func (c *clause) search(n *ast.MatchAgainst) (*search, error) {
	s := &search{clause: c, ranks: map[bool]*scalar.Expr{}}
	var offsets []int
	for _, name := range n.ColumnNames {
		src, off, err := c.tableColumn(name)
		switch {
		case err != nil:
			return nil, err
		case src == nil || s.src != nil && src != s.src:
			return nil, sqlerr.New(mysql.ErrWrongArguments, "MATCH")
		}
		s.src, offsets = src, append(offsets, off)
		s.columns = append(s.columns, scalar.Ref(src.scan.ColumnAt(off)))
	}
	s.id = searchID{src: s.src, columns: fmt.Sprint(slices.Sorted(slices.Values(offsets))), mode: n.Modifier}
	if s.index = s.src.table.FulltextOn(offsets); s.index == nil && !s.mayScan() {
		return nil, sqlerr.New(mysql.ErrFtMatchingKeyNotFound)
	}
	s.expands = n.Modifier.WithQueryExpansion()
	var err error
	s.query, err = s.parse(n)
	return s, err
}

// tableColumn resolves a name to a column of a base table in this FROM clause. src is nil if the name denotes something else.
func (c *clause) tableColumn(cn *ast.ColumnName) (src *source, offset int, err error) {
	nm, err := c.b.findColumn(c.scope, cn, c.where, account.Select)
	if err != nil {
		return nil, 0, err
	}
	if nm == nil {
		return nil, 0, c.unknownColumn(cn)
	}
	c.b.ctx.NewView.recordColumn(cn, c.scope, nm)
	for _, src := range c.scope.sources {
		if src.scan == nil {
			continue
		}
		if i := slices.Index(src.scan.Cols, nm.col); i >= 0 {
			return src, src.scan.Offsets[i], nil
		}
	}
	return nil, 0, nil
}

// parse parses the search string, which must be constant.
func (s *search) parse(n *ast.MatchAgainst) (q fulltext.Query, err error) {
	against, err := s.clause.build(n.Against)
	if err != nil {
		return q, err
	}
	if against, err = s.b.Recoded(against, s.columns[0].Type); err != nil {
		return q, err
	}
	if !against.IsConst() {
		return q, sqlerr.New(mysql.ErrWrongArguments, "AGAINST")
	}
	if against.IsNull() {
		return q, nil
	}
	if against, err = s.b.As(against, scalar.EvalString); err != nil {
		return q, err
	}
	var parser string
	if s.index != nil {
		parser = s.index.Parser
	}
	t, err := fulltext.NewTokenizer(s.columns[0].Type.Collate, parser)
	if err != nil {
		return q, err
	}
	text := string(against.Value().Bytes())
	s.id.text, s.bySortKey = text, t.Expands()
	if !n.Modifier.IsBooleanMode() {
		return t.Natural(text), nil
	}
	q, err = t.Boolean(text)
	var syntax *fulltext.SyntaxError
	switch {
	case errors.As(err, &syntax):
		err = &sqlerr.Error{Code: mysql.ErrParse, Message: syntax.Error()}
	case err != nil:
		err = sqlerr.NotSupported("%s", err)
	}
	return q, err
}
