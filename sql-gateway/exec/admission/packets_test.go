package admission

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Three packets of this size fill the queue of a gateway.
const largeSize = 512 << 10

// command starts a client with a large packet. It is an insert if its name says so.
func (g *gateway) command(name string, age Age, size int) *client {
	return g.start(name, func(ctx context.Context, c *client) error {
		return c.ReservePacket(ctx, PacketRequest{size, name == "insert", age, timeLimit, func(bool) {}})
	})
}

func (g *gateway) fillPackets(name string, age Age) (list []*client) {
	for range 3 {
		list = append(list, g.command(name, age, largeSize))
	}
	require.Len(g, g.admitted(), 3)
	return list
}

// Sessions with locks go first, the oldest first, but take turns with the others. Small packets have a queue of their own.
func TestPacketsWaitForMemory(t *testing.T) {
	withGateway(t, func(g *gateway) {
		holders := g.fillPackets("other", NoLocks)
		g.command("without locks", NoLocks, largeSize)
		g.command("young", 2, largeSize)
		g.command("old", 1, largeSize)
		g.command("small", NoLocks, 20<<10)
		require.Equal(g, []string{"small"}, g.admitted())
		for i, want := range []string{"old", "without locks", "young"} {
			holders[i].leave()
			require.Equal(g, []string{want}, g.admitted())
		}
	})
}

// Long commands count while the process is short of memory, but not against a transaction that they may be waiting for.
func TestShortageAdmitsOnlyLockHolders(t *testing.T) {
	withGateway(t, func(g *gateway) {
		g.short.Store(true)
		g.fillPackets("other", NoLocks)
		g.command("without locks", NoLocks, largeSize)
		g.command("with locks", 1, largeSize)
		time.Sleep(10 * packetTime)
		require.Equal(g, []string{"with locks"}, g.admitted())
		g.short.Store(false)
		time.Sleep(recheckInterval)
		require.Equal(g, []string{"without locks"}, g.admitted())
	})
}

// While memory is ample, a blocked insert keeps its reservation only for its share of packetTime.
func TestInsertKeepsItsReservationUnlessBlocked(t *testing.T) {
	withGateway(t, func(g *gateway) {
		inserts := g.fillPackets("insert", NoLocks)
		g.command("first", NoLocks, largeSize)
		g.command("second", NoLocks, 3*largeSize)
		time.Sleep(2 * packetTime)
		require.Empty(g, g.admitted())
		inserts[0].SetBlocked(true)
		time.Sleep(packetTime/3 + recheckInterval)
		require.Equal(g, []string{"first"}, g.admitted())
		time.Sleep(insertTime - 3*packetTime)
		require.Empty(g, g.admitted())
		time.Sleep(packetTime)
		require.Equal(g, []string{"second"}, g.admitted())
	})
}

// A transaction takes the place of a blocked one at once only if that is younger, and never the place of one that runs.
func TestHolderPassesOnlyYoungerBlockedStatements(t *testing.T) {
	withGateway(t, func(g *gateway) {
		inserts := g.fillPackets("insert", 2)
		g.command("older", 1, largeSize)
		g.command("younger", 3, largeSize)
		require.Empty(g, g.admitted())
		inserts[0].SetBlocked(true)
		inserts[1].SetBlocked(true)
		require.Equal(g, []string{"older"}, g.admitted())
		time.Sleep(packetTime/3 + recheckInterval)
		require.Equal(g, []string{"younger"}, g.admitted())
	})
}
