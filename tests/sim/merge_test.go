package sim

import "github.com/pingcap/kvproto/pkg/metapb"

// OnMerge implements raftstore.Observer, as server/node does.
func (n *node) OnMerge(_, target *metapb.Region) { n.manager.Merge(target.Id) }
