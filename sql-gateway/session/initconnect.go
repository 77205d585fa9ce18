package session

import (
	"cmp"
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/connections"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/meta/sysvar"
	"github.com/scree-db/scree/sql-gateway/parse/dialect"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// Open returns the session of a client that has logged in. It runs init_connect before the client's first statement.
func (g *Gateway) Open(ctx context.Context, c *wire.Conn) (*Session, error) {
	ses := newSession(g, g.Transactions, c)
	if c.DB() != "" {
		if err := ses.Use(ctx, c.DB()); err != nil {
			ses.Close()
			return nil, err
		}
	}
	ses.quiet = ses.isPeer() || g.Connections.IsQuiet(ses.id)
	login := connections.Login{Account: ses.account, Administers: ses.administers()}
	if a := ses.access().Account; a != nil {
		login.Limit = a.MaxConnections
	}
	if err := g.Connections.Admit(&ses.process, login, g.Globals); err != nil {
		ses.Close()
		return nil, err
	}
	err := ses.initConnect(ctx)
	if err == nil {
		err = ses.startRelayed(ctx)
	}
	if err != nil {
		ses.Close()
		g.Log.Warn("init_connect failed", "connection", c.ID(), "user", ses.user(), "err", err)
		return nil, sqlerr.Errorf(mysql.ErrNewAbortingConnection,
			"Aborted connection %d to db: '%s' user: '%s' host: '%s' (init_connect command failed)",
			c.ID(), cmp.Or(ses.db, "unconnected"), ses.user(), ses.addr)
	}
	return ses, nil
}

// administers reports whether the session may kill any connection, and is exempt from what could keep it from logging in.
func (s *Session) administers() bool { return s.access().Has(account.Super, account.ConnectionAdmin) }

// initConnect runs the statements in init_connect with the privileges of the client's account. It is skipped for administrators, so
// that they can fix a broken value, and for other gateways and accounts with an expired password.
func (s *Session) initConnect(ctx context.Context) error {
	text, _ := s.gw.Globals.Get("init_connect")
	if text == "" || s.isPeer() || s.passwordExpired || s.administers() {
		return nil
	}
	for rest := text; rest != ""; {
		text, rest = program.Cut(rest, s.parser.mode)
		st, err := s.prepareInternal(text)
		if err != nil {
			return err
		}
		if st == nil {
			continue // only a comment
		}
		if set, ok := st.node.(*dialect.SetStmt); ok { // release 0.8.0 stored and ignored what CheckInitConnect refuses
			if refusal := sysvar.DropRefused(set); refusal != nil {
				s.gw.Log.Warn("init_connect has an assignment without effect", "err", refusal)
			}
		}
		if _, _, err := s.runInternal(ctx, st); err != nil {
			return err
		}
	}
	return nil
}

// CheckInitConnect refuses a value of init_connect that gives a variable an unsupported value. As in MySQL, other errors appear
// only when a client connects.
func CheckInitConnect(text string) error {
	for rest := text; rest != ""; {
		text, rest = program.Cut(rest, mysql.ModeNone)
		node, err := new(dialect.Parser).Parse(text)
		if set, ok := node.(*dialect.SetStmt); ok && err == nil {
			if refusal := sysvar.DropRefused(set); refusal != nil {
				return refusal
			}
		}
	}
	return nil
}
