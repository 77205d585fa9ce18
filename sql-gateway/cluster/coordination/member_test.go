package coordination_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Numbers are unique, and are reused late. A gateway that is started again takes its own place at once, with all locks free.
func TestNumbers(t *testing.T) {
	etcd := startEtcd(t)
	a, b := join(t, etcd, "a"), join(t, etcd, "b")
	require.Equal(t, uint32(1), a.Number())
	require.Equal(t, uint32(2), b.Number())
	a.Close()
	c := join(t, etcd, "c")
	require.Equal(t, uint32(3), c.Number())

	got, err := b.Locks(1).Get(t.Context(), "x", 0)
	require.NoError(t, err)
	require.True(t, got)
	again := join(t, etcd, "b")
	require.Equal(t, uint32(4), again.Number())
	got, err = again.Locks(2).Get(t.Context(), "x", 0)
	require.NoError(t, err)
	require.True(t, got)

	members, err := c.Gateways(t.Context())
	require.NoError(t, err)
	numbers := make(map[uint32]string)
	for _, g := range members {
		numbers[g.Number] = g.ID
	}
	require.Equal(t, map[uint32]string{3: "c", 4: "b"}, numbers)
}

// A gateway whose number another one has taken meanwhile is told so.
func TestNumberLost(t *testing.T) {
	etcd := startEtcd(t)
	a := join(t, etcd, "a")
	expire(t, etcd, a.Number())
	_, err := etcd.Put(t.Context(), "/scree/sql/gateway/1", `{"id":"other"}`)
	require.NoError(t, err)
	_, err = a.Locks(1).Get(t.Context(), "x", 0)
	require.Error(t, err)
	<-a.locksLost
	<-a.numberLost
	require.Equal(t, uint32(2), a.Number())
}

func TestConnectionIDsStayPositive(t *testing.T) {
	etcd := startEtcd(t)
	require.Equal(t, uint32(1), join(t, etcd, "a").Number())
	_, err := etcd.Put(t.Context(), "/scree/sql/last", "1022")
	require.NoError(t, err)
	require.Equal(t, uint32(1023), join(t, etcd, "b").Number())
	require.Equal(t, uint32(2), join(t, etcd, "c").Number())
}

// A gateway that ends while it joins again leaves nothing behind.
func TestCloseWhileJoining(t *testing.T) {
	etcd := startEtcd(t)
	other := join(t, etcd, "other")
	for range 30 {
		a := join(t, etcd, "a")
		expire(t, etcd, a.Number())
		_, err := a.Locks(1).Get(t.Context(), "x", 0)
		require.Error(t, err)
		<-a.locksLost
		require.Eventually(t, func() bool { // until it is in the list, which it may not have heard yet
			members, err := other.Gateways(t.Context())
			return err == nil && len(members) == 2
		}, time.Minute, time.Microsecond)
		a.Close()
		members, err := other.Gateways(t.Context())
		require.NoError(t, err)
		require.Len(t, members, 1)
	}
}

// A notice of a schema change wakes the other gateways, and not its sender.
func TestSchemaNotice(t *testing.T) {
	etcd := startEtcd(t)
	a, b := join(t, etcd, "a"), join(t, etcd, "b")
	var wokeA, wokeB atomic.Bool
	a.FollowSchemaChanges(func() { wokeA.Store(true) })
	b.FollowSchemaChanges(func() { wokeB.Store(true) })
	require.Eventually(t, func() bool { // the watch starts in the background
		a.NotifySchemaChange()
		return wokeB.Load()
	}, time.Minute, time.Millisecond)
	require.False(t, wokeA.Load())
}
