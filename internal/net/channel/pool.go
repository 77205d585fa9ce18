package channel

import (
	"errors"
	"sync"

	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/certificate"
)

// Pool holds one connection per address. The zero value is an empty pool. It is safe for concurrent use: mu guards conns. The pool
// owns the connections, so callers must not close them.
type Pool struct {
	// TLS provides the certificates; nil means plaintext. It must not change after the first call of Conn.
	TLS *certificate.Mutual
	// Router opens the network connections; nil means direct ones only. It must not change after the first call of Conn.
	Router *Router

	direct DialFunc // replaces TCP in a Router's own pool

	mu    sync.Mutex
	conns map[string]*grpc.ClientConn
}

// Conn returns the connection to the store at addr. The connection is established lazily, by its first RPC.
func (p *Pool) Conn(addr string) (*grpc.ClientConn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if conn := p.conns[addr]; conn != nil {
		return conn, nil
	}
	l := p.Router.liveness()
	if p.direct != nil {
		l.connect = p.direct
	}
	conn, err := newClient(addr, l.dialOptions(), []grpc.DialOption{grpc.WithTransportCredentials(p.TLS.Credentials())})
	if err != nil {
		return nil, err
	}
	if p.conns == nil {
		p.conns = make(map[string]*grpc.ClientConn)
	}
	p.conns[addr] = conn
	return conn, nil
}

// Close closes all connections.
func (p *Pool) Close() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	var err error
	for _, conn := range p.conns {
		err = errors.Join(err, conn.Close())
	}
	clear(p.conns)
	return err
}
