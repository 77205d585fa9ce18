package main

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/semver"
)

// Every kind of build gets a valid semantic version.
func TestVersion(t *testing.T) {
	for _, c := range []struct{ linked, module, commit, want string }{
		{"v0.2.0", "(devel)", "0123456789abcdef", "0.2.0"},
		{"v0.2.0-5-g0123456", "", "0123456789abcdef", "0.2.0+5.g0123456"},
		{"v0.2.0-rc.1-5-g0123456-dirty", "", "0123456789abcdef", "0.2.0-rc.1+5.g0123456.dirty"},
		{"v0.2.0-dirty", "", "0123456789abcdef", "0.2.0+dirty"},
		{"", "v0.3.1", unknownRevision, "0.3.1"}, // go install ...@v0.3.1
		{"", "v0.3.2-0.20261221062703-0123456789ab", "0123456789ab", "0.3.2-0.20261221062703-0123456789ab"},
		{"", "v0.0.0-20261221062703-0123456789ab", "0123456789ab", nextVersion + "-dev+0123456789ab"}, // go install ...@main without tags
		{"", "(devel)", "0123456789abcdef", nextVersion + "-dev+0123456789ab"},
		{"", "", "0123456789ab.dirty", nextVersion + "-dev+0123456789ab.dirty"},
		{"", "", unknownRevision, nextVersion + "-dev"},
	} {
		got := versionOf(c.linked, c.module, c.commit)
		require.Equal(t, c.want, got)
		require.True(t, semver.IsValid("v"+got), got)
	}
}
