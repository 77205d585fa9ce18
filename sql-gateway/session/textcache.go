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
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// textCache has what statements that come as text were parsed to, by their form: with parameters in the place of literals. A text whose form is
// known is neither parsed nor, if its plan holds, planned.
type textCache struct {
	reads  reading
	byForm map[string]*prepared // nil: the form came once, or cannot be prepared
	lifted dialect.Lifted       // the last text's
	// ends has the trees of texts that begin and end transactions, which have no literals.
	ends map[string]ast.StmtNode
}

// endsMost bounds the texts that begin and end transactions: COMMIT may be written in many ways, but is not.
const endsMost = 16

// keepEnd keeps the tree of a text that begins or ends a transaction.
func (c *textCache) keepEnd(text string, node ast.StmtNode) {
	switch node.(type) {
	case *ast.BeginStmt, *ast.CommitStmt, *ast.RollbackStmt:
		if c.ends == nil {
			c.ends = make(map[string]ast.StmtNode)
		}
		if len(c.ends) < endsMost {
			c.ends[text] = node
		}
	}
}

// reading is what the meaning of a text depends on.
type reading struct {
	mode               mysql.SQLMode
	charset, collation string
}

func (s *Session) reading() reading {
	return reading{s.parser.mode, s.vars.At(sysvar.CharacterSetClient).Text, s.vars.At(sysvar.CollationConnection).Text}
}

// recall gives the statement of a text whose form is known; nil: it has to be parsed. A form is prepared when it comes for the second time.
func (s *Session) recall(text string) *statement {
	c, begin := &s.texts, time.Now()
	if !s.vars.At(sysvar.TiDBEnableNonPreparedPlanCache).On {
		return nil
	}
	if !c.lifted.Lift(text, s.parser.mode) {
		return nil
	}
	form, literals := c.lifted.Form, c.lifted.Literals
	reads := s.reading()
	if c.reads != reads || c.byForm == nil {
		c.reads, c.byForm = reads, make(map[string]*prepared)
	}
	p, seen := c.byForm[string(form)]
	if !seen {
		c.remember(string(form), nil, int(s.vars.Int("tidb_session_plan_cache_size")))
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
	st.text, st.parsing, st.prepared = text, time.Since(begin), false
	return st
}

// remember makes room for a form by forgetting another one.
func (c *textCache) remember(form string, p *prepared, most int) {
	for other := range c.byForm {
		if len(c.byForm) < max(most, 1) {
			break
		}
		delete(c.byForm, other)
	}
	c.byForm[form] = p
}

// prepareForm parses a form. One that the parser refuses, or warns of, or that has other markers than those of literals, is noted as one that has none.
func (s *Session) prepareForm(form, text string, literals int) *prepared {
	refused := &prepared{markers: -1}
	if !strings.HasPrefix(s.vars.At(sysvar.CharacterSetClient).Text, "utf8") {
		return refused
	}
	nodes, err := s.syntax(form)
	if err != nil || len(nodes) != 1 || len(s.parser.remarks) > 0 {
		return refused
	}
	st := newStatement(nodes[0])
	if st.into != nil || numberMarkers(st.node) != literals {
		return refused
	}
	p := &prepared{s: s, node: st.node, text: form, markers: literals, digest: s.srv.stats.insight.Digest(text, s.parser.mode)}
	p.kept.key = planKey{form, s.reading()}
	return p
}

// literalParams are literals as parameters. They have no type of their own: it comes of the value, as the parser's does.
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
	d, _, _ := value.ParseDecimal([]byte(lit.Text)) // digits alone
	return datum.NewDecimal(d)
}
