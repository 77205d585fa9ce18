package schedule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/server/pd/schedule"
)

// steeredModel has 40 regions on stores 1 to 3, all led by store 1, and further empty stores.
func steeredModel(t *testing.T, stores uint64) *model {
	m := newModel(t, 1)
	for id := range stores {
		m.join(id+1, 1000*gibibyte)
	}
	m.fill(40, func() uint64 { return 200 * mebibyte })
	return m
}

func (m *model) rounds(n int) {
	for range n {
		m.round()
	}
}

func (m *model) pause(d time.Duration, names ...string) {
	s := schedule.Steering{Pauses: map[string]schedule.Pause{}}
	for _, name := range names {
		s.Pauses[name] = schedule.Pause{PausedAt: m.now, ResumeAt: m.now.Add(d)}
	}
	m.s.Steer(s)
}

func TestPausedSchedulersResumeByThemselves(t *testing.T) {
	m := steeredModel(t, 4)
	m.pause(100*time.Second, schedule.BalanceLeader, schedule.BalanceRegion)
	m.rounds(99)
	require.Zero(t, m.added)
	require.EqualValues(t, 40, m.regions.Led(1).Count)
	require.Empty(t, m.s.Running(m.view()))
	m.rounds(200)
	require.Positive(t, m.regions.Held(4).Count)
	require.Less(t, m.regions.Led(1).Count, int64(15))
}

func TestPauseCompletesRunningMoves(t *testing.T) {
	m := newModel(t, 1)
	for id := range uint64(4) {
		m.join(id+1, 1000*gibibyte)
	}
	m.fill(40, func() uint64 { return 200 * mebibyte })
	for i := 0; m.added == 0; i++ {
		require.Less(t, i, 100, "no move starts")
		m.round()
	}
	m.pause(time.Hour, append(schedule.Steering{}.Schedulers(), schedule.Checkers()...)...)
	m.rounds(100)
	require.Positive(t, m.regions.Held(4).Count)
	require.Empty(t, m.s.Running(m.view()))
	for _, r := range m.actual {
		require.Len(t, r.Meta.Peers, replicas)
		require.Equal(t, replicas, m.healthy(r))
	}
}

func TestOnlyTheReplicaCheckerPausesRepair(t *testing.T) {
	m := steeredModel(t, 4)
	m.stores[3].dead, m.stores[3].lastHeartbeat = true, m.now.Add(-time.Hour)
	m.pause(time.Hour, schedule.ReplicaChecker)
	m.rounds(50)
	require.Zero(t, m.added)
	m.pause(time.Hour, schedule.Steering{}.Schedulers()...)
	m.round()
	running := m.s.Running(m.view())
	require.NotEmpty(t, running)
	require.Equal(t, "the replica on store 3 has been down for too long", running[0].Reason)
	m.rounds(400)
	require.Zero(t, m.regions.Held(3).Count)
}

func TestPausedMergeChecker(t *testing.T) {
	m := steeredModel(t, 3)
	for _, r := range m.actual {
		r.Size = mebibyte
	}
	m.s.Configure(config(8))
	m.pause(time.Minute, schedule.MergeChecker)
	m.rounds(59)
	require.Len(t, m.actual, 40)
	m.rounds(60)
	require.Less(t, len(m.actual), 40)
}

func TestEvictedStoreLeadsNothing(t *testing.T) {
	m := steeredModel(t, 3)
	m.s.Steer(schedule.Steering{Evicted: []uint64{1}})
	m.round()
	running := m.s.Running(m.view())
	require.Len(t, running, 40)
	require.Equal(t, "evict-leader", running[0].Desc)
	require.Equal(t, "an administrator has evicted the leaders of store 1", running[0].Reason)
	m.rounds(20)
	for _, r := range m.actual {
		require.True(t, m.s.Scatter(m.view(), r, "g"))
	}
	for range 400 { // beyond the time for which scattering holds off balancing
		m.round()
		require.Zero(t, m.regions.Led(1).Count)
	}
	require.EqualValues(t, 40, m.regions.Held(1).Count)
	m.s.Steer(schedule.Steering{})
	m.rounds(100)
	require.Greater(t, m.regions.Led(1).Count, int64(10))
}

// A region with a lost replica and no store to replace it on is never stable. Its leader must move all the same.
func TestEvictionOfDegradedRegions(t *testing.T) {
	m := steeredModel(t, 3)
	m.stores[3].dead, m.stores[3].lastHeartbeat = true, m.now.Add(-time.Hour)
	m.s.Steer(schedule.Steering{Evicted: []uint64{1}})
	m.rounds(20)
	require.EqualValues(t, 40, m.regions.Led(2).Count)
}

// A move is listed under its original reason while its learner catches up, although it has no operator then.
func TestRunningListsMovesBetweenSteps(t *testing.T) {
	m := steeredModel(t, 4)
	m.pause(time.Hour, schedule.BalanceLeader)
	steps := map[string]bool{}
	for range 20 {
		m.round()
		for _, op := range m.s.Running(m.view()) {
			require.Equal(t, "balance-replica", op.Desc)
			require.Regexp(t, `^store [123] holds more than its share of replicas$`, op.Reason)
			require.Regexp(t, `^move peer from store [123] to store 4$`, op.Brief)
			steps[op.Step] = true
		}
	}
	require.Contains(t, steps, "send a snapshot to store 4")
}
