package mux

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/credentials"

	"github.com/scree-db/scree/internal/net/direct"
)

// This file accepts connections on the port of an HTTP server or of a gRPC server.

// ServeHTTP upgrades a connection. The caller has authorized the request.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if err := s.checkUpgrade(r); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	conn, _, err := http.NewResponseController(w).Hijack() // the client has sent nothing after its request
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	sock := &socket{Conn: conn}
	if s.accept(sock, sock) != nil {
		sock.abort() // the client uses gRPC
	}
}

func (s *Server) checkUpgrade(r *http.Request) error {
	if r.URL.Path != Path || r.Header.Get("Upgrade") != protocolName {
		return fmt.Errorf("want an upgrade to %s at %s", protocolName, Path)
	}
	own := strconv.FormatUint(s.opts.ClusterID, 10)
	if id := r.Header.Get(clusterHeader); id != "0" && own != "0" && id != own {
		return fmt.Errorf("the client belongs to cluster %s, and this process to %s", id, own)
	}
	return nil
}

// accept confirms an upgrade and serves the connection in the background. conn is sock, or TLS on top of it.
func (s *Server) accept(conn net.Conn, sock *socket) error {
	_, err := io.WriteString(conn, "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: "+protocolName+"\r\n"+
		methodsHeader+": "+strings.Join(s.names, " ")+"\r\n\r\n")
	if err = errors.Join(err, conn.SetDeadline(time.Time{})); err != nil {
		return err
	}
	sock.detach()
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.ctx.Err(); err != nil {
		return err
	}
	s.conns.Go((&serverConn{server: s, w: writer{conn: conn, socket: sock}, calls: map[uint64]*serverCall{}}).serve)
	return nil
}

// Credentials wraps the transport credentials of a gRPC server, so that connections that start with an upgrade request go to s.
// authorize decides who may connect; the state is nil for plaintext.
func (s *Server) Credentials(
	inner credentials.TransportCredentials, authorize func(net.Conn, *tls.ConnectionState) error,
) credentials.TransportCredentials {
	return &dispatcher{inner, s, authorize}
}

type dispatcher struct {
	credentials.TransportCredentials
	server    *Server
	authorize func(net.Conn, *tls.ConnectionState) error
}

// Clone implements credentials.TransportCredentials.
func (d *dispatcher) Clone() credentials.TransportCredentials {
	return &dispatcher{d.TransportCredentials.Clone(), d.server, d.authorize}
}

// ServerHandshake implements credentials.TransportCredentials. gRPC limits its duration, and closes the connection after an error.
func (d *dispatcher) ServerHandshake(tcp net.Conn) (net.Conn, credentials.AuthInfo, error) {
	sock := &socket{Conn: tcp}
	conn, info, err := d.TransportCredentials.ServerHandshake(sock)
	if err != nil {
		return nil, nil, err
	}
	const start = "GET " // HTTP/2 starts with "PRI "
	first := make([]byte, len(start))
	if _, err := io.ReadFull(conn, first); err != nil {
		return nil, nil, err
	}
	replayed := &replayConn{conn, io.MultiReader(bytes.NewReader(first), conn)}
	if string(first) != start {
		sock.Conn = direct.Wrap(tcp)
		return replayed, info, nil
	}
	r, err := http.ReadRequest(bufio.NewReader(io.LimitReader(replayed, bufferBytes)))
	if err != nil {
		return nil, nil, err
	}
	var state *tls.ConnectionState
	if secure, ok := info.(credentials.TLSInfo); ok {
		state = &secure.State
	}
	if err := d.authorize(tcp, state); err != nil {
		return nil, nil, refuse(conn, http.StatusForbidden, err)
	}
	if err := d.server.checkUpgrade(r); err != nil {
		return nil, nil, refuse(conn, http.StatusBadRequest, err)
	}
	if err := d.server.accept(conn, sock); err != nil {
		return nil, nil, err
	}
	return nil, nil, credentials.ErrConnDispatched
}

// refuse sends an error response and returns its reason.
func refuse(conn net.Conn, code int, reason error) error {
	_, err := fmt.Fprintf(conn, "HTTP/1.1 %d %s\r\nConnection: close\r\n\r\n%v\n", code, http.StatusText(code), reason)
	return errors.Join(reason, err)
}

// replayConn is a connection whose first bytes are read a second time.
type replayConn struct {
	net.Conn
	reader io.Reader
}

func (c *replayConn) Read(p []byte) (int, error) { return c.reader.Read(p) }
