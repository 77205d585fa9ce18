package pd

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/net/pdclient"
)

// rosterOf builds a roster from one description for each machine. Machine i, counted from 1, has store i and member i. The first
// one leads.
func rosterOf(machines ...string) *roster {
	r, healthy := &roster{self: 1, complete: true}, map[uint64]bool{}
	r.healthy = func(id uint64) bool { return healthy[id] }
	for i, text := range machines {
		id, addr := uint64(i+1), strconv.Itoa(i+1)
		is := func(word string) bool { return slices.Contains(strings.Fields(text), word) }
		n := nodeView{
			NodeReport: pdclient.NodeReport{
				Store: id, Addr: addr, PeerAddr: addr, Listed: is("listed"), JoinSize: 3, Starting: is("starting"),
			},
			live: !is("silent") && !is("down"), serving: !is("offline"), down: is("down"), location: []string{""},
		}
		if is("failed") {
			n.Failures = 1
		}
		if is("five") {
			n.JoinSize = 5
		}
		for _, zone := range []string{"a", "b", "c"} {
			if is("zone-" + zone) {
				n.location[0] = zone
			}
		}
		if is("voter") || is("learner") {
			r.members = append(r.members, memberView{id: id, peerAddr: addr, learner: is("learner")})
			healthy[id] = is("voter") && (n.live && !is("wiped") || is("answers"))
		}
		if is("voter") && !is("wiped") {
			n.Member = id
		}
		if !is("separate") {
			r.nodes = append(r.nodes, n)
		}
	}
	return r
}

func TestMemberPlan(t *testing.T) {
	for name, c := range map[string]struct {
		machines     string
		join, remove uint64
	}{
		"three members and a spare node":        {machines: "voter, voter, voter, listed"},
		"too few members":                       {machines: "voter, spare, spare", join: 2},
		"one joins at a time":                   {machines: "voter, starting, spare"},
		"a listed node is preferred":            {machines: "voter, voter, spare, listed", join: 4},
		"another zone is preferred to that":     {machines: "voter zone-a, voter, listed zone-a, zone-b", join: 4},
		"a node that failed comes last":         {machines: "voter, voter, listed failed, spare", join: 4},
		"a node that is being removed":          {machines: "voter, voter, offline"},
		"a short outage":                        {machines: "voter, voter, voter silent, spare"},
		"a long outage":                         {machines: "voter, voter, voter down, spare", remove: 3},
		"a long outage without a spare node":    {machines: "voter, voter, voter down"},
		"a long outage of the store alone":      {machines: "voter, voter, voter down answers, spare"},
		"a lost disk":                           {machines: "voter, voter, voter wiped", remove: 3},
		"two lost disks":                        {machines: "voter, voter wiped, voter wiped, spare"},
		"a lost disk while another is down":     {machines: "voter, voter silent, voter wiped"},
		"a member that is starting":             {machines: "voter, voter, voter wiped starting, spare"},
		"a stopped node is removed":             {machines: "voter, voter, voter silent offline, spare", remove: 3},
		"a running node is replaced first":      {machines: "voter, voter, voter offline, spare", join: 4},
		"it waits for the replacement":          {machines: "voter, voter, voter offline, learner starting"},
		"it leaves after the replacement":       {machines: "voter, voter, voter offline, voter", remove: 3},
		"it stays while the majority needs it":  {machines: "voter, voter silent, voter offline"},
		"and none joins while one is silent":    {machines: "voter, voter silent, voter offline, spare"},
		"the only member stays":                 {machines: "voter offline"},
		"an abandoned learner":                  {machines: "voter, voter, learner starting silent, spare", remove: 3},
		"a learner that was never ordered":      {machines: "voter, voter, learner silent, spare"},
		"a learner that failed to start":        {machines: "voter, voter, learner failed, spare", remove: 3},
		"four members":                          {machines: "voter, voter listed, voter, voter listed", remove: 3},
		"four members of which one is silent":   {machines: "voter, voter, voter, voter silent"},
		"a zone has returned":                   {machines: "voter zone-a, voter zone-a, voter zone-b, zone-b, zone-c", join: 5},
		"its member replaces another":           {machines: "voter zone-a, voter zone-a, voter zone-b, voter zone-c", remove: 2},
		"not while a member is silent":          {machines: "voter zone-a, voter zone-a, voter zone-b silent, zone-c"},
		"not with a node of unknown zone":       {machines: "voter zone-a, voter zone-a, voter zone-b, spare"},
		"a member of unknown zone is replaced":  {machines: "voter zone-a, voter zone-b, voter, zone-c", join: 4},
		"even if it leads":                      {machines: "voter, voter zone-a, voter zone-b, voter zone-c", remove: 1},
		"two zones cannot do better":            {machines: "voter zone-a, voter zone-a, voter zone-b, zone-b"},
		"five members stay":                     {machines: "voter, voter, voter, voter, voter"},
		"five are restored if five are listed":  {machines: "voter five, voter, voter, voter, spare", join: 5},
		"separate processes get no company":     {machines: "voter separate, spare, spare"},
		"except for listed nodes":               {machines: "voter separate, voter separate, voter separate, spare, listed", join: 5},
		"a dead separate process is left alone": {machines: "voter, voter, voter separate down, spare"},
	} {
		plan := rosterOf(strings.Split(c.machines, ",")...).plan()
		require.Equal(t, [2]uint64{c.join, c.remove}, [2]uint64{plan.join, plan.remove}, "join and remove: %s", name)
	}
}

// From any placement, the members end in as many zones as there are, and then stay.
func TestMembersSpreadOverZones(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	for range 2000 {
		zones, voters := make([]string, 5+rng.IntN(4)), 3+2*rng.IntN(2)
		isVoter := make([]bool, len(zones))
		for i := range zones {
			zones[i], isVoter[i] = "zone-"+string(rune('a'+rng.IntN(3))), i < voters
		}
		for changes := 0; ; changes++ {
			require.LessOrEqual(t, changes, 2*voters, zones)
			machines, used := slices.Clone(zones), map[string]bool{}
			for i := range machines {
				if isVoter[i] {
					machines[i], used[zones[i]] = machines[i]+" voter", true
				}
			}
			plan := rosterOf(machines...).plan()
			if plan.join+plan.remove == 0 {
				require.Len(t, used, len(slices.Compact(slices.Sorted(slices.Values(zones)))), machines)
				break
			}
			isVoter[plan.join+plan.remove-1] = plan.join != 0
		}
	}
}

// A cluster that began in one rack spreads its members once it has others, whichever further labels its nodes have.
func TestMembersLeaveTheirRack(t *testing.T) {
	for _, locations := range []string{ // region/zone/rack/host
		"//1/ //1/ //1/ //2/ //3/",
		"/a/1/h1 /a/1/h2 /a/1/h3 /a/1/h4 /a/2/h5 /a/2/h6 /a/3/h7",
		"/a/1/ /a/1/ /a/1/ /a/2/ /b/3/ /c/4/",
		"//1/ //1/ //1/ /b/2/ /c/3/",
	} {
		machines := slices.Repeat([]string{"spare"}, len(strings.Fields(locations)))
		copy(machines, []string{"voter", "voter", "voter"})
		for changes := 0; ; changes++ {
			require.LessOrEqual(t, changes, 4, locations)
			r, racks := rosterOf(machines...), map[string]bool{}
			for i, text := range strings.Fields(locations) {
				if r.nodes[i].location = strings.Split(text, "/"); machines[i] == "voter" {
					racks[r.nodes[i].location[2]] = true
				}
			}
			plan := r.plan()
			if plan.join+plan.remove == 0 {
				require.Len(t, racks, 3, locations)
				require.Len(t, r.members, 3, locations)
				break
			}
			machines[plan.join+plan.remove-1] = map[bool]string{true: "voter", false: "spare"}[plan.join != 0]
		}
	}
}

// A new leader takes no node for dead or for missing before all have had the time to report.
func TestMemberPlanWaitsForReports(t *testing.T) {
	for _, machines := range []string{"voter, voter, voter offline, silent", "voter, voter, learner starting silent"} {
		r := rosterOf(strings.Split(machines, ",")...)
		r.complete = false
		require.Zero(t, r.plan().remove, machines)
	}
}

// Whatever the machines' states, a plan never removes a separate process, or a voter that the healthy majority needs.
func TestMemberPlanKeepsMajority(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 0))
	words := strings.Fields("silent down offline wiped starting failed listed five separate answers zone-a zone-a zone-b")
	for range 5000 {
		machines := []string{"voter"}
		for range rng.IntN(7) {
			machines = append(machines, []string{"voter", "voter", "voter", "learner", "spare", "spare"}[rng.IntN(6)])
		}
		for range rng.IntN(6) {
			machines[rng.IntN(len(machines))] += " " + words[rng.IntN(len(words))]
		}
		r := rosterOf(machines...)
		plan := r.plan()
		require.False(t, plan.join != 0 && plan.remove != 0, machines)
		if plan.join != 0 {
			require.Contains(t, machines[plan.join-1], "spare", machines)
		}
		if plan.remove == 0 || strings.Contains(machines[plan.remove-1], "learner") {
			continue
		}
		require.NotContains(t, machines[plan.remove-1], "separate", machines)
		margin := 0
		for _, m := range r.members {
			if m.id != plan.remove && !m.learner {
				margin += map[bool]int{true: 1, false: -1}[r.healthy(m.id)]
			}
		}
		require.Positive(t, margin, machines)
	}
}
