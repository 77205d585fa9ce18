package node

import (
	"context"
	"time"

	"github.com/scree-db/scree/internal/clock"
	"github.com/scree-db/scree/internal/net/checkrpc"
	"github.com/scree-db/scree/server/consistency"
)

// newChecker connects the consistency checks to the store's replicas and to the other stores.
func (s *Store) newChecker() *consistency.Checker {
	return consistency.New(consistency.Deps{
		StoreID: s.id, Raft: s.raft, Columns: s.endpoint, Now: time.Now, Sleep: clock.Sleep, Logger: s.log,
		Dial: func(ctx context.Context, store uint64) (checkrpc.Service, error) {
			conn, err := s.peer(ctx, store)
			return checkrpc.NewClient(conn), err
		},
	}, s.opts.Consistency)
}

// Consistency returns the consistency service of the store at an address.
func (d *Dialer) Consistency(addr string) (checkrpc.Service, error) {
	conn, err := d.conns.Conn(addr)
	return checkrpc.NewClient(conn), err
}
