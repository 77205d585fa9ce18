package raftstore

import (
	"strings"
	"testing"
	"unicode"

	"github.com/pingcap/kvproto/pkg/metapb"
	"github.com/stretchr/testify/require"
)

func TestOnlyMajorityOfVotersDecides(t *testing.T) {
	// A letter is a digest, in upper case that of a learner; "-" is a voter that was not checked. The verdicts are ? (unchecked),
	// = (agrees), x (differs) and u (undecided).
	for replicas, want := range map[string]string{
		"a": "=", "aaa": "===", "aab": "==x", "baa": "x==", "abc": "uuu", "ab": "uu", "aa-": "==?", "a--": "=??", "ab-": "uu?",
		"aabb": "uuuu", "aab--": "uuu??", "aaabc": "===xx", "aaaB": "===x", "aB": "uu", "aAB": "==x", "abBB-": "uuuu?", "aabBB": "==xxx",
	} {
		var c Comparison
		for _, digest := range replicas {
			r := ComparedReplica{Peer: new(metapb.Peer), Digest: Digest{Sum: strings.ToLower(string(digest))}}
			if unicode.IsUpper(digest) {
				r.Peer.Role = metapb.PeerRole_Learner
			}
			if digest == '-' {
				r.Err = ErrIndexPassed
			}
			c.Replicas = append(c.Replicas, r)
		}
		c.judge()
		got := ""
		for _, r := range c.Replicas {
			got += string("?=xu"[r.Verdict])
		}
		require.Equal(t, want, got, replicas)
	}
}
