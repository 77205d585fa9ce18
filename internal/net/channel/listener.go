package channel

import (
	"context"
	"net"
	"time"
)

// handshakeMax exceeds the two minutes after which a gRPC server gives up a handshake.
const handshakeMax = 130 * time.Second

// Listen opens the TCP port of a gRPC server. Closing the listener also closes all connections that may still be in their
// handshake. The server's Stop would wait for those, so a client that connects and sends nothing could delay it by two minutes.
//
// It does not suit GracefulStop, because established connections are closed too if they are recent.
func Listen(addr string) (net.Listener, error) {
	tcp, err := net.Listen("tcp", addr)
	if err != nil {
		return nil, err
	}
	l := &listener{Listener: tcp}
	l.open, l.cancel = context.WithCancel(context.Background())
	return l, nil
}

type listener struct {
	net.Listener
	open   context.Context // done when the listener is closed
	cancel context.CancelFunc
}

// Accept implements net.Listener. It does not wrap the connection, whose users need its file descriptor, and so cannot see the
// handshake end.
func (l *listener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	release := context.AfterFunc(l.open, func() { _ = conn.Close() }) // fails only if the connection is closed already
	time.AfterFunc(handshakeMax, func() { release() })
	return conn, nil
}

// Close implements net.Listener.
func (l *listener) Close() error {
	l.cancel()
	return l.Listener.Close()
}
