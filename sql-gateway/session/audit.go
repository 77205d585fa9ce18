package session

import (
	"context"
	"time"

	"github.com/pingcap/tidb/pkg/parser/ast"
	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/observe/audit"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// auditLogin writes down the outcome of a login. Left out are those of the console that looks on every few seconds, and of other gateways.
func (au *authenticator) auditLogin(ctx context.Context, l *wire.Login, err error) {
	if err == nil && (au.conns.isQuiet(l.Connection) || l.Account.User == peerUser) {
		return
	}
	e := &audit.Event{Time: time.Now(), Kind: audit.Login, Connection: l.Connection, User: l.User, Client: l.Addr.String(), TLS: l.TLS != nil, Error: codeOf(ctx, err)}
	if l.Account.User != "" {
		e.Account = l.Account.User + "@" + l.Account.Host
	}
	au.audit.Write(e)
}

func codeOf(ctx context.Context, err error) uint16 {
	if err == nil {
		return 0
	}
	return toSQLError(ctx, err).Code
}

// audit writes down a statement that has ended with err, if it is of the kinds that count.
func (s *Session) audit(ctx context.Context, st *statement, err error) {
	if s.srv.cfg.Audit == nil || s.conn == nil || s.isPeer() {
		return
	}
	kind, code := kindOf(st), codeOf(ctx, err)
	if kind == "" && isRefusal(code) {
		kind = audit.Refused
	}
	if kind != "" {
		s.srv.cfg.Audit.Write(s.event(kind, s.withoutLiterals(st), code))
	}
}

// auditCommand is audit for a command of the protocol, which has no text.
func (s *Session) auditCommand(ctx context.Context, kind audit.Kind, text string, err error) {
	if s.srv.cfg.Audit != nil && s.conn != nil && !s.isPeer() {
		s.srv.cfg.Audit.Write(s.event(kind, text, codeOf(ctx, err)))
	}
}

func (s *Session) event(kind audit.Kind, text string, code uint16) *audit.Event {
	return &audit.Event{
		Time: time.Now(), Kind: kind, Connection: s.id, User: s.user(), Account: s.account.User + "@" + s.account.Host, Client: s.conn.RemoteAddr(), TLS: s.conn.TLS() != nil,
		DB: s.db, Statement: text, Error: code,
	}
}

// kindOf is what a statement counts as, whether or not it succeeds; empty for most.
func kindOf(st *statement) audit.Kind {
	switch n := st.node.(type) {
	case *ast.KillStmt:
		return audit.Kill
	case *ast.SetStmt:
		for _, v := range n.Variables {
			if v.IsSystem && (v.IsGlobal || v.IsInstance) {
				return audit.Variable
			}
		}
		return ""
	}
	switch {
	case changesAccounts(st.node):
		return audit.Account
	case st.effect == definesSchema:
		return audit.Schema
	case st.effect == administers:
		return audit.Admin
	}
	return ""
}

// withoutLiterals is the text of a statement with question marks for literals. Those about accounts keep the names of these, and have no secrets.
func (s *Session) withoutLiterals(st *statement) string {
	if _, kill := st.node.(*ast.KillStmt); kill || changesAccounts(st.node) {
		return st.text
	}
	return s.srv.stats.insight.Digest(st.digestible(), s.parser.mode).Text
}

// isRefusal reports whether an error says that the user lacks privileges.
func isRefusal(code uint16) bool {
	switch code {
	case mysql.ErrDBaccessDenied, mysql.ErrAccessDenied, mysql.ErrTableaccessDenied, mysql.ErrColumnaccessDenied, mysql.ErrSpecificAccessDenied,
		mysql.ErrKillDenied, mysql.ErrMustChangePassword, mysql.ErrProcaccessDenied, mysql.ErrUserLimitReached:
		return true
	}
	return false
}
