package raftstore

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestLineageNeedsAllParts(t *testing.T) {
	of := leadershipID{term: 6, version: 2}
	part := func(index byte) []byte { return []byte{handoverPart, index, 3, 'a' + index} }
	for indexes, want := range map[string]string{"012": "abc", "01": "", "12": "", "02": "", "01012": "abc", "0120": ""} {
		var l lineage
		for _, i := range []byte(indexes) {
			require.NoError(t, l.apply(of, part(i-'0')))
		}
		state, _ := l.end(of)
		require.Equal(t, want, string(state), indexes)
	}
	for _, body := range [][]byte{nil, {handoverPart}, {handoverPart, 1, 1}, {handoverAdoption + 1}} {
		require.ErrorIs(t, new(lineage).apply(of, body), errBadCommand)
	}
}

// A follower counts a leadership as handed over only once its leader has confirmed that.
func TestLineageNeedsConfirmation(t *testing.T) {
	earlier, now := time.Unix(1, 0), time.Unix(2, 0)
	for confirmed, want := range map[bool]time.Time{true: earlier, false: now} {
		var l lineage
		if l.begin(now, earlier); confirmed {
			require.NoError(t, l.apply(leadershipID{}, []byte{handoverAdoption}))
		}
		_, brokenAt := l.end(leadershipID{})
		require.Equal(t, want, brokenAt)
	}
}

func FuzzHandoverEntry(f *testing.F) {
	f.Add([]byte{handoverPart, 0, 1, 'a'})
	f.Fuzz(func(t *testing.T, body []byte) {
		var l lineage
		err := l.apply(leadershipID{}, body)
		if state, _ := l.end(leadershipID{}); err != nil {
			require.ErrorIs(t, err, errBadCommand)
			require.Nil(t, state)
		} else {
			require.True(t, bytes.HasSuffix(body, state))
		}
	})
}
