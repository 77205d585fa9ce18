package engine

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/storage"
)

// numberedKey returns a key of storage.CFWrite without a timestamp.
func numberedKey(n int) []byte {
	return []byte{byte(storage.CFWrite), byte(n >> 16), byte(n >> 8), byte(n), 0, 0, 0, 0, 0, groupFull - 5}
}

// A report does not cover a key that is being committed, and covers what its view may lack only once a later view confirms it.
func TestDeadSpansAndCommits(t *testing.T) {
	d, all := deadSpans{views: new(views)}, span{numberedKey(0), numberedKey(100)}
	covers := func(key int, view uint64) bool {
		_, found := d.find(numberedKey(key), view, 10)
		return found
	}
	d.views.made.Store(1)
	commit := writeChanges{keys: [][]byte{numberedKey(50)}}
	d.begin(&commit)
	d.report(all, 1, 10)
	require.True(t, covers(49, 2))
	require.False(t, covers(50, 2))
	d.end(&commit)
	d.report(all, 1, 10)
	require.False(t, covers(50, 2))
	d.report(all, 3, 10)
	require.True(t, covers(50, 3))
	require.False(t, covers(50, 2))
}

// The number of spans is logarithmic behind a queue, and bounded when puts fragment them.
func TestDeadSpansStayFew(t *testing.T) {
	const jobs = 4 * deadSpansMax
	d := deadSpans{views: new(views)}
	for n := range jobs {
		d.report(span{numberedKey(n), numberedKey(n + 1)}, 1, uint64(n))
		require.Less(t, len(d.list), 40)
	}
	for n := 0; n < jobs; n += 2 {
		d.cut(&writeChanges{keys: [][]byte{numberedKey(n)}})
		require.LessOrEqual(t, len(d.list), deadSpansMax)
	}
}

// A reader that is behind a queue loses no more of its spans than its own age. One that is far behind loses them only once.
func TestDeadSpansServeOldReaders(t *testing.T) {
	const jobs, jobTime = 10_000, 100 << 18
	d := deadSpans{views: new(views)}
	skips := func(job int) bool {
		dead, found := d.find(numberedKey(0), 1, uint64(job)*jobTime)
		return found && string(dead.upper) >= string(numberedKey(job))
	}
	for n := range jobs {
		d.report(span{numberedKey(n), numberedKey(n + 1)}, 1, uint64(n+1)*jobTime)
		for _, lag := range []int{5, 50} {
			if n > 3*lag {
				dead, _ := d.find(numberedKey(0), 1, uint64(n-lag)*jobTime)
				require.GreaterOrEqual(t, string(dead.upper), string(numberedKey(n-2*lag-2)))
			}
		}
		if n == jobs/2 {
			require.False(t, skips(jobs/10))
			d.report(span{numberedKey(0), numberedKey(jobs / 10)}, 1, jobs/10*jobTime)
		}
	}
	require.True(t, skips(jobs/10))
}
