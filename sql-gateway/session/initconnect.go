package session

import (
	"context"

	"github.com/pingcap/tidb/pkg/parser/mysql"

	"github.com/scree-db/scree/sql-gateway/exec/program"
	"github.com/scree-db/scree/sql-gateway/meta/account"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// wireBackend is the Server as package wire sees it.
type wireBackend struct {
	*authenticator
	srv *Server
}

// Version implements wire.Backend.
func (b wireBackend) Version() string { return b.srv.Version() }

// Open implements wire.Backend. What init_connect says is done before the client's first statement.
func (b wireBackend) Open(ctx context.Context, c *wire.Conn) (wire.Session, error) {
	b.conns.pending.remove(c.ID())
	ses := newSession(b.srv, c)
	if c.DB() != "" {
		if err := ses.Use(ctx, c.DB()); err != nil {
			return nil, err
		}
	}
	if err := b.conns.admit(ses, b.globals); err != nil {
		return nil, err
	}
	if err := ses.initConnect(ctx); err != nil {
		ses.Close()
		b.srv.log.Warn("init_connect failed", "connection", c.ID(), "user", ses.user(), "err", err)
		db := "unconnected"
		if ses.db != "" {
			db = ses.db
		}
		return nil, sqlError(mysql.ErrNewAbortingConnection, "Aborted connection %d to db: '%s' user: '%s' host: '%s' (init_connect command failed)",
			c.ID(), db, ses.user(), ses.addr)
	}
	return ses, nil
}

// initConnect runs the statements of init_connect, with what the client's account may do. Administrators do without, so that they can mend them.
func (s *Session) initConnect(ctx context.Context) error {
	text, _ := s.srv.globals.Get("init_connect")
	if text == "" || s.isPeer() || s.expired || s.access().Has(account.Super, account.ConnectionAdmin) {
		return nil
	}
	for rest := text; rest != ""; {
		text, rest = program.Cut(rest, s.parser.mode)
		st, err := s.prepareOwn(text)
		if err != nil {
			return err
		}
		if st == nil {
			continue // a comment
		}
		if _, _, err := s.runOwn(ctx, st); err != nil {
			return err
		}
	}
	return nil
}
