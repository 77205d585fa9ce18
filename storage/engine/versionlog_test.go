package engine

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"
)

func numberedVersion(n int, ts uint64) []byte {
	return binary.BigEndian.AppendUint64(numberedKey(n), ^ts)
}

// A new log has the puts of a commit in progress, and does not outlive an ingestion in progress.
func TestVersionLogStartsDuringCommit(t *testing.T) {
	var v versionLogs
	low, high := span{numberedKey(0), numberedKey(100)}, span{numberedKey(100), numberedKey(200)}
	v.begin(&writeChanges{keys: [][]byte{numberedVersion(50, 7)}, spans: []span{{numberedKey(150), numberedKey(160)}}})
	keys, _ := v.add(low).between(low, 6, 7)
	require.Equal(t, [][]byte{numberedVersion(50, 7)[1:]}, keys)
	v.add(high)
	require.Nil(t, v.covering(high))
}

// Readers of overlapping ranges end up with one log, which serves no interval whose versions it has not logged itself.
func TestOverlappingVersionLogsMerge(t *testing.T) {
	var v versionLogs
	keys := func(from, to int) span { return span{numberedKey(from), numberedKey(to)} }
	low, high, adjacent := v.add(keys(0, 100)), v.add(keys(200, 300)), v.add(keys(300, 400))
	low.after, adjacent.after = 0, 0
	require.Nil(t, v.add(keys(50, 250)), "the floor of a log that is starting is unknown")
	high.after, high.floor = 0, 5
	c := &writeChanges{keys: [][]byte{numberedVersion(10, 7), numberedVersion(350, 9)}}
	v.begin(c)
	v.end(c)
	merged := v.add(keys(50, 250))
	require.Equal(t, []*versionLog{merged, adjacent}, v.list)
	require.Equal(t, keys(0, 300), merged.span)
	require.Equal(t, uint64(7), merged.floor)
	require.Equal(t, adjacent.size(), v.bytes)
}

// Logs stay within their bound, serve no interval of which they have lost a part, and end without readers.
func TestVersionLogsAreBounded(t *testing.T) {
	var v versionLogs
	all := span{numberedKey(0), numberedKey(1 << 20)}
	v.add(all).after = 0
	put := func(ts uint64) {
		c := &writeChanges{keys: [][]byte{numberedVersion(int(ts%1000), ts)}}
		v.begin(c)
		v.end(c)
	}
	const enough = versionLogBytes / 32 // more than the logs hold
	for ts := uint64(1); ts <= 2*enough; ts++ {
		if put(ts); ts%10_000 != 0 {
			continue
		}
		l, found := v.find(all, 1, ts-10)
		require.True(t, found)
		require.LessOrEqual(t, l.size(), versionLogBytes)
		keys, _ := l.between(all, l.floor, l.floor+1)
		require.Equal(t, [][]byte{numberedVersion(int((l.floor+1)%1000), l.floor+1)[1:]}, keys)
	}
	_, found := v.find(all, 1, enough)
	require.False(t, found)
	for ts := range uint64(enough) {
		put(ts)
	}
	require.Empty(t, v.list)
	require.Zero(t, v.bytes)
}
