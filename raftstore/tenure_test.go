package raftstore

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTenure(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	var seen tenure
	seen.enter(5, 6, at(1))
	require.Equal(t, tenure{at(1), at(1)}, seen, "the beginning of term 5 is unknown")
	seen.enter(6, 7, at(4))
	require.Equal(t, tenure{at(4), at(1)}, seen)
	seen.enter(7, 9, at(8))
	require.Equal(t, tenure{at(8), at(8)}, seen, "term 8 may have had a leader")
}
