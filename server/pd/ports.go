package pd

import (
	"errors"
	"fmt"
	"net"

	"go.etcd.io/etcd/client/pkg/v3/transport"
)

// heldPorts reserves free ports for etcd, which must know its addresses before it listens. A socket with SO_REUSEPORT listens on
// each port, so only sockets that set the same option, as etcd's do, can bind it.
type heldPorts []net.Listener

var reusePort = transport.SocketOpts{ReusePort: true}

// choose replaces port 0 in addr with a free port and reserves that port.
func (h *heldPorts) choose(addr *string) error {
	host, port, err := net.SplitHostPort(*addr)
	if err != nil {
		return fmt.Errorf("address %q: %w", *addr, err)
	}
	if port != "0" {
		return nil
	}
	l, err := transport.NewListenerWithOpts(*addr, "http", transport.WithSocketOpts(&reusePort))
	if err != nil {
		return fmt.Errorf("find a free port of %s: %w", host, err)
	}
	*h = append(*h, l)
	*addr = l.Addr().String()
	return nil
}

// release closes the reserving sockets. Call it once etcd is listening or has failed to start.
func (h heldPorts) release() error {
	var errs []error
	for _, l := range h {
		errs = append(errs, l.Close())
	}
	return errors.Join(errs...)
}
