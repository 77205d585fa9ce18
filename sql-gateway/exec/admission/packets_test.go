package admission

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Three packets of this size fill the queue of a gateway.
const largeSize = 512 << 10

// command starts a client that has declared a packet of the first size, and has sent one of the second.
func (g *gateway) command(name string, holdsLocks bool, sizes ...int) *client {
	return g.start(name, func(ctx context.Context, c *client) (err error) {
		for i := 0; i < len(sizes) && err == nil; i++ {
			err = c.ReservePacket(ctx, PacketRequest{sizes[i], i > 0, i > 0 && name == "insert", holdsLocks, timeLimit, func(bool) {}})
		}
		return err
	})
}

func (g *gateway) fillPackets(sizes ...int) (list []*client) {
	for range 3 {
		list = append(list, g.command("other", false, sizes...))
	}
	require.Len(g, g.admitted(), 3)
	return list
}

func TestPacketsWaitForMemory(t *testing.T) {
	withGateway(t, func(g *gateway) {
		holders := g.fillPackets(largeSize, largeSize)
		g.command("huge", false, largeSize, largeSize)
		g.command("with locks", true, largeSize, largeSize)
		g.command("small", false, 20<<10, 20<<10)
		require.Equal(g, []string{"small"}, g.admitted())
		holders[0].leave()
		holders[1].leave()
		require.Equal(g, []string{"with locks", "huge"}, g.admitted())
	})
}

// Long commands count while the process is short of memory, but not against a transaction that they may be waiting for.
func TestShortageAdmitsOnlyLockHolders(t *testing.T) {
	withGateway(t, func(g *gateway) {
		g.short.Store(true)
		g.fillPackets(largeSize, largeSize)
		g.command("without locks", false, largeSize, largeSize)
		g.command("with locks", true, largeSize, largeSize)
		time.Sleep(10 * packetReservationTime)
		require.Equal(g, []string{"with locks"}, g.admitted())
		g.short.Store(false)
		time.Sleep(recheckInterval)
		require.Equal(g, []string{"without locks"}, g.admitted())
	})
}

func TestInsertKeepsItsReservationUnlessBlocked(t *testing.T) {
	withGateway(t, func(g *gateway) {
		var inserts []*client
		for range 3 {
			inserts = append(inserts, g.command("insert", false, largeSize, largeSize))
		}
		require.Len(g, g.admitted(), 3)
		g.command("first", false, largeSize, largeSize)
		g.command("second", false, 3*largeSize, 3*largeSize)
		time.Sleep(2 * packetReservationTime)
		require.Empty(g, g.admitted())
		inserts[0].SetBlocked(true)
		time.Sleep(packetReservationTime)
		require.Equal(g, []string{"first"}, g.admitted())
		time.Sleep(packetInsertTime - 3*packetReservationTime)
		require.Equal(g, []string{"second"}, g.admitted())
	})
}

func TestSlowSendersBlockNobody(t *testing.T) {
	withGateway(t, func(g *gateway) {
		g.fillPackets(largeSize)
		g.command("next", false, largeSize, largeSize)
		require.Empty(g, g.admitted())
		time.Sleep(packetReservationTime)
		require.Equal(g, []string{"next"}, g.admitted())
	})
}

func TestPacketThatHasGrownWaitsAgain(t *testing.T) {
	withGateway(t, func(g *gateway) {
		other := g.command("other", false, largeSize, largeSize)
		g.command("grown", false, largeSize, 100*largeSize)
		require.Equal(g, []string{"other"}, g.admitted())
		other.leave()
		require.Equal(g, []string{"grown"}, g.admitted())
	})
}
