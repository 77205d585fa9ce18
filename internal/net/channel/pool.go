package channel

import (
	"errors"
	"sync"

	"google.golang.org/grpc"

	"github.com/scree-db/scree/internal/net/certificate"
)

// Pool has one connection for each address. The zero value is empty. Safe for concurrent use.
type Pool struct {
	// TLS has the certificates of connections; nil: plain text. It does not change once there are any.
	TLS *certificate.Mutual

	mu    sync.Mutex
	conns map[string]*grpc.ClientConn
}

// Conn returns the connection to the store at addr. It connects with the first call on it.
func (p *Pool) Conn(addr string) (*grpc.ClientConn, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if conn := p.conns[addr]; conn != nil {
		return conn, nil
	}
	conn, err := Dial(addr, grpc.WithTransportCredentials(p.TLS.Credentials()))
	if err != nil {
		return nil, err
	}
	if p.conns == nil {
		p.conns = make(map[string]*grpc.ClientConn)
	}
	p.conns[addr] = conn
	return conn, nil
}

// Close closes the connections.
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
