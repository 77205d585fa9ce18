package session

import (
	"errors"
	"fmt"
	"net"
	"strings"
)

// Values of Config.InsecureListen. They decide what a gateway does if it listens on a non-loopback address while accounts without a
// password exist.
const (
	ListenRefuse = "refuse"
	ListenWarn   = "warn"
	ListenAllow  = "allow"
)

// checkExposure applies Config.InsecureListen before the gateway listens on addr. It fails or logs a warning if an account without
// a password could log in from another machine.
func (s *Server) checkExposure(addr string) error {
	if s.cfg.InsecureListen == ListenAllow || s.cfg.SkipGrantTables || isLoopback(addr) {
		return nil
	}
	var open []string
	for _, a := range s.catalog.Accounts().List() {
		if a.Hash == "" && !a.Locked && !a.Require.X509 && a.IsRemote() {
			open = append(open, a.String())
		}
	}
	if len(open) == 0 {
		return nil
	}
	users := strings.Join(open, ", ")
	if s.cfg.InsecureListen == ListenRefuse {
		return fmt.Errorf("%w: %s can log in from other machines without a password; set one (ALTER USER ... IDENTIFIED BY) "+
			"while the gateway listens on 127.0.0.1, or set security.insecure-listen to allow", errExposed, users)
	}
	s.exposure = "ANYONE WHO CAN REACH " + addr + " CAN READ AND CHANGE ALL DATA: " +
		users + " can log in from other machines without a password. " +
		"Set one (ALTER USER ... IDENTIFIED BY), or set security.insecure-listen to allow"
	s.log.Error(s.exposure)
	return nil
}

// Exposure returns a warning for the operator if the gateway accepts remote logins without a password, and "" otherwise.
func (s *Server) Exposure() string { return s.exposure }

var errExposed = errors.New("refusing to listen on a non-loopback address")

// isLoopback reports whether addr is reachable only from this machine. An empty host means all interfaces.
func isLoopback(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	if err != nil {
		return false
	}
	ip := net.ParseIP(host)
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
