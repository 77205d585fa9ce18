package storage

import (
	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/pingcap/kvproto/pkg/pdpb"
)

// SetDeferrable marks a transfer of leadership that the leader may put off while transactions have range locks in the region. The
// mark is the list of candidates, which has no other use here, and which stores of 0.6.0 ignore.
func SetDeferrable(t *pdpb.TransferLeader) { t.Peers = []*metapb.Peer{t.Peer} }

// IsDeferrable returns the mark of SetDeferrable.
func IsDeferrable(t *pdpb.TransferLeader) bool { return len(t.Peers) > 0 }
