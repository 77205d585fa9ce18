package session

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/scree-db/scree/sql-gateway/sqlerr"
)

// stopWait is how long Close waits in each phase after the graceful wait, such as for statements that are still running.
const stopWait = 3 * time.Second

// Stopping reports whether Close was called. New clients must then connect to another gateway.
func (s *Server) Stopping() bool { return s.conns.isClosing() }

// Close stops accepting clients, and returns when all connections have closed and the row counts are saved. Clients outside a
// transaction are disconnected after their current statement. The others have Config.GracefulWait to end their transaction.
// Statements that are still running after that fail with error 1053.
func (s *Server) Close() error {
	s.conns.beginClose()
	err := s.listeners.close()
	if errors.Is(err, net.ErrClosed) {
		err = nil
	}
	s.conns.drain(s.cfg.GracefulWait, s.interrupt)
	s.tasks.Stop(sqlerr.ErrShutdown)
	s.cluster.member.Close()
	ctx, cancel := context.WithTimeout(context.Background(), stopWait)
	defer cancel()
	if err := s.catalog.Close(ctx); err != nil { // as when all nodes of a cluster stop at once
		s.cfg.Logger.Warn("cannot save row counts or return unused AUTO_INCREMENT values", "err", err)
	}
	return errors.Join(err, s.stats.insight.Close(), s.cfg.Audit.Close())
}

// drain closes all sessions in three phases. It first disconnects sessions once they are idle outside a transaction, then once they
// are idle at all, and finally interrupts their statements.
func (r *connRegistry) drain(gracefulWait time.Duration, beforeInterrupt func()) {
	for _, step := range []struct {
		end  func(*Session)
		wait time.Duration
	}{
		{func(ses *Session) { ses.conn.Leave(); ses.process.endDump(sqlerr.ErrShutdown) }, gracefulWait},
		{func(ses *Session) { ses.conn.Dismiss() }, stopWait},
		{func(ses *Session) { beforeInterrupt(); ses.process.interrupt(sqlerr.ErrShutdown) }, stopWait},
	} {
		all := r.all()
		for _, ses := range all {
			step.end(ses)
		}
		if len(all) > 0 && step.wait > 0 {
			r.log.Info("waiting for connections to end", "connections", len(all), "for", step.wait)
		}
		for end := time.Now().Add(step.wait); len(r.all()) > 0 && time.Now().Before(end); {
			time.Sleep(acceptPause)
		}
	}
}
