package session

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/scree-db/scree/sql-gateway/cluster/coordination"
)

// A connection id has 32 bits, which is what the protocol's greeting has room for: the gateway's number, then the connection's own.
const localIDBits = 21

// join registers this gateway with the cluster's others.
func (s *Server) join() error {
	if s.cfg.Etcd == nil {
		return errors.New("session: Config.Etcd is missing")
	}
	ctx, cancel := context.WithTimeout(s.ctx, joinTimeout)
	defer cancel()
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return err
	}
	s.peerKey = private
	s.member, err = coordination.Join(ctx, coordination.Options{
		Etcd: s.cfg.Etcd, Logger: s.log,
		Gateway: coordination.Gateway{
			ID: s.cfg.GatewayID, Addr: s.advertisedAddr(), PublicKey: public,
			StatusAddr: s.cfg.StatusAddr, Version: s.Version(), Revision: s.cfg.Revision, Started: s.started,
		},
		LocksLost:  func() { s.closeConnections(func(ses *Session) bool { return s.locks.Held(ses.id) }) },
		NumberLost: func() { s.closeConnections(func(*Session) bool { return true }) },
	})
	if err != nil {
		return err
	}
	if err := s.member.FollowVariables(ctx, s.globals.Follow); err != nil {
		s.member.Close()
		return fmt.Errorf("read global variables: %w", err)
	}
	return nil
}

// isRegistered reports whether another gateway has registered with the placement driver.
func (s *Server) isRegistered(ctx context.Context, id string) (bool, error) {
	if s.member == nil {
		return false, nil // this one is starting
	}
	gateways, err := s.member.Gateways(ctx)
	return slices.ContainsFunc(gateways, func(g coordination.Gateway) bool { return g.ID == id }), err
}

// joinTimeout bounds the wait for the placement driver at the start.
const joinTimeout = 30 * time.Second

// advertisedAddr is where other gateways reach this one.
func (s *Server) advertisedAddr() string { return cmp.Or(s.cfg.AdvertiseAddr, s.Addr().String()) }

// closeConnections ends the connections of sessions that which chooses, and what they execute.
func (s *Server) closeConnections(which func(*Session) bool) {
	for _, ses := range s.all() {
		if which(ses) {
			ses.process.interrupt(coordination.ErrLeaseLost)
			if err := ses.conn.Interrupt(); err != nil {
				s.log.Debug("close a connection", "id", ses.id, "err", err)
			}
		}
	}
}

// newConnID returns an id that no other connection of the cluster has. The caller holds s.mu.
func (s *Server) newConnID() uint64 {
	for {
		s.lastID = (s.lastID + 1) % (1 << localIDBits)
		id := uint64(s.member.Number())<<localIDBits | s.lastID
		if _, used := s.sessions[id]; !used {
			return id
		}
	}
}
