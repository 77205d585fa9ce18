package node

import (
	"errors"
	"fmt"
	"time"

	"github.com/scree-db/scree/internal/net/pdclient"
)

// This file acts on what the store's claim.Witness finds.

var errLaterState = errors.New("knows a later state of it")

// isOutdated reports whether err says that the placement driver or another store knows a later stamp of this store.
func isOutdated(err error) bool {
	return pdclient.IsOutdatedDirectory(err) || errors.Is(err, errLaterState)
}

// onExposed has the placement driver told of a store on an older copy of its directory, or stops this store if it is that one.
func (s *Store) onExposed(store uint64) {
	if store != s.ident.StoreID {
		s.log.Error("another store runs on an older copy of its directory; its raft messages are dropped", "other", store)
	}
	s.requestFullClaim()
}

// checkPeers asks restarted stores for their history, which they do not send if they share no leader with this one. It returns an
// error if another store has found this one's directory to be an older copy.
func (s *Store) checkPeers() error {
	if by := s.witness.ExposedBy(); by != 0 {
		return fmt.Errorf("store %d %w", by, errLaterState)
	}
	for _, id := range s.witness.Unchecked() {
		s.raft.SendHeader(id)
	}
	s.claiming.Lock()
	defer s.claiming.Unlock()
	s.saveKnowledge()
	return nil
}

// saveKnowledge updates the file PEERS. The caller holds claiming.
func (s *Store) saveKnowledge() {
	if err := s.others.update(s.witness.Knowledge(), time.Now()); err != nil { // a full disk must not keep the store from starting
		s.log.Warn("cannot record the stamps of other stores", "err", err)
	}
}
