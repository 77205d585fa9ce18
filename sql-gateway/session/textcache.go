package session

import (
	"strconv"
	"strings"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/codec/datum"
	"github.com/scree-db/scree/codec/value"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/astutil"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// textCache is a session's non-prepared plan cache. It is keyed by a statement's form, which is its text with parameter markers in
// place of literals. A text with a cached form is not parsed, and it is not planned if a cached plan is valid.
type textCache struct {
	settings parseSettings
	byForm   map[string]*prepared // the value is nil for a form that was seen only once
	lifted   dialect.Lifted       // the form and literals of the last text
	// txnStmts caches the syntax trees of BEGIN, COMMIT and ROLLBACK by their text, because they have no literals to parameterize.
	txnStmts map[string]ast.StmtNode
}

// txnStmtsMax is the capacity of textCache.txnStmts. Clients use only a few spellings of these statements.
const txnStmtsMax = 16

// addTxnStmt caches node if it is BEGIN, COMMIT or ROLLBACK.
func (c *textCache) addTxnStmt(text string, node ast.StmtNode) {
	switch node.(type) {
	case *dialect.BeginStmt, *ast.CommitStmt, *ast.RollbackStmt:
		if c.txnStmts == nil {
			c.txnStmts = make(map[string]ast.StmtNode)
		}
		if len(c.txnStmts) < txnStmtsMax {
			c.txnStmts[text] = node
		}
	}
}

// parseSettings are the session settings that affect how a text is parsed.
type parseSettings struct {
	mode               mysql.SQLMode
	charset, collation string
}

func (s *Session) parseSettings() parseSettings {
	return parseSettings{s.parser.mode, s.vars.At(sysvar.CharacterSetClient).Text, s.vars.At(sysvar.CollationConnection).Text}
}

// cachedStatement returns the statement for a text whose form is cached, or nil if the text must be parsed. A form is prepared when
// it is seen for the second time.
func (s *Session) cachedStatement(text string) *statement {
	c, begin := &s.texts, time.Now()
	if !s.vars.At(sysvar.TiDBEnableNonPreparedPlanCache).On {
		return nil
	}
	if !c.lifted.Lift(text, s.parser.mode) {
		return nil
	}
	form, literals := c.lifted.Form, c.lifted.Literals
	settings := s.parseSettings()
	if c.settings != settings || c.byForm == nil {
		c.settings, c.byForm = settings, make(map[string]*prepared)
	}
	p, seen := c.byForm[string(form)]
	if !seen {
		c.add(string(form), nil, int(s.vars.Int("tidb_session_plan_cache_size")))
		return nil
	}
	if p == nil {
		if p = s.prepareForm(string(form), text, len(literals)); p == nil {
			return nil
		}
		c.byForm[string(form)] = p
	}
	if p.markers != len(literals) { // the form cannot be prepared
		return nil
	}
	st := p.with(literalParams(literals))
	st.text, st.parseTime, st.prepared = text, time.Since(begin), false
	return st
}

// add caches a form. It evicts arbitrary other forms to stay within limit.
func (c *textCache) add(form string, p *prepared, limit int) {
	for other := range c.byForm {
		if len(c.byForm) < max(limit, 1) {
			break
		}
		delete(c.byForm, other)
	}
	c.byForm[form] = p
}

// prepareForm parses a form as a prepared statement. If the form is not cacheable, it returns a placeholder with markers set to -1.
// That is the case if the parser fails or warns, or if the number of markers differs from the number of literals.
func (s *Session) prepareForm(form, text string, literals int) *prepared {
	uncacheable := &prepared{markers: -1}
	if p := s.parseSettings(); !strings.HasPrefix(p.charset, "utf8") || !strings.HasPrefix(p.collation, "utf8") {
		return uncacheable
	}
	node, err := s.parseNode(form)
	if err != nil || len(s.parser.last.Warnings) > 0 {
		return uncacheable
	}
	st := newStatement(node)
	if st.into != nil || astutil.NumberMarkers(st.tree()) != literals {
		return uncacheable
	}
	p := &prepared{s: s, node: st.tree(), text: form, markers: literals, digest: s.gw.Insight.Digest(text, s.parser.mode)}
	p.kept.key = planKey{form, s.parseSettings()}
	return p
}

// literalParams converts literals to parameters. It leaves their types nil, so that they are derived from the values as for parsed
// literals.
func literalParams(literals []dialect.Literal) []wire.Param {
	params := make([]wire.Param, len(literals))
	for i, lit := range literals {
		params[i].Value = literalValue(lit)
	}
	return params
}

func literalValue(lit dialect.Literal) datum.Datum {
	if lit.String {
		return datum.NewString(lit.Text)
	}
	if n, err := strconv.ParseInt(lit.Text, 10, 64); err == nil {
		return datum.NewInt64(n)
	}
	if n, err := strconv.ParseUint(lit.Text, 10, 64); err == nil {
		return datum.NewUint64(n)
	}
	d, _, _ := value.ParseDecimal([]byte(lit.Text)) // cannot fail: the text is a numeric literal
	return datum.NewDecimal(d)
}
