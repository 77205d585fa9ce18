package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOLTPTableHasRatiosToEachPeer(t *testing.T) {
	own, peers := result{rate: 300, p99: 10, cpu: 4}, []result{{rate: 400, p99: 20, cpu: 2}, {rate: 200, p99: 5, cpu: 8}}
	names := []string{"MariaDB", "MySQL"}
	require.Equal(t, []string{"per second", "to MariaDB", "to MySQL", "p99, ms"}, oltpHeader(names)[2:6])
	require.Equal(t, []string{"300", "0.75", "1.50", "10.0", "0.50", "2.00", "4.00", "2.00", "0.50"}, oltpCells(own, peers))
	for n := range len(peers) + 1 {
		require.Len(t, oltpCells(own, peers[:n]), len(oltpHeader(names[:n]))-2)
	}
}
