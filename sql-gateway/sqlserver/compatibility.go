package sqlserver

import (
	"fmt"
	"strings"

	"github.com/scree-db/scree/sql-gateway/meta/compat"
	"github.com/scree-db/scree/sql-gateway/meta/schema"
)

// followCompatibility derives the defaults of system variables from the cluster's settings, now and after each change.
func (s *Server) followCompatibility() {
	s.gw.Catalog.FollowCompatibility(func(settings compat.Settings) { s.gw.Globals.SetDefaults(settings.Defaults()) })
}

// IgnoredSettings returns a warning if Config.Compatibility asks for other settings than the cluster has, and otherwise "". A flag
// must not change an existing cluster, because it may come from a deployment file that was replaced in an upgrade.
func (s *Server) IgnoredSettings() string {
	var changes []string
	for _, v := range [][2]string{
		{schema.DefaultCollations, s.cfg.Compatibility.DefaultCollations}, {"explain_format", s.cfg.Compatibility.ExplainFormat},
	} {
		if has, _ := s.gw.Globals.Get(v[0]); v[1] != "" && v[1] != has {
			changes = append(changes, fmt.Sprintf("GLOBAL %s = '%s'", v[0], v[1]))
		}
	}
	if changes == nil {
		return ""
	}
	return "the options compatibility and default-collations apply only to a new cluster; to change this one, run: SET " +
		strings.Join(changes, ", ")
}

// Version is the version of the protocol's greeting, and of VERSION().
func (s *Server) Version() string { return compat.Version(s.cfg.ServerVersion, s.cfg.Version) }

// GreetingCollation implements wire.Backend.
func (b backend) GreetingCollation() uint8 {
	return b.gw.Catalog.Current().Compatibility.GreetingCollation()
}
