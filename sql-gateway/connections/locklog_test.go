package connections

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/sql-gateway/observe/history"
	"github.com/scree-db/scree/storage/kvclient"
)

func loggedKey(table, row int) []byte { return fmt.Appendf(nil, "t%08d_r%08d", table, row) }

func (l *lockLog) addRows(digest string, table, from, to int, shared bool) {
	shape := &history.Shape{Digest: digest}
	for row := from; row < to; row++ {
		l.add(shape, kvclient.KeyRange{Start: loggedKey(table, row)}, shared)
	}
}

func (l *lockLog) digestOf(table, row int) string {
	if shape := l.find(loggedKey(table, row)); shape != nil {
		return shape.Digest
	}
	return ""
}

// The log names the first statement that has locked a key in its strongest mode.
func TestLockLogPrefersFirstExclusiveLock(t *testing.T) {
	var l lockLog
	l.add(&history.Shape{Digest: "share"}, kvclient.KeyRange{Start: loggedKey(1, 10), End: loggedKey(1, 20)}, true)
	l.addRows("update", 1, 12, 13, false)
	l.addRows("delete", 1, 12, 14, false)
	for row, want := range map[int]string{9: "", 10: "share", 12: "update", 13: "delete", 19: "share", 20: ""} {
		require.Equal(t, want, l.digestOf(1, row), row)
	}
	l.reset(false)
	require.Empty(t, l.digestOf(1, 12))
}

// The log stays bounded, and then names no statement instead of a wrong one.
func TestLockLogIsBounded(t *testing.T) {
	var l lockLog
	l.addRows("first", 1, 0, 10_000, false)
	l.addRows("second", 1, 20_000, 20_010, false)
	l.addRows("first", 2, 0, 10, false)
	require.Equal(t, []string{"first", "second", ""}, []string{l.digestOf(1, 9_999), l.digestOf(1, 20_000), l.digestOf(1, 15_000)})
	l.addRows("first", 1, 30_000, 30_001, false)
	require.Empty(t, l.digestOf(1, 20_000), "it is within both hulls")
	for table := range 2 * hullsMax {
		l.addRows("third", 3+table, 0, 1, false)
	}
	require.Equal(t, []string{"first", ""}, []string{l.digestOf(1, 0), l.digestOf(1, 9_999)})
	require.Len(t, l.exact, exactLocksMax)
	require.Len(t, l.hulls, hullsMax)
}
