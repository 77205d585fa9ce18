package process

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
)

// Gateways are MySQL clients of each other, with all privileges. The MySQL port does not prove who answers, and may lack TLS. In a
// cluster with a secret they therefore connect to the status port, as members, and switch that connection to MySQL's protocol.
const (
	peerPath     = "/scree/mysql"
	peerRequest  = "GET " + peerPath + " HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: mysql\r\n\r\n"
	peerResponse = "HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: mysql\r\n\r\n"
)

// peerDialer returns the function that connects to the gateway with a status address, or nil without a secret.
func (p protection) peerDialer() func(context.Context, string) (net.Conn, error) {
	if p.secret == "" {
		return nil
	}
	return func(ctx context.Context, statusAddr string) (net.Conn, error) {
		conn, err := p.tls.DialTLS(ctx, "tcp", statusAddr)
		if err != nil {
			return nil, err
		}
		release := context.AfterFunc(ctx, func() { _ = conn.Close() }) // the read or write reports it
		response := make([]byte, len(peerResponse))                    // exactly, because the server's greeting follows
		if _, err = io.WriteString(conn, peerRequest); err == nil {
			_, err = io.ReadFull(conn, response)
		}
		if err == nil && string(response) != peerResponse {
			err = fmt.Errorf("the status port answers %q", response)
		}
		if !release() {
			return nil, context.Cause(ctx)
		}
		if err != nil {
			return nil, errors.Join(err, conn.Close())
		}
		return conn, nil
	}
}

// peerHandler passes the connections of peerDialer to serve.
func peerHandler(serve func(net.Conn), log *slog.Logger) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, err := http.NewResponseController(w).Hijack() // nothing is buffered, because the client waits for the response
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if _, err := io.WriteString(conn, peerResponse); err != nil {
			log.Debug("gateway has left", "err", errors.Join(err, conn.Close()))
			return
		}
		serve(conn)
	})
}
