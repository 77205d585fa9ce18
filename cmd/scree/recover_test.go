package main

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/scree-db/scree/cmd/scree/internal/ctl"
	"github.com/scree-db/scree/sql-gateway/meta/catalog"
)

// A recovery guarantees only a readable snapshot, always warns about the current tables, and offers only remedies that work.
func TestRecoveryPromise(t *testing.T) {
	const (
		ts        = 471413789898047489
		promise   = "UTC is missing in those that are kept"
		collected = "may be back without their data"
		unchecked = "could not be checked"
		unchanged = "has no table, partition or index"
		backup    = "--at '"
		flashback = "FLASHBACK CLUSTER"
		rebuilt   = "test.t: rebuilt"
	)
	failure := errors.New("below the safe point")
	for name, c := range map[string]struct {
		recovery ctl.Recovery
		want     []string
	}{
		"no change": {ctl.Recovery{Complete: ts}, []string{promise, unchanged, backup, flashback}},
		"rebuilt": {
			ctl.Recovery{Complete: ts, Changes: catalog.SchemaChanges{Tables: []string{rebuilt}, FlashbackObstacle: "a rebuild"}},
			[]string{promise, backup, rebuilt},
		},
		"deleted":   {ctl.Recovery{Complete: ts, Changes: catalog.SchemaChanges{Deleted: "test.t"}}, []string{unchanged}},
		"unchecked": {ctl.Recovery{Complete: ts, Unchecked: failure}, []string{unchecked}},
		"collected": {
			ctl.Recovery{Complete: ts, Collected: true, Unreadable: failure, Unchecked: failure}, []string{collected, unchecked},
		},
		"unknown": {ctl.Recovery{}, []string{collected, unchecked}},
	} {
		var out strings.Builder
		c.recovery.Regions = 1
		printStoreRecovery(&out, c.recovery)
		var got []string
		for _, text := range []string{promise, collected, unchecked, unchanged, backup, flashback, rebuilt} {
			if strings.Contains(out.String(), text) {
				got = append(got, text)
			}
		}
		require.ElementsMatch(t, c.want, got, "%s: %s", name, &out)
		require.Contains(t, out.String(), "can also lack older rows", name)
	}
}

func TestRecoveryNamesUnmetPolicies(t *testing.T) {
	for _, regions := range []int{0, 1} {
		var out strings.Builder
		printStoreRecovery(&out, ctl.Recovery{Regions: regions, UnmetPolicies: []string{"policy x"}})
		require.Contains(t, out.String(), "placement policy x")
	}
}

func TestFormatRecordsUntil(t *testing.T) {
	require.Equal(t, "unknown", formatRecordsUntil(time.Time{}))
	require.Equal(t, "2026-12-22 14:01:03 UTC", formatRecordsUntil(time.Date(2026, 12, 22, 15, 1, 3, 999e6, time.FixedZone("", 3600))))
}
