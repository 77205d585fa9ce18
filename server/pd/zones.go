package pd

import (
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"github.com/pingcap/kvproto/pkg/metapb"

	"github.com/scree-db/scree/internal/net/pdclient"
	"github.com/scree-db/scree/server/pd/cluster"
)

// This file decides whether the cluster would survive the loss of each zone: whether the placement drivers and every region would
// keep a majority. `scree ctl zones`, the console and the metric all show its result.
//
// A voter whose zone is unknown may be in any. The answer is yes only if it holds wherever such voters are, and no only if it holds
// without their loss.

// zoneLabel names the zones, if it is a location label in which the stores differ. Otherwise the widest such label does.
const zoneLabel = "zone"

// zonesOf returns the zone of each store that has one.
func zonesOf(v *cluster.View) map[uint64]string {
	levels := v.LocationLabels
	if slices.Contains(levels, zoneLabel) {
		levels = append([]string{zoneLabel}, levels...)
	}
	var single map[uint64]string
	for _, level := range levels {
		zones, distinct := map[uint64]string{}, map[string]bool{}
		for id, s := range v.Stores {
			if s.Meta.State != metapb.StoreState_Tombstone && s.Label(level) != "" {
				zones[id] = domainName(s, v.LocationLabels[:slices.Index(v.LocationLabels, level)+1])
				distinct[zones[id]] = true
			}
		}
		if len(distinct) > 1 {
			return zones
		}
		if len(single) == 0 {
			single = zones
		}
	}
	return single
}

func domainName(s *cluster.Store, labels []string) string {
	var parts []string
	for _, key := range labels {
		if value := s.Label(key); value != "" {
			parts = append(parts, key+"="+value)
		}
	}
	return strings.Join(parts, ",")
}

// zonedVoter is a placement driver or a replica. zone is empty if it is unknown.
type zonedVoter struct {
	zone string
	up   bool
}

// survival returns whether a group of voters keeps its majority without a zone.
func survival(voters []zonedVoter, lost string) pdclient.Survival {
	elsewhere, unknown := 0, 0
	for _, v := range voters {
		switch {
		case !v.up, v.zone == lost:
		case v.zone == "":
			unknown++
		default:
			elsewhere++
		}
	}
	switch half := len(voters) / 2; {
	case elsewhere > half:
		return pdclient.Survives
	case elsewhere+unknown > half:
		return pdclient.MaySurvive
	}
	return pdclient.Fails
}

// worse returns the less favourable of two answers.
func worse(a, b pdclient.Survival) pdclient.Survival {
	if a == pdclient.Survives || b == pdclient.Fails {
		return b
	}
	return a
}

// regionVoters returns the old and the new voters of a region. They differ during a joint change, which needs both majorities.
func regionVoters(v *cluster.View, zones map[uint64]string, r *cluster.Region) (outgoing, incoming []zonedVoter) {
	for _, p := range r.Meta.Peers {
		if p.Role == metapb.PeerRole_Learner {
			continue
		}
		s := v.Stores[p.StoreId]
		up := s != nil && v.Reports(s) && !s.Stats.GetIsStopping() && !r.IsPending(p.Id) && r.DownFor(p) == 0 && !v.IsDamaged(p)
		if p.Role != metapb.PeerRole_IncomingVoter {
			outgoing = append(outgoing, zonedVoter{zones[p.StoreId], up})
		}
		if p.Role != metapb.PeerRole_DemotingVoter {
			incoming = append(incoming, zonedVoter{zones[p.StoreId], up})
		}
	}
	return outgoing, incoming
}

// zoneOfHost returns the zone of the stores on the host of an address, or "" unless they have one and the same.
func zoneOfHost(v *cluster.View, zones map[uint64]string, addr string) (zone string) {
	want, _, err := net.SplitHostPort(addr)
	if err != nil {
		return ""
	}
	for id, z := range zones {
		if host, _, err := net.SplitHostPort(v.Stores[id].Meta.Address); err != nil || host != want {
			continue
		}
		if zone != "" && zone != z {
			return ""
		}
		zone = z
	}
	return zone
}

// driverVoters returns the voting members. A separate process has no labels, so it is in the zone of its host.
func driverVoters(v *cluster.View, zones map[uint64]string, r *roster) (voters []zonedVoter) {
	for _, m := range r.members {
		switch n := r.owner(m); {
		case m.learner:
		case n != nil:
			voters = append(voters, zonedVoter{zones[n.Store], r.healthy(m.id)})
		default:
			voters = append(voters, zonedVoter{zoneOfHost(v, zones, m.peerAddr), r.healthy(m.id)})
		}
	}
	return voters
}

// zoneLoss collects the consequences of losing one zone.
type zoneLoss struct {
	pdclient.Zone
	drivers pdclient.Survival
	regions map[pdclient.Survival]int
	example uint64 // the first region that fails
}

// judgeZones returns the zones by name. r.healthy must not block.
func judgeZones(v *cluster.View, r *roster) []pdclient.Zone {
	zones, losses := zonesOf(v), map[string]*zoneLoss{}
	drivers := driverVoters(v, zones, r)
	for _, name := range zones {
		if losses[name] == nil {
			losses[name] = &zoneLoss{Zone: pdclient.Zone{Name: name}, drivers: survival(drivers, name), regions: map[pdclient.Survival]int{}}
		}
		losses[name].Stores++
	}
	for _, d := range drivers {
		if d.zone != "" {
			losses[d.zone].Drivers++
		}
	}
	ordered := slices.SortedFunc(maps.Values(losses), func(a, b *zoneLoss) int { return strings.Compare(a.Name, b.Name) })
	v.Regions.Ascend(nil, func(region *cluster.Region) bool {
		outgoing, incoming := regionVoters(v, zones, region)
		for _, l := range ordered {
			if s := worse(survival(outgoing, l.Name), survival(incoming, l.Name)); s != pdclient.Survives {
				if l.regions[s]++; s == pdclient.Fails && l.example == 0 {
					l.example = region.Meta.Id
				}
			}
		}
		return len(ordered) > 0
	})
	list := make([]pdclient.Zone, len(ordered))
	for i, l := range ordered {
		list[i] = l.verdict()
	}
	return list
}

func (l *zoneLoss) verdict() pdclient.Zone {
	var lost []string
	if l.drivers == pdclient.Fails {
		lost = append(lost, "the placement drivers")
	}
	if n := l.regions[pdclient.Fails]; n > 0 {
		lost = append(lost, fmt.Sprintf("%d regions, such as %d", n, l.example))
	}
	z := l.Zone
	switch {
	case len(lost) > 0:
		z.Survival, z.Reason = pdclient.Fails, "no majority for "+strings.Join(lost, " and ")
	case l.drivers == pdclient.MaySurvive:
		z.Survival, z.Reason = pdclient.MaySurvive, "a majority needs a placement driver whose zone is unknown"
	case l.regions[pdclient.MaySurvive] > 0:
		z.Survival, z.Reason = pdclient.MaySurvive, "a majority needs a store whose zone is unknown"
	default:
		z.Survival = pdclient.Survives
	}
	return z
}

// zones asks the members for their health, unless the cluster has no zones.
func (s *Server) zones(ctx context.Context, c *Core) []pdclient.Zone {
	c.mu.Lock()
	labelled := len(zonesOf(c.view())) > 0
	c.mu.Unlock()
	if !labelled {
		return []pdclient.Zone{}
	}
	r := roster{members: s.memberViews(), healthy: healthyIn(s.health(ctx))}
	c.mu.Lock()
	defer c.mu.Unlock()
	r.nodes = c.nodeViews()
	return judgeZones(c.view(), &r)
}
