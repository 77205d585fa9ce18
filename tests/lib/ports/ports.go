// Package ports reserves ports for tests that must know a port before a server listens on it, or that restart a server on the same
// port. The ports are below the kernel's ephemeral range.
package ports

import (
	"errors"
	"io"
	"net"
	"strconv"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// Each slot is one port offset. Offsets are perSlot apart, which leaves room for the consecutive ports of several stores. The owner
// of slot n listens on port firstLock+n, which acts as a lock between tests and test processes.
const (
	slots     = 200
	perSlot   = 50
	firstLock = 31000
)

// defaultPorts are the ports of a cluster of up to six stores without an offset.
var defaultPorts = []int{
	2379, 2380, 4000, 8815, 10080, 12321, 20160, 20161, 20162, 20163, 20164, 20165, 20180, 20181, 20182, 20183, 20184, 20185,
}

// reserve reserves the first free slot from first on, until the reservation is closed.
func reserve(first int) (offset int, reservation io.Closer, err error) {
	for slot := first; slot < slots; slot++ {
		lock := listen(firstLock + slot)
		if lock == nil {
			continue
		}
		if offset := slot * perSlot; free(offset) {
			return offset, lock, nil
		}
		if err := lock.Close(); err != nil {
			return 0, nil, err
		}
	}
	return 0, nil, errors.New("no port offset is free on 127.0.0.1")
}

// Offset reserves a --port-offset for one cluster until the test ends.
func Offset(t testing.TB) int {
	t.Helper()
	return offsetFrom(t, 0)
}

func offsetFrom(t testing.TB, first int) int {
	t.Helper()
	offset, reservation, err := reserve(first)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, reservation.Close()) })
	return offset
}

// held keeps the reservations of ProcessOffset from being closed by the garbage collector.
var held sync.Map

// ProcessOffset reserves a --port-offset for one cluster until the process ends.
func ProcessOffset() (int, error) {
	offset, reservation, err := reserve(0)
	if err == nil {
		held.Store(offset, reservation)
	}
	return offset, err
}

// Addr reserves an address for one server until the test ends.
func Addr(t testing.TB) string {
	t.Helper()
	return addr(4000 + Offset(t))
}

func addr(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

// listen returns nil if the port is in use.
func listen(port int) net.Listener {
	l, err := net.Listen("tcp", addr(port))
	if err != nil {
		return nil
	}
	return l
}

// free reports whether all ports of an offset can be bound.
func free(offset int) bool {
	// A child forked by a parallel test would hold the probing sockets open until it calls exec.
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	for _, port := range defaultPorts {
		l := listen(port + offset)
		if l == nil || l.Close() != nil {
			return false
		}
	}
	return true
}
