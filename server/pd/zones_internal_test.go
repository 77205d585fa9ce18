package pd

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd/cluster"
)

// zonedCluster is rosterOf with a store on each machine, and a region on those whose description has the role of a replica.
func zonedCluster(machines []string) (*cluster.View, *roster) {
	v := &cluster.View{
		Now: time.Unix(1_700_000_000, 0), Stores: map[uint64]*cluster.Store{}, Regions: cluster.NewRegions(),
		MaxStoreDownTime: time.Hour, LocationLabels: DefaultLocationLabels(),
	}
	roles := map[string]metapb.PeerRole{
		"replica": metapb.PeerRole_Voter, "behind": metapb.PeerRole_Voter, "nonvoting": metapb.PeerRole_Learner,
		"incoming": metapb.PeerRole_IncomingVoter, "outgoing": metapb.PeerRole_DemotingVoter,
	}
	region := &cluster.Region{Meta: &metapb.Region{Id: 7, RegionEpoch: &metapb.RegionEpoch{}}}
	for i, text := range machines {
		id, words := uint64(i+1), strings.Fields(text)
		s := &cluster.Store{Meta: &metapb.Store{Id: id, Address: fmt.Sprint(id, ":20160")}}
		if v.Stores[id] = s; !slices.Contains(words, "silent") {
			s.LastHeartbeat = v.Now
		}
		for _, word := range words {
			if key, value, isLabel := strings.Cut(word, "="); isLabel {
				s.Meta.Labels = append(s.Meta.Labels, &metapb.StoreLabel{Key: key, Value: value})
			}
			if role, isRole := roles[word]; isRole {
				p := &metapb.Peer{Id: id, StoreId: id, Role: role}
				if region.Meta.Peers = append(region.Meta.Peers, p); word == "behind" {
					region.Pending = append(region.Pending, p)
				}
			}
		}
	}
	v.Regions.Put(region)
	r := rosterOf(machines...)
	for i, m := range r.members {
		if r.owner(m) == nil {
			r.members[i].peerAddr += ":2380"
		}
	}
	return v, r
}

func TestJudgeZones(t *testing.T) {
	const ab = "zone=a voter replica, zone=b voter replica, "
	for name, c := range map[string]struct{ machines, want, reason string }{
		"spread":            {ab + "zone=c voter replica, zone=a", "zone=a yes, zone=b yes, zone=c yes", ""},
		"two drivers":       {ab + "zone=c replica, zone=a voter", "zone=a no, zone=b yes, zone=c yes", "for the placement drivers"},
		"two replicas":      {ab + "zone=c voter, zone=a replica", "zone=a no, zone=b yes, zone=c yes", "1 regions, such as 7"},
		"a zone is down":    {ab + "zone=c voter replica silent", "zone=a no, zone=b no, zone=c yes", "drivers and 1 regions"},
		"a replica lags":    {ab + "zone=c voter behind", "zone=a no, zone=b no, zone=c yes", "1 regions"},
		"a driver joins":    {ab + "zone=c learner replica", "zone=a no, zone=b no, zone=c yes", "placement drivers"},
		"learners":          {ab + "zone=c voter replica, zone=a nonvoting learner", "zone=a yes, zone=b yes, zone=c yes", ""},
		"old voters":        {ab + "zone=c voter incoming, zone=a outgoing", "zone=a no, zone=b yes, zone=c yes", "1 regions"},
		"new voters":        {ab + "zone=c voter outgoing, zone=a incoming", "zone=a no, zone=b yes, zone=c yes", "1 regions"},
		"unlabelled store":  {ab + "zone=c voter, replica", "zone=a unknown, zone=b unknown, zone=c yes", "needs a store"},
		"driver on a host":  {ab + "zone=c voter separate replica", "zone=a yes, zone=b yes, zone=c yes", ""},
		"driver elsewhere":  {ab + "zone=c replica, voter separate", "zone=a unknown, zone=b unknown, zone=c yes", "needs a placement"},
		"no labels":         {"voter replica, voter replica, voter replica", "", ""},
		"one zone":          {"zone=a voter replica, zone=a voter replica, zone=a voter replica", "zone=a no", "no majority"},
		"racks of one zone": {"zone=a rack=1 voter replica, zone=a rack=2", "zone=a,rack=1 no, zone=a,rack=2 yes", "no majority"},
		"regions":           {"region=e zone=a voter replica, region=w zone=a", "region=e,zone=a no, region=w,zone=a yes", "no majority"},
	} {
		var got []string
		reasons := ""
		for _, z := range judgeZones(zonedCluster(strings.Split(c.machines, ","))) {
			got, reasons = append(got, z.Name+" "+string(z.Survival)), reasons+z.Reason
		}
		require.Equal(t, c.want, strings.Join(got, ", "), name)
		require.Contains(t, reasons, c.reason, name)
		require.Equal(t, c.reason == "", reasons == "", name)
	}
}
