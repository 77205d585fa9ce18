package pd

import (
	"context"
	"slices"

	"github.com/pingcap/kvproto/pkg/metapb"
)

// isMember reports whether a placement driver or a store has the address, and so may be the target of a tunnel. Only the leader
// knows the stores.
func (s *Server) isMember(_ context.Context, addr string) bool {
	url := s.o.url(addr)
	for _, m := range s.listMembers().all {
		if slices.Contains(m.ClientUrls, url.String()) {
			return true
		}
	}
	core := s.Core()
	if core == nil {
		return false
	}
	stores, err := core.Stores(true) // fails only before the bootstrap, when there are no stores
	return err == nil && slices.ContainsFunc(stores, func(store *metapb.Store) bool { return store.Address == addr })
}
