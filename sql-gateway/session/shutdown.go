package session

import (
	"context"
	"errors"
	"net"
	"time"
)

// stopWait is how long Close lets statements finish that run when the time of their transactions is over.
const stopWait = 3 * time.Second

// Stopping reports whether Close was called: new clients have to go elsewhere.
func (s *Server) Stopping() bool { return s.conns.isClosing() }

// Close stops accepting clients, and returns when all connections are gone and the row counts are saved. Clients without a transaction are
// disconnected when their statement is done; the others have Config.GracefulWait to end theirs. What is left then gets error 1053.
func (s *Server) Close() error {
	s.conns.beginClose()
	err := s.listeners.close()
	if errors.Is(err, net.ErrClosed) {
		err = nil
	}
	s.conns.drain(s.cfg.GracefulWait, s.tasks.interrupt)
	s.tasks.stop()
	s.cluster.member.Close()
	ctx, cancel := context.WithTimeout(context.Background(), stopWait)
	defer cancel()
	return errors.Join(err, s.catalog.Close(ctx), s.stats.insight.Close(), s.cfg.Audit.Close())
}

// drain ends all sessions, in three steps of which each is less patient.
func (r *connRegistry) drain(gracefulWait time.Duration, beforeInterrupt func()) {
	for _, step := range []struct {
		end  func(*Session)
		wait time.Duration
	}{
		{func(ses *Session) { ses.conn.Leave(); ses.process.endDump(errShutdown) }, gracefulWait},
		{func(ses *Session) { ses.conn.Dismiss() }, stopWait},
		{func(ses *Session) { beforeInterrupt(); ses.process.interrupt(errShutdown) }, stopWait},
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
