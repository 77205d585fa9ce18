package session

import (
	"context"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/effect"
	"github.com/scree-db/scree/sql-gateway/sqlerr/clienterr"
)

// audit records a statement that ended with err in the audit log, if its kind is audited or it was denied.
func (s *Session) audit(ctx context.Context, st *statement, err error) {
	if s.gw.Audit == nil || s.conn == nil || s.isPeer() {
		return
	}
	kind, code := auditKind(st), clienterr.Code(ctx, err)
	if kind == "" && clienterr.IsAccessDenied(code) {
		kind = audit.Refused
	}
	if kind != "" {
		s.gw.Audit.Write(s.auditEvent(kind, s.auditText(st), code))
	}
}

// auditCommand records a protocol command in the audit log. The command has no SQL text, so text describes it.
func (s *Session) auditCommand(ctx context.Context, kind audit.Kind, text string, err error) {
	if s.gw.Audit != nil && s.conn != nil && !s.isPeer() {
		s.gw.Audit.Write(s.auditEvent(kind, text, clienterr.Code(ctx, err)))
	}
}

func (s *Session) auditEvent(kind audit.Kind, text string, code uint16) *audit.Event {
	return &audit.Event{
		Time: time.Now(), Kind: kind, Connection: s.id, User: s.user(),
		Account: s.account.Plain(), Client: s.conn.RemoteAddr(), TLS: s.conn.TLS() != nil,
		DB: s.db, Statement: text, Error: code,
	}
}

// auditKind returns the kind under which a statement is audited, whether or not it succeeds. It is empty for most statements.
func auditKind(st *statement) audit.Kind {
	switch n := st.node.(type) {
	case *ast.KillStmt:
		return audit.Kill
	case *dialect.SetStmt:
		for _, v := range n.Variables {
			if v.IsSystem && (v.IsGlobal || v.IsInstance) {
				return audit.Variable
			}
		}
		return ""
	}
	switch {
	case effect.ChangesAccounts(st.node):
		return audit.Account
	case st.effect == effect.DefinesSchema:
		return audit.Schema
	case st.effect == effect.Administers:
		return audit.Admin
	}
	return ""
}

// auditText returns the statement's text with ? in place of literals. KILL and account statements keep their literals, which
// identify the target; passwords have been redacted already.
func (s *Session) auditText(st *statement) string {
	if _, kill := st.node.(*ast.KillStmt); kill || effect.ChangesAccounts(st.node) {
		return st.text
	}
	return s.gw.Insight.Digest(st.digestText(), s.parser.mode).Text
}
