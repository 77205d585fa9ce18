package session

import (
	"errors"
	"log/slog"
	"net"
	"time"

	"github.com/scree-db/scree/internal/taskgroup"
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
