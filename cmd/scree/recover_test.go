package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/internal/cli/ctl"
)

// A recovery vouches only for a time that garbage collection has not passed.
func TestRecoveryPromise(t *testing.T) {
	const ts = 471413789898047489
	for _, c := range []struct {
		recovery ctl.Recovery
		vouches  bool
	}{
		{ctl.Recovery{Regions: 1, Complete: ts}, true},
		{ctl.Recovery{Regions: 1, Complete: ts, Collected: true, Unreadable: errors.New("below the safe point")}, false},
		{ctl.Recovery{Regions: 1}, false},
	} {
		var out strings.Builder
		printStoreRecovery(&out, c.recovery)
		require.Equal(t, c.vouches, strings.Contains(out.String(), "Nothing from before"), out.String())
		require.Equal(t, !c.vouches, strings.Contains(out.String(), "may be back without their data"), out.String())
	}
}
