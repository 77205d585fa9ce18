package sqlserver

import "github.com/scree-db/scree/sql-gateway/meta/compat"

// followCompatibility derives the defaults of system variables from the cluster's settings, now and after each change.
func (s *Server) followCompatibility() {
	s.gw.Catalog.FollowCompatibility(func(settings compat.Settings) {
		s.gw.Globals.SetDefaults(settings.Defaults(s.cfg.ServerVersion, s.cfg.Version))
	})
	if warning := s.IgnoredSettings(); warning != "" {
		s.gw.Log.Warn(warning)
	}
}

// IgnoredSettings returns a warning if Config.Compatibility asks for more than the cluster has, and otherwise "". A flag must not
// change an existing cluster, because it may come from a deployment file that was replaced in an upgrade.
func (s *Server) IgnoredSettings() string {
	switch wanted, has := s.cfg.Compatibility, s.gw.Catalog.Current().Compatibility; {
	case wanted.Mode == compat.None && has.Mode == compat.MySQL:
		return "the option compatibility applies only to a new cluster; to adopt it in this one, run: SET GLOBAL " +
			compat.Variable + " = 'none'"
	case wanted.MySQLCollations && !has.HasMySQLCollations():
		return "the cluster keeps the binary default collations that it was created with"
	}
	return ""
}

// Version is the version of the protocol's greeting, and of VERSION() in new sessions.
func (s *Server) Version() string {
	version, _ := s.gw.Globals.Get("version")
	return version
}

// GreetingCollation implements wire.Backend.
func (b backend) GreetingCollation() uint8 { return b.gw.Compatibility().GreetingCollation() }
