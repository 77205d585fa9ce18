package sqlserver

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"github.com/scree-db/scree/internal/charge"
	"github.com/scree-db/scree/internal/taskgroup"
	"github.com/scree-db/scree/sql-gateway/protocol/wire"
)

// listeners are the sockets on which a gateway accepts clients.
type listeners struct {
	main   net.Listener
	socket net.Listener // a Unix socket, or nil
	log    *slog.Logger
}

// acceptPause is the delay after a failed accept, so that running out of file descriptors does not cause a busy loop.
const acceptPause = 10 * time.Millisecond

// serve passes new connections to handle, and returns when the main listener is closed.
func (l *listeners) serve(tasks *taskgroup.Group, handle func(net.Conn)) {
	if l.socket != nil {
		local := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)} // Unix socket clients have no address
		tasks.Go(func() { l.accept(l.socket, func(nc net.Conn) { handle(&relayedConn{nc, local}) }) })
	}
	l.accept(l.main, handle)
}

func (l *listeners) accept(from net.Listener, handle func(net.Conn)) {
	for {
		nc, err := from.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			l.log.Warn("accept failed", "err", err)
			time.Sleep(acceptPause)
			continue
		}
		handle(nc)
	}
}

func (l *listeners) close() error {
	err := l.main.Close()
	if l.socket != nil {
		err = errors.Join(err, l.socket.Close())
	}
	return err
}

// Connect makes a connection within the process, which speaks MySQL like one that comes over the network, and returns its id.
// What a quiet one executes is not recorded: it is for looking on.
func (s *Server) Connect(quiet bool, from net.Addr) (client net.Conn, id uint64) {
	client, served := net.Pipe()
	if from != nil {
		served = &relayedConn{served, from}
	}
	return client, s.serveConn(served, quiet, nil)
}

// ServePeer serves a connection that another gateway has opened with Config.DialPeer.
func (s *Server) ServePeer(nc net.Conn) { s.serveConn(nc, false, nil) }

// Memory returns the account for the large messages and files of other protocols.
func (s *Server) Memory() charge.Account { return s.cfg.Memory.Values() }

// Relay makes a connection within the process for a client of another protocol, and returns its id.
func (s *Server) Relay(r *wire.Relay) (client net.Conn, id uint64) {
	client, served := net.Pipe()
	return client, s.serveConn(&relayedConn{served, r.Addr}, false, r)
}

// relayedConn is a connection that counts as one from a client's address.
type relayedConn struct {
	net.Conn
	client net.Addr
}

// RemoteAddr implements net.Conn.
func (c *relayedConn) RemoteAddr() net.Addr { return c.client }

// serveConn serves a connection in a new goroutine, and returns its id, or 0 if the server is closing.
func (s *Server) serveConn(nc net.Conn, quiet bool, relay *wire.Relay) uint64 {
	return s.gw.Connections.Accept(nc, s.gw.Peers.Member.Number(), quiet, func(id uint64) {
		_, relayed := nc.(*relayedConn)
		conn := wire.NewConn(id, nc, backend{s, relayed}, s.gw.Log)
		conn.Spool(&s.spooler)
		conn.CountIn(&s.gw.Connections.Totals.Traffic)
		if !relayed {
			conn.TrustProxies(s.cfg.Proxies)
		}
		if relay != nil {
			conn.Relay(relay)
		}
		s.gw.Tasks.Go(func() {
			defer s.guardLogin(nc)()
			if err := conn.Serve(s.gw.Tasks.Context()); err != nil {
				s.gw.Log.Info("connection ended", "id", conn.ID(), "client", conn.RemoteAddr(), "err", err)
			}
			s.sessions.Delete(id)
			s.gw.Connections.Disconnected(id)
		})
	})
}

// guardLogin precedes a login. A gateway without a valid lease still admits clients, so that an operator can inspect it. If it
// then learns that it was taken for dead, the accounts may have been outdated, and it closes those connections.
func (s *Server) guardLogin(nc net.Conn) (stop func() bool) {
	if s.gw.Catalog.AwaitEpochBriefly(s.gw.Tasks.Context()); s.gw.Catalog.HasValidEpoch() {
		return func() bool { return false }
	}
	return context.AfterFunc(s.gw.Catalog.LastEpoch().Context(), func() {
		if err := nc.Close(); err != nil {
			s.gw.Log.Debug("cannot close connection", "client", nc.RemoteAddr(), "err", err)
		}
	})
}

// listen opens the main listener, unless the configuration has one.
func (s *Server) listen() (err error) {
	if s.listeners.main != nil {
		return nil
	}
	if s.listeners.main, err = net.Listen("tcp", s.cfg.Addr); err != nil {
		return fmt.Errorf("listen for MySQL clients: %w", err)
	}
	return nil
}
