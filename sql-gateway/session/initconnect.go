package session

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/parse/program"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// wireBackend adapts Server to wire.Backend.
type wireBackend struct {
	*authenticator
	srv *Server
}

// Version implements wire.Backend.
func (b wireBackend) Version() string { return b.srv.Version() }

// Open implements wire.Backend. It runs init_connect before the client's first statement.
func (b wireBackend) Open(ctx context.Context, c *wire.Conn) (wire.Session, error) {
	b.conns.pending.remove(c.ID())
	ses := newSession(b.srv, c)
	if c.DB() != "" {
		if err := ses.Use(ctx, c.DB()); err != nil {
			ses.Close()
			return nil, err
		}
	}
	if err := b.conns.admit(ses, b.globals); err != nil {
		ses.Close()
		return nil, err
	}
	err := ses.initConnect(ctx)
	if err == nil {
		err = ses.startRelayed(ctx)
	}
	if err != nil {
		ses.Close()
		b.srv.log.Warn("init_connect failed", "connection", c.ID(), "user", ses.user(), "err", err)
		db := "unconnected"
		if ses.db != "" {
			db = ses.db
		}
		return nil, sqlError(mysql.ErrNewAbortingConnection,
			"Aborted connection %d to db: '%s' user: '%s' host: '%s' (init_connect command failed)",
			c.ID(), db, ses.user(), ses.addr)
	}
	return ses, nil
}

// initConnect runs the statements in init_connect with the privileges of the client's account. It is skipped for administrators, so
// that they can fix a broken value, and for other gateways and accounts with an expired password.
func (s *Session) initConnect(ctx context.Context) error {
	text, _ := s.srv.globals.Get("init_connect")
	if text == "" || s.isPeer() || s.passwordExpired || s.access().Has(account.Super, account.ConnectionAdmin) {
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
		if _, _, err := s.runInternal(ctx, st); err != nil {
			return err
		}
	}
	return nil
}
