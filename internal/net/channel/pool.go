package channel

import (
	"errors"
	"sync"

	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/certificate"
	"github.com/scree-db/scree/internal/net/mux"
)

// Pool holds one connection per address. The zero value is an empty pool. It is safe for concurrent use: mu guards its state. The
// pool owns the connections, so callers must not close them.
type Pool struct {
	// TLS provides the certificates; nil means plaintext. It must not change after the first call of Conn.
	TLS *certificate.Mutual
	// Router opens the network connections; nil means direct ones only. It must not change after the first call of Conn.
	Router *Router
	// Multiplex moves calls to multiplexed connections where the stores offer them; see package mux. It must not change after the
	// first call of Conn.
	Multiplex bool

	direct DialFunc // replaces TCP in a Router's own pool

	mu          sync.Mutex
	conns       map[string]*grpc.ClientConn
	multiplexed []*mux.Interceptor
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
	options := append(l.dialOptions(), WithCluster(p.Router.clusterID()))
	if p.Multiplex {
		interceptor := mux.NewInterceptor(addr, mux.ClientOptions{TLS: p.TLS, Dial: p.Router.DialDirect, ClusterID: p.Router.clusterID()})
		p.multiplexed = append(p.multiplexed, interceptor)
		options = append(interceptor.DialOptions(), options...)
	}
	conn, err := newClient(addr, options, []grpc.DialOption{grpc.WithTransportCredentials(p.TLS.Credentials())})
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
	for _, interceptor := range p.multiplexed {
		interceptor.Close()
	}
	p.multiplexed = nil
	var err error
	for _, conn := range p.conns {
		err = errors.Join(err, conn.Close())
	}
	clear(p.conns)
	return err
}
