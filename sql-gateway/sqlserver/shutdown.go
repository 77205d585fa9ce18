package sqlserver

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// saveWait is how long Close waits for the catalog to save its state.
const saveWait = 3 * time.Second

// Stopping reports whether Close was called. New clients must then connect to another gateway.
func (s *Server) Stopping() bool { return s.gw.Connections.IsClosing() }

// Close stops accepting clients, and returns when all connections have closed and the row counts are saved. Clients outside a
// transaction are disconnected after their current statement. The others have Config.GracefulWait to end their transaction.
// Statements that are still running after that fail with error 1053.
func (s *Server) Close() error {
	s.gw.Connections.BeginClose()
	err := s.listeners.close()
	if errors.Is(err, net.ErrClosed) {
		err = nil
	}
	s.gw.Connections.Drain(s.cfg.GracefulWait, s.interrupt)
	s.gw.Tasks.Stop(sqlerr.ErrShutdown)
	s.gw.Peers.Member.Close()
	ctx, cancel := context.WithTimeout(context.Background(), saveWait)
	defer cancel()
	if err := s.gw.Catalog.Close(ctx); err != nil { // as when all nodes of a cluster stop at once
		s.cfg.Logger.Warn("cannot save row counts or return unused AUTO_INCREMENT values", "err", err)
	}
	return errors.Join(err, s.gw.Insight.Close(), s.cfg.Audit.Close())
}
