package main

import (
	"fmt"
	"regexp"
	"runtime"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/mod/module"

	"github.com/scree-db/scree/server/process"
)

// nextVersion is the release that is being worked on. It names builds of commits that no tag precedes.
const nextVersion = "0.9.0"

// Set by the Makefile: -ldflags "-X main.version=v1.2.3 -X main.commit=abcdef". Empty without a tag, and in other builds.
var version, commit string

func newVersion() *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprintf(cmd.OutOrStdout(), "scree %s\ncommit %s\n%s %s/%s\n",
				buildVersion(), revision(), runtime.Version(), runtime.GOOS, runtime.GOARCH)
			return err
		},
	}
}

// buildInfo identifies this binary to a server process.
func buildInfo() process.Build { return process.Build{Version: buildVersion(), Revision: revision()} }

// buildVersion is the semantic version of this binary, without a leading v.
func buildVersion() string { return versionOf(version, moduleVersion(), revision()) }

// described is what git describe says of a commit after a tag, or with changes.
var described = regexp.MustCompile(`^v?(.+?)(?:-(\d+)-(g[0-9a-f]+))?(-dirty)?$`)

// versionOf takes the version that was linked in, or else that of the module, as `go install` records it, or else nextVersion with the
// commit. Commits after a tag are later than it, where 0.2.0-5-g0123456 would be earlier: 0.2.0+5.g0123456.
func versionOf(linked, module, commit string) string {
	switch {
	case linked != "":
		tag := described.FindStringSubmatch(linked)
		build := strings.Trim(tag[2]+"."+tag[3]+strings.Replace(tag[4], "-", ".", 1), ".")
		if build == "" {
			return tag[1]
		}
		return tag[1] + "+" + build
	case module != "" && module != "(devel)" && !strings.HasPrefix(module, "v0.0.0-"): // which means that no tag precedes the commit
		return strings.TrimPrefix(module, "v")
	case commit == unknownRevision:
		return nextVersion + "-dev"
	}
	commit, dirty, _ := strings.Cut(commit, ".") // as in 0123456789ab.dirty
	v := nextVersion + "-dev+" + commit[:min(len(commit), 12)]
	if dirty != "" {
		v += "." + dirty
	}
	return v
}

const unknownRevision = "unknown"

// revision is the commit that the binary was built from: as linked in, or as the toolchain recorded it.
func revision() string {
	if commit != "" {
		return commit
	}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				return s.Value
			}
		}
	}
	if rev, err := module.PseudoVersionRev(moduleVersion()); err == nil {
		return rev
	}
	return unknownRevision
}

// moduleVersion is that of the main module: a tag, a pseudo-version, "(devel)" or nothing.
func moduleVersion() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	return strings.TrimSuffix(info.Main.Version, "+dirty")
}
