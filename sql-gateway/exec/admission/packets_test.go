package admission

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Three packets of this size fill the queue of a gateway.
const megabyte = 1 << 20

// command starts a client that has declared a packet of the first size, and has sent one of the second.
func (g *gateway) command(name string, holdsLocks bool, sizes ...int) *client {
	return g.start(name, func(ctx context.Context, c *client) (err error) {
		for i := 0; i < len(sizes) && err == nil; i++ {
			err = c.ReservePacket(ctx, PacketRequest{sizes[i], i > 0, holdsLocks, timeLimit, func(bool) {}})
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
		holders := g.fillPackets(megabyte, megabyte)
		g.command("huge", false, megabyte, megabyte)
		g.command("with locks", true, megabyte, megabyte)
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
		g.fillPackets(megabyte, megabyte)
		g.command("without locks", false, megabyte, megabyte)
		g.command("with locks", true, megabyte, megabyte)
		time.Sleep(10 * packetReservationTime)
		require.Equal(g, []string{"with locks"}, g.admitted())
		g.short.Store(false)
		time.Sleep(recheckInterval)
		require.Equal(g, []string{"without locks"}, g.admitted())
	})
}

func TestSlowSendersBlockNobody(t *testing.T) {
	withGateway(t, func(g *gateway) {
		g.fillPackets(megabyte)
		g.command("next", false, megabyte, megabyte)
		require.Empty(g, g.admitted())
		time.Sleep(packetReservationTime)
		require.Equal(g, []string{"next"}, g.admitted())
	})
}

func TestPacketThatHasGrownWaitsAgain(t *testing.T) {
	withGateway(t, func(g *gateway) {
		other := g.command("other", false, megabyte, megabyte)
		g.command("grown", false, megabyte, 100*megabyte)
		require.Equal(g, []string{"other"}, g.admitted())
		other.leave()
		require.Equal(g, []string{"grown"}, g.admitted())
	})
}
